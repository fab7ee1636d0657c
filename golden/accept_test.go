package golden

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An edit changes the report of reportWith.
type edit = func(*Golden)

type edits = []edit

// reportWith returns the report of a capture "prod" without findings, after the edits.
func reportWith(list ...edit) *Golden {
	g := &Golden{Capture: "prod", State: &statediff.State{Facts: make(analyze.FactTable)}}
	g.Facts.MarkComplete("log")
	for _, apply := range list {
		apply(g)
	}
	return g
}

// clusterFact sets a fact about the whole cluster.
func clusterFact(name, value string) edit {
	return func(g *Golden) { g.Facts.Of(analyze.WholeCluster).Add(name, value) }
}

// serviceHealth sets whether the cluster serves requests.
func serviceHealth(value statediff.HealthValue) edit {
	return func(g *Golden) { g.Facts.Of(statediff.Health).Add(statediff.ServiceFact, value) }
}

// restarting makes the health of the service transient, as it is while a node restarts.
func restarting(g *Golden) {
	g.Facts.Of(statediff.Health)[statediff.ServiceFact] = analyze.FactValue{Transient: true}
}

// versions sets the versions of the nodes configuration and of the log metadata.
func versions(nodes, logs cluster.Version) edit {
	return func(g *Golden) { g.Versions = statediff.Versions{Nodes: nodes, Logs: logs} }
}

func named(capture string) edit             { return func(g *Golden) { g.Capture = capture } }
func foundIn(source string) edit            { return func(g *Golden) { g.Source = source } }
func captured(kinds ...documents.Kind) edit { return func(g *Golden) { g.Documents = kinds } }
func allPartial(g *Golden)                  { g.PartialTables = g.Documents }
func hadRetiredRule(g *Golden)              { g.retired = []lint.RetiredRule{{ID: "old"}} }

// openSegments sets the base LSN of each open segment.
func openSegments(bases map[cluster.LogletID]cluster.LSN) edit {
	return func(g *Golden) { g.OpenSegments = bases }
}

// warningKey is the key under which a change of the finding that warning adds is accepted.
const warningKey = "a@cluster"

// warning adds a finding of the rule "a".
func warning(g *Golden) {
	g.Findings = append(g.Findings, statediff.Record{Rule: "a", Fingerprint: warningKey, Severity: lint.Warning})
}

// asNote lowers the severity of the first finding to a note.
func asNote(g *Golden) { g.Findings[0].Severity = lint.Note }

func everyKey(string) bool { return true }

// fileDiff returns the difference between the files of two reports, or "" if they are equal.
func fileDiff(want, got *Golden) string { return cmp.Diff(string(want.Encode()), string(got.Encode())) }

func TestAccept_CombinesBothReports(t *testing.T) {
	type bases = map[cluster.LogletID]cluster.LSN
	const lossKey = statediff.FeaturesLostRule + "@document/nodes_config/part/features"
	small, large := clusterFact("nodeset size", "3"), clusterFact("nodeset size", "5")
	features, noFeatures := clusterFact("features", "x"), clusterFact("features", "none")
	// The version of the nodes configuration falls from newer to older, which begins a new history.
	newer, older := edits{versions(5, 5), foundIn("a"), warning}, edits{versions(4, 6), foundIn("b")}
	degraded := serviceHealth(statediff.Degraded)
	// The evidence of a report is the documents and the open segments on which its findings rest.
	evidence := edits{captured("b"), allPartial, openSegments(bases{1: 20, 2: 30})}
	for _, test := range []struct {
		name              string
		accepted, current edits
		key               string // of the only change that is accepted, or "" for none
		want              edits
	}{
		{"versions rise", edits{versions(1, 2)}, older, "", older},
		{"versions unknown", edits{versions(1, 2)}, nil, "", edits{versions(1, 2)}},
		{"added fact", nil, edits{small}, "", edits{small}},
		{"changed fact", edits{small}, edits{large, foundIn("b")}, "", edits{small, foundIn("b")}},
		{"old history", newer, older, warningKey, newer},
		{"less severe in older export", newer, edits{versions(4, 4), warning, asNote}, warningKey, newer},
		{"new history", newer, older, ClusterKey, older},
		{"loss refused", edits{features, small}, edits{noFeatures, large}, ClusterKey, edits{features, large}},
		{"loss accepted", edits{features, small}, edits{noFeatures, large}, lossKey, edits{noFeatures, small}},
		{"evidence replaced", edits{warning, captured("a")}, evidence, warningKey, evidence},
		{"evidence kept", edits{warning, captured("a"), openSegments(bases{1: 10})}, evidence, "",
			edits{warning, captured("a", "b"), openSegments(bases{1: 10, 2: 30})}},
		{"evidence unknown", edits{warning}, edits{captured("b")}, "", edits{warning}},
		{"health kept", edits{degraded}, edits{restarting}, "", edits{degraded}},
		{"health of a finding", edits{degraded, warning}, edits{restarting}, warningKey, edits{restarting}},
		{"health of a retired rule", edits{degraded, hadRetiredRule}, edits{restarting}, "", edits{restarting}},
		{"health of the old history", edits{degraded, versions(2, 2)}, edits{restarting, versions(1, 1)}, ClusterKey,
			edits{restarting, versions(1, 1)}},
	} {
		t.Run(test.name, func(t *testing.T) {
			accepted, current := reportWith(test.accepted...), reportWith(test.current...)
			next := compare(accepted, current).Accept(func(key string) bool { return key == test.key })
			if diff := fileDiff(reportWith(test.want...), next); diff != "" {
				t.Errorf("Accept(%q) mismatch (-want +got):\n%s", test.key, diff)
			}
			if diff := fileDiff(reportWith(test.accepted...), accepted); diff != "" {
				t.Errorf("Accept modified the accepted report (-before +after):\n%s", diff)
			}
			if diff := fileDiff(reportWith(test.current...), current); diff != "" {
				t.Errorf("Accept modified the current report (-before +after):\n%s", diff)
			}
		})
	}
}

