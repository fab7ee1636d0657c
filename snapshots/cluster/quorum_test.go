package cluster_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

// Each line of the file is one random cluster with the answers that Restate's own checker gave for
// the tagged members.
func TestChecker_AgreesWithRestate(t *testing.T) {
	file, err := os.Open("testdata/vectors.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	count := 0
	for lines.Scan() {
		count++
		var vector struct {
			Nodes []struct {
				ID           cluster.NodeID       `json:"id"`
				Tombstone    bool                 `json:"tombstone"`
				StorageState cluster.StorageState `json:"storage_state"`
				Location     string               `json:"location"`
			} `json:"nodes"`
			Nodeset     []cluster.NodeID `json:"nodeset"`
			Replication string           `json:"replication"`
			Tagged      []cluster.NodeID `json:"tagged"`
			FMajority   string           `json:"f_majority"`
			WriteQuorum bool             `json:"write_quorum"`
		}
		if err := json.Unmarshal(lines.Bytes(), &vector); err != nil {
			t.Fatalf("line %d: %v", count, err)
		}
		nodes := map[cluster.NodeID]cluster.Member{}
		for _, node := range vector.Nodes {
			location, err := cluster.ParseLocation(node.Location)
			if err != nil {
				t.Fatalf("line %d: %v", count, err)
			}
			nodes[node.ID] = cluster.Member{Node: node.ID, Class: cluster.Registered, State: node.StorageState, Location: location}
			if node.Tombstone {
				nodes[node.ID] = cluster.Member{Node: node.ID, Class: cluster.Removed}
			}
		}
		var members []cluster.Member
		for _, id := range vector.Nodeset {
			member, registered := nodes[id]
			if !registered {
				member = cluster.Member{Node: id, Class: cluster.Unknown}
			}
			members = append(members, member)
		}
		replication, err := cluster.ParseReplication(vector.Replication)
		if err != nil {
			t.Fatalf("line %d: %v", count, err)
		}
		tagged := func(member cluster.Member) bool { return slices.Contains(vector.Tagged, member.Node) }
		checker := cluster.NewChecker(members, replication)
		majority, writable := checker.FMajority(tagged), checker.WriteQuorum(tagged)
		if majority.String() != vector.FMajority || writable != vector.WriteQuorum {
			t.Errorf("line %d: got f-majority %s, write quorum %v\n%s", count, majority, writable, lines.Text())
		}
	}
	if err := lines.Err(); err != nil || count != 3000 {
		t.Fatalf("%d clusters, error %v", count, err)
	}
}

func TestChecker_WorkedExamples(t *testing.T) {
	flat := func(count int) (members []cluster.Member) {
		for id := range count {
			members = append(members, cluster.Member{
				Node:  cluster.NodeID(id + 1),
				Class: cluster.Registered,
				State: cluster.StorageReadWrite,
			})
		}
		return members
	}
	zones := func(count int) []cluster.Member {
		members := flat(count)
		for i := range members {
			members[i].Location = cluster.Location{Region: "r", Zone: string(rune('a' + i/2))}
		}
		return members
	}
	with := func(members []cluster.Member, change func([]cluster.Member)) []cluster.Member {
		change(members)
		return members
	}
	for _, example := range []struct {
		name        string
		members     []cluster.Member
		replication cluster.Replication
		set         []cluster.NodeID
		writable    bool
		majority    cluster.FMajority
	}{
		{"two of five", flat(5), cluster.Replication{Node: 3}, []cluster.NodeID{1, 2}, false, cluster.NoFMajority},
		{"three of five", flat(5), cluster.Replication{Node: 3}, []cluster.NodeID{2, 4, 5}, true, cluster.Success},
		{"one of two", flat(2), cluster.Replication{Node: 2}, []cluster.NodeID{1}, false, cluster.Success},
		{"one zone of three", zones(6), cluster.Replication{Node: 3, Zone: 2}, []cluster.NodeID{1, 2}, false, cluster.NoFMajority},
		{"a zone and a half", zones(6), cluster.Replication{Node: 3, Zone: 2}, []cluster.NodeID{1, 2, 3}, true, cluster.NoFMajority},
		{"two zones of three", zones(6), cluster.Replication{Node: 3, Zone: 2}, []cluster.NodeID{1, 2, 3, 4}, true, cluster.Success},
		{"half of each zone", zones(6), cluster.Replication{Node: 3, Zone: 2}, []cluster.NodeID{1, 3, 5}, true, cluster.NoFMajority},
		{"half of two zones and all of one", zones(6), cluster.Replication{Node: 3, Zone: 2},
			[]cluster.NodeID{1, 3, 5, 6}, true, cluster.Success},
		{"the last effective member", with(flat(3), func(members []cluster.Member) {
			members[1].Class, members[2].State = cluster.Removed, cluster.StorageDisabled
		}), cluster.Replication{Node: 2}, []cluster.NodeID{1}, false, cluster.Success},
		{"no effective member", with(flat(2), func(members []cluster.Member) {
			members[0].Class, members[1].State = cluster.Removed, cluster.StorageDisabled
		}), cluster.Replication{Node: 2}, nil, false, cluster.BestEffort},
		{"a zone that lost half of its data", with(zones(4), func(members []cluster.Member) {
			members[1].State = cluster.StorageDataLoss
		}), cluster.Replication{Node: 2, Zone: 2}, []cluster.NodeID{1, 2}, false, cluster.NoFMajority},
		{"a nodeset of nobody", nil, cluster.Replication{Node: 1}, nil, false, cluster.BestEffort},
		{"a member that lost its data", with(flat(3), func(members []cluster.Member) {
			members[0].State = cluster.StorageDataLoss
		}), cluster.Replication{Node: 2}, []cluster.NodeID{1, 2}, true, cluster.SuccessWithRisk},
		{"no scope given", flat(1), cluster.Replication{}, []cluster.NodeID{1}, false, cluster.NoFMajority},
		{"a node listed twice", append(flat(2), flat(2)...), cluster.Replication{Node: 2}, []cluster.NodeID{1}, false, cluster.Success},
	} {
		t.Run(example.name, func(t *testing.T) {
			in := func(member cluster.Member) bool { return slices.Contains(example.set, member.Node) }
			checker := cluster.NewChecker(example.members, example.replication)
			if got := checker.WriteQuorum(in); got != example.writable {
				t.Errorf("write quorum: got %v, want %v", got, example.writable)
			}
			if got := checker.FMajority(in); got != example.majority {
				t.Errorf("f-majority: got %s, want %s", got, example.majority)
			}
		})
	}
}

func TestChecker_TreatsUnknownMembersAsProvisioning(t *testing.T) {
	checker := cluster.NewChecker([]cluster.Member{
		{Node: 1, Class: cluster.Unknown, State: cluster.StorageDisabled, Location: cluster.Location{Region: "r", Zone: "a"}},
		{Node: 2, Class: cluster.Registered, State: cluster.StorageReadWrite, Location: cluster.Location{Region: "r", Zone: "b"}},
		{Node: 3, Class: cluster.Removed, State: cluster.StorageReadWrite},
		{Node: 4, Class: cluster.Registered, State: cluster.StorageDisabled},
	}, cluster.Replication{Node: 2, Zone: 1})
	want := []cluster.Member{
		{Node: 1, Class: cluster.Unknown, State: cluster.StorageProvisioning},
		{Node: 2, Class: cluster.Registered, State: cluster.StorageReadWrite, Location: cluster.Location{Region: "r", Zone: "b"}},
	}
	if got := checker.Effective(); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for scope, want := range map[cluster.Scope]int{
		cluster.NodeScope:   2,
		cluster.ZoneScope:   1,
		cluster.RegionScope: 1,
		cluster.Scope(9):    0,
	} {
		if got := len(cluster.DomainsAt(scope, checker.Effective())); got != want {
			t.Errorf("%s: %d domains, want %d", scope, got, want)
		}
	}
}

func TestChecker_MajorityOfLargeNodeset(t *testing.T) {
	var members []cluster.Member
	for id := range 130 {
		members = append(members, cluster.Member{Node: cluster.NodeID(id), Class: cluster.Registered, State: cluster.StorageReadWrite})
	}
	checker := cluster.NewChecker(members, cluster.Replication{Node: 65})
	even := func(member cluster.Member) bool { return member.Node%2 == 0 }
	if !checker.WriteQuorum(even) || checker.FMajority(even).Passed() {
		t.Error("65 of 130 are a write quorum and no f-majority")
	}
	if !checker.FMajority(func(member cluster.Member) bool { return even(member) || member.Node == 129 }).Passed() {
		t.Error("66 of 130 are an f-majority")
	}
}

func TestChecker_HandlesHugeNodesets(t *testing.T) {
	var members []cluster.Member
	for id := range 50_000 {
		location := cluster.Location{Region: fmt.Sprint("region-", id%1000), Zone: fmt.Sprint(id)}
		members = append(members, cluster.Member{
			Node:     cluster.NodeID(id),
			Class:    cluster.Registered,
			State:    cluster.StorageReadWrite,
			Location: location,
		})
	}
	checker := cluster.NewChecker(members, cluster.Replication{Node: 255, Zone: 255, Region: 255})
	if seal := checker.FMajority(cluster.Member.CanRespond); !isWritable(checker, cluster.Release{}) ||
		seal != cluster.Success || len(checker.Effective()) != len(members) {
		t.Errorf("got writable %v, seal %s, effective %d", isWritable(checker, cluster.Release{}), seal, len(checker.Effective()))
	}
}

// drawNodeset draws up to six members of every class and state over up to four zones of two
// regions.
func drawNodeset(t *rapid.T) []cluster.Member {
	states := append(slices.Clone(cluster.StorageStates), cluster.StorageReadWrite, cluster.StorageReadWrite,
		cluster.StorageReadWrite, "melting")
	locations := []cluster.Location{{}, {"a", ""}, {"a", "1"}, {"a", "2"}, {"b", "1"}, {"b", "2"}}
	var members []cluster.Member
	for id := range rapid.IntRange(0, 6).Draw(t, "size") {
		members = append(members, cluster.Member{
			Node: cluster.NodeID(id + 1),
			Class: rapid.SampledFrom([]cluster.Class{cluster.Registered, cluster.Registered, cluster.Registered, cluster.Registered,
				cluster.Removed, cluster.Unknown}).Draw(t, "class"),
			State:    rapid.SampledFrom(states).Draw(t, "state"),
			Location: rapid.SampledFrom(locations).Draw(t, "location"),
		})
	}
	return members
}

func drawReplication(t *rapid.T) cluster.Replication {
	factor := rapid.Uint8Range(0, 3)
	return rapid.Custom(func(t *rapid.T) cluster.Replication {
		return cluster.Replication{Node: factor.Draw(t, "node"), Zone: factor.Draw(t, "zone"), Region: factor.Draw(t, "region")}
	}).Filter(func(replication cluster.Replication) bool { return replication != cluster.Replication{} }).Draw(t, "replication")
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
	for scope, factor := range map[string]uint8{"region": replication.Region, "zone": replication.Zone, "node": replication.Node} {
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
		name := map[string]string{"node": member.Node.String(), "zone": member.Location.Zone, "region": member.Location.Region}[scope]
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

func TestFMajority_LeavesNoWriteQuorumOutside(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		members, replication := drawNodeset(t), drawReplication(t)
		oracle, checker := newOracle(members, replication), cluster.NewChecker(members, replication)
		quorums := oracle.quorums()
		for set := range quorums {
			outside := len(quorums) - 1 - set
			ruledOut := true
			for subset := range quorums {
				ruledOut = ruledOut && !(subset&^outside == 0 && quorums[subset])
			}
			in := memberFilter(oracle, set)
			if got := checker.WriteQuorum(in); got != quorums[set] {
				t.Fatalf("write quorum of %b is %v, want %v", set, got, quorums[set])
			}
			passed := checker.FMajority(in).Passed()
			switch {
			case passed && !ruledOut:
				t.Fatalf("%b passed, but leaves a write quorum outside", set)
			case !passed && ruledOut && !oracle.mayReject(set):
				t.Fatalf("%b did not pass, but leaves no write quorum outside", set)
			case passed && oracle.mayReject(set):
				t.Fatalf("%b passed, although Restate is said to be conservative about it", set)
			}
		}
	})
}

func TestChecker_IsMonotonicInMembers(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		members, replication := drawNodeset(t), drawReplication(t)
		oracle, checker := newOracle(members, replication), cluster.NewChecker(members, replication)
		for set := range 1 << len(oracle.members) {
			for added := range oracle.members {
				fewer, more := memberFilter(oracle, set), memberFilter(oracle, set|1<<added)
				if checker.WriteQuorum(fewer) && !checker.WriteQuorum(more) {
					t.Fatalf("%b is a write quorum, with %d more it is not", set, added)
				}
				before, after := checker.FMajority(fewer), checker.FMajority(more)
				if before.Passed() && !after.Passed() || before == cluster.BestEffort && after < cluster.BestEffort {
					t.Fatalf("%b is %s, with %d more %s", set, before, added, after)
				}
			}
		}
	})
}

