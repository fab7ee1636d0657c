package cluster

import "strconv"

// Member is one entry of a nodeset, with what the input shows about its node. State, Location and
// Defect are meaningful only if Class is Registered.
type Member struct {
	Node     NodeID
	Class    Class
	Defect   Defect
	State    StorageState
	Location Location
}

// A Defect is a reason, other than its class and its storage state, why a member does not serve its
// copies. The nodes configuration shows only the first two. Package durability derives the others,
// for each segment, from the tables and the data directories of the log servers.
type Defect uint8

// The values of Defect. The zero value means that the input shows none.
const (
	// LacksRole means that the node does not have the log-server role.
	LacksRole Defect = iota + 1
	// StateNotShown means that the SQL table nodes has no storage state for the node. It may have
	// dropped the log-server role, or never have had it.
	StateNotShown
	// EmptiedDisk means that the log store was emptied, or restored from an older copy.
	EmptiedDisk
	// ForeignDisk means that the log store is that of another cluster, or of another history of this
	// cluster.
	ForeignDisk
	// NoRecords means that the node has no record of any older segment. It lost its disk, is another
	// server under the same id, or was down while the records were written.
	NoRecords
	// ShortTail means that the node lacks the end of a sealed segment, which too few members have.
	ShortTail
)

// A Holding says whether a member holds its copies of the records of a segment.
type Holding uint8

// The values of Holding.
const (
	// HoldsCopies means that nothing in the input indicates otherwise.
	HoldsCopies Holding = iota
	// MayHoldCopies means that the input cannot tell.
	MayHoldCopies
	// HasNoCopies means that the member has no copies, but may never have received any.
	HasNoCopies
	// LostCopies means that the copies that the member received are gone, or are no longer read.
	LostCopies
)

// Holding returns whether the member holds its copies, and the reason as the mark that reports
// print after its id. The mark is empty for a read-write member without a defect.
//
// Restate chooses only log servers for a nodeset, and a node that loses the role keeps its storage
// state (1.2 to 1.8). A provisioning node without the role is therefore not the server that the
// nodeset means: it got the id of one that was erased from the nodes configuration.
func (member Member) Holding() (_ Holding, mark string) {
	if member.Class == Undetermined {
		return MayHoldCopies, member.Class.String()
	}
	if member.Class != Registered {
		return LostCopies, member.Class.String()
	}
	state := member.State
	switch {
	case member.Defect == 0 && state.IsActive(): // nearly all members, so it comes first
		return HoldsCopies, ""
	case state.HasLostData(), state.HoldsNoData():
		return LostCopies, string(state)
	case member.WasNeverLogServer():
		return LostCopies, "id taken by another node"
	case member.Defect == ForeignDisk:
		return LostCopies, "foreign disk"
	case member.Defect == EmptiedDisk:
		return LostCopies, "lost its disk"
	case member.Defect == ShortTail:
		return LostCopies, "lacks records"
	case member.Defect == NoRecords:
		return HasNoCopies, "no records"
	case member.Defect == LacksRole:
		return MayHoldCopies, "no log-server role"
	case member.Defect == StateNotShown:
		return MayHoldCopies, "no storage state"
	case state.IsProvisioning(): // it may start with an empty disk
		return MayHoldCopies, string(state)
	case state.Known():
		return HoldsCopies, string(state)
	}
	return MayHoldCopies, strconv.Quote(string(state)) // it may contain any text
}

// HasUnknownState reports whether the member is a registered node whose storage state is not shown,
// or is none of StorageStates.
func (member Member) HasUnknownState() bool {
	isKnown := member.State.Known() && member.Defect != StateNotShown
	return member.Class == Registered && !isKnown
}

// WasNeverLogServer reports whether the member is a registered node that has never run a log
// server, and is not going to.
func (member Member) WasNeverLogServer() bool {
	return member.Class == Registered && member.Defect == LacksRole && member.State.IsProvisioning()
}

// IsLost reports whether the Holding of the member is LostCopies.
func (member Member) IsLost() bool {
	holding, _ := member.Holding()
	return holding == LostCopies
}

// MayHaveCopies reports whether the Holding of the member is HoldsCopies or MayHoldCopies.
func (member Member) MayHaveCopies() bool {
	holding, _ := member.Holding()
	return holding <= MayHoldCopies
}

// AcceptsWrites reports whether the member stores new records while it is running. For a read-only
// member this depends on release, which is zero if unknown.
func (member Member) AcceptsWrites(release ReleaseRange) bool {
	return member.Class == Registered && member.State.AcceptsWrites(release)
}

// CanRespond reports whether the member takes part in sealing and in finding the tail while it is
// running.
func (member Member) CanRespond() bool {
	return member.Class == Registered && member.State.CanRespond()
}

// Label returns the mark of the member, or its class if it has none. See Holding.
func (member Member) Label() string {
	if _, mark := member.Holding(); mark != "" {
		return mark
	}
	return member.Class.String()
}

// MayBeWriteQuorum reports whether the distinct members may have been the write quorum of a record,
// and so the only nodes that received it. A member without a location, such as a removed one, may
// have been in any zone and region.
func MayBeWriteQuorum(members []Member, replication Replication) bool {
	for _, scope := range scopes {
		factor, _ := replication.Factor(scope)
		domains := countDomains(scope, members, factor)
		for _, member := range members {
			if _, located := member.Location.Domain(scope); scope != NodeScope && !located {
				domains++
			}
		}
		if domains < factor {
			return false
		}
	}
	return len(members) >= replication.Copies()
}
