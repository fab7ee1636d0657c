package analyze

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/outcome"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// An edit changes the capture of exportWith.
type edit = func(*snapshots.Snapshot)

// exportWith returns a small capture after the edits. N1 is registered and N2 is removed. Log 0 has
// the segments 0 and 1, which are on both nodes.
func exportWith(t *testing.T, edits ...edit) *snapshots.Snapshot {
	t.Helper()
	const nodes = `{"version":5,"cluster_name":"c","name_lookup":{"first":1},"nodes":[
		[1,{"Node":{"name":"first","address":"http://n1/","current_generation":[1,1],"binary_version":"1.7.12",
			"roles":["log-server"],"log_server_config":{"storage_state":"read-write"}}}],
		[2,"Tombstone"]]}`
	segment := func(index int) string {
		params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:1","replication":{"node":1},"nodeset":[1,2]}`, index)
		return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, 1+10*index, index, params)
	}
	logs := `{"version":7,"logs":[[0,{"chain":[` + segment(0) + "," + segment(1) + `]}]]}`
	capture, err := testcapture.ReadFiles(map[string]string{"nodes_config.json": nodes, "bifrost_config.json": logs})
	if err != nil {
		t.Fatal(err)
	}
	for _, apply := range edits {
		apply(capture.Snapshot)
	}
	return capture.Snapshot
}

func withoutNodes(s *snapshots.Snapshot) {
	s.Documents = lists.Filter(s.Documents, func(d *documents.Document) bool { return d != s.Nodes.Document })
	s.Nodes = nil
}

func withoutLogs(s *snapshots.Snapshot) {
	s.Documents = lists.Filter(s.Documents, func(d *documents.Document) bool { return d != s.Logs.Document })
	s.Logs = nil
}

func withGap(gap documents.Gap) edit {
	return func(s *snapshots.Snapshot) { s.Gaps = []documents.Gap{gap} }
}

func withOrigin(origin snapshots.MetadataOrigin) edit {
	return func(s *snapshots.Snapshot) { s.Origin = origin }
}

func withUnknownValue(s *snapshots.Snapshot) {
	s.UnknownValues = []snapshots.UnknownValue{{Reason: "a new state"}}
}

// withPasted adds a pasted nodeset, and a table of nodes that has only N1.
func withPasted(nodeset ...cluster.NodeID) edit {
	presence := func(id cluster.NodeID) snapshots.Presence {
		if id == 1 {
			return snapshots.Registered
		}
		return snapshots.Unverified
	}
	return func(s *snapshots.Snapshot) {
		s.Partial = &snapshots.PartialMetadata{Loglets: []*snapshots.Loglet{{Nodeset: nodeset}}, Presence: presence}
	}
}

// isChecked is the cause in the outcome of a capture that can be checked.
const isChecked outcome.Cause = ""

