package cluster

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/sealsearch"
)

// membersByState has each state of the search as the nodes configuration shows it.
var membersByState = map[sealsearch.State]Member{
	sealsearch.Intact:   {Class: Registered, State: StorageReadWrite},
	sealsearch.Down:     {Class: Registered, State: StorageReadOnly},
	sealsearch.DataLoss: {Class: Registered, State: StorageDataLoss},
	sealsearch.Emptied:  {Class: Registered, State: StorageReadWrite, Defect: EmptiedDisk},
	sealsearch.Disabled: {Class: Registered, State: StorageDisabled},
	sealsearch.Removed:  {Class: Removed},
	sealsearch.Unknown:  {Class: Unknown},
}

// numbered gives the members the ids N1, N2 and so on.
func numbered(members ...Member) []Member {
	for i := range members {
		members[i].Node = NodeID(i + 1)
	}
	return members
}

// asConfigured returns a nodeset of the search as the nodes configuration shows it.
func asConfigured(nodeset []sealsearch.Member) (members []Member) {
	for _, actual := range nodeset {
		member := membersByState[actual.State]
		if member.Class == Registered && actual.Zone != "" {
			member.Location = Location{Region: "eu", Zone: actual.Zone}
		}
		members = append(members, member)
	}
	return numbered(members...)
}

// visitNodesets calls visit for each nodeset of one to five members in zones, up to their order.
func visitNodesets(zones []string, visit func([]sealsearch.Member)) {
	var kinds []sealsearch.Member
	for _, zone := range zones {
		for _, state := range sealsearch.States {
			kinds = append(kinds, sealsearch.Member{State: state, Zone: zone})
		}
	}
	var extend func(nodeset, kinds []sealsearch.Member)
	extend = func(nodeset, kinds []sealsearch.Member) {
		for i := 0; i < len(kinds) && len(nodeset) < 5; i++ {
			larger := append(slices.Clip(nodeset), kinds[i])
			visit(larger)
			extend(larger, kinds[i:])
		}
	}
	extend(nil, kinds)
}

// A segment is sealed short if it ends before an acknowledged record. Package sealsearch finds such
// losses by exhaustive search. Without zones, MaySealShort must agree on every small nodeset.
func TestMaySealShort_EqualsSearchWithoutZones(t *testing.T) {
	states := 0
	visitNodesets([]string{""}, func(nodeset []sealsearch.Member) {
		for copies := 1; copies <= len(nodeset); copies++ {
			states++
			want := sealsearch.Segment{Members: nodeset, Copies: copies}.CanLose()
			if got := MaySealShort(asConfigured(nodeset), Replication{Node: uint8(copies)}); got != want {
				t.Errorf("MaySealShort(%v, %d copies) = %t, want %t", nodeset, copies, got, want)
			}
		}
	})
	if want := 3465; states != want { // guards against an enumeration that skips cases
		t.Errorf("compared %d states, want %d", states, want)
	}
}

// With zones, MaySealShort may warn about a safe nodeset. But if it returns false, the exhaustive
// search of package sealsearch must find no seal that loses an acknowledged record.
func TestMaySealShort_MissesNoLossWithZones(t *testing.T) {
	proved := 0
	visitNodesets([]string{"a", "b", "c"}, func(nodeset []sealsearch.Member) {
		members := asConfigured(nodeset)
		for _, replication := range []Replication{{Node: 2, Zone: 2}, {Node: 3, Zone: 2}, {Node: 3, Zone: 3}} {
			segment := sealsearch.Segment{Members: nodeset, Copies: int(replication.Node), Zones: int(replication.Zone)}
			if !segment.WasWritable() || MaySealShort(members, replication) {
				continue
			}
			proved++
			if segment.CanLose() {
				t.Errorf("MaySealShort(%v, %v) = false, want true", nodeset, replication)
			}
		}
	})
	if want := 30000; proved < want { // or always returning true would pass
		t.Errorf("%d states are proved safe, want at least %d", proved, want)
	}
}

// MaySealShort reports whether a seal can lose an acknowledged record. Each nodeset has intact
// members in the zones a and b, and a third member. The result is true if the third may respond
// without its records, or if Restate may no longer count it, or its former zone, towards a quorum.
// A member that still counts but never responds is safe.
func TestMaySealShort_Decisions(t *testing.T) {
	in := func(zone string, member Member) Member {
		member.Location = Location{Region: "eu", Zone: zone}
		return member
	}
	intact := Member{Class: Registered, State: StorageReadWrite}
	provisioning := Member{Class: Registered, State: StorageProvisioning}
	foreignDisk := Member{Class: Registered, State: StorageReadWrite, Defect: ForeignDisk}
	noLogServer := Member{Class: Registered, State: StorageProvisioning, Defect: StateNotShown}
	// A placeholder has the id of an erased log server, but not the role, so it never responds.
	placeholder := Member{Class: Registered, State: StorageProvisioning, Role: LacksRole}
	byNode, byZone := Replication{Node: 2}, Replication{Node: 2, Zone: 2}
	for name, row := range map[string]struct {
		third       Member
		replication Replication
		want        bool
	}{
		"intact":                      {intact, byNode, false},
		"may start empty":             {provisioning, byNode, true},
		"removed or unknown":          {Member{Class: Unlisted}, byNode, true},
		"gone, so it never responds":  {Member{Class: Registered, State: StorageGone}, byNode, false},
		"disk of another cluster":     {foreignDisk, byNode, true},
		"runs without a log server":   {noLogServer, byNode, false},
		"placeholder":                 {placeholder, byNode, false},
		"placeholder without a zone":  {placeholder, byZone, true},
		"placeholder shares a zone":   {in("a", placeholder), byZone, true},
		"placeholder in its own zone": {in("c", placeholder), byZone, false},
	} {
		t.Run(name, func(t *testing.T) {
			members := numbered(in("a", intact), in("b", intact), row.third)
			if got := MaySealShort(members, row.replication); got != row.want {
				t.Errorf("MaySealShort(%v, %v) = %t, want %t", members, row.replication, got, row.want)
			}
		})
	}
}
