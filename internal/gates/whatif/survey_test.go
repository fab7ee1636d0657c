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
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/smallcluster"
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
			makeHealthy(m)
		}
		s := snapshotWithLiveness(t, m)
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
			t.Errorf("the survey starts from %q, want %q",
				facts.ConditionTexts(survey.Before), facts.ConditionTexts(now))
		}
		plan, err := upgrade.Evaluate("", s, rules.All(), upgrade.Request{To: cluster.Release{Major: 1, Minor: 8}})
		if err != nil && !errors.Is(err, upgrade.ErrUnknownRelease) {
			t.Fatal(err)
		}
		if err == nil && now.Service == health.Outage && plan.Verdict != upgrade.VerdictNoGo {
			t.Errorf("the verdict on an upgrade is %v, want no-go in an outage: %s",
				plan.Verdict, facts.ConditionTexts(now))
		}
		stepsNow := planner.Steps(now)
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
				asksDevelopers := has(actions.NoKnownRepair) || has(actions.RepairStoredDocument)
				if !has(step.Action) && !asksDevelopers {
					t.Errorf("the steps without %v lack %s: %+v", loss.Nodes, step.Action, w.Steps)
				}
			}
			if !equalAsJSON(t, w.Before, now) {
				t.Errorf("whatif for %v starts from %q, want %q",
					loss.Nodes, facts.ConditionTexts(w.Before), facts.ConditionTexts(now))
			}
			if now.Service != health.Outage && (w.After.Service == health.Outage) != (loss.Service == health.Outage) {
				t.Errorf("without %v, service is %s by whatif and %s by the survey, want an outage in both or neither",
					loss.Nodes, w.After.Service, loss.Service)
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
			r, err := removable.NewRemovalReport("", s, rules.All(), nodeSelectors(loss.Nodes))
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Nodes[0]; w.After.Service == health.Outage && got.Verdict != removable.RemovalBlocked {
				t.Errorf("removing %s is %s, want blocked, because without it: %s",
					got.Node, got.Verdict, facts.ConditionTexts(w.After))
			}
		}
		if strings.Contains(facts.ConditionTexts(now), "tolerates the loss of any one node.") && !survives {
			t.Errorf("whatif predicts an outage for a single failure, but the headline is %q",
				facts.ConditionTexts(now))
		}
	})
	if outages == 0 {
		t.Error("no generated cluster has an outage, want some")
	}
	if fine == 0 {
		t.Error("every generated cluster has an outage, want some without")
	}
}

// The log needs a new segment. N3 and N4 are read-write without the log-server role, so Restate
// selects them although they store nothing. While N4 leads, it comes first, and the nodeset is N4, N1
// and N3. Under another leader it may include N2, and leadership can move without any failure.
func TestWhatIf_NextNodesetIsUnknownIfItDependsOnLeader(t *testing.T) {
	m := &smallcluster.Cluster{
		Nodes:    []smallcluster.Node{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}, {ID: 5}},
		Logs:     [][]smallcluster.Segment{{{Nodeset: []uint32{1, 3, 5}}}},
		Replicas: [][]uint32{{4}}, LogReplication: "{node: 2}", PartitionReplication: "{node: 1}",
	}
	makeHealthy(m)
	for _, n := range []*smallcluster.Node{&m.Nodes[2], &m.Nodes[3]} {
		n.Roles = []string{"worker", "metadata-server"}
	}
	m.Nodes[4].Storage = "provisioning"
	for node, want := range map[cluster.NodeID]health.State{2: health.Unavailable, 4: health.Unknown} {
		t.Run("without "+node.String(), func(t *testing.T) {
			w := whatIf(t, m.Capture(t), node)
			if got := w.Before.Logs.State(0); got != health.Unknown {
				t.Errorf("before the failure, the log is %s, want unknown", got)
			}
			if got := w.After.Logs.State(0); got != want {
				t.Errorf("after the failure, the log is %s, want %s", got, want)
			}
			if w.Answer == health.Yes {
				t.Error("the answer is yes, want any other answer")
			}
		})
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
	t.Run("survey", func(t *testing.T) {
		survey, err := whatif.NewFailureSurvey("", s, rules.All(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if survey.MaxSetSizeTried == 3 {
			t.Error("MaxSetSizeTried = 3, want fewer")
		}
		if !survey.Incomplete {
			t.Error("Incomplete = false, want true")
		}
	})
	t.Run("removal", func(t *testing.T) {
		report, err := removable.NewRemovalReport("", s, rules.All(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if len(report.Nodes) != made.Nodes {
			t.Errorf("the report has %d nodes, want %d", len(report.Nodes), made.Nodes)
		}
		isCapacity := func(u analyze.UndecidedPart) bool { return u.Part == "capacity" }
		if !slices.ContainsFunc(report.Undecided, isCapacity) {
			t.Errorf("Undecided = %+v, want capacity among them", report.Undecided)
		}
	})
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
	survey, err := whatif.NewFailureSurvey("", s, rules.All(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(survey.Failures) != made.Nodes {
		t.Errorf("the survey has %d failures, want one for each of %d nodes", len(survey.Failures), made.Nodes)
	}
	if !survey.Incomplete {
		t.Error("Incomplete = false, want true")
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
