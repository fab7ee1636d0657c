package timeline_test

import (
	"bytes"
	"testing"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

func TestTimelines_MatchSchema(t *testing.T) {
	schema := testoutput.LoadSchema(t, "timeline.schema.json")
	for _, name := range []string{
		testpath.Captures("server-logs/incidents/orders"),
		testpath.Captures("server-logs/incidents/orders/logs.tar.gz/n1.log"),
		testpath.Captures("server-logs/incidents/faults"),
	} {
		logs, _, err := load.Loader{}.Collect(name)
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := escape.EncodeJSON(&out, timeline.NewReport("1.2.3", timeline.New(logs))); err != nil {
			t.Fatal(err)
		}
		testoutput.AssertValidJSON(t, schema, out.Bytes())
	}
}
