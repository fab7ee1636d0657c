package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestChecker_WriteAndSealVerdicts(t *testing.T) {
	member := func(id cluster.NodeID, state cluster.StorageState) cluster.Member {
		return cluster.Member{Node: id, Class: cluster.Registered, State: state}
	}
	in := func(member cluster.Member, region, zone string) cluster.Member {
		member.Location = cluster.Location{Region: region, Zone: zone}
		return member
	}
	const readWrite = cluster.StorageReadWrite
	old := cluster.Release{Major: 1, Minor: 4, Patch: 2}
	for _, example := range []struct {
		name        string
		members     []cluster.Member
		replication cluster.Replication
		release     cluster.Release
		want        string
	}{
		{
			"healthy", []cluster.Member{member(1, readWrite), member(2, readWrite), member(3, readWrite)},
			cluster.Replication{Node: 2}, cluster.Release{},
			"[N1, N2, N3] 3 effective, writable true, seal success, short false",
		}, {
			"one removed", []cluster.Member{member(3, readWrite), {Node: 4, Class: cluster.Removed}, member(1, readWrite)}, cluster.Replication{Node: 2}, cluster.Release{},
			"[N3, N4 (removed), N1] 2 effective, 1 removed, writable true, seal success, short false",
		}, {
			"two of three removed", []cluster.Member{member(1, readWrite), {Node: 2, Class: cluster.Removed},
				{Node: 3, Class: cluster.Removed}}, cluster.Replication{Node: 2}, cluster.Release{},
			"[N1, N2 (removed), N3 (removed)] 1 effective, 2 removed, writable false, seal success, short true",
		}, {
			"one unknown raises the f-majority",
			[]cluster.Member{member(1, readWrite), {Node: 9, Class: cluster.Unknown}}, cluster.Replication{Node: 1}, cluster.Release{},
			"[N1, N9 (unknown)] 2 effective, 1 unknown, writable true, seal none, short false",
		}, {
			"the same as a removed one would not",
			[]cluster.Member{member(1, readWrite), {Node: 9, Class: cluster.Removed}}, cluster.Replication{Node: 1}, cluster.Release{},
			"[N1, N9 (removed)] 1 effective, 1 removed, writable true, seal success, short false",
		}, {
			"nobody left", []cluster.Member{{Node: 1, Class: cluster.Removed}, member(2, cluster.StorageDisabled)},
			cluster.Replication{Node: 1}, cluster.Release{},
			"[N1 (removed), N2 (disabled)] 0 effective, 1 removed, 1 disabled, writable false, seal best-effort, short true",
		}, {
			"two lost their data", []cluster.Member{member(1, readWrite), member(2, cluster.StorageDataLoss),
				member(3, cluster.StorageDataLoss)}, cluster.Replication{Node: 2}, cluster.Release{},
			"[N1, N2 (data-loss), N3 (data-loss)] 3 effective, writable false, seal best-effort, short false",
		}, {
			"one gone of two, one copy", []cluster.Member{member(1, readWrite), member(2, cluster.StorageGone)},
			cluster.Replication{Node: 1}, cluster.Release{},
			"[N1, N2 (gone)] 2 effective, writable true, seal none, short false",
		}, {
			"read-only since 1.4.3", []cluster.Member{member(1, readWrite), member(2, cluster.StorageReadOnly)},
			cluster.Replication{Node: 2}, cluster.Release{Major: 1, Minor: 4, Patch: 3},
			"[N1, N2 (read-only)] 2 effective, writable true, seal success, short false",
		}, {
			"read-only before 1.4.3", []cluster.Member{member(1, readWrite), member(2, cluster.StorageReadOnly)},
			cluster.Replication{Node: 2}, old,
			"[N1, N2 (read-only)] 2 effective, writable false, seal success, short false",
		}, {
			"never started", []cluster.Member{member(1, cluster.StorageProvisioning)}, cluster.Replication{Node: 1}, cluster.Release{},
			"[N1 (provisioning)] 1 effective, writable false, seal success, short false",
		}, {
			"a state of a newer Restate", []cluster.Member{member(1, "melting\n")}, cluster.Replication{Node: 1}, cluster.Release{},
			`[N1 ("melting\n")] 1 effective, writable true, seal success, short false`,
		}, {
			"not captured", []cluster.Member{{Node: 1}, member(2, readWrite)}, cluster.Replication{Node: 2}, cluster.Release{},
			"[N1 (not captured), N2] 2 effective, 1 undetermined, writable false, seal success, short false",
		}, {
			"both copies in one zone", []cluster.Member{in(member(1, readWrite), "r", "a"),
				in(member(2, readWrite), "r", "a"), member(3, readWrite)},
			cluster.Replication{Node: 3, Zone: 2, Region: 2}, cluster.Release{},
			"[N1, N2, N3] 3 effective, writable false, seal success, short true",
		}, {
			"no scope given", []cluster.Member{member(1, readWrite)}, cluster.Replication{}, cluster.Release{},
			"[N1] 1 effective, writable false, seal none, short false",
		}, {
			"listed twice", []cluster.Member{member(1, readWrite), member(1, readWrite), {Node: 1, Class: cluster.Removed}}, cluster.Replication{Node: 2}, cluster.Release{},
			"[N1] 1 effective, writable false, seal success, short true",
		}, {
			"empty", nil, cluster.Replication{Zone: 2}, cluster.Release{},
			"[] 0 effective, writable false, seal best-effort, short true",
		},
	} {
		t.Run(example.name, func(t *testing.T) {
			if got := describeVerdicts(example.members, example.replication, example.release); got != example.want {
				t.Errorf("got  %s\nwant %s", got, example.want)
			}
		})
	}
}

