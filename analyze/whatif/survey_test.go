package whatif_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/upgrade"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// subsets returns all subsets of ids. Bit i of a subset's index is set if the subset contains
// ids[i].
func subsets(ids []cluster.NodeID) [][]cluster.NodeID {
	sets := make([][]cluster.NodeID, 1<<len(ids))
	for set := range sets {
		for i, id := range ids {
			if set>>i&1 != 0 {
				sets[set] = append(sets[set], id)
			}
		}
	}
	return sets
}

// The survey, whatif, removal and upgrade reports must agree with the cluster status of check,
// whichever nodes are dead.
func TestReports_AgreeWithClusterStatus(t *testing.T) {
	t.Parallel()
	outages, fine := 0, 0
	property.Check(t, func(t *rapid.T) {
		m := drawCluster(t)
		if rapid.Bool().Draw(t, "healthy") {
			m.makeHealthy()
		}
		s := m.snapshotWithLiveness(t)
		now := invariant.Check(t, s, nil, analyze.Options{}).Health
		if now.Service == health.Outage {
			outages++
		} else {
			fine++
		}
		survey, err := whatif.NewFailureSurvey("", s, rules.All(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if !equalAsJSON(t, survey.Before, now) {
			t.Errorf("the survey starts from %+v, want %+v", facts.ConditionTexts(survey.Before), facts.ConditionTexts(now))
		}
		plan, err := upgrade.Evaluate("", s, rules.All(), upgrade.Request{To: cluster.Release{Major: 1, Minor: 8}})
		if err != nil && !errors.Is(err, upgrade.ErrUnknownRelease) {
			t.Fatal(err)
		}
		if err == nil && now.Service == health.Outage && plan.Verdict != upgrade.VerdictNoGo {
			t.Errorf("an upgrade may start: %s", facts.ConditionTexts(now))
		}
		stepsNow := remediation.Steps(now)
		survives := true
		for _, loss := range survey.Failures {
			w, err := whatif.NewWhatIf("", s, rules.All(), nodeSelectors(loss.Nodes))
			if err != nil {
				t.Fatal(err)
			}
			has := func(kind actions.Kind) bool {
				return slices.ContainsFunc(w.Steps, func(step actions.Step) bool { return step.Action == kind })
			}
			for _, step := range stepsNow {
				// a step that is merged with that of a finding may turn out to be impossible
				if !has(step.Action) && !has(actions.NoKnownRepair) {
					t.Errorf("the steps without %v lack %s: %+v", loss.Nodes, step.Action, w.Steps)
				}
			}
			if !equalAsJSON(t, w.Before, now) || now.Service != health.Outage && (w.After.Service == health.Outage) != (loss.Service == health.Outage) {
				t.Errorf("without %v: %+v, by the survey %+v", loss.Nodes, facts.ConditionTexts(w.After), loss)
			}
			// Partition outages are exempt: a partition that is unavailable because its log cannot
			// be sealed keeps working if no node attempts the seal.
			stopped := now.Metadata.State == health.Unavailable || len(now.Logs.Unavailable) > 0
			if stopped && w.After.Service != health.Outage {
				t.Errorf("the loss of %v ends an outage", loss.Nodes)
			}
			if len(loss.Nodes) > 1 || loss.Domain != "" {
				continue
			}
			survives = survives && w.After.Service != health.Outage
			r, err := whatif.NewRemovalReport("", s, rules.All(), nodeSelectors(loss.Nodes))
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Nodes[0]; w.After.Service == health.Outage && got.Verdict != whatif.RemovalBlocked {
				t.Errorf("%s is %s, but without it: %s", got.Node, got.Verdict, facts.ConditionTexts(w.After))
			}
		}
		if strings.Contains(facts.ConditionTexts(now), "tolerates the loss of any one node.") && !survives {
			t.Errorf("some node cannot be lost: %s", facts.ConditionTexts(now))
		}
	})
	if outages == 0 || fine == 0 {
		t.Errorf("%d clusters with an outage, %d without", outages, fine)
	}
}

// The log needs a new segment. N3 and N4 are read-write without the log-server role, so Restate
// selects them although they store nothing. While N4 leads, it comes first, and the nodeset is N4, N1
// and N3. Under another leader it may include N2, and leadership can move without any failure.
func TestWhatIf_NextNodesetIsUnknownIfItDependsOnLeader(t *testing.T) {
	m := &syntheticCluster{
		nodes:    []syntheticNode{{id: 1}, {id: 2}, {id: 3}, {id: 4}, {id: 5}},
		logs:     [][]syntheticSegment{{{nodeset: []uint32{1, 3, 5}}}},
		replicas: [][]uint32{{4}}, logReplication: "{node: 2}", partitionReplication: "{node: 1}",
	}
	m.makeHealthy()
	for _, n := range []*syntheticNode{&m.nodes[2], &m.nodes[3]} {
		n.roles = []string{"worker", "metadata-server"}
	}
	m.nodes[4].storage = "provisioning"
	for node, want := range map[string]health.State{"N2": health.Unavailable, "N4": health.Unknown} {
		w, err := whatif.NewWhatIf("", m.snapshot(t), invariant.IdleRules(), []string{node})
		if err != nil {
			t.Fatal(err)
		}
		if w.Before.Logs.State(0) != health.Unknown || w.After.Logs.State(0) != want || w.Decision.Answer == health.Yes {
			t.Errorf("without %s: %+v becomes %+v, %+v", node, w.Before.Logs, w.After.Logs, w.Decision)
		}
	}
}

// A capture may claim an unrealistically large cluster. The reports must skip the expensive
// simulations and state that they did.
func TestReports_StateTheirLimitsOnHugeCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	made := testcluster.Cluster{Nodes: 1200, Zones: 5, Logs: 6, Segments: 1, NodesetSize: 1200}
	s, err := load.ReadFS("made up", made.FS(), made.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	isUndecided := func(undecided []analyze.UndecidedPart, part string) bool {
		return slices.ContainsFunc(undecided, func(u analyze.UndecidedPart) bool { return u.Part == part })
	}
	survey, err := whatif.NewFailureSurvey("", s, rules.All(), nil)
	if err != nil || survey.MaxSetSizeTried == 3 || !survey.Incomplete {
		t.Errorf("survey: %v, sets of %d tried", err, survey.MaxSetSizeTried)
	}
	removable, err := whatif.NewRemovalReport("", s, rules.All(), nil)
	if err != nil || len(removable.Nodes) != 1200 || !isUndecided(removable.Undecided, "capacity") {
		t.Errorf("removable: %v, undecided %+v", err, removable.Undecided)
	}
}

// Counting spare log servers decides each single failure, but there are too many logs for all pairs.
func TestSurvey_BoundsWorkForLargeNodesets(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	made := testcluster.Cluster{Nodes: 30, Logs: 4000, Segments: 1, NodesetSize: 30}
	s, err := load.ReadFS("made up", made.FS(), made.MetadataFiles()[:2]...)
	if err != nil {
		t.Fatal(err)
	}
	if survey, err := whatif.NewFailureSurvey("", s, rules.All(), nil); err != nil || len(survey.Failures) != 30 || !survey.Incomplete {
		t.Errorf("%v, tried %d losses of 4,000 nodesets with 30 members", err, len(survey.Failures))
	}
}

// equalAsJSON reports whether a and b have the same JSON encoding.
func equalAsJSON(t *rapid.T, a, b any) bool {
	t.Helper()
	x, err := json.Marshal(a)
	if err != nil {
		t.Fatal(err)
	}
	y, err := json.Marshal(b)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Equal(x, y)
}

// nodeSelectors returns a selector such as "N3" for each id.
func nodeSelectors(ids []cluster.NodeID) (list []string) {
	for _, id := range ids {
		list = append(list, id.String())
	}
	return list
}
