package load_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// A redacted capture has a summary in place of its stores. Version 1 had no field SchemaVersion.
func TestRead_RejectsStoreSummaryOfSchemaVersion1(t *testing.T) {
	files := fstest.MapFS{
		"nodes_config.json":   {Data: []byte(`{"version": 1, "cluster_name": "a", "name_lookup": {}, "nodes": []}`)},
		load.StoreSummaryFile: {Data: []byte(`{"Databases":[{"Kind":"etcd snapshot","Unsure":true}]}`)},
	}
	s, err := load.ReadFS("capture", files, "nodes_config.json", load.StoreSummaryFile)
	if err != nil {
		t.Fatal(err)
	}
	const advice = "run `restate-lint redact` on the original capture again"
	isDamageWithAdvice := func(gap documents.Gap) bool { return gap.Damaged && strings.Contains(gap.Reason, advice) }
	if !slices.ContainsFunc(s.Gaps, isDamageWithAdvice) {
		t.Errorf("Gaps = %v, want a damaged file with the advice %q", s.Gaps, advice)
	}
	if got := len(s.Stores); got > 0 {
		t.Errorf("ReadFS() returned %d stores, want none", got)
	}
}