func memberFilter(oracle oracle, set int) func(cluster.Member) bool {
	return func(member cluster.Member) bool {
		return slices.ContainsFunc(oracle.members, func(other cluster.Member) bool { return other.Node == member.Node }) &&
			set>>slices.IndexFunc(oracle.members, func(other cluster.Member) bool { return other.Node == member.Node })&1 == 1
	}
}

func TestChecker_NeverPanics(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		members := rapid.SliceOf(rapid.Custom(func(t *rapid.T) cluster.Member {
			return cluster.Member{
				Node:     cluster.NodeID(rapid.Uint32Range(0, 9).Draw(t, "node")),
				Class:    cluster.Class(rapid.Uint8Range(0, uint8(cluster.Unknown)).Draw(t, "class")),
				State:    cluster.StorageState(rapid.SampledFrom([]string{"", "read-write", "disabled", "melting\x1b"}).Draw(t, "state")),
				Location: cluster.Location{rapid.StringN(0, 2, -1).Draw(t, "region"), rapid.StringN(0, 2, -1).Draw(t, "zone")},
			}
		})).Draw(t, "members")
		replication := cluster.Replication{rapid.Uint8().Draw(t, "node"), rapid.Uint8().Draw(t, "zone"), rapid.Uint8().Draw(t, "region")}
		checker := cluster.NewChecker(members, replication)
		checker.FMajority(cluster.Member.CanRespond)
		if strings.Contains(formatMembers(members), "\x1b") {
			t.Fatal("a state from the capture is printed as it is")
		}
		if isWritable(checker, cluster.Release{}) && len(checker.Shortfalls()) > 0 {
			t.Fatal("writable although domains are missing")
		}
	})
}
