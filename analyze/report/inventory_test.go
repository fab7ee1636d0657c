package report

import (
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

func TestFormatInventory_TellsZeroFromUnknown(t *testing.T) {
	type inventory = analyze.Inventory
	release := cluster.Release{Major: 1, Minor: 7, Patch: 2}
	for _, test := range []struct {
		name    string
		counts  inventory // -1 means unknown
		damaged documents.Kind
		want    string
	}{
		{"empty documents", inventory{}, "", "cluster of unknown name · 0 nodes, 0 logs, 0 partitions"},
		{"no documents", inventory{Nodes: -1, Logs: -1, Partitions: -1}, "",
			"cluster of unknown name · nodes not captured, logs not captured"},
		{"damaged nodes configuration", inventory{Nodes: 3, Removed: 1, Logs: 4, Partitions: 5}, documents.NodesConfig,
			"Restate version unknown · at least 2 nodes (and 1 removed), 4 logs, 5 partitions"},
		{"damaged log metadata",
			inventory{Nodes: 1, Partitions: -1, Release: cluster.Exactly(release)}, documents.BifrostConfig,
			"Restate 1.7.2 · 1 node, logs unreadable"},
		{"one release unknown",
			inventory{Nodes: 2, Partitions: -1, Releases: []cluster.Release{release}, ReleasesUnknown: true}, "",
			"Restate 1.7.2 and an unknown version · 2 nodes, 0 logs"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := FormatInventory("", &test.counts, test.damaged); got != test.want {
				t.Errorf("FormatInventory() = %q, want %q", got, test.want)
			}
		})
	}
}

func TestAddInventory_WarnsOnlyOfNewerRelease(t *testing.T) {
	for _, test := range []struct {
		name        string
		newer       cluster.Release
		wantWarning bool
	}{
		{"known release", cluster.Release{}, false},
		{"newer release", cluster.Release{Major: 9}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			counts := &analyze.Inventory{NewerRelease: test.newer}
			got := printed(page.Options{}, func(p *page.Page) { AddInventory(p, "prod", counts) })
			if !strings.HasPrefix(got, "prod") {
				t.Errorf("AddInventory() prints %q, want the name of the cluster first", got)
			}
			if strings.Contains(got, test.newer.String()+" is newer") != test.wantWarning {
				t.Errorf("AddInventory() prints %q, want a warning: %t", got, test.wantWarning)
			}
		})
	}
}

func TestAddLegend_NamesOnlyInvolvedNodesOfLargeCluster(t *testing.T) {
	const limit = maxNodeNamesShown
	involved := []cluster.NodeID{2}
	for _, test := range []struct {
		name      string
		nodes     cluster.NodeID
		showAll   bool
		wantNames int
	}{
		{name: "no names", nodes: 0, wantNames: 0},
		{name: "at the limit", nodes: limit, wantNames: limit},
		{name: "beyond the limit", nodes: limit + 1, wantNames: len(involved)},
		{name: "beyond the limit with ShowAll", nodes: limit + 1, showAll: true, wantNames: limit + 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			var names []analyze.NodeName
			for id := range test.nodes {
				names = append(names, analyze.NodeName{Node: id, Name: "name"})
			}
			p := &page.Page{Options: page.Options{ShowAll: test.showAll}}
			AddLegend(p, names, involved)
			got := string(page.RenderText(p))
			if strings.Count(got, "=name") != test.wantNames {
				t.Errorf("AddLegend() prints %q, want %d names", got, test.wantNames)
			}
			if test.wantNames == 0 && got != "" {
				t.Errorf("AddLegend() prints %q, want nothing", got)
			}
		})
	}
}

func TestInvolvedNodes_AreSubjectsAndArgumentsOfSteps(t *testing.T) {
	got := InvolvedNodes(&analyze.Result{Findings: []lint.Finding{
		{Subject: lint.Subject{Node: new(cluster.NodeID(3))}, Steps: []actions.Step{{Args: message.Nodes(2)}}},
		{Steps: []actions.Step{{Args: message.Nodes(1, 2)}}},
		{Subject: lint.Subject{Node: new(cluster.NodeID(4))}, Suppressed: &lint.Suppression{}},
	}})
	if want := []cluster.NodeID{1, 2, 3}; !slices.Equal(got, want) {
		t.Errorf("InvolvedNodes() = %v, want %v", got, want)
	}
}

