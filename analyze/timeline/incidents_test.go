package timeline_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

var storiesDir = testpath.Captures("server-logs/stories/")

func loadTimeline(t *testing.T, path string) *timeline.Timeline {
	t.Helper()
	logs, _, err := load.Loader{}.Collect(path)
	if err != nil {
		t.Fatal(err)
	}
	return timeline.New(logs)
}

func TestNew_OutagesAccurateToThreeSeconds(t *testing.T) {
	const off = 3 * time.Second
	var truths map[string]testincident.GroundTruth
	content, err := os.ReadFile(storiesDir + "truth.json")
	if err != nil || json.Unmarshal(content, &truths) != nil || len(truths) != 4 {
		t.Fatal(len(truths), err)
	}
	for name, truth := range truths {
		got := loadTimeline(t, storiesDir+name+".tar.gz")
		if len(got.Partitions) != len(truth) || len(got.Caveats) > 0 {
			t.Errorf("%s: %d partitions, %q", name, len(got.Partitions), got.Caveats)
		}
		for _, p := range got.Partitions {
			reported := p.Outages
			for _, real := range truth[p.ID] {
				same := func(s timeline.Interval) bool {
					return s.From.UTC().Sub(real.From).Abs() < off && s.To.UTC().Sub(real.To).Abs() < off
				}
				if real.To.Sub(real.From) > off && !slices.ContainsFunc(reported, same) {
					t.Errorf("%s: the outage of partition %d from %v is not reported", name, p.ID, real.From)
				}
				reported = slices.DeleteFunc(reported, same)
			}
			if len(reported) > 0 {
				t.Errorf("%s: partition %d has invented outages: %+v", name, p.ID, reported)
			}
		}
	}
}

func TestNew_NamesRootCause(t *testing.T) {
	for path, words := range map[string]struct{ want, forbidden []string }{
		storiesDir + "crash-while-restarting.tar.gz": {[]string{"restate-0 crashed while restate-1 restarted",
			"restate-1 crashed"}, []string{"manually"}},
		storiesDir + "restart-in-a-hurry.tar.gz": {[]string{"a, b and c were restarted one after another"},
			[]string{"manually", "crashed"}},
		storiesDir + "one-server-1.6.2.tar.gz": {[]string{"All partitions have been unavailable since 01:54:42",
			"available again at 01:54:06", "All partitions: solo crashed", "solo shut down on request"}, nil},
		storiesDir + "slow-start-1.6.2.tar.gz": {[]string{"All partitions were unavailable for 2 min",
			"n1, n2 and n3 crashed at the same time"}, []string{"manually"}},
		storiesDir + "endpoint-down.tar.gz": {[]string{"The service at 127.0.0.1:25239 was unreachable",
			"The fault is outside the cluster"}, nil},
		storiesDir + "links-cut.tar.gz": {[]string{"e1 and e2 could not reach each other",
			"e2 and e3 could not reach each other"}, []string{"manually", "crashed"}},
		storiesDir + "disk-full.tar.gz": {[]string{"Unknown",
			"The server rejects writes until it is restarted: the disk is full"}, nil},
		incidentsDir + "cut-off-1.8.1/logs.tar.gz": {[]string{"n1 was isolated", "n2 was isolated"}, []string{"slow", "manually"}},
		incidentsDir + "cut-off-1.6.2/logs.tar.gz": {[]string{"n1 was isolated"}, []string{"slow", "manually"}},
		incidentsDir + "freezes-1.8.1/logs.tar.gz": {[]string{"n1 stalled for 15 s", "n2 stalled for 24 s"},
			[]string{"crashed", "isolated", "manually"}},
		incidentsDir + "outages-1.7.12/logs.tar.gz": {[]string{"n1 stalled for 7 s"}, []string{"isolated", "manually"}},
		incidentsDir + "faults/logs.tar.gz": {[]string{"was too slow to gossip with its peers",
			"exited at startup: its log server lost its data"}, []string{"isolated"}},
	} {
		tl := loadTimeline(t, path)
		got := renderTimeline(tl)
		for _, incident := range tl.Incidents {
			got += incident.Title + "\n"
		}
		lacks := func(word string) bool { return !strings.Contains(got, word) }
		if slices.ContainsFunc(words.want, lacks) || slices.ContainsFunc(words.forbidden, func(word string) bool { return !lacks(word) }) {
			t.Errorf("%s: want %q:\n%s", path, words, got)
		}
	}
}

