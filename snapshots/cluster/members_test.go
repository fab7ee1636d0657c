package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/cluster"
)

// nodesetVerdicts is what follows from a nodeset and its replication if all its nodes are running.
type nodesetVerdicts struct {
	Members   string // without duplicates, and with their marks
	Effective int    // the members over which Restate computes quorums

	Undetermined, Unknown, Removed, Disabled int

	Writable bool
	Seal     cluster.FMajority
	TooSmall bool // the effective members span fewer failure domains than the replication needs
}

// verdictsOf collects the results of MemberCounts and Checker. It fails the test if the two disagree
// on the number of effective members.
func verdictsOf(
	t *testing.T, members []cluster.Member, replication cluster.Replication, release cluster.Release,
) nodesetVerdicts {
	t.Helper()
	distinct := cluster.Distinct(members)
	counts := cluster.MemberCounts{Distinct: len(distinct)}
	for _, member := range distinct {
		counts.Add(member)
	}
	checker := cluster.NewChecker(members, replication)
	if got, want := len(checker.Effective()), counts.Effective(); got != want {
		t.Errorf("Checker.Effective() has %d members, want %d like MemberCounts", got, want)
	}
	return nodesetVerdicts{
		Members:      formatMembers(distinct),
		Effective:    counts.Effective(),
		Undetermined: counts.Undetermined,
		Unknown:      counts.Unknown,
		Removed:      counts.Removed,
		Disabled:     counts.Disabled,
		Writable:     isWritable(checker, release),
		Seal:         checker.FMajority(cluster.Member.CanRespond),
		TooSmall:     len(checker.Shortfalls()) > 0,
	}
}

func inState(id cluster.NodeID, state cluster.StorageState) cluster.Member {
	return cluster.Member{Node: id, Class: cluster.Registered, State: state}
}

func readWrite(id cluster.NodeID) cluster.Member { return inState(id, cluster.StorageReadWrite) }

func removed(id cluster.NodeID) cluster.Member {
	return cluster.Member{Node: id, Class: cluster.Removed}
}

