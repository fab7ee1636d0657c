package format_test

import (
	"bytes"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/load"
)

func TestTimelines_MatchSchema(t *testing.T) {
	schema := loadSchema(t, "timeline.schema.json")
	for _, name := range []string{
		"testdata/incidents/orders", "testdata/incidents/orders/logs.tar.gz/n1.log", "testdata/incidents/faults",
		"internal/etcd/testdata/capture", "testdata/stores",
	} {
		logs, captures, err := load.ReadAll(nil, "../../snapshots/"+name)
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := format.EncodeJSON(&out, analyze.NewTimelineReport("1.2.3", timeline.New(logs, captures...))); err != nil {
			t.Fatal(err)
		}
		assertValidJSON(t, schema, out.Bytes())
	}
}
