package timeline_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence/serverlog"
)

// n3 leads the only partition and stops at 39.5 s. Each node restarts half a second after it stops.
func TestCause_SimultaneousOrSequentialStops(t *testing.T) {
	for _, test := range []struct {
		name   string
		n1, n2 float64 // when the node stops, in seconds
		want   string
	}{
		{"all in turn", 36.5, 38, "n1, n2 and n3 were restarted one after another within 4 s."},
		{"two in turn", 20, 38, "n2 and n3 were restarted one after another within 2 s."},
		{"two at once", 20, 39.2, "n2 and n3 shut down on request at the same time."},
		{"the others long before", 20, 25, "n3 shut down on request."},
	} {
		t.Run(test.name, func(t *testing.T) {
			var logs []*serverlog.Log
			for i, stopped := range []float64{test.n1, test.n2, 39.5} {
				node, lines := i+1, []string{}
				if node == 3 {
					lines = append(lines, becameLeaderLine)
				}
				lines = append(lines,
					fmt.Sprintf("%f INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM",
						stopped),
					fmt.Sprintf("%f INFO restate_server: Starting Restate Server 1.8.1 "+
						"(20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n%d", stopped+0.5, node),
					fmt.Sprintf("%f INFO restate_node: My Node ID is N%d:2 node_name=n%[2]d cluster_name=c",
						stopped+0.6, node),
					fmt.Sprintf("%f INFO restate_node: Restate node roles [worker | log-server] were started", stopped+0.7))
				if node == 3 {
					lines = append(lines, "45"+reelectedLine)
				}
				logs = append(logs, readLogOf(t, node, append(lines, lastLine)...)...)
			}
			if got := timeline.New(logs).Cause; !strings.HasPrefix(got, test.want) {
				t.Errorf("Cause = %q, want it to begin with %q", got, test.want)
			}
		})
	}
}

func TestCause_FailureDuringRestartOfPeer(t *testing.T) {
	logs := append(readLog(t, becameLeaderLine, pauseLine, lastLine), readLogOf(t, 2,
		"20.2 INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM",
		"20.9 INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n2",
		"21 INFO restate_node: My Node ID is N2:2 node_name=n2 cluster_name=c",
		"21.1 INFO restate_node: Restate node roles [worker | log-server] were started",
		lastLine)...)
	if got, want := timeline.New(logs).Cause, "n1 stalled while n2 restarted."; !strings.HasPrefix(got, want) {
		t.Errorf("Cause = %q, want it to begin with %q", got, want)
	}
}

// The cluster is available, but a service that it calls is down for some seconds, in one case
// twice.
func TestHeadline_NamesUnreachableService(t *testing.T) {
	const fails = "%d WARN restate_invoker_impl: Invocation error, retrying in 1s. " +
		"error=error when calling 'http://shop:9080/': Connection refused (os error 111)"
	for _, test := range []struct {
		name     string
		failures []int // in seconds
		want     string
	}{
		{"once", []int{20, 24, 29},
			"The service at shop:9080 was unreachable from 07:00:20. The last error was at 07:00:29."},
		{"twice", []int{20, 24, 29, 100, 105},
			"The service at shop:9080 was unreachable from 07:00:20 to about 07:00:29, and again from 07:01:40."},
	} {
		t.Run(test.name, func(t *testing.T) {
			lines := []string{becameLeaderLine}
			for _, at := range test.failures {
				lines = append(lines, fmt.Sprintf(fails, at))
			}
			lines = append(lines, "200 INFO restate_worker: Rebalancing the memory budget")
			if got := timeline.New(readLog(t, lines...)).Headline; got != test.want {
				t.Errorf("Headline = %q, want %q", got, test.want)
			}
		})
	}
}

// Server logs show that partitions were unavailable, but not that the metadata store was silent.
func TestTimeline_ServerLogsKeepTheStoreAsACause(t *testing.T) {
	const store = "metadata store"
	namesStore := func(i *timeline.Incident) bool { return strings.Contains(i.Title, store) }
	compared := 0
	for _, rec := range []struct{ dir, captures string }{
		{"outages/silent-store", "captures"},
		{"outages/frozen-leader", "capture.tar.gz"},
		{"two-outages.tar.zst", "full"},
		{"many-incidents.tar.zst", "full"},
		{"single.tar.zst", "captures"},
	} {
		dir := testpath.Captures("history/" + rec.dir)
		captures := readCaptures(t, dir+"/"+rec.captures)
		files := testincident.ReadFiles(t, dir)
		for _, some := range append(slices.Collect(slices.Chunk(captures, 1)), captures) {
			without := timelinesOf(nil, some...)
			if len(without) == 0 || !strings.Contains(without[0].Headline, store) {
				continue
			}
			for _, logs := range append(slices.Collect(slices.Chunk(files, 1)), files) {
				compared++
				with := timelinesOf(parseAll(t, logs), some...)[0]
				// The logs may show a worse incident, which moves this one into the table.
				if !strings.Contains(with.Headline, store) && !slices.ContainsFunc(with.Incidents[1:], namesStore) {
					t.Errorf("%s, %d captures from %s, %d logs from %s: Headline = %q, want the store of %q",
						rec.dir, len(some), some[0].name, len(logs), logs[0].Name, with.Headline, without[0].Headline)
				}
			}
		}
	}
	if compared == 0 {
		t.Error("no recording shows a fault of the metadata store")
	}
}

