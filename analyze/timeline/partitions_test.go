package timeline_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// readLog parses lines as the log of n1. Each line starts with its time in seconds.
func readLog(t *testing.T, lines ...string) []*serverlog.Log {
	t.Helper()
	return readLogOf(t, 1, lines...)
}

func readLogOf(t *testing.T, node int, lines ...string) []*serverlog.Log {
	t.Helper()
	joined := fmt.Sprintf("0 INFO restate_node: My Node ID is N%d:1 node_name=n%[1]d cluster_name=c", node)
	var log strings.Builder
	for _, line := range append([]string{joined}, lines...) {
		seconds, rest, _ := strings.Cut(line, " ")
		after, err := time.ParseDuration(seconds + "s")
		if err != nil {
			t.Fatal(err)
		}
		log.WriteString(time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC).Add(after).Format("2006-01-02T15:04:05.000000Z") + "  " + rest + "\n")
	}
	logs, err := serverlog.Read(text.FromBytes(fmt.Sprintf("n%d.log", node), []byte(log.String())))
	if err != nil {
		t.Fatal(err)
	}
	return serverlog.Merge(logs)
}

const (
	becameLeaderLine = "10 INFO restate_worker::partition::leadership: Processor became leader of epoch e2 partition_id=0"
	pauseLine        = "40 WARN restate_node::failure_detector: Severe lag (19.5s) was detected in failure detector internal timer"
)

// A paused leader resumes at once if no other node replaced it.
func TestNew_PausedLeaderResumes(t *testing.T) {
	p := timeline.New(readLog(t, becameLeaderLine, pauseLine, "90 INFO restate_worker: Rebalancing the memory budget")).Partitions[0]
	if len(p.Outages) != 1 || p.Outages[0].To-p.Outages[0].From != 19500*serverlog.Millisecond {
		t.Errorf("got %+v", p.Outages)
	}
}

// Without the new leader's log, the time at which it took over is unknown.
func TestNew_LeaderWithoutLogIsUnknown(t *testing.T) {
	p := timeline.New(readLog(t, becameLeaderLine, pauseLine,
		"41 INFO restate_worker::partition::leadership: Every reign must end. Spent 31s as leader. Conceding to N3:1 at epoch e3 partition_id=0")).Partitions[0]
	if len(p.Outages) != 0 || len(p.Unknown) == 0 || p.Unknown[0].From.UTC().Second() != 20 {
		t.Errorf("outages: %+v, unknown: %+v", p.Outages, p.Unknown)
	}
}

// Releases up to 1.7.2 do not log the leader, but the order of the replica set implies it.
func TestNew_InfersLeaderFromReplicaOrder(t *testing.T) {
	for release, leads := range map[string]string{"1.6.2": "[N1, N2]", "1.7.2": "[N2, N1]", "1.7.12": "neither"} {
		for _, replicas := range []string{"[N1, N2]", "[N2, N1]"} {
			logs := readLog(t, pauseLine,
				"45 INFO restate_admin: Transitioned from partition configuration v1 to v2 partition_id=0 old_replica_set="+replicas+" new_replica_set=[N2, N3]")
			logs[0].Processes[0].Release, _ = cluster.ParseRelease(release)
			if outages := timeline.New(logs).Partitions[0].Outages; len(outages) == 1 != (replicas == leads) {
				t.Errorf("%s, %s: %+v", release, replicas, outages)
			}
		}
	}
}

// If no node runs, a partition is unavailable regardless of its last leader.
func TestNew_OutageWhenOnlyServerStops(t *testing.T) {
	got := timeline.New(readLog(t, "20 INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM",
		"20.1 INFO restate_worker: Partition processor stopped partition_id=0"))
	if got.Headline != "Partition 0 has been unavailable since 07:00:20." {
		t.Error(got.Headline)
	}
}

func TestNew_DisabledSchedulerIsAnOutageUntilTheNextLeader(t *testing.T) {
	disabled := "10.1 WARN restate_worker::partition::leadership: The VQueue scheduler is disabled on this partition processor. " +
		"Unsetting worker.disable-scheduler and re-acquiring leadership is required to enable it."
	for want, last := range map[timeline.Time]string{
		0:                     "90 INFO restate_worker: Rebalancing the memory budget",
		80 * serverlog.Second: "90 INFO restate_worker::partition::leadership: Processor became leader of epoch e3 partition_id=0",
	} {
		got := timeline.New(readLog(t, becameLeaderLine, disabled, last)).Partitions[0].Outages
		if len(got) != 1 || max(got[0].To-got[0].From, 0) != want || !strings.Contains(got[0].Explanation, "disable-scheduler") {
			t.Errorf("want an outage of length %d, got %+v", want, got)
		}
	}
}

// A log whose new segment the metadata store rejects is not writable, even though its leader runs.
func TestNew_RejectedWriteIsOutage(t *testing.T) {
	const rejected = ` WARN restate_bifrost::read_stream: Reader failed to seal the chain log_id=0 err=database space exceeded`
	for last, wantLength := range map[string]serverlog.Time{
		"32 INFO restate_bifrost::appender: [Auto Recovery] Reconfiguration complete log_id=0": 12 * serverlog.Second,
		"90 INFO restate_worker: Rebalancing the memory budget":                                10 * serverlog.Second,
		"31 INFO restate_worker: Rebalancing the memory budget":                                0, // ongoing
	} {
		outages := timeline.New(readLog(t, becameLeaderLine, "20"+rejected, "25"+rejected, "30"+rejected, last)).Partitions[0].Outages
		if len(outages) != 1 || max(outages[0].To-outages[0].From, 0) != wantLength {
			t.Errorf("before %q: %+v", last, outages)
		}
	}
}

// The sequencer of a replaced segment keeps retrying, although the partition no longer waits for it.
func TestNew_AppendBackoffEndsWithItsSegment(t *testing.T) {
	const (
		wave = "30 WARN restate_bifrost: Append wave failed, retrying with a new wave after 5s. " +
			"Status is [N1(COMMITTED), N2(ERROR(attempts=1))] wave=5 loglet_id=0_1"
		reconfigured = " INFO restate_bifrost: Reconfiguration complete log_metadata_version=v12 log_id=0 current_segment="
		sealed       = ` INFO restate_bifrost: Seal task completed on f-majority of nodes otel.name="replicated_loglet: seal" loglet_id=`
	)
	for name, test := range map[string]struct {
		lines   []string
		wantEnd int // in seconds; 0 if there is no outage
	}{
		"no later segment":          {[]string{wave}, 35},
		"previous segment replaced": {[]string{"25" + reconfigured + "0", wave}, 35},
		"segment replaced before":   {[]string{"25" + reconfigured + "1", wave}, 0},
		"segment sealed":            {[]string{wave, "31" + sealed + "0_1"}, 35},
		"next segment sealed":       {[]string{wave, "31" + sealed + "0_2"}, 31},
		"segment of another log":    {[]string{wave, "31" + sealed + "1_2"}, 35},
	} {
		lines := append([]string{becameLeaderLine}, test.lines...)
		outages := timeline.New(readLog(t, append(lines, "90 INFO restate_worker: Rebalancing the memory budget")...)).Partitions[0].Outages
		if len(outages) != min(test.wantEnd, 1) || len(outages) == 1 && outages[0].To.UTC().Second() != test.wantEnd {
			t.Errorf("%s: want the end %d, got %+v", name, test.wantEnd, outages)
		}
	}
}
