package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence/serverlog"
)

const (
	startingLine = " INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n1"
	rejoinedLine = " INFO restate_node: My Node ID is N1:2 node_name=n1 cluster_name=c"
	lastLine     = "90 INFO restate_worker: Rebalancing the memory budget"
)

func TestNew_OnlyRestartEndsLongDowntimeWithStart(t *testing.T) {
	const stop = "20 INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM"
	for name, test := range map[string]struct {
		lines     []string
		wantStart bool
	}{
		"restart": {[]string{stop, "40" + startingLine, "41" + rejoinedLine}, true},
		"pause":   {[]string{pauseLine}, false},
	} {
		t.Run(name, func(t *testing.T) {
			events := timeline.New(readLog(t, append(test.lines, lastLine)...)).Events
			isStart := func(e timeline.Event) bool { return e.Kind == "started" && e.Time.UTC().Second() == 40 }
			if slices.ContainsFunc(events, isStart) != test.wantStart {
				t.Errorf("Events = %+v, want a start at 40 s: %t", events, test.wantStart)
			}
		})
	}
}

// A preempted process logs its reason twice. The replacing process is already running, so the
// downtime ends shortly after the first message.
func TestNew_RepeatedPreemptionDoesNotProlongDowntime(t *testing.T) {
	downtime := func(reason serverlog.Reason, seconds ...timeline.Time) timeline.Downtime {
		t.Helper()
		logs := readLog(t, lastLine)
		process := logs[0].Processes[0]
		for _, second := range seconds {
			at := process.FirstTime + second*serverlog.Second
			logs[0].Messages = append(logs[0].Messages,
				serverlog.Message{Kind: serverlog.FatalError, Reason: reason, Process: process, Time: at, LastTime: at})
		}
		downtimes := timeline.New(logs).Nodes[0].Downtimes
		if len(downtimes) != 1 {
			t.Fatalf("Downtimes = %+v, want exactly one", downtimes)
		}
		return downtimes[0]
	}
	once := downtime(serverlog.ReasonPreempted, 20)
	if once.To == 0 {
		t.Errorf("after a preemption, the downtime is %+v, want it ended", once)
	}
	if twice := downtime(serverlog.ReasonPreempted, 20, 21); twice != once {
		t.Errorf("after two messages, the downtime is %+v, want %+v as after one", twice, once)
	}
	if got := downtime(serverlog.ReasonDiskFull, 20); got.To != 0 {
		t.Errorf("without a replacing process, the downtime is %+v, want it ongoing", got)
	}
}

// A failed election consumes one epoch. If the logs of all nodes leave more epochs unexplained, an
// unlogged leader may have served the partition while N1 retried its append. If a log begins late,
// skipped epochs are expected, and the failed append stands.
func TestNew_FailedAppendIsOutageUnlessCompleteLogsSkipEpochs(t *testing.T) {
	const fails = "50 WARN restate_bifrost: Append wave failed, retrying with a new wave after 1s. " +
		"Status is [N2(ERROR(attempts=5))] log_id=0"
	for _, test := range []struct {
		name, nextEpoch         string
		coversStart, wantOutage bool
	}{
		{name: "one epoch skipped", nextEpoch: "e4", coversStart: true, wantOutage: true},
		{name: "two epochs skipped", nextEpoch: "e5", coversStart: true},
		{name: "one epoch skipped, late log", nextEpoch: "e4", wantOutage: true},
		{name: "two epochs skipped, late log", nextEpoch: "e5", wantOutage: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			reelected := strings.NewReplacer("10 ", "80 ", "e2", test.nextEpoch).Replace(becameLeaderLine)
			logs := readLog(t, becameLeaderLine, fails, reelected, lastLine)
			if logs = append(logs, readLogOf(t, 2, lastLine)...); !test.coversStart {
				logs[1].Processes[0].FirstTime += 30 * serverlog.Second
			}
			outages := timeline.New(logs).Partitions[0].Outages
			endsWithRetry := func(i timeline.Interval) bool { return i.To.UTC().Second() == 51 }
			if slices.ContainsFunc(outages, endsWithRetry) != test.wantOutage {
				t.Errorf("Outages = %+v, want one that ends at 51 s: %t", outages, test.wantOutage)
			}
		})
	}
}

func TestNew_CaptureNamesOnlyNodesThatLogsDoNotName(t *testing.T) {
	capture := testcapture.ReadArchive(t, "capture", txtar.Parse([]byte(`-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[
[1,{"Node":{"name":"renamed","address":"http://n1/","current_generation":[1,1],"roles":["worker"]}}],
[2,{"Node":{"name":"second","address":"http://n2/","current_generation":[2,1],"roles":["worker"]}}]]}
`)))
	const died = "20 INFO restate_node::failure_detector: N%d:1 transitioned from Alive to Dead(gossip-age=11)"
	logs := readLog(t, fmt.Sprintf(died, 2), fmt.Sprintf(died, 3), lastLine)
	var got []string
	series := timeline.Series{
		Samples: []*timeline.Sample{timeline.NewSample(capture)},
		Check:   checkWith(func(string) *analyze.Result { return &analyze.Result{Snapshot: capture.Snapshot} }),
	}
	for _, n := range timeline.NewPerCluster(logs, series)[0].Nodes {
		got = append(got, n.Name)
	}
	if want := []string{"n1", "second", ""}; !slices.Equal(got, want) {
		t.Errorf("the nodes are named %q, want %q", got, want)
	}
}