// The main thread panics, so the process exits without a fatal error.
func TestCause_PanicEndsTheLogOfACrashedProcess(t *testing.T) {
	const panicked = `20 ERROR tracing_panic: A panic occurred panic.payload="index 7 is too high"`
	for name, test := range map[string]struct {
		lines []string
		want  serverlog.Reason
	}{
		"the last line":      {[]string{panicked}, "panic 'index 7 is too high'"},
		"the process ran on": {[]string{panicked, "30 INFO restate_worker: Rebalancing the memory budget"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			tl := timeline.New(readLog(t, slices.Concat([]string{becameLeaderLine}, test.lines, []string{
				"40 INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n1",
				"41 INFO restate_node: My Node ID is N1:2 node_name=n1 cluster_name=c", "45" + reelectedLine,
			})...))
			if got := tl.Nodes[0].Downtimes[0].Reason; got != test.want {
				t.Errorf("Reason = %q, want %q", got, test.want)
			}
		})
	}
}

func TestEvents_PanicBelongsToItsProcess(t *testing.T) {
	const (
		start  = " INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n1"
		signal = " INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM"
		panics = " ERROR tracing_panic: A panic occurred panic.payload="
		exits  = " ERROR restate_core::task_center: Shutting down: task 18 panicked: Any { .. }"
	)
	for name, test := range map[string]struct {
		lines []string
		want  string
	}{
		"an exit and a failed start": {
			[]string{"20" + panics + "one", "21" + exits, "30" + start, "31" + panics + "two", "32" + exits},
			"exited: panic 'one'; exited at startup: panic 'two'",
		},
		"a crash and a failed start": {
			[]string{"20" + panics + "one", "30" + start, "31" + panics + "two", "32" + exits},
			"had crashed unobserved: panic 'one'; exited at startup: panic 'two'",
		},
		"the log ends in a panic": {
			[]string{"30" + start, "31" + panics + "two"},
			"had crashed unobserved; exited at startup: panic 'two'",
		},
		"a requested stop and a panic in it": {
			[]string{"20" + signal, "20.1" + panics + "one", "20.2" + exits},
			"shut down on request",
		},
		"a requested stop and a failed start": {
			[]string{"20" + signal, "30" + start, "31" + panics + "two", "32" + exits},
			"shut down on request; exited at startup: panic 'two'",
		},
		"a start without a quorum panics": {
			[]string{"20" + signal, "30" + start, "31 INFO restate_metadata_server: " +
				"Run as member of the metadata cluster configuration=v1; [N1, N2, N3]",
				"32 INFO restate_node::init: Failed to join the cluster", "33" + panics + "two"},
			"shut down on request; started, but could not join the cluster without a metadata quorum; " +
				"exited at startup: panic 'two'",
		},
		"two failed starts": {
			[]string{"30" + start, "31" + panics + "one", "40" + start, "41" + panics + "two", "42" + exits},
			"had crashed unobserved; exited at every startup: panic 'one', and later: panic 'two'",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, e := range timeline.New(readLog(t, append([]string{becameLeaderLine}, test.lines...)...)).Events {
				got = append(got, regexp.MustCompile(` \(\S+\)`).ReplaceAllString(e.Description, ""))
			}
			if got := strings.Join(got, "; "); got != test.want {
				t.Errorf("the events are %q, want %q", got, test.want)
			}
		})
	}
}

// Later exits of N2 fill the list of events, but the stop of the node behind the outage stays in it.
func TestListedEvents_KeepTheNodeThatEndedAnOutage(t *testing.T) {
	logs := parseAll(t, testincident.ReadFiles(t, testpath.Captures("history/outages/outage-long-after-stop.tar.zst")))
	tl := timeline.New(serverlog.Merge(logs))
	for i := range 30 {
		at := tl.To + timeline.Time(i)*serverlog.Minute
		tl.Events = append(tl.Events, timeline.Event{Time: at, LastTime: at, Node: 2, Kind: string(timeline.Exited)})
	}
	var got []string
	for _, e := range tl.ListedEvents() {
		if e.IsKey && e.Node == 4 {
			got = append(got, e.Description)
		}
	}
	if want := []string{"shut down on request", "started"}; !slices.Equal(got, want) {
		t.Errorf("the key events of N4 are %q, want %q", got, want)
	}
}

func TestEvents_PanicAtStartupIsAFailedStart(t *testing.T) {
	const (
		panics = ` ERROR tracing_panic: A panic occurred panic.payload="assertion failed: is_ready"`
		failed = "n1 exited at startup: panic 'assertion failed: is_ready'"
	)
	container := testincident.File{Name: "n1.log", Content: []byte(
		"2026-12-22T07:00:21.0Z" + startLine + "\n2026-12-22T07:00:22.0Z" + panics + "\n")}.Parse(t)
	stopped := readLog(t, "20 INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM",
		"21"+startLine, "22"+panics)
	peer := readLogOf(t, 2, "80 INFO restate_node::failure_detector::node_state: "+
		"N1:2 transitioned from Suspect(since 5s ago) to Alive (gossip-age=0)", lastLine)
	for name, test := range map[string]struct {
		logs []*serverlog.Log
		want []string
	}{
		"the node has no id yet":  {container, []string{"22 s: " + failed}},
		"a peer sees a later run": {append(stopped, peer...), []string{"20 s: n1 shut down on request", "22 s: " + failed, "75 s: n1 was running again"}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, e := range timeline.New(test.logs).Events {
				title, _, _ := strings.Cut(e.Title, " (")
				got = append(got, fmt.Sprintf("%d s: %s", e.Time%serverlog.Hour/serverlog.Second, title))
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the events are %q, want %q", got, test.want)
			}
		})
	}
}
