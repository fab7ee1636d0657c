package statediff

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An edit changes the state of stateAfter.
type edit = func(*State)

type edits = []edit

// stateAfter returns the state of a cluster whose only node is the log server N1, after the edits.
func stateAfter(list ...edit) *State {
	state := &State{Facts: make(analyze.FactTable), Versions: Versions{Nodes: 5, Logs: 5}}
	state.Facts.MarkComplete("node")
	state.Facts.MarkComplete("log")
	base := edits{fact("node N1", "name", "first"), fact("node N1", "storage", "read-write")}
	for _, apply := range slices.Concat(base, list) {
		apply(state)
	}
	return state
}

// hasLog adds a log without a chain, as a golden file has it.
func hasLog(id cluster.LogID) edit {
	return func(state *State) { state.LogIDs = lists.SortedUnion(state.LogIDs, []cluster.LogID{id}) }
}

// fact sets a fact, as a golden file spells it.
func fact(entity, name, value string) edit {
	var key analyze.Entity
	var parsed analyze.FactValue
	if err := errors.Join(key.UnmarshalText([]byte(entity)), parsed.UnmarshalText([]byte(value))); err != nil {
		panic(err)
	}
	return func(state *State) { state.Facts.Of(key)[name] = parsed }
}

func unchecked(state *State)  { state.Unchecked = new(analyze.Unchecked) }
func olderNodes(state *State) { state.Versions.Nodes-- }
func olderLogs(state *State)  { state.Versions.Logs-- }

const removedRule = "nodeset-removed-node"

// newRecord returns a finding about a node, or about the cluster if node is 0. It affects the given
// segments of log 0.
func newRecord(rule string, severity lint.Severity, node cluster.NodeID, segments ...uint32) Record {
	f := &lint.Finding{Rule: rule, Severity: severity, Title: "Title"}
	if node != 0 {
		f.Subject.Node = &node
	}
	for _, index := range segments {
		f.Affected.Unit = lint.SegmentUnit
		f.Affected.Append(lint.Range{First: index, Last: index, Severity: severity})
	}
	analyze.AssignFingerprints(f)
	return RecordOf(f)
}

// finding adds the result of newRecord.
func finding(rule string, severity lint.Severity, node cluster.NodeID, segments ...uint32) edit {
	record := newRecord(rule, severity, node, segments...)
	return func(state *State) { state.Findings = append(state.Findings, record) }
}

// ruleResult makes "a" the only rule that ran.
func ruleResult(result analyze.RuleResult) edit {
	return func(state *State) { state.outcomes = map[string]analyze.RuleResult{"a": result} }
}

func captured(kinds ...documents.Kind) edit { return func(state *State) { state.Documents = kinds } }

// A comparisonTest has the edits that lead to two states, and a summary of their difference.
type comparisonTest struct {
	name          string
	before, after edits
	want          string
}

func runComparisons(t *testing.T, summarize func(*Difference) []string, tests []comparisonTest) {
	t.Helper()
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			d := Compare(stateAfter(test.before...), stateAfter(test.after...))
			if got := strings.Join(summarize(d), ", "); got != test.want {
				t.Errorf("Compare() reports %q, want %q", got, test.want)
			}
		})
	}
}

// changeKinds returns the kind of each changed finding, followed by the indexes of its segments.
func changeKinds(d *Difference) []string {
	return lists.Map(d.Findings, func(c FindingChange) string {
		words := string(c.Kind)
		for element := range c.Affected.Elements {
			words += fmt.Sprint(" ", element.First)
		}
		if c.Doubt == DoubtIDRegisteredAgain {
			words += " (id reused)"
		}
		return words
	})
}

func TestCompare_ClassifiesCurrentFindings(t *testing.T) {
	note, warning := finding("a", lint.Note, 1), finding("a", lint.Warning, 1)
	suppressed := func(state *State) { state.Findings[0].Suppressed = true }
	renumbered := func(state *State) { state.Findings[0].Fingerprint += "#2" }
	undecided := ruleResult(analyze.RuleResult{State: analyze.Undecided})
	segments := finding("a", lint.Note, 1, 0, 1)
	runComparisons(t, changeKinds, []comparisonTest{
		{"same", edits{note}, edits{note}, ""},
		{"worse", edits{note}, edits{warning}, "escalated"},
		{"better", edits{warning}, edits{note}, "downgraded"},
		{"suppressed", edits{note}, edits{warning, suppressed}, "downgraded"},
		{"no longer suppressed", edits{warning, suppressed}, edits{note}, "escalated"},
		{"rule was undecided", edits{undecided}, edits{note}, "newly-visible"},
		{"node did not exist", edits{undecided}, edits{finding("a", lint.Note, 2)}, "new"},
		{"by element", edits{segments}, edits{finding("a", lint.Error, 1, 1, 2)}, "new 2, escalated 1, resolved 0"},
		{"set renumbered", edits{segments}, edits{segments, renumbered}, ""},
		{"second finding", edits{note}, edits{note, note, renumbered}, "new"},
		{"order", edits{note}, edits{warning, finding("b", lint.Note, 0, 1), finding("c", lint.Error, 0, 2)},
			"new 2, new 1, escalated"},
	})
}

