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
	"restate-lint/analyze/upgrade"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// subsets are all sets of registered nodes, as bits by their places.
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

// Every answer about a cluster starts from the same condition, whichever nodes are dead in the capture.
func TestAnswersNeverContradictTheCondition(t *testing.T) {
	outages, fine := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		m := drawCluster(t)
		if rapid.Bool().Draw(t, "healthy") {
			m.heal()
		}
		s := m.observed(t)
		now := analyze.Check(s, nil, analyze.Options{}).Condition
		if now.Service == health.Outage {
			outages++
		} else {
			fine++
		}
		survey, err := whatif.NewSurvey("", s, rules.All(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if !sameReport(t, survey.Before, now) {
			t.Errorf("the survey starts from %+v, want %+v", survey.Before, now)
		}
		plan, err := upgrade.Evaluate("", s, rules.All(), upgrade.Request{To: cluster.Release{Major: 1, Minor: 8}})
		if err != nil && !errors.Is(err, upgrade.ErrNoAnswer) {
			t.Fatal(err)
		}
		if err == nil && now.Service == health.Outage && plan.Verdict != upgrade.NoGo {
			t.Errorf("an upgrade may start: %s", now.Headline)
		}
		survives := true
		for _, loss := range survey.Losses {
			w, err := whatif.NewWhatIf("", s, rules.All(), words(loss.Nodes))
			if err != nil {
				t.Fatal(err)
			}
			if known := len(now.Steps); !slices.EqualFunc(w.Before.Steps[:known], now.Steps, remediation.Step.Equal) {
				t.Errorf("the steps without %v are %+v", loss.Nodes, w.Before.Steps)
			}
			w.Before.Steps = now.Steps // the rest is of findings
			if !sameReport(t, w.Before, now) || !sameReport(t, w.After, loss.Condition) {
				t.Errorf("without %v: %+v, by the survey %+v", loss.Nodes, w.After, loss.Condition)
			}
			// A partition that stops because its log cannot be sealed goes on if nobody tries to: see condition.Of.
			stopped := now.Metadata.State == health.Stopped || len(now.Logs.Stopped) > 0
			if stopped && loss.Condition.Service != health.Outage {
				t.Errorf("the loss of %v ends an outage", loss.Nodes)
			}
			if len(loss.Nodes) > 1 || loss.Domain != "" {
				continue
			}
			survives = survives && loss.Condition.Service != health.Outage
			r, err := whatif.NewRemovable("", s, words(loss.Nodes))
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Nodes[0]; loss.Condition.Service == health.Outage && got.Verdict != whatif.Blocked {
				t.Errorf("%s is %s, but without it: %s", got.Node, got.Verdict, loss.Condition.Headline)
			}
		}
		if strings.Contains(now.Headline.String(), "Any one node can be lost.") && !survives {
			t.Errorf("some node cannot be lost: %s", now.Headline)
		}
	})
	if outages == 0 || fine == 0 {
		t.Errorf("%d clusters with an outage, %d without", outages, fine)
	}
}

// No cluster is so large, but a capture may say so: what would take too long is left out, and the answer says that.
func TestAnswersAboutAHugeClusterSayWhatTheyLeaveOut(t *testing.T) {
	made := testcluster.Cluster{Nodes: 1200, Zones: 5, Logs: 6, Segments: 1, Members: 1200}
	s, err := load.Read("made up", made.FS(), made.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	said := func(undecided []analyze.UndecidedPart, part string) bool {
		return slices.ContainsFunc(undecided, func(u analyze.UndecidedPart) bool { return u.Part == part })
	}
	survey, err := whatif.NewSurvey("", s, rules.All(), nil)
	if err != nil || survey.Tried == 3 {
		t.Errorf("survey: %v, sets of %d tried", err, survey.Tried)
	}
	removable, err := whatif.NewRemovable("", s, nil)
	if err != nil || len(removable.Nodes) != 1200 || !said(removable.Undecided, "capacity") {
		t.Errorf("removable: %v, undecided %+v", err, removable.Undecided)
	}
}

// The nodesets count as well: each member of one is a question for every loss.
func TestASurveyOfManyLargeNodesetsIsBounded(t *testing.T) {
	made := testcluster.Cluster{Nodes: 30, Logs: 4000, Segments: 1, Members: 30}
	s, err := load.Read("made up", made.FS(), made.MetadataFiles()[:2]...)
	if err != nil {
		t.Fatal(err)
	}
	if survey, err := whatif.NewSurvey("", s, rules.All(), nil); err != nil || len(survey.Losses) > 12 {
		t.Errorf("%v, tried %d losses of 4,000 nodesets with 30 members", err, len(survey.Losses))
	}
}

// sameReport tells whether two values make the same JSON.
func sameReport(t *rapid.T, a, b any) bool {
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

// words are nodes as people name them.
func words(ids []cluster.NodeID) (list []string) {
	for _, id := range ids {
		list = append(list, id.String())
	}
	return list
}