// Each row edits a capture that has the nodes configuration and the log metadata. Damaged or
// ambiguous input is Unreadable, and a document that may omit nodes or logs is a FailedExport. A
// mistake that can hide neither a node nor a nodeset leaves the capture checked. Each partition has a
// log, so the list of logs may be empty only if there are no partitions. Rows are grouped by the
// wanted cause, which is the same for WhyClusterUnchecked.
func TestWhyUnchecked_ClassifiesMistakesOfBothDocuments(t *testing.T) {
	// withFile replaces the capture by one whose only file has the given text.
	withFile := func(content string) edit {
		return func(s *snapshots.Snapshot) {
			capture, err := testcapture.ReadFiles(map[string]string{"export.json": content})
			if err != nil {
				t.Fatal(err)
			}
			*s = *capture.Snapshot
		}
	}
	const (
		nodes = `{"version":5,"cluster_name":"c","name_lookup":{},"nodes":[[2,"Tombstone"]]}`
		logs  = `{"version":7,"logs":[[0,{"chain":[[1,{"index":0,"kind":"local","params":"0"}]]}]]}`
		table = `{"version":1,"num_partitions":1,"partitions":[[0,{"key_range":{"start":0,"end":18446744073709551615}}]]}`
	)
	withEdit := func(old, with string) edit {
		return withFile(strings.Replace(nodes+"\n"+logs+"\n"+table, old, with, 1))
	}
	for want, edits := range map[outcome.Cause]map[string]edit{
		isChecked: {
			"no partition table":                   withGap(documents.Gap{Kind: documents.PartitionTable}),
			"duplicate key in the partition table": withEdit(`"start":0`, `"start":0,"start":0`),
			"rounded number":                       withEdit(`"version":5`, `"version":5,"cluster_fingerprint":1.2345678901234567e+19`),
			"neither logs nor partitions": func(s *snapshots.Snapshot) {
				s.Logs = new(snapshots.Logs)
				s.Partitions = &snapshots.Partitions{Document: &documents.Document{Complete: true, Version: 1}}
			},
		},
		outcome.Unreadable: {
			"damaged file":               withGap(documents.Gap{Damaged: true}),
			"conflicting node status":    withOrigin(snapshots.MetadataOrigin{HasStatusConflict: true}),
			"duplicate node id":          func(s *snapshots.Snapshot) { s.Nodes.HasDuplicateIDs = true },
			"duplicate key in the nodes": withEdit(`"version":5`, `"version":5,"version":5`),
			"duplicate key in a log":     withEdit(`"index":0`, `"index":0,"index":0`),
			"two differing copies of the nodes": func(s *snapshots.Snapshot) {
				other := &documents.Document{Kind: documents.NodesConfig}
				s.Duplicates = []snapshots.DuplicateDocument{{Discarded: other}}
			},
		},
		outcome.FailedExport: {
			"incomplete list of nodes": func(s *snapshots.Snapshot) { s.Nodes.Document.Complete = false },
			"incomplete list of logs":  func(s *snapshots.Snapshot) { s.Logs.Document.Complete = false },
			"empty list of logs":       func(s *snapshots.Snapshot) { s.Logs = new(snapshots.Logs) },
		},
		outcome.NotUnderstood: {"unknown value": withUnknownValue},
	} {
		for name, change := range edits {
			t.Run(name, func(t *testing.T) {
				snapshot := exportWith(t, change)
				if got := WhyUnchecked(snapshot); got.Outcome().Cause != want {
					t.Errorf("WhyUnchecked() = %+v, want the cause %q", got, want)
				}
				if got := WhyClusterUnchecked(snapshot); got.Outcome().Cause != want {
					t.Errorf("WhyClusterUnchecked() = %+v, want the cause %q", got, want)
				}
			})
		}
	}
}

// Each capture lacks the log metadata. That is a failed export if the capture shows an attempt to
// get the nodes or the logs, and otherwise a partial export. WhyClusterUnchecked gives the same
// cause.
func TestWhyUnchecked_DistinguishesFailedFromPartialExport(t *testing.T) {
	type gap = documents.Gap
	for want, edits := range map[outcome.Cause]map[string]edit{
		outcome.PartialExport: {
			"logs not requested":       func(*snapshots.Snapshot) {},
			"another document is null": withGap(gap{Source: "file", Kind: documents.RuleBook, KeyNotFound: true}),
			"no file for the logs":     withGap(gap{Kind: documents.BifrostConfig}),
			"unrelated file":           withGap(gap{Source: "file"}),
		},
		outcome.FailedExport: {
			"node returned a placeholder":   withGap(gap{IsPlaceholder: true}),
			"file of unknown kind is null":  withGap(gap{Source: "file", KeyNotFound: true}),
			"logs file without a document":  withGap(gap{Source: "file", Kind: documents.BifrostConfig}),
			"nodes file without a document": withGap(gap{Source: "file", Kind: documents.NodesConfig}),
			"capture script ran":            withOrigin(snapshots.MetadataOrigin{HasCaptureRecord: true}),
			"no node responded":             withOrigin(snapshots.MetadataOrigin{NoNodeResponded: true}),
		},
	} {
		for name, change := range edits {
			t.Run(name, func(t *testing.T) {
				snapshot := exportWith(t, change, withoutLogs)
				if got := WhyUnchecked(snapshot); got.Outcome().Cause != want {
					t.Errorf("WhyUnchecked() = %+v, want the cause %q", got, want)
				}
				if got := WhyClusterUnchecked(snapshot); got.Outcome().Cause != want {
					t.Errorf("WhyClusterUnchecked() = %+v, want the cause %q", got, want)
				}
			})
		}
	}
}