func TestCompare_ResolvesFindingOnlyWithEvidence(t *testing.T) {
	warning, aboutN2 := finding("a", lint.Warning, 1), finding("a", lint.Warning, 2)
	alive, dead := fact("node N1", "liveness", "alive"), fact("node N1", "liveness", "dead")
	tables := []documents.Kind{documents.LiveConfig}
	table, noTable := captured(tables...), captured(documents.NodesConfig)
	partial := func(state *State) { state.PartialTables = tables }
	lacksTable := ruleResult(analyze.RuleResult{Incomplete: true, Lacked: tables})
	segment := finding("a", lint.Warning, 1, 0)
	runComparisons(t, changeKinds, []comparisonTest{
		{"repaired", edits{warning}, edits{ruleResult(analyze.RuleResult{})}, "resolved"},
		{"rule not run", edits{finding("b", lint.Note, 1)}, edits{ruleResult(analyze.RuleResult{})}, ""},
		{"rule crashed", edits{warning}, edits{ruleResult(analyze.RuleResult{State: analyze.Crashed})}, "undecided"},
		{"rule in doubt", edits{warning}, edits{ruleResult(analyze.RuleResult{Incomplete: true})}, "undecided"},
		{"not checked", edits{warning}, edits{unchecked}, "undecided"},
		{"another cluster", edits{warning, fact("cluster", "name", "a")}, edits{fact("cluster", "name", "b")},
			"undecided"},
		{"older export", edits{warning}, edits{olderLogs}, "undecided"},
		{"log vanished", edits{warning, hasLog(0), fact("node N2", "name", "b")}, nil,
			"undecided"},
		{"fact lost", edits{warning, alive}, nil, "undecided"},
		{"document lost", edits{warning, table}, edits{noTable}, "undecided"},
		{"health unknown", edits{warning, fact("health", DataFact, "safe")}, nil, "undecided"},
		{"segments need no liveness", edits{segment, alive}, nil, "resolved 0"},
		{"subject removed", edits{aboutN2, alive, fact("node N2", "name", "b")}, nil, "resolved"},
		{"subject always absent", edits{aboutN2}, nil, "resolved"},
		{"subject always absent, fact lost", edits{aboutN2, alive}, nil, "undecided"},
		{"table never captured", edits{warning}, edits{lacksTable}, "resolved"},
		{"table now partial", edits{warning, table}, edits{table, lacksTable}, "undecided"},
		{"table still partial", edits{warning, table, partial}, edits{table, lacksTable}, "resolved"},
		{"partial table lost", edits{segment, table, partial}, edits{noTable, lacksTable}, "undecided 0"},
		{"node died", edits{warning, table, partial, alive}, edits{table, lacksTable, dead}, "undecided"},
		{"other nodes respond", edits{warning, table, partial},
			edits{table, lacksTable, fact("cluster", ReportingNodesFact, "N1")}, "undecided"},
	})
}

func TestCompare_RegressionSupersedesWhatItMayHide(t *testing.T) {
	warning, segments := finding("a", lint.Warning, 1), finding("a", lint.Warning, 0, 0, 1)
	runComparisons(t, changeKinds, []comparisonTest{
		{"same node", edits{warning}, edits{finding("b", lint.Warning, 1)}, "new, superseded"},
		{"less severe", edits{warning}, edits{finding("b", lint.Note, 1)}, "new, resolved"},
		{"another node", edits{warning}, edits{finding("b", lint.Warning, 2)}, "new, resolved"},
		{"any error", edits{warning}, edits{finding("b", lint.Error, 2), finding("c", lint.Note, 2)},
			"new, new, superseded"},
		{"improvement", edits{warning, finding("b", lint.Error, 1)}, edits{finding("b", lint.Warning, 1)},
			"downgraded, resolved"},
		{"outage", edits{warning}, edits{fact("health", ServiceFact, "outage")}, "superseded"},
		{"less tolerance", edits{warning, fact("health", ToleranceFact, "any one node")},
			edits{fact("health", ToleranceFact, "none")}, "resolved"},
		{"same segment", edits{segments}, edits{finding("b", lint.Warning, 0, 1)}, "new 1, superseded 1, resolved 0"},
		{"segment less severe", edits{segments}, edits{finding("b", lint.Note, 0, 1)}, "new 1, resolved 0 1"},
	})
}