// Restate computes quorums over the effective members: all but the removed and disabled ones. A
// nodeset is TooSmall with fewer effective members than copies, and Writable with a read-write
// member for each copy. A seal needs responses from an f-majority: all effective members but
// copies-1, and at least one. Only registered members respond. Without any effective member, the
// seal is BestEffort.
func TestChecker_VerdictsByClass(t *testing.T) {
	for name, test := range map[string]struct {
		members []cluster.Member
		copies  uint8
		want    nodesetVerdicts
	}{
		"healthy": {
			members: []cluster.Member{readWrite(1), readWrite(2), readWrite(3)}, copies: 2,
			want: nodesetVerdicts{Members: "[N1, N2, N3]", Effective: 3, Writable: true, Seal: cluster.Success},
		},
		"one removed": {
			members: []cluster.Member{readWrite(3), removed(4), readWrite(1)}, copies: 2,
			want: nodesetVerdicts{
				Members: "[N3, N4 (removed), N1]", Effective: 2, Removed: 1, Writable: true, Seal: cluster.Success,
			},
		},
		"two of three removed": {
			members: []cluster.Member{readWrite(1), removed(2), removed(3)}, copies: 2,
			want: nodesetVerdicts{
				Members: "[N1, N2 (removed), N3 (removed)]", Effective: 1, Removed: 2, Seal: cluster.Success, TooSmall: true,
			},
		},
		"an unknown member raises the f-majority": {
			members: []cluster.Member{readWrite(1), {Node: 9, Class: cluster.Unknown}}, copies: 1,
			want: nodesetVerdicts{
				Members: "[N1, N9 (unknown)]", Effective: 2, Unknown: 1, Writable: true, Seal: cluster.NoFMajority,
			},
		},
		"a removed member does not raise the f-majority": {
			members: []cluster.Member{readWrite(1), removed(9)}, copies: 1,
			want: nodesetVerdicts{
				Members: "[N1, N9 (removed)]", Effective: 1, Removed: 1, Writable: true, Seal: cluster.Success,
			},
		},
		"no effective member": {
			members: []cluster.Member{removed(1), inState(2, cluster.StorageDisabled)}, copies: 1,
			want: nodesetVerdicts{
				Members: "[N1 (removed), N2 (disabled)]", Removed: 1, Disabled: 1, Seal: cluster.BestEffort, TooSmall: true,
			},
		},
		"not captured": {
			members: []cluster.Member{{Node: 1, Class: cluster.Undetermined}, readWrite(2)}, copies: 2,
			want: nodesetVerdicts{Members: "[N1 (not captured), N2]", Effective: 2, Undetermined: 1, Seal: cluster.Success},
		},
		"of duplicates, the first counts": {
			members: []cluster.Member{readWrite(1), readWrite(1), removed(1)}, copies: 2,
			want: nodesetVerdicts{Members: "[N1]", Effective: 1, Seal: cluster.Success, TooSmall: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := verdictsOf(t, test.members, cluster.Replication{Node: test.copies}, cluster.Release{})
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("Checker verdicts mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// A write needs one writable member for each copy, and a seal needs responses from all members but
// copies-1. Members in the states gone and data-loss count as members, but neither write nor
// respond. A provisioning member only responds, and one in an unknown state is assumed to do both.
// A seal with too few responses is BestEffort if only data-loss members are missing.
func TestChecker_VerdictsByStorageState(t *testing.T) {
	for name, test := range map[string]struct {
		members []cluster.Member
		copies  uint8
		release cluster.Release
		want    nodesetVerdicts
	}{
		"two lost their data": {
			members: []cluster.Member{readWrite(1), inState(2, "data-loss"), inState(3, "data-loss")}, copies: 2,
			want: nodesetVerdicts{
				Members: "[N1, N2 (data-loss), N3 (data-loss)]", Effective: 3, Writable: false, Seal: cluster.BestEffort,
			},
		},
		"a gone member may have had the only copy": {
			members: []cluster.Member{readWrite(1), inState(2, "gone")}, copies: 1,
			want: nodesetVerdicts{Members: "[N1, N2 (gone)]", Effective: 2, Writable: true, Seal: cluster.NoFMajority},
		},
		"read-only accepts writes since 1.4.3": {
			members: []cluster.Member{readWrite(1), inState(2, "read-only")}, copies: 2,
			release: cluster.Release{Major: 1, Minor: 4, Patch: 3},
			want:    nodesetVerdicts{Members: "[N1, N2 (read-only)]", Effective: 2, Writable: true, Seal: cluster.Success},
		},
		"read-only refuses writes before 1.4.3": {
			members: []cluster.Member{readWrite(1), inState(2, "read-only")}, copies: 2,
			release: cluster.Release{Major: 1, Minor: 4, Patch: 2},
			want:    nodesetVerdicts{Members: "[N1, N2 (read-only)]", Effective: 2, Writable: false, Seal: cluster.Success},
		},
		"never started": {
			members: []cluster.Member{inState(1, "provisioning")}, copies: 1,
			want: nodesetVerdicts{Members: "[N1 (provisioning)]", Effective: 1, Writable: false, Seal: cluster.Success},
		},
		"a state of a newer Restate": {
			members: []cluster.Member{inState(1, "melting\n")}, copies: 1,
			want: nodesetVerdicts{Members: `[N1 ("melting\n")]`, Effective: 1, Writable: true, Seal: cluster.Success},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := verdictsOf(t, test.members, cluster.Replication{Node: test.copies}, test.release)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("Checker verdicts mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// None of these nodesets is writable, although no member has failed. TooSmall means that the
// members span fewer nodes, zones or regions than the replication needs. That does not prevent a
// seal, but an empty replication does, and without members a seal is only BestEffort.
func TestChecker_VerdictsForUnsatisfiableReplication(t *testing.T) {
	for name, test := range map[string]struct {
		locations   []string // REGION.ZONE of each member, or "" for none
		replication cluster.Replication
		want        nodesetVerdicts
	}{
		"only one zone": {
			locations:   []string{"r.a", "r.a", ""},
			replication: cluster.Replication{Node: 3, Zone: 2, Region: 2},
			want: nodesetVerdicts{
				Members: "[N1, N2, N3]", Effective: 3, Writable: false, Seal: cluster.Success, TooSmall: true,
			},
		},
		"empty replication": {
			locations: []string{""},
			want:      nodesetVerdicts{Members: "[N1]", Effective: 1, Writable: false, Seal: cluster.NoFMajority},
		},
		"empty nodeset": {
			replication: cluster.Replication{Zone: 2},
			want:        nodesetVerdicts{Members: "[]", Writable: false, Seal: cluster.BestEffort, TooSmall: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := verdictsOf(t, membersAt(t, test.locations...), test.replication, cluster.Release{})
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("Checker verdicts mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// isWritable reports whether the members that accept writes in release form a write quorum.
func isWritable(checker *cluster.Checker, release cluster.Release) bool {
	return checker.WriteQuorum(func(member cluster.Member) bool { return member.AcceptsWrites(cluster.Exactly(release)) })
}

func ExampleChecker() {
	members := []cluster.Member{
		{Node: 3, Class: cluster.Registered, State: cluster.StorageReadWrite},
		{Node: 4, Class: cluster.Removed},
		{Node: 1, Class: cluster.Registered, State: cluster.StorageDataLoss},
	}
	checker := cluster.NewChecker(members, cluster.Replication{Node: 2})
	fmt.Printf("%d effective, writable: %v, seal: %s\n", len(checker.Effective()),
		isWritable(checker, cluster.Release{}), checker.FMajority(cluster.Member.CanRespond))
	// Output:
	// 2 effective, writable: false, seal: success
}

// formatMembers formats members with their marks: "[N1, N3 (data-loss), N4 (removed)]".
func formatMembers(members []cluster.Member) string {
	printed := make([]string, len(members))
	for i, member := range members {
		printed[i] = member.Node.String()
		if _, mark := member.Holding(); mark != "" {
			printed[i] += " (" + mark + ")"
		}
	}
	return "[" + strings.Join(printed, ", ") + "]"
}

func TestMayBeWriteQuorum_UnlocatedMemberMayBeAnywhere(t *testing.T) {
	for name, test := range map[string]struct {
		locations   []string // of each member: REGION.ZONE, only REGION, or "" for unknown
		replication cluster.Replication
		want        bool
	}{
		"too few nodes":   {[]string{""}, cluster.Replication{Node: 2}, false},
		"enough nodes":    {[]string{"", ""}, cluster.Replication{Node: 2}, true},
		"same zone":       {[]string{"eu.a", "eu.a"}, cluster.Replication{Zone: 2}, false},
		"two zones":       {[]string{"eu.a", "eu.b"}, cluster.Replication{Zone: 2}, true},
		"unknown zone":    {[]string{"eu.a", "eu"}, cluster.Replication{Zone: 2}, true},
		"same region":     {[]string{"eu.a", "eu"}, cluster.Replication{Region: 2}, false},
		"unknown regions": {[]string{"", ""}, cluster.Replication{Region: 2}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := cluster.MayBeWriteQuorum(membersAt(t, test.locations...), test.replication); got != test.want {
				t.Errorf("MayBeWriteQuorum(%q, %v) = %t, want %t", test.locations, test.replication, got, test.want)
			}
		})
	}
}

func TestMajority(t *testing.T) {
	for voters, want := range map[int]int{1: 1, 2: 2, 3: 2, 4: 3, 5: 3, 6: 4} {
		t.Run(fmt.Sprint(voters, " voters"), func(t *testing.T) {
			if got := cluster.Majority(voters); got != want {
				t.Errorf("Majority(%d) = %d, want %d", voters, got, want)
			}
		})
	}
}

// The recommendation is half of the servers, rounded up, but two copies wherever that is possible.
func TestMaxRecommendedCopies(t *testing.T) {
	for servers, want := range map[int]int{1: 1, 2: 2, 3: 2, 4: 2, 5: 3, 6: 3} {
		t.Run(fmt.Sprint(servers, " servers"), func(t *testing.T) {
			if got := cluster.MaxRecommendedCopies(servers); got != want {
				t.Errorf("MaxRecommendedCopies(%d) = %d, want %d", servers, got, want)
			}
		})
	}
}