func describeVerdicts(members []cluster.Member, replication cluster.Replication, release cluster.Release) string {
	count := cluster.MemberCounts{Distinct: len(cluster.Distinct(members))}
	for _, member := range cluster.Distinct(members) {
		count.Add(member)
	}
	checker := cluster.NewChecker(members, replication)
	printed := fmt.Sprintf("%s %d effective", formatMembers(cluster.Distinct(members)), count.Effective())
	for _, some := range []struct {
		name  string
		value int
	}{{"undetermined", count.Undetermined}, {"unknown", count.Unknown}, {"removed", count.Removed}, {"disabled", count.Disabled}} {
		if some.value > 0 {
			printed += fmt.Sprintf(", %d %s", some.value, some.name)
		}
	}
	if count.Effective() != len(checker.Effective()) {
		printed += " or not"
	}
	return printed + fmt.Sprintf(", writable %v, seal %s, short %v", isWritable(checker, release),
		checker.FMajority(cluster.Member.CanRespond), len(checker.Shortfalls()) > 0)
}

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
	for _, test := range []struct {
		locations   []string
		replication cluster.Replication
		want        bool
	}{
		{[]string{""}, cluster.Replication{Node: 2}, false},
		{[]string{"", ""}, cluster.Replication{Node: 2}, true},
		{[]string{"eu.a", "eu.a"}, cluster.Replication{Zone: 2}, false},
		{[]string{"eu.a", "eu.b"}, cluster.Replication{Zone: 2}, true},
		{[]string{"eu.a", "eu"}, cluster.Replication{Zone: 2}, true},
		{[]string{"eu.a", "eu"}, cluster.Replication{Region: 2}, false},
		{[]string{"", ""}, cluster.Replication{Region: 2}, true},
	} {
		if got := cluster.MayBeWriteQuorum(membersAt(t, test.locations...), test.replication); got != test.want {
			t.Errorf("%+v: got %t, want %t", test, got, test.want)
		}
	}
}

func TestMajority_AndRecommendedCopies(t *testing.T) {
	for nodes, want := range map[int]struct{ majority, copies int }{
		1: {1, 1}, 2: {2, 2}, 3: {2, 2}, 4: {3, 2}, 5: {3, 3}, 6: {4, 3},
	} {
		if cluster.Majority(nodes) != want.majority || cluster.MaxRecommendedCopies(nodes) != want.copies {
			t.Errorf("%d nodes: want %+v", nodes, want)
		}
	}
}