// A nodeset pasted from the output of restatectl, or the settings of a server, can be checked
// without the log metadata. For a question about the whole cluster, they are a partial export.
func TestWhyUnchecked_AcceptsPastedNodesetOrSettingsExceptForWholeCluster(t *testing.T) {
	settings := snapshots.MetadataOrigin{HasOnlySettings: true, OtherKinds: []documents.Kind{documents.ServerConfigs}}
	for name, snapshot := range map[string]*snapshots.Snapshot{
		"pasted nodeset of the registered N1": exportWith(t, withPasted(1), withoutLogs),
		"settings of a server":                exportWith(t, withoutNodes, withOrigin(settings), withoutLogs),
	} {
		t.Run(name, func(t *testing.T) {
			if got := WhyUnchecked(snapshot); got != nil {
				t.Errorf("WhyUnchecked() = %+v, want nil", got)
			}
			if got := WhyClusterUnchecked(snapshot); got.Outcome().Cause != outcome.PartialExport {
				t.Errorf("WhyClusterUnchecked() = %+v, want the cause %q", got, outcome.PartialExport)
			}
		})
	}
}

// Each capture has pasted output or settings in place of the log metadata, with one mistake that
// prevents the check. WhyClusterUnchecked gives the same cause. withPasted adds the given nodeset,
// and a table of nodes that lists only N1.
func TestWhyUnchecked_RejectsInsufficientPastedOutputOrSettings(t *testing.T) {
	omitSegments := func(s *snapshots.Snapshot) { s.Partial.LacksNodesets = true }
	nodesDown := withOrigin(snapshots.MetadataOrigin{ShowsNodesDown: true})
	for _, test := range []struct {
		name  string
		edits []edit
		want  outcome.Cause
	}{
		{"first member is not in the table", []edit{withoutNodes, withPasted(9, 1)}, outcome.PartialExport},
		{"last member is not in the table", []edit{withoutNodes, withPasted(1, 9)}, outcome.PartialExport},
		{"output omits segments", []edit{withPasted(1), omitSegments}, outcome.PartialExport},
		{"output shows nodes that are down", []edit{withPasted(1), nodesDown}, outcome.PartialExport},
		{"unknown value", []edit{withPasted(1), withUnknownValue}, outcome.NotUnderstood},
		{"settings without a server", []edit{withOrigin(snapshots.MetadataOrigin{HasOnlySettings: true})}, outcome.NoServer},
	} {
		t.Run(test.name, func(t *testing.T) {
			snapshot := exportWith(t, append(test.edits, withoutLogs)...)
			if got := WhyUnchecked(snapshot); got.Outcome().Cause != test.want {
				t.Errorf("WhyUnchecked() = %+v, want the cause %q", got, test.want)
			}
			if got := WhyClusterUnchecked(snapshot); got.Outcome().Cause != test.want {
				t.Errorf("WhyClusterUnchecked() = %+v, want the cause %q", got, test.want)
			}
		})
	}
}

// The export of the nodes failed. A table of nodes pasted from the output of restatectl is enough
// to check the nodesets, but not to answer a question about the whole cluster.
func TestWhyUnchecked_PastedNodesStandInForFailedExport(t *testing.T) {
	// A node that has not loaded a document responds with a placeholder.
	placeholder := documents.Gap{Source: "a", Kind: documents.NodesConfig, IsPlaceholder: true}
	snapshot := exportWith(t, withoutNodes, withGap(placeholder))
	if WhyUnchecked(snapshot) == nil {
		t.Error("WhyUnchecked(logs alone) = nil, want a reason")
	}
	snapshot.Partial = &snapshots.PartialMetadata{
		Presence: func(cluster.NodeID) snapshots.Presence { return snapshots.Registered }, LacksNodesets: true,
	}
	if got := WhyUnchecked(snapshot); got != nil {
		t.Errorf("WhyUnchecked(logs and pasted nodes) = %+v, want nil", got)
	}
	if WhyClusterUnchecked(snapshot) == nil {
		t.Error("WhyClusterUnchecked(logs and pasted nodes) = nil, want a reason")
	}
}