func TestCompare_ReusedIDResolvesNothing(t *testing.T) {
	absent, general := finding(removedRule, lint.Error, 2, 0, 1), finding("a", lint.Warning, 0)
	registered, renamed := fact("node N2", "storage", "read-write"), fact("node N1", "name", "other")
	firstTrimmed := func(state *State) {
		state.untrimmed = func() lint.Set { return lint.NewSet(lint.SegmentUnit, lint.Range{First: 1, Last: 1}) }
	}
	runComparisons(t, changeKinds, []comparisonTest{
		{"still absent", edits{absent}, nil, "resolved 0 1"},
		{"registered", edits{absent, general}, edits{registered}, "undecided 0 1 (id reused), superseded"},
		{"partly trimmed", edits{absent}, edits{registered, firstTrimmed}, "undecided 1 (id reused), resolved 0"},
		{"enabled again", edits{absent, fact("node N2", "storage", "disabled")}, edits{registered}, "resolved 0 1"},
		{"replaced", edits{finding("b", lint.Note, 1, 0), general}, edits{renamed},
			"undecided 0 (id reused), superseded"},
		{"no set", edits{finding(removedRule, lint.Note, 2)}, edits{registered, firstTrimmed}, "undecided (id reused)"},
	})
}

func TestCompare_FindsLostFeatures(t *testing.T) {
	features := func(names string) edits { return edits{fact("cluster", FeaturesFact, names)} }
	summarize := func(d *Difference) []string {
		return append(descriptions(d), lists.Map(d.Findings, FindingChange.Identity)...)
	}
	const loss = "cluster-features-lost@document/nodes_config/part/features"
	runComparisons(t, summarize, []comparisonTest{
		{"all lost", features("a"), features("none"), loss},
		{"other event", features("a"), append(features("none"), hasLog(0)), "created, " + loss},
		{"exchanged", features("a b"), features("b c"), loss},
		{"first", features("none"), features("a"), "features: none → a"},
		{"added", features("b"), features("c b"), "features: b → c b"},
		{"not captured", features("a"), nil, ""},
	})
}

func TestRecord_EntityIsOutermostOfSubject(t *testing.T) {
	node := new(cluster.NodeID(4))
	for want, subject := range map[string]lint.Subject{
		"log 1":         {Log: new(cluster.LogID(1)), Node: node},
		"partition 2":   {Partition: new(cluster.PartitionID(2)), Node: node},
		"deployment dp": {Deployment: "dp", Node: node},
		"cluster":       {Document: "nodes_config", Node: node},
		"node N4":       {Node: node},
	} {
		t.Run(want, func(t *testing.T) {
			if got := (Record{Subject: subject}).entity().String(); got != want {
				t.Errorf("entity() = %s, want %s", got, want)
			}
		})
	}
}

func TestChangeKinds_AreClassified(t *testing.T) {
	disappearances := []ChangeKind{FindingSealedEmpty, FindingUndecided, FindingSuperseded, FindingResolved}
	for _, kind := range ChangeKinds {
		t.Run(string(kind), func(t *testing.T) {
			if got, want := kind.IsDisappearance(), slices.Contains(disappearances, kind); got != want {
				t.Errorf("IsDisappearance() = %t, want %t", got, want)
			}
			change := FindingChange{Kind: kind, Record: newRecord("a", lint.Error, 0, 1)}
			if got, want := change.IsRegression(), kind == FindingNew || kind == FindingEscalated; got != want {
				t.Errorf("IsRegression() = %t, want %t", got, want)
			}
			change.Suppressed = true
			if change.IsRegression() {
				t.Error("IsRegression() = true for a suppressed finding, want false")
			}
		})
	}
}

func TestRecord_WithAffectedNarrowsFinding(t *testing.T) {
	set := lint.NewSet(lint.SegmentUnit, lint.Range{Severity: lint.Note, Suppressed: &lint.Suppression{}})
	part := newRecord("a", lint.Error, 0, 0, 1).WithAffected(set)
	sameFinding := cmpopts.EquateComparable(new(lint.Finding))
	if diff := cmp.Diff(RecordOf(part.Finding), part, sameFinding); diff != "" {
		t.Errorf("WithAffected() differs from the record of its own finding (-want +got):\n%s", diff)
	}
	if got, want := part.Title(), "Title (here: log 0, segment 0)"; got != want {
		t.Errorf("Title() = %q, want %q", got, want)
	}
}

func TestWithoutTransient_KeepsOtherElements(t *testing.T) {
	for isTransient, want := range map[bool]int{true: 1, false: 2} {
		t.Run(fmt.Sprint("transient=", isTransient), func(t *testing.T) {
			later := *newRecord("a", lint.Note, 0, 1, 2).Finding
			later.IsTransient = isTransient
			earlier := stateAfter(finding("a", lint.Note, 0, 0, 1))
			kept, _ := earlier.WithoutTransient(StateOf(&analyze.Result{Findings: []lint.Finding{later}}))
			if len(kept) != 1 {
				t.Fatalf("WithoutTransient() = %+v, want one record", kept)
			}
			if got := kept[0].Affected.Len(); got != want {
				t.Errorf("WithoutTransient() kept %d segments, want %d", got, want)
			}
		})
	}
}
