package cluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A vector is a random cluster, with the results of Restate's own checker for the tagged members.
type vector struct {
	Nodes []struct {
		ID           cluster.NodeID       `json:"id"`
		Tombstone    bool                 `json:"tombstone"`
		StorageState cluster.StorageState `json:"storage_state"`
		Location     cluster.Location     `json:"location"`
	} `json:"nodes"`
	Nodeset     []cluster.NodeID    `json:"nodeset"`
	Replication cluster.Replication `json:"replication"`
	Tagged      []cluster.NodeID    `json:"tagged"`
	FMajority   string              `json:"f_majority"`
	WriteQuorum bool                `json:"write_quorum"`
}

// member returns node id as the nodes configuration of v describes it.
func (v vector) member(id cluster.NodeID) cluster.Member {
	for _, node := range v.Nodes {
		if node.ID != id {
			continue
		}
		if node.Tombstone {
			return removed(id)
		}
		return cluster.Member{Node: id, Class: cluster.Registered, State: node.StorageState, Location: node.Location}
	}
	return cluster.Member{Node: id, Class: cluster.Unknown}
}

// oneOf returns a predicate for the members with the given ids.
func oneOf(ids []cluster.NodeID) func(cluster.Member) bool {
	return func(member cluster.Member) bool { return slices.Contains(ids, member.Node) }
}

