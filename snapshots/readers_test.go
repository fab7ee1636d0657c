package snapshots

import (
	"strings"
	"testing"

	"restate-lint/snapshots/documents"
)

// An anomaly is a value that Restate would not have written. A gap is a part that is unreadable.
// Restate allows nodesets of up to 128 nodes, and up to 255 copies.
func TestRead_RecordsAnomaliesAndGaps(t *testing.T) {
	provider := func(value string) string {
		return `{"version":1,"logs":[],"config":{"default_provider":` + value + `}}`
	}
	replication := func(value string) string {
		return provider(`{"replicated":{"replication_property":` + value + `}}`)
	}
	repeatsKey := strings.Replace(segmentJSON(0, "[1]"), `"kind"`, `"a":1,"a":1,"kind"`, 1)
	rounded := strings.Replace(segmentJSON(0, "[1]"), `id\":0`, `id\":1e18`, 1)
	type counts struct{ logs, anomalies, gaps int } // logs counts the logs that were read
	for name, test := range map[string]struct {
		content string
		want    counts
	}{
		"largest nodeset size":   {replication(`"1","target_nodeset_size":128`), counts{}},
		"nodeset size too large": {replication(`"1","target_nodeset_size":129`), counts{anomalies: 1}},
		"unknown provider":       {provider(`{"other":{}}`), counts{anomalies: 1}},
		"most copies":            {replication(`"{node: 255, zone: 2}"`), counts{}},
		"default as an object":   {replication(`{"node":2}`), counts{anomalies: 1}},
		"too many copies":        {replication(`"{node: 257}"`), counts{anomalies: 1}},
		"more zones than nodes":  {replication(`"{node: 1, zone: 2}"`), counts{anomalies: 1}},
		"no list of nodes":       {`{"version":1,"cluster_name":"c"}`, counts{gaps: 1}},
		"no list of logs":        {`{"version":1,"config":{}}`, counts{gaps: 1}},
		"two malformed logs":     {`{"version":1,"logs":[[0,7],[1,{"chain":[]},{}]]}`, counts{logs: 1, gaps: 2}},
		"unknown field in a log": {`{"version":1,"logs":[[0,{"other":[7],"chain":[]}]]}`, counts{logs: 1}},
		"repeated segment keys":  {logsJSON(repeatsKey, repeatsKey), counts{logs: 1, anomalies: 2}},
		"rounded loglet id":      {logsJSON(rounded), counts{logs: 1, anomalies: 1}},
		"repeated snapshot id":   {`{"snapshot_id":1,"snapshot_id":2,"min_applied_lsn":1}`, counts{anomalies: 1}},

		"invalid JSON in a chain": {logsJSON(localSegment, "damaged"), counts{logs: 1, gaps: 1}},
		// No rule inspects a scheduling plan.
		"damaged scheduling plan": {`{"version":-1,"partitions":[damaged]}`, counts{}},
	} {
		t.Run(name, func(t *testing.T) {
			s := builderOf(test.content).Snapshot()
			got := counts{logs: s.Logs.Len(), anomalies: len(s.Anomalies), gaps: len(s.Gaps)}
			for log := range s.Logs.All() {
				got.anomalies += len(log.Anomalies)
			}
			if got != test.want {
				t.Errorf("Add(%s) recorded %+v, want %+v", test.content, got, test.want)
			}
		})
	}
}

// The mistakes of the nodes configuration and of the partition table are recorded, but the log
// metadata in the same capture stays exact and complete.
func TestRead_MistakesAffectOnlyTheirDocument(t *testing.T) {
	const truncatedNodesWithDuplicate = `{"version":1,"cluster_name":"c","nodes":[[1,"Tombstone"],[1,"Tombstone"]],`
	const roundedPartitions = `{"version":1,"num_partitions":1,"partitions":[[0,{"key_range":{"start":0,"end":1e18}}]]}`
	intactLogs := logsJSON(localSegment)
	s := snapshotOf(truncatedNodesWithDuplicate, roundedPartitions, intactLogs)

	if !s.Nodes.HasDuplicateIDs {
		t.Error("Nodes.HasDuplicateIDs = false, want true")
	}
	if !s.HasInexactNumbers(s.Partitions.Document) {
		t.Error("HasInexactNumbers(partitions) = false, want true")
	}
	if s.HasInexactNumbers(s.Logs.Document) {
		t.Error("HasInexactNumbers(logs) = true, want false")
	}
	if !s.IsFullyCaptured(documents.BifrostConfig) {
		t.Error("IsFullyCaptured(BifrostConfig) = false, want true")
	}
}

func TestRead_OpenLogHasNoSeal(t *testing.T) {
	s := snapshotOf(logsJSON(localSegment))
	if got := s.Logs.Get(0).Seal; got != nil {
		t.Errorf("Seal of the open log = %+v, want nil", got)
	}
}

func TestDecodeEpoch_ModificationTimeIsInMilliseconds(t *testing.T) {
	epoch := snapshotOf(`{"version":1,"leader_metadata":{"partition_id":0},` +
		`"current":{"modified_at":2000},"next":{}}`).Epoch(0)
	if got := epoch.Current.ModifiedAt.Unix(); got != 2 {
		t.Errorf("Current.ModifiedAt.Unix() = %d, want 2", got)
	}
	if got := epoch.Next.ModifiedAt; !got.IsZero() {
		t.Errorf("Next.ModifiedAt = %v, want the zero time for an omitted field", got)
	}
}
