package load_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

func TestRead_RejectsStoreSummaryOfSchemaVersion1(t *testing.T) {
	files := fstest.MapFS{
		"nodes_config.json":   {Data: []byte(`{"version": 1, "cluster_name": "a", "name_lookup": {}, "nodes": []}`)},
		load.StoreSummaryFile: {Data: []byte(`{"Databases":[{"Kind":"etcd snapshot","Unsure":true}]}`)},
	}
	s, err := load.ReadFS("capture", files, "nodes_config.json", load.StoreSummaryFile)
	if err != nil {
		t.Fatal(err)
	}
	explained := slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool {
		return gap.Damaged && strings.Contains(gap.Reason, "run `restate-lint redact` on the original capture again")
	})
	if !explained || len(s.Stores) > 0 {
		t.Errorf("gaps %+v, %d stores", s.Gaps, len(s.Stores))
	}
}