// Each line of the file is one random cluster with a set of tagged nodes. It records whether
// Restate's own checker found that set to be an f-majority, and a write quorum.
func TestChecker_AgreesWithRestate(t *testing.T) {
	content, err := os.ReadFile("testdata/vectors.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	lines := slices.Collect(bytes.Lines(content))
	if len(lines) != 3000 {
		t.Fatalf("the file has %d clusters, want 3000", len(lines))
	}
	for i, line := range lines {
		var v vector
		if err := json.Unmarshal(line, &v); err != nil {
			t.Fatalf("line %d: %v", i+1, err)
		}
		checker := cluster.NewChecker(lists.Map(v.Nodeset, v.member), v.Replication)
		if got := checker.FMajority(oneOf(v.Tagged)).String(); got != v.FMajority {
			t.Errorf("line %d: FMajority(%v) = %s, want %s in\n%s", i+1, v.Tagged, got, v.FMajority, line)
		}
		if got := checker.WriteQuorum(oneOf(v.Tagged)); got != v.WriteQuorum {
			t.Errorf("line %d: WriteQuorum(%v) = %t, want %t in\n%s", i+1, v.Tagged, got, v.WriteQuorum, line)
		}
	}
}

// A set of members is a write quorum if it satisfies the replication. It is an f-majority if the
// other members cannot form a write quorum. That is a Success, or a SuccessWithRisk if it depends
// on a member that lost its data. Removed and disabled members are not effective, and without any
// effective member the result is BestEffort.
func TestChecker_WorkedExamples(t *testing.T) {
	type ids = []cluster.NodeID
	withCopies := func(copies uint8, members ...cluster.Member) *cluster.Checker {
		return cluster.NewChecker(members, cluster.Replication{Node: copies})
	}
	n1, n2, n3, n4, n5 := readWrite(1), readWrite(2), readWrite(3), readWrite(4), readWrite(5)
	// N1 and N2 are in zone a, N3 and N4 in zone b, and N5 and N6 in zone c.
	threeZones := cluster.NewChecker(
		membersAt(t, "r.a", "r.a", "r.b", "r.b", "r.c", "r.c"), cluster.Replication{Node: 3, Zone: 2})
	twoZones := membersAt(t, "r.a", "r.a", "r.b", "r.b")
	twoZones[1].State = cluster.StorageDataLoss
	twoZonesWithLossOnN2 := cluster.NewChecker(twoZones, cluster.Replication{Node: 2, Zone: 2})

	for name, test := range map[string]struct {
		checker         *cluster.Checker
		set             ids
		wantWriteQuorum bool
		wantFMajority   cluster.FMajority
	}{
		"two of five": {
			checker:         withCopies(3, n1, n2, n3, n4, n5),
			set:             ids{1, 2},
			wantWriteQuorum: false,
			wantFMajority:   cluster.NoFMajority,
		},
		"three of five": {
			checker:         withCopies(3, n1, n2, n3, n4, n5),
			set:             ids{2, 4, 5},
			wantWriteQuorum: true,
			wantFMajority:   cluster.Success,
		},
		"one of two": {
			checker: withCopies(2, n1, n2), set: ids{1}, wantWriteQuorum: false, wantFMajority: cluster.Success,
		},
		"nodes listed twice": {
			checker: withCopies(2, n1, n2, n1, n2), set: ids{1}, wantWriteQuorum: false, wantFMajority: cluster.Success,
		},
		"last effective member": {
			checker:         withCopies(2, n1, removed(2), inState(3, "disabled")),
			set:             ids{1},
			wantWriteQuorum: false,
			wantFMajority:   cluster.Success,
		},
		"no effective member": {
			checker:         withCopies(2, removed(1), inState(2, "disabled")),
			set:             nil,
			wantWriteQuorum: false,
			wantFMajority:   cluster.BestEffort,
		},
		"member with data loss": {
			checker:         withCopies(2, inState(1, "data-loss"), n2, n3),
			set:             ids{1, 2},
			wantWriteQuorum: true,
			wantFMajority:   cluster.SuccessWithRisk,
		},
		"empty nodeset": {
			checker: withCopies(1), set: nil, wantWriteQuorum: false, wantFMajority: cluster.BestEffort,
		},
		"empty replication": {
			checker: withCopies(0, n1), set: ids{1}, wantWriteQuorum: false, wantFMajority: cluster.NoFMajority,
		},

		"one zone of three": {
			checker: threeZones, set: ids{1, 2}, wantWriteQuorum: false, wantFMajority: cluster.NoFMajority,
		},
		"a zone and a half": {
			checker: threeZones, set: ids{1, 2, 3}, wantWriteQuorum: true, wantFMajority: cluster.NoFMajority,
		},
		"two zones of three": {
			checker: threeZones, set: ids{1, 2, 3, 4}, wantWriteQuorum: true, wantFMajority: cluster.Success,
		},
		"half of each zone": {
			checker: threeZones, set: ids{1, 3, 5}, wantWriteQuorum: true, wantFMajority: cluster.NoFMajority,
		},
		"half of two zones and all of one": {
			checker: threeZones, set: ids{1, 3, 5, 6}, wantWriteQuorum: true, wantFMajority: cluster.Success,
		},
		// Like Restate, the checker never counts a zone in which only some members lost their data.
		"a zone that lost half of its data": {
			checker: twoZonesWithLossOnN2, set: ids{1, 2}, wantWriteQuorum: false, wantFMajority: cluster.NoFMajority,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.checker.WriteQuorum(oneOf(test.set)); got != test.wantWriteQuorum {
				t.Errorf("WriteQuorum(%v) = %t, want %t", test.set, got, test.wantWriteQuorum)
			}
			if got := test.checker.FMajority(oneOf(test.set)); got != test.wantFMajority {
				t.Errorf("FMajority(%v) = %s, want %s", test.set, got, test.wantFMajority)
			}
		})
	}
}

// Like Restate, the checker keeps an unknown member as a provisioning node without a location,
// whatever its fields are. It drops removed and disabled members.
func TestChecker_TreatsUnknownMembersAsProvisioning(t *testing.T) {
	zoneA, zoneB := cluster.Location{Region: "r", Zone: "a"}, cluster.Location{Region: "r", Zone: "b"}
	checker := cluster.NewChecker([]cluster.Member{
		{Node: 1, Class: cluster.Unknown, State: cluster.StorageDisabled, Location: zoneA},
		{Node: 2, Class: cluster.Registered, State: cluster.StorageReadWrite, Location: zoneB},
		{Node: 3, Class: cluster.Removed, State: cluster.StorageReadWrite},
		{Node: 4, Class: cluster.Registered, State: cluster.StorageDisabled},
	}, cluster.Replication{Node: 2, Zone: 1})
	want := []cluster.Member{
		{Node: 1, Class: cluster.Unknown, State: cluster.StorageProvisioning},
		{Node: 2, Class: cluster.Registered, State: cluster.StorageReadWrite, Location: zoneB},
	}
	if diff := cmp.Diff(want, checker.Effective()); diff != "" {
		t.Errorf("Effective() mismatch (-want +got):\n%s", diff)
	}
}

