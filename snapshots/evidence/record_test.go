package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// recordFile returns a capture.json with the given command results, as built by commandResult.
func recordFile(results ...string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(`{"captured_at": "2026-12-17T15:59:02Z", "asked": [` + strings.Join(results, ",") + `]}`)}
}

func commandResult(command string, exit int, problem string) string {
	return fmt.Sprintf(`{"command": %q, "exit": %d, "error": %q}`, "restatectl "+command, exit, problem)
}

// A document whose request failed is reported with the cause of the failure, instead of as "not
// captured".
func TestCaptureRecord_ExplainsMissingDocuments(t *testing.T) {
	const (
		bifrost  = "metadata get --key bifrost_config"
		registry = "metadata get --key schema_registry"
		loglets  = "sql --json SELECT * FROM loglet_workers"
	)
	for name, test := range map[string]struct {
		record *fstest.MapFile
		want   documents.Gap
	}{
		"unresponsive store": {
			recordFile(commandResult(bifrost, 1, "unavailable"), commandResult(registry, 1, "unavailable")),
			documents.Gap{Key: "bifrost_config", Reason: "the metadata store did not respond", Cause: "store-unresponsive"},
		},
		"epoch metadata with an unresponsive store": {
			recordFile(commandResult(bifrost, 1, "unavailable")),
			documents.Gap{Key: "pp_epoch_N", Reason: "the metadata store did not respond", Cause: "store-unresponsive"},
		},
		"a key that does not exist": {
			recordFile(commandResult(bifrost, 0, ""), commandResult(registry, 1, "Error: key 'schema_registry' does not exist")),
			documents.Gap{Key: "schema_registry", Reason: "null: the key does not exist in the metadata store", KeyNotFound: true},
		},
		"a document that restatectl cannot decode": {
			recordFile(commandResult(bifrost, 0, ""), commandResult(registry, 1, "unknown discriminant '8'")),
			documents.Gap{
				Key:             "schema_registry",
				Reason:          "this restatectl cannot read the encoding of Restate 1.8: use restatectl 1.8, or add a data directory",
				CompactEncoding: true,
			},
		},
		"node responds with an error": {
			recordFile(commandResult(loglets, 0, "WARNING (partial results): N2: Internal error: No such scanner.")),
			documents.Gap{Key: "sql/loglet_workers", Reason: "a query failed on N2"},
		},
		"unrecognized error": {
			recordFile(commandResult(loglets, 0, "WARNING (partial results): N2: something new")),
			documents.Gap{Key: "sql/loglet_workers", Reason: "no response from N2"},
		},
		"unresponsive nodes with reasons": {
			recordFile(commandResult(loglets, 0,
				"WARNING (partial results): N2: connect throttled; 2s left WARNING (partial results): N3: node N3:1 was shut down or removed"),
				commandResult("sql --json SELECT * FROM config", 0, "WARNING (partial results): N2: tcp connect error")),
			documents.Gap{Key: "sql/loglet_workers", Reason: "no response from N2 (no connection) and N3 (shut down)"},
		},
		"another warning": {
			recordFile(commandResult(loglets, 0, "the clock is slow")),
			documents.Gap{Key: "sql/loglet_workers", Reason: "restatectl warns: the clock is slow"},
		},
		"a table that an older release lacks": {
			recordFile(commandResult(bifrost, 1, "unavailable"),
				commandResult(loglets, 1,
					"Error: Failed to run query code: 'Internal error', message: \"Error during planning: table 'restate.public.loglet_workers' not found\"")),
			documents.Gap{Key: "bifrost_config", Reason: "the metadata store did not respond", Cause: "store-unresponsive"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := fstest.MapFS{"capture.json": test.record, "nodes.json": {Data: []byte(`[{"plain_node_id":"N1","state":"alive"}]`)}}
			s, err := load.ReadFS("c", files, "capture.json", "nodes.json")
			if err != nil {
				t.Fatal(err)
			}
			if want := time.Date(2026, 12, 17, 15, 59, 2, 0, time.UTC); !s.Record.CapturedAt.Equal(want) {
				t.Errorf("CapturedAt = %v, want %v", s.Record.CapturedAt, want)
			}
			test.want.Source = "capture.json"
			test.want.QuotesRestatectl = strings.HasPrefix(test.want.Reason, "restatectl")
			if !slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool {
				gap.Kind = ""
				return cmp.Equal(gap, test.want, cmpopts.EquateComparable(text.Position{}))
			}) {
				t.Errorf("Gaps = %v, want them to include %v", s.Gaps, test.want)
			}
			const table = "sql/loglet_workers"
			hasGap := slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Key == table })
			if want := test.want.Key == table; hasGap != want {
				t.Errorf("%s has a gap: %t, want %t; gaps: %v", table, hasGap, want, s.Gaps)
			}
		})
	}
}

