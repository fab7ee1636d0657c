package commands_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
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
	t.Parallel()
	var rows []string
	for log, nodesets := range [][]string{{"N1", "N1, N2", "N2, N8", "N2, N9", "N2, N77", "N1, N2", "N1, N2"}, {"N3"}} {
		for index, nodeset := range nodesets {
			const row = `{"loglet_id":"%d_%d","base_lsn":%d,"sequencer":"N1:1","nodeset":"[%s]"}`
			rows = append(rows, fmt.Sprintf(row, log, index, 1+100*index, nodeset))
		}
	}
	restatectl := strings.Replace(segmentsRestatectl, "SEGMENTS", strings.Join(rows, ","), 1)
	capture := captureThroughForwardedPort(t, restatectl, "", "--no-ingress-reads")
	asked := readFile(t, capture, "restatectl", "sql-loglet_workers.json")
	if got, want := sortedWords(asked), "0_2 0_5"; got != want {
		t.Errorf("the script asked about the segments %q, want %q", got, want)
	}
}

func TestCaptureScript_LimitsQuestionsAboutSegments(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		servers []string // by log, the restarted log server that stores its six segments
		want    string
	}{
		"both ends of each log": {[]string{"N3", "N3"}, "0_0 0_1 0_3 0_4 1_0 1_1 1_3 1_4"},
		"16 calls for all servers": {
			[]string{"N3", "N4", "N5", "N6", "N7"}, "0_0 0_1 0_3 0_4 1_0 1_1 1_4 2_0 2_1 2_4 3_0 3_1 3_4 4_0 4_1 4_4",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var segments strings.Builder
			for log, server := range test.servers {
				for index := range 6 {
					fmt.Fprintf(&segments, "%d_%d %d N1 1 %s\n", log, index, 1+100*index, server)
				}
			}
			if got := chooseSegments(t, segments.String()); got != test.want {
				t.Errorf("choose_segments chose %q, want %q", got, test.want)
			}
		})
	}
}

// N3 stores twelve sealed segments. The four in the middle are neither its oldest nor its newest.
func TestCaptureScript_AsksAboutSegmentsThatTheServerSequenced(t *testing.T) {
	t.Parallel()
	type segment struct {
		sequencer string // the node and its generation
		records   int
	}
	other := segment{"N1 1", 100}
	for name, test := range map[string]struct {
		middle []segment
		want   string
	}{
		"sequenced none":       {[]segment{other, other, other, other}, ""},
		"the two oldest":       {[]segment{other, {"N3 1", 100}, {"N3 1", 100}, {"N3 1", 100}}, "0_5 0_6"},
		"earliest generations": {[]segment{{"N3 10", 100}, {"N3 9", 100}, other, {"N3 2", 100}}, "0_5 0_7"},
		"long segments first":  {[]segment{{"N3 1", 16}, {"N3 1", 17}, {"N3 1", 1}, {"N3 2", 100}}, "0_5 0_7"},
		"only a short segment": {[]segment{other, other, {"N3 1", 1}, other}, "0_6"},
	} {
		t.Run(name, func(t *testing.T) {
			var segments strings.Builder
			others, baseLSN := slices.Repeat([]segment{other}, 5), 1
			for index, s := range slices.Concat(others[:4], test.middle, others) {
				fmt.Fprintf(&segments, "0_%d %d %s N3\n", index, baseLSN, s.sequencer)
				baseLSN += s.records
			}
			want := sortedWords("0_0 0_1 0_2 0_3 0_8 0_9 0_10 0_11 " + test.want)
			if got := chooseSegments(t, segments.String()); got != want {
				t.Errorf("choose_segments chose %q, want %q", got, want)
			}
		})
	}
}

// chooseSegments returns the sorted loglets that the script chooses among the lines of segments, if
// N3 to N7 have restarted and have no rows.
func chooseSegments(t *testing.T, segments string) string {
	t.Helper()
	_, script, _ := runCLI(t, nil, "capture")
	command := exec.Command(testpath.RequireTool(t, "sh"), "-s")
	command.Env = append(os.Environ(), "LC_ALL=C", "work="+t.TempDir(), "segments="+segments)
	command.Stdin = strings.NewReader(strings.TrimSuffix(script, "main\n") + `
		printf 'N%s 11\n' 3 4 5 6 7 >"$work/responsive"
		printf %s "$segments" >"$work/segments"
		choose_segments </dev/null`)
	chosen, err := command.Output()
	if err != nil {
		t.Fatalf("choose_segments failed: %v", err)
	}
	return sortedWords(string(chosen))
}

func sortedWords(text string) string {
	return strings.Join(slices.Sorted(strings.FieldsSeq(text)), " ")
}
