package sealsearch

import "math/bits"

// A State is the state of one member of a nodeset.
type State string

// The states of a member. A placeholder is an empty node that registers the id of a removed member
// and is then stopped, so that the id counts as a member but never responds. See
// docs/guides/last-resorts.md.
const (
	Intact   State = "intact"    // runs on its own disk, but may have missed records
	Down     State = "down"      // like Intact, once it starts
	DataLoss State = "data-loss" // also a machine that is gone, or a stopped placeholder
	Emptied  State = "emptied"   // provisioning or read-write, on an empty disk
	Disabled State = "disabled"
	Removed  State = "removed"
	Unknown  State = "unknown" // counts as a node, but in no zone
)

// States lists all states.
var States = []State{Intact, Down, DataLoss, Emptied, Disabled, Removed, Unknown}

// A Member is a member of a nodeset. Zone is the zone in which the node was when the records were
// written, or "" if it had none.
type Member struct {
	State State
	Zone  string
}

func (m Member) isCounted() bool { return m.State != Disabled && m.State != Removed }
func (m Member) canRespond() bool {
	return m.State == Intact || m.State == Down || m.State == Emptied
}
func (m Member) hasDisk() bool { return m.State != DataLoss && m.State != Emptied }

// MaxMembers is the size of the largest nodeset that can be searched in reasonable time.
const MaxMembers = 9

// A Segment is an open segment with at most MaxMembers members. Each record is on at least Copies
// members in at least Zones zones. Zones is 0 for replication by node.
type Segment struct {
	Members       []Member
	Copies, Zones int
}

// A set is a subset of Segment.Members, as a bit mask of their indexes.
type set uint

func (s Segment) all() set { return 1<<len(s.Members) - 1 }

func (s Segment) where(match func(Member) bool) (matching set) {
	for i, member := range s.Members {
		if match(member) {
			matching |= 1 << i
		}
	}
	return matching
}

// zonesOf groups the members of chosen by zone. Members without a zone are left out.
func (s Segment) zonesOf(chosen set) map[string]set {
	zones := make(map[string]set)
	for i, member := range s.Members {
		if chosen&(1<<i) != 0 && member.Zone != "" {
			zones[member.Zone] |= 1 << i
		}
	}
	return zones
}

func (s Segment) isWriteQuorum(chosen set) bool {
	return bits.OnesCount(uint(chosen)) >= s.Copies && len(s.zonesOf(chosen)) >= s.Zones
}

// isFMajority reports whether the responding members suffice to seal the segment. That is the case
// if the remaining members are too few for a write quorum, or span too few zones for one. Removed
// and disabled members are not counted.
func (s Segment) isFMajority(responses set) bool {
	counted := s.where(Member.isCounted)
	if bits.OnesCount(uint(responses)) > max(bits.OnesCount(uint(counted))-s.Copies, 0) {
		return true
	}
	zones := s.zonesOf(counted &^ s.where(func(m Member) bool { return m.State == Unknown }))
	whole := 0
	for _, zone := range zones {
		if zone&^responses == 0 {
			whole++
		}
	}
	return s.Zones > 0 && whole > max(len(zones)-s.Zones, 0)
}

// WasWritable reports whether the segment could ever accept a write, that is, whether the whole
// nodeset is a write quorum.
func (s Segment) WasWritable() bool { return s.isWriteQuorum(s.all()) }

// CanSeal reports whether the members that can respond are an f-majority.
func (s Segment) CanSeal() bool { return s.isFMajority(s.where(Member.canRespond)) }

// CanLose reports whether a seal can lose an acknowledged record that still exists. That is the
// case if a write quorum may have stored the record, and some f-majority of responding members
// includes none of the disks that still hold it.
func (s Segment) CanLose() bool {
	responders, disks := s.where(Member.canRespond), s.where(Member.hasDisk)
	var seals []set
	for responses := set(1); responses <= s.all(); responses++ {
		if responses&^responders == 0 && s.isFMajority(responses) {
			seals = append(seals, responses)
		}
	}
	for written := set(1); written <= s.all(); written++ {
		copies := written & disks
		for _, responses := range seals {
			if copies != 0 && responses&copies == 0 && s.isWriteQuorum(written) {
				return true
			}
		}
	}
	return false
}