// The current export has lower versions, so it does not prove that the warning is resolved.
func TestAccept_OnlyResolvedNeverBeginsNewHistory(t *testing.T) {
	d := compare(reportWith(versions(2, 2), warning), reportWith(versions(1, 1)))
	d.ApplyFilter(OnlyResolved)
	if diff := fileDiff(reportWith(versions(2, 2), warning), d.Accept(everyKey)); diff != "" {
		t.Errorf("Accept(every key) mismatch (-want +got):\n%s", diff)
	}
}

// N3 and N4 were removed, and new nodes have registered under their ids. That conceals their
// absence, and its effects too: the data loss and a warning. Accepting both absences also accepts
// the effects.
func TestAccept_ConcealedAbsenceTakesItsEffectsAlong(t *testing.T) {
	key := func(id cluster.NodeID) string { return "nodeset-removed-node@node/" + id.String() }
	absent := func(id cluster.NodeID) edit {
		return func(g *Golden) {
			g.Findings = append(g.Findings, statediff.Record{
				Rule: "nodeset-removed-node", Fingerprint: key(id), Subject: lint.Subject{Node: &id},
				Severity: lint.Error,
			})
		}
	}
	registered := func(g *Golden) {
		for _, id := range []cluster.NodeID{3, 4} {
			g.Facts.Of(analyze.NumberedEntity("node", id)).Add("storage", "read-write")
		}
	}
	data := func(value statediff.HealthValue) edit {
		return func(g *Golden) { g.Facts.Of(statediff.Health).Add(statediff.DataFact, value) }
	}
	safe, lost := data(statediff.DataSafe), data(statediff.DataLost)
	for _, test := range []struct {
		name string
		keys []string // of the accepted changes
		data edit     // the current health of the data
		want edits
	}{
		{"all accepted", []string{key(3), key(4)}, safe, edits{safe}},
		{"one left", []string{key(3)}, safe, edits{lost, warning, absent(4)}},
		{"none accepted", nil, safe, edits{lost, warning, absent(3), absent(4)}},
		{"a risk remains", []string{key(3), key(4)}, data(statediff.DataAtRisk), edits{lost}},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := compare(reportWith(lost, warning, absent(3), absent(4)), reportWith(registered, test.data))
			d.ApplyFilter(OnlyNew)
			next := d.Accept(func(key string) bool { return slices.Contains(test.keys, key) })
			if diff := fileDiff(reportWith(test.want...), next); diff != "" {
				t.Errorf("Accept(%q) mismatch (-want +got):\n%s", test.keys, diff)
			}
		})
	}
}

func TestAccept_NewReportHasVersionOfLinter(t *testing.T) {
	current := FromResult(&analyze.Result{Findings: []lint.Finding{{Severity: lint.Note}}})
	if got := compare(nil, current).Accept(func(string) bool { return false }).LinterVersion; got != analyze.Version {
		t.Errorf("Accept(no key).LinterVersion = %q, want %q", got, analyze.Version)
	}
}

func TestApplyFilter_OlderExportImprovesNothing(t *testing.T) {
	d := compare(reportWith(versions(2, 2), warning), reportWith(versions(1, 1), warning, asNote))
	d.ApplyFilter(OnlyResolved)
	if len(d.Findings) > 0 {
		t.Errorf("ApplyFilter(OnlyResolved) keeps the changes %+v, want none", d.Findings)
	}
}

func TestApplyFilter_OnlyNewKeepsEventsOfAnotherCluster(t *testing.T) {
	d := compare(reportWith(clusterFact("name", "a")), reportWith(clusterFact("name", "b")))
	d.ApplyFilter(OnlyNew)
	if len(d.Events) != 1 {
		t.Errorf("ApplyFilter(OnlyNew) keeps the events %+v, want one, about the name", d.Events)
	}
}

func TestIsNewError_ExcludesResolvedErrors(t *testing.T) {
	record := statediff.Record{Severity: lint.Error}
	if IsNewError(statediff.FindingChange{Kind: statediff.FindingResolved, Record: record}) {
		t.Error("IsNewError(resolved error) = true, want false")
	}
}
