package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// segmentsRestatectl imitates a cluster of the nodes N1 to N9, which have restarted except for N1. N8
// responds but counts as dead, and N9 the reverse. N2 has a row for the segment 0_1. The table
// loglet_workers is replaced by the segments that were asked about before it was read.
const segmentsRestatectl = `#!/bin/sh
case "$*" in
*//n9/*) exit 1 ;;
*"address FROM nodes")
	for n in 1 2 3 4 5 6 7 8 9; do printf '{"plain_node_id":"N%d","address":"http://n%d/"},' $n $n; done ;;
*"AS seen_by"*)
	for n in 1:1 2:2 3:2 4:2 5:2 6:2 7:2 9:2; do printf '{"gen_node_id":"N%s","state":"alive"},' $n; done
	echo '{"gen_node_id":"N8:2","state":"dead"}' ;;
*"nodeset FROM logs"*) echo '[SEGMENTS]' ;;
*"plain_node_id FROM loglet_workers") echo '[{"loglet_id":"0_1","plain_node_id":"N2"}]' ;;
*"replicated-loglet info"*) for loglet; do :; done; echo "$loglet" >>asked ;;
*"* FROM loglet_workers") cat asked ;;
esac`

func TestCaptureScript_AsksAboutSealedSegments(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the capture script in a shell")
	}
	six := func(nodeset string) []string { return slices.Repeat([]string{nodeset}, 6) }
	for name, test := range map[string]struct {
		chains [][]string // the nodesets, by log and segment
		want   string
	}{
		"only where it can help": {
			[][]string{{"N1", "N1, N2", "N2, N8", "N2, N9", "N2, N77", "N1, N2", "N1, N2"}, {"N3"}}, "0_2 0_5",
		},
		"both ends of each log": {[][]string{six("N3"), six("N3")}, "0_0 0_1 0_3 0_4 1_0 1_1 1_3 1_4"},
		"16 calls for all servers": {
			[][]string{six("N3"), six("N4"), six("N5"), six("N6"), six("N7")},
			"0_0 0_1 0_3 0_4 1_0 1_1 1_4 2_0 2_1 2_4 3_0 3_1 3_4 4_0 4_1 4_4",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var rows []string
			for log, chain := range test.chains {
				for index, nodeset := range chain {
					rows = append(rows, fmt.Sprintf(`{"loglet_id":"%d_%d","nodeset":"[%s]"}`, log, index, nodeset))
				}
			}
			restatectl := strings.Replace(segmentsRestatectl, "SEGMENTS", strings.Join(rows, ","), 1)
			capture := captureThroughForwardedPort(t, restatectl, "", "--no-ingress-reads")
			asked, err := os.ReadFile(filepath.Join(capture, "restatectl", "sql-loglet_workers.json"))
			if got := strings.Join(slices.Sorted(strings.FieldsSeq(string(asked))), " "); got != test.want {
				t.Errorf("asked about %q, want %q: %v", got, test.want, err)
			}
		})
	}
}
