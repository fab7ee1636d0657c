package timeline_test

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/evidence/serverlog"
)

// n3 leads the only partition and stops at 39.5 s. Each node restarts half a second after it stops.
func TestCause_SimultaneousOrSequentialStops(t *testing.T) {
	for _, test := range []struct {
		n1, n2 float64
		want   string
	}{
		{36.5, 38, "n1, n2 and n3 were restarted one after another within 4 s."},
		{20, 38, "n2 and n3 were restarted one after another within 2 s."},
		{20, 39.2, "n2 and n3 shut down on request at the same time."},
		{20, 25, "n3 shut down on request."},
	} {
		var logs []*serverlog.Log
		for i, stopped := range []float64{test.n1, test.n2, 39.5} {
			node, lines := i+1, []string{}
			if node == 3 {
				lines = append(lines, becameLeaderLine)
			}
			lines = append(lines,
				fmt.Sprintf("%f INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM", stopped),
				fmt.Sprintf("%f INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n%d", stopped+0.5, node),
				fmt.Sprintf("%f INFO restate_node: My Node ID is N%d:2 node_name=n%[2]d cluster_name=c", stopped+0.6, node),
				fmt.Sprintf("%f INFO restate_node: Restate node roles [worker | log-server] were started", stopped+0.7))
			if node == 3 {
				lines = append(lines, "45 INFO restate_worker::partition::leadership: Processor became leader of epoch e3 partition_id=0")
			}
			logs = append(logs, readLogOf(t, node, append(lines, "90 INFO restate_worker: Rebalancing the memory budget")...)...)
		}
		if got := timeline.New(logs); !strings.HasPrefix(got.Cause, test.want) {
			t.Errorf("n1 stopped at %v s, n2 at %v s: %s %s", test.n1, test.n2, got.Headline, got.Cause)
		}
	}
}

func TestCause_FailureDuringRestartOfPeer(t *testing.T) {
	logs := append(readLog(t, becameLeaderLine, pauseLine, "90 INFO restate_worker: Rebalancing the memory budget"), readLogOf(t, 2,
		"20.2 INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM",
		"20.9 INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21) node_name=n2",
		"21 INFO restate_node: My Node ID is N2:2 node_name=n2 cluster_name=c",
		"21.1 INFO restate_node: Restate node roles [worker | log-server] were started",
		"90 INFO restate_worker: Rebalancing the memory budget")...)
	if got := timeline.New(logs); !strings.HasPrefix(got.Cause, "n1 stalled while n2 restarted.") {
		t.Errorf("%s %s", got.Headline, got.Cause)
	}
}

// The cluster is available, but a service that it calls is down for some seconds, in one case
// twice.
func TestHeadline_NamesUnreachableService(t *testing.T) {
	fails := func(seconds int) string {
		return fmt.Sprintf("%d WARN restate_invoker_impl: Invocation error, retrying in 1s. error=error when calling 'http://shop:9080/': Connection refused (os error 111)", seconds)
	}
	for want, last := range map[string]int{
		"The service at shop:9080 was unreachable from 07:00:20. The last error was at 07:00:29.":            29,
		"The service at shop:9080 was unreachable from 07:00:20 to about 07:00:29, and again from 07:01:40.": 100,
	} {
		lines := []string{becameLeaderLine, fails(20), fails(24), fails(29), fails(last), fails(last + 5),
			"200 INFO restate_worker: Rebalancing the memory budget"}
		if last == 29 {
			lines = append(lines[:4], lines[6])
		}
		if got := timeline.New(readLog(t, lines...)); got.Headline != want {
			t.Errorf("got  %s\nwant %s", got.Headline, want)
		}
	}
}
