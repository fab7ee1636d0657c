package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// printed returns the text that add produces, on one line and without padding.
func printed(options page.Options, add func(*page.Page)) string {
	p := &page.Page{Options: options}
	add(p)
	return strings.Join(strings.Fields(string(page.RenderText(p))), " ")
}

func assertText(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("\ngot  %q\nwant %q", got, want)
	}
}

func TestFormatInventory_TellsZeroFromUnknown(t *testing.T) {
	type inventory = analyze.Inventory
	release := cluster.Release{Major: 1, Minor: 7, Patch: 2}
	for _, test := range []struct {
		counts  inventory
		damaged documents.Kind
		want    string
	}{
		{inventory{}, "", "cluster of unknown name · 0 nodes, 0 logs, 0 partitions"},
		{inventory{Nodes: -1, Logs: -1, Partitions: -1}, "",
			"cluster of unknown name · nodes not captured, logs not captured"},
		{inventory{Nodes: 3, Removed: 1, Logs: 4, Partitions: 5}, documents.NodesConfig,
			"Restate version unknown · at least 2 nodes (and 1 removed), 4 logs, 5 partitions"},
		{inventory{Nodes: 1, Partitions: -1, Release: cluster.Exactly(release)}, documents.BifrostConfig,
			"Restate 1.7.2 · 1 node, logs unreadable"},
		{inventory{Nodes: 2, Partitions: -1, Releases: []cluster.Release{release}, ReleasesUnknown: true}, "",
			"Restate 1.7.2 and an unknown version · 2 nodes, 0 logs"},
	} {
		assertText(t, FormatInventory("", &test.counts, test.damaged), test.want)
	}
}

func TestAddInventory_WarnsOnlyOfNewerRelease(t *testing.T) {
	for release, want := range map[cluster.Release]bool{{}: false, {Major: 9}: true} {
		counts := &analyze.Inventory{NewerRelease: release}
		got := printed(page.Options{}, func(p *page.Page) { AddInventory(p, "prod", counts) })
		if !strings.HasPrefix(got, "prod") || strings.Contains(got, release.String()+" is newer") != want {
			t.Errorf("%v: got %q", release, got)
		}
	}
}

