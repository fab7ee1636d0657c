package golden

import (
	"bytes"
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An edit changes the report of reportAfter.
type edit = func(*Golden)

type edits = []edit

// reportAfter returns the report of a capture "prod" without findings, after the edits.
func reportAfter(list ...edit) *Golden {
	g := &Golden{Capture: "prod", State: &statediff.State{Facts: make(analyze.FactTable)}}
	g.Facts.MarkComplete("log")
	for _, apply := range list {
		apply(g)
	}
	return g
}

func clusterFact(name, value string) edit {
	return func(g *Golden) { g.Facts.Of(analyze.WholeCluster).Add(name, value) }
}

func service(value statediff.HealthValue) edit {
	return func(g *Golden) { g.Facts.Of(statediff.Health).Add(statediff.ServiceFact, value) }
}

func restarting(g *Golden) {
	g.Facts.Of(statediff.Health)[statediff.ServiceFact] = analyze.FactValue{Transient: true}
}

func versions(nodes, logs cluster.Version) edit {
	return func(g *Golden) { g.Versions = statediff.Versions{Nodes: nodes, Logs: logs} }
}

func named(capture string) edit             { return func(g *Golden) { g.Capture = capture } }
func foundIn(source string) edit            { return func(g *Golden) { g.Source = source } }
func captured(kinds ...documents.Kind) edit { return func(g *Golden) { g.Documents = kinds } }
func allPartial(g *Golden)                  { g.PartialTables = g.Documents }
func hadRetiredRule(g *Golden)              { g.retired = []lint.RetiredRule{{ID: "old"}} }

func openSegments(bases map[cluster.LogletID]cluster.LSN) edit {
	return func(g *Golden) { g.OpenSegments = bases }
}

func warning(g *Golden) {
	g.Findings = append(g.Findings, statediff.Record{Rule: "a", Fingerprint: "a@cluster", Severity: lint.Warning})
}

func asNote(g *Golden) { g.Findings[0].Severity = lint.Note }

func everyKey(string) bool { return true }

func TestAccept_CombinesBothReports(t *testing.T) {
	type bases = map[cluster.LogletID]cluster.LSN
	const lossKey = statediff.FeaturesLostRule + "@document/nodes_config/part/features"
	small, large := clusterFact("nodeset size", "3"), clusterFact("nodeset size", "5")
	features, noFeatures := clusterFact("features", "x"), clusterFact("features", "none")
	newer, older := edits{versions(5, 5), foundIn("a"), warning}, edits{versions(4, 6), foundIn("b")}
	degraded := service(statediff.Degraded)
	evidence := edits{captured("b"), allPartial, openSegments(bases{1: 20, 2: 30})}
	for _, test := range []struct {
		name              string
		accepted, current edits
		key               string
		want              edits
	}{
		{"versions rise", edits{versions(1, 2)}, older, "", older},
		{"versions unknown", edits{versions(1, 2)}, nil, "", edits{versions(1, 2)}},
		{"added fact", nil, edits{small}, "", edits{small}},
		{"changed fact", edits{small}, edits{large, foundIn("b")}, "", edits{small, foundIn("b")}},
		{"old history", newer, older, "a@cluster", newer},
		{"less severe in older export", newer, edits{versions(4, 4), warning, asNote}, "a@cluster", newer},
		{"new history", newer, older, ClusterKey, older},
		{"loss refused", edits{features, small}, edits{noFeatures, large}, ClusterKey, edits{features, large}},
		{"loss accepted", edits{features, small}, edits{noFeatures, large}, lossKey, edits{noFeatures, small}},
		{"evidence replaced", edits{warning, captured("a")}, evidence, "a@cluster", evidence},
		{"evidence kept", edits{warning, captured("a"), openSegments(bases{1: 10})}, evidence, "",
			edits{warning, captured("a", "b"), openSegments(bases{1: 10, 2: 30})}},
		{"evidence unknown", edits{warning}, edits{captured("b")}, "", edits{warning}},
		{"health kept", edits{degraded}, edits{restarting}, "", edits{degraded}},
		{"health of a finding", edits{degraded, warning}, edits{restarting}, "a@cluster", edits{restarting}},
		{"health of a retired rule", edits{degraded, hadRetiredRule}, edits{restarting}, "", edits{restarting}},
		{"health of the old history", edits{degraded, versions(2, 2)}, edits{restarting, versions(1, 1)}, ClusterKey,
			edits{restarting, versions(1, 1)}},
	} {
		t.Run(test.name, func(t *testing.T) {
			accepted, current := reportAfter(test.accepted...), reportAfter(test.current...)
			next := compare(accepted, current).Accept(func(key string) bool { return key == test.key })
			assertReport(t, next, test.want...)
			assertReport(t, accepted, test.accepted...)
			assertReport(t, current, test.current...)
		})
	}
}

// assertReport checks that got has the same file as the report after the edits in want.
func assertReport(t *testing.T, got *Golden, want ...edit) {
	t.Helper()
	if file := reportAfter(want...).Encode(); !bytes.Equal(got.Encode(), file) {
		t.Errorf("got\n%s\nwant\n%s", got.Encode(), file)
	}
}

func TestAccept_OnlyResolvedNeverBeginsNewHistory(t *testing.T) {
	d := compare(reportAfter(versions(2, 2), warning), reportAfter(versions(1, 1)))
	d.ApplyFilter(OnlyResolved)
	assertReport(t, d.Accept(everyKey), versions(2, 2), warning)
}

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
		keys []string
		data edit
		want edits
	}{
		{"all accepted", []string{key(3), key(4)}, safe, edits{safe}},
		{"one left", []string{key(3)}, safe, edits{lost, warning, absent(4)}},
		{"none accepted", nil, safe, edits{lost, warning, absent(3), absent(4)}},
		{"a risk remains", []string{key(3), key(4)}, data(statediff.DataAtRisk), edits{lost}},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := compare(reportAfter(lost, warning, absent(3), absent(4)), reportAfter(registered, test.data))
			d.ApplyFilter(OnlyNew)
			assertReport(t, d.Accept(func(key string) bool { return slices.Contains(test.keys, key) }), test.want...)
		})
	}
}

func TestAccept_NewReportHasVersionOfLinter(t *testing.T) {
	current := FromResult(&analyze.Result{Findings: []lint.Finding{{Severity: lint.Note}}})
	if got := compare(nil, current).Accept(func(string) bool { return false }).LinterVersion; got != analyze.Version {
		t.Errorf("got %q, want %q", got, analyze.Version)
	}
}

func TestApplyFilter_OlderExportImprovesNothing(t *testing.T) {
	d := compare(reportAfter(versions(2, 2), warning), reportAfter(versions(1, 1), warning, asNote))
	d.ApplyFilter(OnlyResolved)
	if len(d.Findings) > 0 {
		t.Errorf("got %+v", d.Findings)
	}
}

func TestApplyFilter_OnlyNewKeepsEventsOfAnotherCluster(t *testing.T) {
	d := compare(reportAfter(clusterFact("name", "a")), reportAfter(clusterFact("name", "b")))
	d.ApplyFilter(OnlyNew)
	if len(d.Events) != 1 {
		t.Errorf("got %+v", d.Events)
	}
}

func TestIsNewError_ExcludesResolvedErrors(t *testing.T) {
	record := statediff.Record{Severity: lint.Error}
	if IsNewError(statediff.FindingChange{Kind: statediff.FindingResolved, Record: record}) {
		t.Error("a resolved error is new")
	}
}
