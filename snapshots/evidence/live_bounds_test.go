package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// Only a limited number of the damaged rows before the first valid row are reported.
func TestRead_LimitsGapsForDamagedRows(t *testing.T) {
	s, _ := testsnapshot.ReadFiles(map[string]string{"a.jsonl": strings.Repeat(`{"plain_node_id":"N1","state":x}`+"\n", 1000)})
	gaps := slices.DeleteFunc(s.Gaps, func(g documents.Gap) bool { return g.Source == "" })
	if len(gaps) < 1 || len(gaps) > 20 {
		t.Errorf("1000 damaged rows caused %d gaps, want 1 to 20", len(gaps))
	}
}

// A log server's trim point may lie beyond the end of its segment. It must not be applied to the
// next segment's loglet.
func TestTrimPoint_StaysWithinSegment(t *testing.T) {
	segment := func(base, index int) string {
		return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":"{\"loglet_id\":%[2]d,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}]`, base, index)
	}
	for _, test := range []struct {
		loglet string
		offset uint32
		want   cluster.LSN
	}{{"0_0", 4294967295, 99}, {"0_0", 7, 16}, {"0_0", 90, 99}, {"0_1", 4294967295, 100 + 4294967295 - 1}} {
		s, err := testsnapshot.ReadFiles(map[string]string{
			"b.json": `{"version":1,"config":null,"logs":[[0,{"chain":[` + segment(10, 0) + "," + segment(100, 1) + `]}]]}`,
			"l.json": fmt.Sprintf(`[{"plain_node_id":"N1","loglet_id":%q,"trim_point":%d}]`, test.loglet, test.offset),
		})
		if err != nil {
			t.Fatal(err)
		}
		for log := range s.Logs.All() {
			if point := log.TrimPoint; point.LSN != test.want {
				t.Errorf("%s, %d: trimmed up to %d, want %d", test.loglet, test.offset, point.LSN, test.want)
			}
		}
	}
}