// A healthy cluster has no rule book up to Restate 1.7, and no schema registry without deployments.
func TestAddGaps_ListsAllButExpectedGaps(t *testing.T) {
	type gap = analyze.ListedGap
	for _, test := range []struct {
		name         string
		gap          gap
		line         string
		isUnreadable bool
	}{
		{"rule book", gap{Kind: "rule_book", Source: "f"}, "", false},
		{"no deployments", gap{Kind: "schema_registry", Source: "f", Null: true}, "", false},
		{"unreadable schema registry", gap{Kind: "schema_registry", Source: "f"}, "schema_registry (f): why", true},
		{"never requested", gap{Kind: "nodes_config"}, "not captured: nodes_config", false},
		{"required document is null",
			gap{Kind: "nodes_config", Source: "f", Null: true}, "nodes_config (f): why", true},
		{"optional document is null", gap{Kind: "pp_epoch_0", Source: "f", Null: true}, "pp_epoch_0 (f): why", false},
		{"unrelated file", gap{Source: "f"}, "f: why", false},
		{"damaged file", gap{Source: "f", Damaged: true}, "f: why", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.gap.Reason = "why"
			output := printed(page.Options{}, func(p *page.Page) { AddGaps(p, []gap{test.gap}) })
			if _, afterBullet, _ := strings.Cut(output, " - "); afterBullet != test.line {
				t.Errorf("AddGaps() lists %q, want %q", afterBullet, test.line)
			}
			if got := IsUnreadable(test.gap); got != test.isUnreadable {
				t.Errorf("IsUnreadable() = %t, want %t", got, test.isUnreadable)
			}
		})
	}
}

func TestAddUndecidedParts_NamesMissingDocuments(t *testing.T) {
	p := new(page.Page)
	AddUndecidedParts(p, []analyze.UndecidedPart{
		{Part: "a", Reason: "why"}, {Part: "b", Reason: "why", Missing: []documents.Kind{"x"}},
	})
	const want = "\nundecided a: why\nundecided b: why (x missing or incomplete)\n"
	if got := string(page.RenderText(p)); got != want {
		t.Errorf("AddUndecidedParts() prints %q, want %q", got, want)
	}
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
	// A heading, and then each document with the rules that lack it.
	const byDocument = "Not checked, because this input is missing " + "usual a, b " + "rare a "
	for _, test := range []struct {
		name     string
		options  page.Options
		byReason string
	}{
		{"by default", page.Options{}, "Not checked: 2 rules, because why."},
		{"ShowAll", page.Options{ShowAll: true}, "Not checked: d, e, because why."},
		{"ShowAllMissingDocuments", page.Options{ShowAllMissingDocuments: true}, "Not checked: d, e, because why."},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := printed(test.options, func(p *page.Page) { AddUndecidedRules(p, result) })
			if want := byDocument + test.byReason; got != want {
				t.Errorf("AddUndecidedRules() prints %q, want %q", got, want)
			}
		})
	}
}

func TestAddUndecidedRules_PrintsNothingForEmptyResult(t *testing.T) {
	p := new(page.Page)
	AddUndecidedRules(p, new(analyze.Result))
	if got := string(page.RenderText(p)); got != "" {
		t.Errorf("AddUndecidedRules() prints %q, want nothing", got)
	}
}

func TestAddInputs_ExplainsAllButPlainDocuments(t *testing.T) {
	files := func(count int, contents ...snapshots.Content) []snapshots.Input {
		return slices.Repeat([]snapshots.Input{{Source: "f", Contents: contents}}, count)
	}
	for _, test := range []struct {
		name    string
		inputs  []snapshots.Input
		showAll bool
		want    string
	}{
		{"no files", nil, true, ""},
		{"plain document", files(1, "nodes_config"), false, ""},
		{"plain document with ShowAll", files(1, "nodes_config"), true, "Read: nodes_config from f"},
		{"two contents in one file", files(1, "nodes_config", "a"), false, "Read: nodes_config, a from f"},
		{"few files", files(3, "a"), false, "Read: a from f; a from f; a from f"},
		{"too many files to name", files(4, "a", "\x1b"), false, `Read: a, \x1b from 4 files`},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := printed(page.Options{ShowAll: test.showAll}, func(p *page.Page) { AddInputs(p, test.inputs) })
			if got != test.want {
				t.Errorf("AddInputs() prints %q, want %q", got, test.want)
			}
		})
	}
}

func TestAddMissingMetadata_GivesCommandForEachDocument(t *testing.T) {
	const commands = "a and b are missing. Run: restatectl metadata get -k a > x; restatectl metadata get -k b > y"
	missing := []analyze.MissingExport{{Kind: "a", File: "x"}, {Kind: "b", File: "y"}}
	for nodesets, scope := range map[analyze.NodesetCoverage]string{
		analyze.NoNodesets: "No nodeset was checked", analyze.PastedNodesets: "Not checked: quorums",
	} {
		t.Run(string(nodesets), func(t *testing.T) {
			p := new(page.Page)
			AddMissingMetadata(p, analyze.Coverage{Nodesets: nodesets, Missing: missing})
			got := string(page.RenderText(p))
			if !strings.HasPrefix(got, scope) {
				t.Errorf("AddMissingMetadata() prints %q, want the prefix %q", got, scope)
			}
			if !strings.Contains(got, commands) {
				t.Errorf("AddMissingMetadata() prints %q, want %q in it", got, commands)
			}
		})
	}
}