func TestDomainsAt_UnlocatedMemberCountsOnlyAsNode(t *testing.T) {
	members := []cluster.Member{
		{Node: 1, Class: cluster.Unknown, State: cluster.StorageProvisioning},
		{Node: 2, Class: cluster.Registered, State: "read-write", Location: cluster.Location{Region: "r", Zone: "b"}},
	}
	for name, test := range map[string]struct {
		scope cluster.Scope
		want  int
	}{
		"nodes":         {cluster.NodeScope, 2},
		"zones":         {cluster.ZoneScope, 1},
		"regions":       {cluster.RegionScope, 1},
		"invalid scope": {cluster.Scope(9), 0},
	} {
		t.Run(name, func(t *testing.T) {
			if got := cluster.DomainsAt(test.scope, members); len(got) != test.want {
				t.Errorf("DomainsAt(%s) = %v, want %d domains", test.scope, got, test.want)
			}
		})
	}
}

// With 65 copies on 130 nodes, an f-majority needs 66: the other 64 are then no write quorum.
func TestChecker_MajorityOfLargeNodeset(t *testing.T) {
	var members []cluster.Member
	for id := range cluster.NodeID(130) {
		members = append(members, readWrite(id))
	}
	checker := cluster.NewChecker(members, cluster.Replication{Node: 65})
	half := func(member cluster.Member) bool { return member.Node%2 == 0 }
	halfAndOne := func(member cluster.Member) bool { return half(member) || member.Node == 129 }

	if !checker.WriteQuorum(half) {
		t.Error("WriteQuorum(65 members) = false, want true")
	}
	if got := checker.FMajority(half); got.Passed() {
		t.Errorf("FMajority(65 members) = %s, want it to fail", got)
	}
	if got := checker.FMajority(halfAndOne); !got.Passed() {
		t.Errorf("FMajority(66 members) = %s, want it to pass", got)
	}
}

func TestChecker_HandlesHugeNodesets(t *testing.T) {
	members := make([]cluster.Member, 50_000)
	for i := range members {
		members[i] = readWrite(cluster.NodeID(i))
		members[i].Location = cluster.Location{Region: fmt.Sprint("region-", i%1000), Zone: fmt.Sprint(i)}
	}
	checker := cluster.NewChecker(members, cluster.Replication{Node: 255, Zone: 255, Region: 255})

	if got := len(checker.Effective()); got != len(members) {
		t.Errorf("Effective() has %d members, want all %d", got, len(members))
	}
	if !isWritable(checker, cluster.Release{}) {
		t.Error("WriteQuorum(all members) = false, want true")
	}
	if got := checker.FMajority(cluster.Member.CanRespond); got != cluster.Success {
		t.Errorf("FMajority(all members) = %s, want success", got)
	}
}

// drawNodeset draws up to six members of every class and state over up to four zones of two
// regions.
func drawNodeset(t *rapid.T) []cluster.Member {
	states := append(slices.Clone(cluster.StorageStates), cluster.StorageReadWrite, cluster.StorageReadWrite,
		cluster.StorageReadWrite, "melting")
	locations := []cluster.Location{{}, {"a", ""}, {"a", "1"}, {"a", "2"}, {"b", "1"}, {"b", "2"}}
	classes := append(slices.Repeat([]cluster.Class{cluster.Registered}, 4), cluster.Removed, cluster.Unknown)
	var members []cluster.Member
	for id := range rapid.IntRange(0, 6).Draw(t, "size") {
		members = append(members, cluster.Member{
			Node:     cluster.NodeID(id + 1),
			Class:    rapid.SampledFrom(classes).Draw(t, "class"),
			State:    rapid.SampledFrom(states).Draw(t, "state"),
			Location: rapid.SampledFrom(locations).Draw(t, "location"),
		})
	}
	return members
}

// drawReplication draws factors up to 3, of which at least one is set. They need not be valid.
func drawReplication(t *rapid.T) cluster.Replication {
	factor := rapid.Uint8Range(0, 3)
	hasScope := func(replication cluster.Replication) bool { return replication != cluster.Replication{} }
	return rapid.Custom(func(t *rapid.T) cluster.Replication {
		return cluster.Replication{
			Node: factor.Draw(t, "node"), Zone: factor.Draw(t, "zone"), Region: factor.Draw(t, "region"),
		}
	}).Filter(hasScope).Draw(t, "replication")
}