// The capture reads from the metadata store through each node. The store counts as responsive as
// long as one of these reads succeeds.
func TestCaptureRecord_RecordsStoreResponsePerNode(t *testing.T) {
	get := func(node string, seconds, exit int, problem string) string {
		const command = "--connect-timeout 1000 --request-timeout 3000 --single-address http://10.0.0.1:5122/ " +
			"metadata get --key nodes_config"
		text := commandResult(command, exit, problem)
		return strings.Replace(text, "{", fmt.Sprintf(`{"through": %q, "seconds": %d, `, node, seconds), 1)
	}
	slow := get("N2", 3, 1, "Error: http://10.0.0.1:5122/: The operation was cancelled: Timeout expired")
	minority := get("N3", 0, 1, "Error: http://10.0.0.1:5122/: The service is currently unavailable: other error: "+
		"[retryable] [http://10.0.0.3:5122/] The service is currently unavailable: not leader")
	for name, test := range map[string]struct {
		results      []string
		want         []evidence.StoreResponse
		unresponsive bool
	}{
		"one read succeeds": {
			results: []string{get("N1", 0, 0, ""), slow, minority},
			want:    []evidence.StoreResponse{{Node: 1, Succeeded: true}, {Node: 2, Latency: 3 * time.Second}, {Node: 3}},
		},
		"all reads fail": {
			results:      []string{slow, minority},
			want:         []evidence.StoreResponse{{Node: 2, Latency: 3 * time.Second}, {Node: 3}},
			unresponsive: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS("c", fstest.MapFS{
				"capture.json": recordFile(test.results...),
				"nodes.json":   {Data: []byte(`[{"plain_node_id":"N1","state":"alive"}]`)},
			}, "capture.json", "nodes.json")
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, s.Record.StoreResponses); diff != "" {
				t.Errorf("StoreResponses mismatch (-want +got):\n%s", diff)
			}
			if got := s.Record.MetadataStoreUnresponsive(); got != test.unresponsive {
				t.Errorf("MetadataStoreUnresponsive() = %t, want %t", got, test.unresponsive)
			}
		})
	}
}

func FuzzCaptureRecord(f *testing.F) {
	f.Add(recordFile(commandResult("metadata get --key pp_epoch_7", 1, "unavailable"),
		commandResult("sql --json SELECT * FROM nodes", 0, "")).Data)
	f.Add([]byte(`{"captured_at": 1e999, "asked": {"a": null}}`))
	f.Fuzz(func(_ *testing.T, text []byte) {
		_, _ = load.ReadFS("c", fstest.MapFS{"capture.json": {Data: text}}, "capture.json")
	})
}

func TestNoResponseReason_IgnoresNodesWithID(t *testing.T) {
	withoutID := evidence.Observation{Reason: evidence.NotReady}
	withID := evidence.Observation{Reason: evidence.NotReady, Target: cluster.GenerationalNodeID{ID: 1}}
	for name, test := range map[string]struct {
		observations evidence.Observations
		want         evidence.FailureReason
	}{
		"without id": {evidence.Observations{withoutID}, evidence.NotReady},
		"with id":    {evidence.Observations{withID}, ""},
		"both":       {evidence.Observations{withoutID, withID}, evidence.NotReady},
	} {
		capture := &evidence.Capture{Snapshot: new(snapshots.Snapshot), Observations: test.observations}
		if got := capture.NoResponseReason(); got != test.want {
			t.Errorf("%s: NoResponseReason() = %q, want %q", name, got, test.want)
		}
	}
}
