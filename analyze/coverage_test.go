package analyze

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/outcome"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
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
	capture, err := testsnapshot.ReadFiles(map[string]string{"nodes_config.json": nodes, "bifrost_config.json": logs})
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

func withOrigin(origin snapshots.Origin) edit {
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

// The capture has the nodes configuration and the log metadata. Rows are grouped by the wanted
// cause.
func TestWhyUnchecked_ClassifiesDefectsOfBothDocuments(t *testing.T) {
	duplicateKey := func(kind documents.Kind) []snapshots.Anomaly {
		return []snapshots.Anomaly{{
			Anomaly: text.Anomaly{Kind: text.DuplicateKey}, Document: &documents.Document{Kind: kind},
		}}
	}
	for want, edits := range map[outcome.Cause]map[string]edit{
		isChecked: {
			"optional document": withGap(documents.Gap{Kind: documents.PartitionTable}),
			"unrelated key":     func(s *snapshots.Snapshot) { s.Anomalies = duplicateKey(documents.PartitionTable) },
			"rounded number": func(s *snapshots.Snapshot) {
				s.Anomalies = duplicateKey(documents.NodesConfig)
				s.Anomalies[0].Kind = text.RoundedNumber
			},
			"neither logs nor partitions": func(s *snapshots.Snapshot) {
				s.Logs = new(snapshots.Logs)
				s.Partitions = &snapshots.Partitions{Document: &documents.Document{Complete: true, Version: 1}}
			},
		},
		outcome.Unreadable: {
			"damaged file":  withGap(documents.Gap{Damaged: true}),
			"second status": withOrigin(snapshots.Origin{HasStatusConflict: true}),
			"duplicate id":  func(s *snapshots.Snapshot) { s.Nodes.HasDuplicateIDs = true },
			"duplicate key": func(s *snapshots.Snapshot) { s.Anomalies = duplicateKey(documents.NodesConfig) },
			"empty chain":   func(s *snapshots.Snapshot) { s.Logs.Get(0).Segments = nil },
			"duplicate key in a log": func(s *snapshots.Snapshot) {
				s.Logs.Get(0).Anomalies = duplicateKey(documents.BifrostConfig)
			},
			"differing copy": func(s *snapshots.Snapshot) {
				other := &documents.Document{Kind: documents.NodesConfig}
				s.Duplicates = []snapshots.DuplicateDocument{{Discarded: other}}
			},
		},
		outcome.FailedExport: {
			"some nodes": func(s *snapshots.Snapshot) { s.Nodes.Document.Complete = false },
			"some logs":  func(s *snapshots.Snapshot) { s.Logs.Document.Complete = false },
			"no log":     func(s *snapshots.Snapshot) { s.Logs = new(snapshots.Logs) },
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

// Rows are grouped by the wanted cause. withPasted adds output of restatectl: the given nodeset,
// and a table of nodes that lists only N1.
func TestWhyUnchecked_ClassifiesMissingLogMetadata(t *testing.T) {
	settings := snapshots.Origin{HasOnlySettings: true, OtherKinds: []documents.Kind{documents.ServerConfigs}}
	for want, cases := range map[outcome.Cause]map[string][]edit{
		isChecked: {"pasted nodeset": {withPasted(1)}, "settings": {withoutNodes, withOrigin(settings)}},
		outcome.PartialExport: {
			"not requested":         nil,
			"another null key":      {withGap(documents.Gap{Source: "a", Kind: documents.RuleBook, KeyNotFound: true})},
			"no file":               {withGap(documents.Gap{Kind: documents.BifrostConfig})},
			"unrelated file":        {withGap(documents.Gap{Source: "a"})},
			"first member unlisted": {withoutNodes, withPasted(9, 1)},
			"last member unlisted":  {withoutNodes, withPasted(1, 9)},
			"segments omitted":      {withPasted(1), func(s *snapshots.Snapshot) { s.Partial.LacksNodesets = true }},
			"nodes down":            {withPasted(1), withOrigin(snapshots.Origin{ShowsNodesDown: true})},
		},
		outcome.FailedExport: {
			"placeholder":       {withGap(documents.Gap{IsPlaceholder: true})},
			"null file":         {withGap(documents.Gap{Source: "a", KeyNotFound: true})},
			"file of the logs":  {withGap(documents.Gap{Source: "a", Kind: documents.BifrostConfig})},
			"file of the nodes": {withGap(documents.Gap{Source: "a", Kind: documents.NodesConfig})},
			"capture script":    {withOrigin(snapshots.Origin{HasCaptureRecord: true})},
			"no response":       {withOrigin(snapshots.Origin{NoNodeResponded: true})},
		},
		outcome.NoServer:      {"manifest": {withOrigin(snapshots.Origin{HasOnlySettings: true})}},
		outcome.NotUnderstood: {"unknown value": {withPasted(1), withUnknownValue}},
	} {
		for name, edits := range cases {
			t.Run(name, func(t *testing.T) {
				snapshot := exportWith(t, append(edits, withoutLogs)...)
				if got := WhyUnchecked(snapshot); got.Outcome().Cause != want {
					t.Errorf("WhyUnchecked() = %+v, want the cause %q", got, want)
				}
				// Nothing stands in for a document in a question about the whole cluster.
				wantForCluster := cmp.Or(want, outcome.PartialExport)
				if got := WhyClusterUnchecked(snapshot); got.Outcome().Cause != wantForCluster {
					t.Errorf("WhyClusterUnchecked() = %+v, want the cause %q", got, wantForCluster)
				}
			})
		}
	}
}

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

// Only a manual export gets advice on what to export next. withPasted adds output of restatectl:
// the given nodeset, and a table of nodes that lists only N1.
func TestNewCoverage_NamesDocumentsToExport(t *testing.T) {
	const nodes, logs, both = "nodes_config", "bifrost_config", "bifrost_config nodes_config"
	live := withOrigin(snapshots.Origin{HasLiveState: true})
	loose := func(s *snapshots.Snapshot) { s.Inputs = []snapshots.Input{{}} }
	nodesTable := func(s *snapshots.Snapshot) { s.Partial = &snapshots.PartialMetadata{HasAllNodes: true} }
	for name, test := range map[string]struct {
		edits    []edit
		nodesets NodesetCoverage
		missing  string
	}{
		"both documents":  {},
		"only nodes":      {[]edit{withoutLogs}, NoNodesets, logs},
		"only logs":       {[]edit{withoutNodes}, NoNodesets, nodes},
		"pasted nodes":    {[]edit{withoutNodes, withoutLogs, nodesTable}, NoNodesets, logs},
		"pasted nodeset":  {[]edit{withoutNodes, withoutLogs, withPasted(9)}, NoNodesets, nodes},
		"partly verified": {[]edit{withoutNodes, withoutLogs, withPasted(1, 9)}, PastedNodesets, both},
		"both pasted":     {[]edit{withoutNodes, withoutLogs, withPasted(1)}, PastedNodesets, both},
		"loose tables":    {[]edit{withoutNodes, withoutLogs, live, loose}, NoNodesets, both},
		"no export":       {edits: []edit{withoutNodes, withoutLogs}},
		"live state":      {edits: []edit{withoutLogs, live}},
		"capture script":  {edits: []edit{withoutLogs, withOrigin(snapshots.Origin{HasCaptureRecord: true})}},
		"store":           {edits: []edit{withoutLogs, withOrigin(snapshots.Origin{HasStore: true})}},
		"settings":        {edits: []edit{withoutLogs, withOrigin(snapshots.Origin{HasOnlySettings: true})}},
	} {
		t.Run(name, func(t *testing.T) {
			result := Result{Coverage: newCoverage(exportWith(t, test.edits...))}
			if got := result.Coverage.Nodesets; got != test.nodesets {
				t.Errorf("newCoverage().Nodesets = %q, want %q", got, test.nodesets)
			}
			missing := lists.Map(result.Coverage.Missing, func(e MissingExport) string { return string(e.Kind) })
			if got := strings.Join(missing, " "); got != test.missing {
				t.Errorf("newCoverage().Missing = %q, want %q", got, test.missing)
			}
			if got, want := result.IsPartialExport(), test.missing != ""; got != want {
				t.Errorf("IsPartialExport() = %t, want %t", got, want)
			}
		})
	}
}

func TestNewCoverage_SuggestsFilesThatOverwriteNoInput(t *testing.T) {
	for _, test := range []struct{ input, wantCapture, wantExport string }{
		{input: "capture.tar", wantCapture: "capture-2.tar", wantExport: "bifrost_config.json"},
		{input: "bifrost_config.json", wantCapture: "capture.tar", wantExport: "bifrost_config-2.json"},
	} {
		t.Run(test.input, func(t *testing.T) {
			builder := snapshots.NewBuilder("loose")
			builder.AddInputFile(test.input)
			builder.Snapshot().Inputs = []snapshots.Input{{}}
			result := Result{Coverage: newCoverage(builder.Snapshot())}
			if got := result.CaptureFile(); got != test.wantCapture {
				t.Errorf("CaptureFile() = %q, want %q", got, test.wantCapture)
			}
			if got := result.Coverage.Missing[0].File; got != test.wantExport {
				t.Errorf("the file for the missing log metadata is %q, want %q", got, test.wantExport)
			}
		})
	}
}