func TestAddLegend_NamesOnlyInvolvedNodesOfLargeCluster(t *testing.T) {
	const limit = maxNodeNamesShown
	for _, test := range []struct {
		nodes   cluster.NodeID
		showAll bool
		want    int
	}{
		{0, false, 0}, {limit, false, limit}, {limit + 1, false, 1}, {limit + 1, true, limit + 1},
	} {
		var names []analyze.NodeName
		for id := range test.nodes {
			names = append(names, analyze.NodeName{Node: id, Name: "name"})
		}
		p := &page.Page{Options: page.Options{ShowAll: test.showAll}}
		AddLegend(p, names, []cluster.NodeID{2})
		got := string(page.RenderText(p))
		if strings.Count(got, "=name") != test.want || (got == "") != (test.want == 0) {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestInvolvedNodes_AreSubjectsAndArgumentsOfSteps(t *testing.T) {
	got := InvolvedNodes(&analyze.Result{Findings: []lint.Finding{
		{Subject: lint.Subject{Node: new(cluster.NodeID(3))}, Steps: []actions.Step{{Args: message.Nodes(2)}}},
		{Steps: []actions.Step{{Args: message.Nodes(1, 2)}}},
		{Subject: lint.Subject{Node: new(cluster.NodeID(4))}, Suppressed: &lint.Suppression{}},
	}})
	assertText(t, fmt.Sprint(got), "[N1 N2 N3]")
}

func TestAddGaps_ListsAllButExpectedGaps(t *testing.T) {
	type gap = analyze.ListedGap
	for _, test := range []struct {
		gap          gap
		line         string
		isUnreadable bool
	}{
		{gap{Kind: "rule_book", Source: "f"}, "", false},
		{gap{Kind: "schema_registry", Source: "f", Null: true}, "", false},
		{gap{Kind: "schema_registry", Source: "f"}, "schema_registry (f): why", true},
		{gap{Kind: "nodes_config"}, "not captured: nodes_config", false},
		{gap{Kind: "nodes_config", Source: "f", Null: true}, "nodes_config (f): why", true},
		{gap{Kind: "pp_epoch_0", Source: "f", Null: true}, "pp_epoch_0 (f): why", false},
		{gap{Source: "f"}, "f: why", false},
		{gap{Source: "f", Damaged: true}, "f: why", true},
	} {
		test.gap.Reason = "why"
		_, line, _ := strings.Cut(printed(page.Options{}, func(p *page.Page) { AddGaps(p, []gap{test.gap}) }), " - ")
		if line != test.line || IsUnreadable(test.gap) != test.isUnreadable {
			t.Errorf("%+v: got %q and %t", test, line, IsUnreadable(test.gap))
		}
	}
}

func TestAddUndecidedParts_NamesMissingDocuments(t *testing.T) {
	p := new(page.Page)
	AddUndecidedParts(p, []analyze.UndecidedPart{
		{Part: "a", Reason: "why"}, {Part: "b", Reason: "why", Missing: []documents.Kind{"x"}},
	})
	assertText(t, string(page.RenderText(p)), "\nundecided a: why\nundecided b: why (x missing or incomplete)\n")
}

func TestAddUndecidedRules_GroupsByDocumentOrReason(t *testing.T) {
	result := &analyze.Result{RuleResults: []analyze.RuleResult{
		{Rule: "a", State: analyze.Undecided, Missing: []documents.Kind{"rare", "usual"}},
		{Rule: "b", State: analyze.Undecided, Missing: []documents.Kind{"usual"}},
		{Rule: "c", State: analyze.Crashed, Missing: []documents.Kind{"rare"}},
		{Rule: "d", State: analyze.Undecided, Reason: "why"},
		{Rule: "e", State: analyze.Undecided, Reason: "why"},
		{Rule: "f", State: analyze.Found, Reason: "why"},
	}}
	for options, rules := range map[page.Options]string{
		{}: "2 rules", {ShowAll: true}: "d, e", {ShowAllMissingDocuments: true}: "d, e",
	} {
		assertText(t, printed(options, func(p *page.Page) { AddUndecidedRules(p, result) }),
			"Not checked, because this input is missing usual a, b rare a Not checked: "+rules+", because why.")
	}
	empty := new(page.Page)
	AddUndecidedRules(empty, new(analyze.Result))
	assertText(t, string(page.RenderText(empty)), "")
}

func TestAddInputs_ExplainsAllButPlainDocuments(t *testing.T) {
	files := func(count int, contents ...snapshots.Content) []snapshots.Input {
		return slices.Repeat([]snapshots.Input{{Source: "f", Contents: contents}}, count)
	}
	for _, test := range []struct {
		inputs  []snapshots.Input
		showAll bool
		want    string
	}{
		{nil, true, ""},
		{files(1, "nodes_config"), false, ""},
		{files(1, "nodes_config"), true, "Read: nodes_config from f"},
		{files(1, "nodes_config", "a"), false, "Read: nodes_config, a from f"},
		{files(3, "a"), false, "Read: a from f; a from f; a from f"},
		{files(4, "a", "\x1b"), false, `Read: a, \x1b from 4 files`},
	} {
		got := printed(page.Options{ShowAll: test.showAll}, func(p *page.Page) { AddInputs(p, test.inputs) })
		assertText(t, got, test.want)
	}
}

func TestAddMissingMetadata_GivesCommandForEachDocument(t *testing.T) {
	const commands = "a and b are missing. Run: restatectl metadata get -k a > x; restatectl metadata get -k b > y"
	missing := []analyze.MissingExport{{Kind: "a", File: "x"}, {Kind: "b", File: "y"}}
	for nodesets, scope := range map[analyze.NodesetCoverage]string{
		analyze.NoNodesets: "No nodeset was checked", analyze.PastedNodesets: "Not checked: quorums",
	} {
		p := new(page.Page)
		AddMissingMetadata(p, analyze.Coverage{Nodesets: nodesets, Missing: missing})
		if got := string(page.RenderText(p)); !strings.HasPrefix(got, scope) || !strings.Contains(got, commands) {
			t.Errorf("%s: got %q", nodesets, got)
		}
	}
}