// oracle decides quorums from their definitions, by trying every subset. It shares only the type
// Member with Checker.
type oracle struct {
	members []cluster.Member // the effective nodeset
	factors map[string]int   // by scope, only those that are constrained
}

func newOracle(members []cluster.Member, replication cluster.Replication) oracle {
	result := oracle{factors: map[string]int{}}
	for _, member := range members {
		if member.Class == cluster.Unknown {
			member.State, member.Location = cluster.StorageProvisioning, cluster.Location{}
		}
		if member.Class != cluster.Removed && member.State != cluster.StorageDisabled {
			result.members = append(result.members, member)
		}
	}
	factors := map[string]uint8{"region": replication.Region, "zone": replication.Zone, "node": replication.Node}
	for scope, factor := range factors {
		if factor > 0 {
			result.factors[scope] = int(factor)
		}
	}
	for _, scope := range []string{"zone", "region"} {
		if factor, given := result.factors[scope]; given && result.factors["node"] == 0 {
			result.factors["node"] = factor
		}
	}
	return result
}

// domains groups the positions of the members by their domain at a scope.
func (o oracle) domains(scope string) map[string][]int {
	result := map[string][]int{}
	for position, member := range o.members {
		name := map[string]string{
			"node": member.Node.String(), "zone": member.Location.Zone, "region": member.Location.Region,
		}[scope]
		if name != "" {
			result[member.Location.Region+"/"+name] = append(result[member.Location.Region+"/"+name], position)
		}
	}
	return result
}

// writeQuorum reports whether set, a bit mask of member indexes, is a write quorum.
func (o oracle) writeQuorum(set int) bool {
	for scope, factor := range o.factors {
		touched := 0
		for _, domain := range o.domains(scope) {
			if slices.ContainsFunc(domain, func(position int) bool { return set>>position&1 == 1 }) {
				touched++
			}
		}
		if touched < factor {
			return false
		}
	}
	return true
}

// quorums returns for each set of members whether it is a write quorum.
func (o oracle) quorums() []bool {
	quorums := make([]bool, 1<<len(o.members))
	for set := range quorums {
		quorums[set] = o.writeQuorum(set)
	}
	return quorums
}

// mayReject reports whether Restate's checker may reject set although no write quorum exists
// outside it. It may if, at each scope where the outside members span too few domains, one of two
// conditions holds. Either the effective nodeset itself has too few domains and set covers none
// completely, or the outside domains would suffice together with the domains in set in which only
// some members lost data.
func (o oracle) mayReject(set int) bool {
	for scope, factor := range o.factors {
		all, whole, mixed := 0, 0, 0
		for _, domain := range o.domains(scope) {
			all++
			if slices.ContainsFunc(domain, func(position int) bool { return set>>position&1 == 0 }) {
				continue
			}
			lost := 0
			for _, position := range domain {
				if o.members[position].State == cluster.StorageDataLoss {
					lost++
				}
			}
			if lost > 0 && lost < len(domain) {
				mixed++
			} else {
				whole++
			}
		}
		outside := all - whole - mixed
		tooFewDomains := all < factor && whole == 0
		mixedDomain := outside+mixed >= factor
		if outside < factor && !tooFewDomains && !mixedDomain {
			return false
		}
	}
	return true
}

// inSet returns a predicate for the members in set, a bit mask of member indexes.
func (o oracle) inSet(set int) func(cluster.Member) bool {
	return func(member cluster.Member) bool {
		index := slices.IndexFunc(o.members, func(other cluster.Member) bool { return other.Node == member.Node })
		return index >= 0 && set>>index&1 == 1
	}
}

// meetsEveryQuorum reports whether set shares a member with each write quorum. quorums is the
// result of oracle.quorums.
func meetsEveryQuorum(set int, quorums []bool) bool {
	for other, isQuorum := range quorums {
		if isQuorum && other&set == 0 {
			return false
		}
	}
	return true
}