const startLine = " INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n1"

func TestNew_ReportsDuplicateProcess(t *testing.T) {
	first := readLog(t, becameLeaderLine,
		"31 ERROR restate_core::task_center: Shutting down: task 6 failed with: node has been preempted by another instance")
	second := testincident.File{Name: "again.log", Content: []byte("2026-12-22T07:00:30.0Z" + startLine + "\n" +
		"2026-12-22T07:00:30.5Z INFO restate_node: My Node ID is N1:2 node_name=n1\n" +
		"2026-12-22T07:00:32.0Z INFO restate_node: Restate node roles [worker] were started\n" +
		"2026-12-22T07:00:35.0Z INFO restate_worker: Processor became leader of epoch e3 partition_id=0\n" +
		"2026-12-22T07:05:00.0Z INFO restate_worker: Rebalancing the memory budget\n")}.Parse(t)
	got := renderTimeline(timeline.New(append(first, second...)))
	if !strings.Contains(got, "n1 exited: a second process was started as the same node") ||
		strings.Contains(got, "crash") || strings.Contains(got, "did not return") {
		t.Error(got)
	}
}

func TestHeadline_GivesReasonForFailedStarts(t *testing.T) {
	var log string
	for second := range 3 {
		at := fmt.Sprintf("2026-12-22T07:00:0%d", second)
		log += at + ".1Z" + startLine + "\n" + at +
			".2Z ERROR restate_server: Restate application failed error=building worker failed: Unsupported protocol: file:///secret\n"
	}
	if got := timeline.New(testincident.File{Name: "n1.log", Content: []byte(log)}.Parse(t)); got.Headline != "n1 exited at every startup: Unsupported protocol: file://…." {
		t.Error(renderTimeline(got))
	}
}

// A link that breaks twice, and works in between, yields two events.
func TestNew_SeparatesRepeatedLinkFailures(t *testing.T) {
	var logs []*serverlog.Log
	for node := 1; node <= 2; node++ {
		fails := fmt.Sprintf(" WARN restate_bifrost: Append wave failed, retrying with a new wave after 1s. Status is [N%d(ERROR(attempts=5))] log_id=%d", 3-node, node)
		logs = append(logs, readLogOf(t, node, "20"+fails, "30"+fails, "3000"+fails, "3010"+fails)...)
	}
	if got := renderTimeline(timeline.New(logs)); strings.Count(got, "n1 and n2 could not reach each other for 14 s:") != 2 {
		t.Error(got)
	}
}

// Log lines with invalid or extreme node ids and numbers must not cause a panic.
func TestNew_ToleratesInvalidNodeIDs(t *testing.T) {
	for _, node := range []string{"N0:1", "N0", "N", "N1:1", "N4294967296:0", "N99999999999999999999999:1"} {
		for _, rest := range []string{
			"%s transitioned from Alive to Dead",
			"%s transitioned from Alive to Dead (gossip-age=99999999999999999999)",
			"%s transitioned from Suspect(since 99999999h) to Alive",
			"My Node ID is %s", "Peer shutdown notification received peer=%s", "Every reign must end. Conceding to %s at epoch e3",
			"Applied new configuration new_configuration=v2; [%s]", "Append wave failed, Status is [%s(ERROR",
			"Node '%s' has registered before with a different storage id",
		} {
			line := " INFO restate_node: " + fmt.Sprintf(rest, node)
			if got := timeline.New(readLog(t, becameLeaderLine, "20"+line, "21"+line)); got.Headline == "" ||
				strings.Contains(renderTimeline(got), "N0") {
				t.Errorf("%s: %s", line, renderTimeline(got))
			}
		}
	}
}
