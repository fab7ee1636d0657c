package snapshots

import (
	"strings"
	"testing"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestRead_RecordsAnomaliesAndGaps(t *testing.T) {
	provider := func(value string) string {
		return `{"version":1,"logs":[],"config":{"default_provider":` + value + `}}`
	}
	replication := func(value string) string {
		return provider(`{"replicated":{"replication_property":` + value + `}}`)
	}
	repeatsKey := strings.Replace(segmentJSON(0, "[1]"), `"kind"`, `"a":1,"a":1,"kind"`, 1)
	rounded := strings.Replace(segmentJSON(0, "[1]"), `id\":0`, `id\":1e18`, 1)
	type counts struct{ logs, anomalies, gaps int }
	for _, test := range []struct {
		content string
		want    counts
	}{
		{provider(`{"replicated":{"target_nodeset_size":128}}`), counts{}},
		{provider(`{"replicated":{"target_nodeset_size":129}}`), counts{anomalies: 1}},
		{provider(`{"other":{}}`), counts{anomalies: 1}},
		{replication(`{"node":255,"zone":2}`), counts{}},
		{replication(`{"node":257}`), counts{anomalies: 1}},
		{replication(`{"node":1,"zone":2}`), counts{anomalies: 1}},
		{`{"version":1,"cluster_name":"c"}`, counts{gaps: 1}},
		{`{"version":1,"config":{}}`, counts{gaps: 1}},
		{`{"version":1,"logs":[[0,7],[1,{"chain":[]},{}]]}`, counts{gaps: 2}},
		{`{"version":1,"logs":[[0,{"other":[7],"chain":[]}]]}`, counts{logs: 1}},
		{logsJSON(localSegment, "damaged"), counts{gaps: 1}}, // the first segment would seem open
		{logsJSON(repeatsKey, repeatsKey), counts{logs: 1, anomalies: 2}},
		{logsJSON(rounded), counts{logs: 1, anomalies: 1}},
		{`{"version":-1,"partitions":[damaged]}`, counts{}}, // a scheduling plan is not checked
		{`{"snapshot_id":1,"snapshot_id":2,"min_applied_lsn":1}`, counts{anomalies: 1}},
	} {
		s := builderOf(test.content).Snapshot()
		got := counts{s.Logs.Len(), len(s.Anomalies), len(s.Gaps)}
		for log := range s.Logs.All() {
			got.anomalies += len(log.Anomalies)
		}
		if got != test.want {
			t.Errorf("%s: got %+v, want %+v", test.content, got, test.want)
		}
	}
}

func TestRead_DefectsAffectOnlyTheirDocument(t *testing.T) {
	s := snapshotOf(
		`{"version":1,"cluster_name":"c","nodes":[[1,"Tombstone"],[1,"Tombstone"]],`,
		`{"version":1,"num_partitions":1,"partitions":[[0,{"key_range":{"start":0,"end":1e18}}]]}`,
		logsJSON(localSegment),
	)
	checkFacts(t, facts{
		"duplicate ids":     {s.Nodes.HasDuplicateIDs, true},
		"rounded key":       {s.HasInexactNumbers(s.Partitions.Document), true},
		"logs are exact":    {!s.HasInexactNumbers(s.Logs.Document), true},
		"logs are complete": {s.IsFullyCaptured(documents.BifrostConfig), true},
		"seal of open log":  {s.Logs.Get(0).Seal, nil},
	})
}

func TestDecodeEpoch_ModificationTimeIsInMilliseconds(t *testing.T) {
	epoch := snapshotOf(`{"version":1,"leader_metadata":{"partition_id":0},` +
		`"current":{"modified_at":2000},"next":{}}`).Epoch(0)
	if epoch.Current.ModifiedAt.Unix() != 2 || !epoch.Next.ModifiedAt.IsZero() {
		t.Errorf("got %v and %v", epoch.Current.ModifiedAt, epoch.Next.ModifiedAt)
	}
}

func TestSizeOfSources_CountsSharedFileOnce(t *testing.T) {
	shared, own := &text.Source{Size: 10}, &text.Source{Size: 1}
	if got := sizeOfSources([]*documents.Document{{Source: shared}, {Source: own}, {Source: shared}}); got != 11 {
		t.Errorf("got %d, want 11", got)
	}
}

// A template that never matches would only make reading slow, which no comparison of results shows.
func TestSegmentTemplate_MatchesNextSegment(t *testing.T) {
	first := *snapshotOf(logsJSON(segmentJSON(1, "[1]"))).Logs.Get(0).Head()
	var template segmentTemplate
	template.learn(segmentJSON(1, "[1]"), 0, &first)
	next := strings.Replace(segmentJSON(90, "[10,9]"), "N1:2", "N4294967295:0", 1)
	got, length := template.match([]byte(next))
	if length != len(next) {
		t.Fatalf("%d of %d bytes match", length, len(next))
	}
	checkFacts(t, facts{
		"base LSN":  {got.BaseLSN, 91},
		"index":     {got.Index, 90},
		"loglet":    {got.Loglet, "0_90"},
		"sequencer": {got.Sequencer, "N4294967295:0"},
		"nodeset":   {got.Placement.Nodeset, "[N10 N9]"},
	})
	for _, index := range []string{"", "01", "-1", "1e0", "4294967296", "18446744073709551617"} {
		if _, length := template.match([]byte(strings.Replace(next, "90", index, 1))); length > 0 {
			t.Errorf("the index %q matches", index)
		}
	}
}