// For every subset of a random nodeset, the checker agrees with the oracle, an exhaustive search. A
// set is an f-majority if it shares a member with every write quorum, except for the sets that
// Restate conservatively rejects (mayReject).
func TestChecker_QuorumsMatchExhaustiveSearch(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		members, replication := drawNodeset(t), drawReplication(t)
		oracle, checker := newOracle(members, replication), cluster.NewChecker(members, replication)
		quorums := oracle.quorums()
		for set, isQuorum := range quorums { // set is a bit mask of members
			if got := checker.WriteQuorum(oracle.inSet(set)); got != isQuorum {
				t.Fatalf("WriteQuorum(%b) = %t, want %t", set, got, isQuorum)
			}
			want := meetsEveryQuorum(set, quorums) && !oracle.mayReject(set)
			if got := checker.FMajority(oracle.inSet(set)).Passed(); got != want {
				t.Fatalf("FMajority(%b).Passed() = %t, want %t (conservative case: %t)",
					set, got, want, oracle.mayReject(set))
			}
		}
	})
}

// Adding a member to a set never takes away its write quorum or its f-majority. Nor does it weaken
// a best-effort result. The oracle only translates bit masks into sets of members.
func TestChecker_IsMonotonicInMembers(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		members, replication := drawNodeset(t), drawReplication(t)
		oracle, checker := newOracle(members, replication), cluster.NewChecker(members, replication)
		for set := range 1 << len(oracle.members) { // each subset, as a bit mask
			for added := range oracle.members {
				larger := set | 1<<added
				if checker.WriteQuorum(oracle.inSet(set)) && !checker.WriteQuorum(oracle.inSet(larger)) {
					t.Fatalf("WriteQuorum(%b) = false, want true as for its subset %b", larger, set)
				}
				before, after := checker.FMajority(oracle.inSet(set)), checker.FMajority(oracle.inSet(larger))
				if before.Passed() && !after.Passed() {
					t.Fatalf("FMajority(%b) = %s, want it to pass like its subset %b", larger, after, set)
				}
				if before == cluster.BestEffort && after < cluster.BestEffort {
					t.Fatalf("FMajority(%b) = %s, want at least best-effort like its subset %b", larger, after, set)
				}
			}
		}
	})
}

// drawArbitraryMember draws a member whose fields need not make sense together. Its state may
// contain the escape character of terminals.
func drawArbitraryMember(t *rapid.T) cluster.Member {
	states := []cluster.StorageState{"", "read-write", "disabled", "melting\x1b"}
	label := rapid.StringN(0, 2, -1)
	return cluster.Member{
		Node:     cluster.NodeID(rapid.Uint32Range(0, 9).Draw(t, "node")),
		Class:    cluster.Class(rapid.Uint8Range(0, uint8(cluster.Unknown)).Draw(t, "class")),
		State:    rapid.SampledFrom(states).Draw(t, "state"),
		Location: cluster.Location{Region: label.Draw(t, "region"), Zone: label.Draw(t, "zone")},
	}
}

// A shortfall means that the members span too few nodes, zones or regions for the replication, so a
// writable nodeset cannot have one.
func TestChecker_NeitherPanicsNorContradictsItself(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		members := rapid.SliceOf(rapid.Custom(drawArbitraryMember)).Draw(t, "members")
		factor := rapid.Uint8()
		checker := cluster.NewChecker(members, cluster.Replication{
			Node: factor.Draw(t, "node"), Zone: factor.Draw(t, "zone"), Region: factor.Draw(t, "region"),
		})
		checker.FMajority(cluster.Member.CanRespond) // must not panic
		if isWritable(checker, cluster.Release{}) && len(checker.Shortfalls()) > 0 {
			t.Fatalf("Shortfalls() = %v, want none for a writable nodeset", checker.Shortfalls())
		}
	})
}

// A storage state comes from the capture, and must not be able to control the terminal.
func TestMemberHolding_MarkHasNoEscapeCharacter(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		for _, member := range rapid.SliceOf(rapid.Custom(drawArbitraryMember)).Draw(t, "members") {
			if _, mark := member.Holding(); strings.Contains(mark, "\x1b") {
				t.Fatalf("Holding() has the mark %q, want no raw escape character", mark)
			}
		}
	})
}