// The coverage of a partial export states which nodesets were checked, and what to export next. If
// none was checked, it asks only for the documents that no pasted table replaces. If a pasted
// nodeset was checked, it asks for every absent document. withPasted adds the given nodeset, of
// which only N1 can be checked.
func TestNewCoverage_NamesDocumentsToExport(t *testing.T) {
	const nodes, logs, both = "nodes_config", "bifrost_config", "bifrost_config nodes_config"
	liveState := withOrigin(snapshots.MetadataOrigin{HasLiveState: true})
	looseFile := func(s *snapshots.Snapshot) { s.Inputs = []snapshots.Input{{}} }
	nodesTable := func(s *snapshots.Snapshot) { s.Partial = &snapshots.PartialMetadata{HasAllNodes: true} }
	for name, test := range map[string]struct {
		edits       []edit
		wantChecked NodesetCoverage
		wantMissing string
	}{
		"only nodes":                     {[]edit{withoutLogs}, NoNodesets, logs},
		"only logs":                      {[]edit{withoutNodes}, NoNodesets, nodes},
		"pasted table of nodes":          {[]edit{withoutNodes, withoutLogs, nodesTable}, NoNodesets, logs},
		"pasted nodeset, not checked":    {[]edit{withoutNodes, withoutLogs, withPasted(9)}, NoNodesets, nodes},
		"pasted nodeset, partly checked": {[]edit{withoutNodes, withoutLogs, withPasted(1, 9)}, PastedNodesets, both},
		"pasted nodeset, fully checked":  {[]edit{withoutNodes, withoutLogs, withPasted(1)}, PastedNodesets, both},
		"loose file with live state":     {[]edit{withoutNodes, withoutLogs, liveState, looseFile}, NoNodesets, both},
	} {
		t.Run(name, func(t *testing.T) {
			result := Result{Coverage: newCoverage(exportWith(t, test.edits...))}
			if got := result.Coverage.Nodesets; got != test.wantChecked {
				t.Errorf("newCoverage().Nodesets = %q, want %q", got, test.wantChecked)
			}
			missing := lists.Map(result.Coverage.Missing, func(e MissingExport) string { return string(e.Kind) })
			if got := strings.Join(missing, " "); got != test.wantMissing {
				t.Errorf("newCoverage().Missing = %q, want %q", got, test.wantMissing)
			}
			if !result.IsPartialExport() {
				t.Error("IsPartialExport() = false, want true")
			}
		})
	}
}

// A partial export is one that the operator made by hand, and that lacks the nodes or the logs.
func TestNewCoverage_AsksForNothingUnlessExportIsPartial(t *testing.T) {
	for name, edits := range map[string][]edit{
		"export of both documents":    nil,
		"nothing exported":            {withoutNodes, withoutLogs},
		"directory with live state":   {withoutLogs, withOrigin(snapshots.MetadataOrigin{HasLiveState: true})},
		"taken by the capture script": {withoutLogs, withOrigin(snapshots.MetadataOrigin{HasCaptureRecord: true})},
		"copy of a store":             {withoutLogs, withOrigin(snapshots.MetadataOrigin{HasStore: true})},
		"only settings":               {withoutLogs, withOrigin(snapshots.MetadataOrigin{HasOnlySettings: true})},
	} {
		t.Run(name, func(t *testing.T) {
			result := Result{Coverage: newCoverage(exportWith(t, edits...))}
			if got := result.Coverage.Nodesets; got != "" {
				t.Errorf("newCoverage().Nodesets = %q, want it unset", got)
			}
			if got := result.Coverage.Missing; len(got) > 0 {
				t.Errorf("newCoverage().Missing = %+v, want none", got)
			}
			if result.IsPartialExport() {
				t.Error("IsPartialExport() = true, want false")
			}
		})
	}
}
