package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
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
	reelectedLine    = " INFO restate_worker::partition::leadership: Processor became leader of epoch e3 partition_id=0"
	pauseLine        = "40 WARN restate_node::failure_detector: Severe lag (19.5s) was detected in failure detector internal timer"
)

// onlyOutage returns the outage of partition 0 in logs, and ends the test unless there is exactly
// one.
func onlyOutage(t *testing.T, logs []*serverlog.Log) timeline.Interval {
	t.Helper()
	outages := timeline.New(logs).Partitions[0].Outages
	if len(outages) != 1 {
		t.Fatalf("Outages = %+v, want exactly one", outages)
	}
	return outages[0]
}

// lengthOf returns the length of outage, or 0 if it is ongoing.
func lengthOf(outage timeline.Interval) time.Duration {
	return time.Duration(max(outage.To-outage.From, 0))
}

// A paused leader resumes at once if no other node replaced it.
func TestNew_PausedLeaderResumes(t *testing.T) {
	outage := onlyOutage(t, readLog(t, becameLeaderLine, pauseLine, lastLine))
	if got, want := lengthOf(outage), 19500*time.Millisecond; got != want {
		t.Errorf("the outage lasts %v, want %v", got, want)
	}
}

// Without the new leader's log, the time at which it took over is unknown.
func TestNew_LeaderWithoutLogIsUnknown(t *testing.T) {
	const concedes = "41 INFO restate_worker::partition::leadership: Every reign must end. Spent 31s as leader. " +
		"Conceding to N3:1 at epoch e3 partition_id=0"
	p := timeline.New(readLog(t, becameLeaderLine, pauseLine, concedes)).Partitions[0]
	if len(p.Outages) != 0 {
		t.Errorf("Outages = %+v, want none", p.Outages)
	}
	if len(p.Unknown) == 0 {
		t.Fatal("Unknown is empty, want an interval")
	}
	if got := p.Unknown[0].From.UTC().Second(); got != 20 {
		t.Errorf("the state is unknown from %d s, want 20 s", got)
	}
}

// Releases up to 1.7.2 do not log the leader, but the order of the replica set implies it.
func TestNew_InfersLeaderFromReplicaOrder(t *testing.T) {
	for release, leads := range map[string]string{"1.6.2": "[N1, N2]", "1.7.2": "[N2, N1]", "1.7.12": "neither"} {
		for _, replicas := range []string{"[N1, N2]", "[N2, N1]"} {
			t.Run(release+" "+replicas, func(t *testing.T) {
				logs := readLog(t, pauseLine,
					"45 INFO restate_admin: Transitioned from partition configuration v1 to v2 partition_id=0 "+
						"old_replica_set="+replicas+" new_replica_set=[N2, N3]")
				logs[0].Processes[0].Release, _ = cluster.ParseRelease(release)
				outages := timeline.New(logs).Partitions[0].Outages
				if got, want := len(outages) == 1, replicas == leads; got != want {
					t.Errorf("Outages = %+v, want one for the pause of N1: %t", outages, want)
				}
			})
		}
	}
}

// The only node that a log names need not be the only replica.
func TestNew_StopOfOnlyNamedServerIsNoOutage(t *testing.T) {
	got := timeline.New(readLog(t, "20 INFO restate_server::signal: Received signal, starting shutdown. signal=SIGTERM",
		"20.1 INFO restate_worker: Partition processor stopped partition_id=0"))
	if want := "Unknown"; !strings.HasPrefix(got.Headline, want) {
		t.Errorf("Headline = %q, want it to begin with %q", got.Headline, want)
	}
}

func TestNew_DisabledSchedulerIsAnOutageUntilTheNextLeader(t *testing.T) {
	disabled := "10.1 WARN restate_worker::partition::leadership: " +
		"The VQueue scheduler is disabled on this partition processor. " +
		"Unsetting worker.disable-scheduler and re-acquiring leadership is required to enable it."
	for name, test := range map[string]struct {
		last string
		want time.Duration
	}{
		"ongoing":     {lastLine, 0},
		"next leader": {"90" + reelectedLine, 80 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			outage := onlyOutage(t, readLog(t, becameLeaderLine, disabled, test.last))
			if got := lengthOf(outage); got != test.want {
				t.Errorf("the outage lasts %v, want %v", got, test.want)
			}
			if want := "disable-scheduler"; !strings.Contains(outage.Explanation, want) {
				t.Errorf("Explanation = %q, want %q in it", outage.Explanation, want)
			}
		})
	}
}

// A log whose new segment the metadata store rejects is not writable, even though its leader runs.
func TestNew_RejectedWriteIsOutage(t *testing.T) {
	const rejected = ` WARN restate_bifrost::read_stream: Reader failed to seal the chain log_id=0 err=database space exceeded`
	const reconfigured = " INFO restate_bifrost::appender: [Auto Recovery] Reconfiguration complete log_id=0"
	for name, test := range map[string]struct {
		last string
		want time.Duration
	}{
		"reconfigured":     {"32" + reconfigured, 12 * time.Second},
		"rejections cease": {lastLine, 10 * time.Second},
		"ongoing":          {"31 INFO restate_worker: Rebalancing the memory budget", 0},
	} {
		t.Run(name, func(t *testing.T) {
			logs := readLog(t, becameLeaderLine, "20"+rejected, "25"+rejected, "30"+rejected, test.last)
			if got := lengthOf(onlyOutage(t, logs)); got != test.want {
				t.Errorf("the outage lasts %v, want %v", got, test.want)
			}
		})
	}
}

// The sequencer of a replaced segment keeps retrying, although the partition no longer waits for it.
func TestNew_AppendBackoffEndsWithItsSegment(t *testing.T) {
	const (
		wave = "30 WARN restate_bifrost: Append wave failed, retrying with a new wave after 5s. " +
			"Status is [N1(COMMITTED), N2(ERROR(attempts=1))] wave=5 loglet_id=0_1"
		reconfigured = " INFO restate_bifrost: Reconfiguration complete log_metadata_version=v12 log_id=0 current_segment="
		recovered    = " INFO restate_bifrost: [Auto Recovery] Reconfiguration complete log_id=0 sealed_segment="
		sealed       = ` INFO restate_bifrost: Seal task completed on f-majority of nodes otel.name="replicated_loglet: seal" loglet_id=`
	)
	for name, test := range map[string]struct {
		lines    []string
		wantEnds []int // of the outages, in seconds
	}{
		"no later segment":           {[]string{wave}, []int{35}},
		"previous segment replaced":  {[]string{"25" + reconfigured + "0", wave}, []int{35}},
		"segment replaced before":    {[]string{"25" + reconfigured + "1", wave}, nil},
		"segment recovered":          {[]string{wave, "31" + recovered + "1"}, []int{31}},
		"previous segment recovered": {[]string{wave, "31" + recovered + "0"}, []int{35}},
		"segment sealed":             {[]string{wave, "31" + sealed + "0_1"}, []int{35}},
		"next segment sealed":        {[]string{wave, "31" + sealed + "0_2"}, []int{31}},
		"segment of another log":     {[]string{wave, "31" + sealed + "1_2"}, []int{35}},
	} {
		t.Run(name, func(t *testing.T) {
			lines := append([]string{becameLeaderLine}, test.lines...)
			var ends []int
			for _, outage := range timeline.New(readLog(t, append(lines, lastLine)...)).Partitions[0].Outages {
				ends = append(ends, outage.To.UTC().Second())
			}
			if !slices.Equal(ends, test.wantEnds) {
				t.Errorf("the outages end at %v s, want %v s", ends, test.wantEnds)
			}
		})
	}
}

// n1 leads, and is paused from 20.5 s to 40 s. The log of n2 ends before that, so n2 may have taken
// over unless it cannot run partitions.
func TestNew_OnlyPossibleWorkerHidesLeader(t *testing.T) {
	const (
		roles   = " INFO restate_node: Restate node roles ["
		restart = "2 INFO restate_server: Starting Restate Server 1.8.1 (20efb1b x86_64 2026-10-21) node_name=n2"
		joined  = "2.1 INFO restate_node: My Node ID is N2:2 node_name=n2 cluster_name=c"
		works   = "3 INFO restate_node::failure_detector: N1:1 transitioned from Suspect(since 1ms) to Alive"
	)
	logServer := "1" + roles + "log-server] were started"
	for _, test := range []struct {
		name        string
		lines       []string
		wantOutages int
	}{
		{"dedicated log server", []string{logServer}, 1},
		{"worker that has not started a partition", []string{"1" + roles + "worker | log-server] were started"}, 0},
		{"the roles are filtered out", nil, 0},
		{"the roles are cut off", []string{"1" + roles + "log-server | wor"}, 0},
		{"restarted as a worker", []string{logServer, restart, joined, "2.2" + roles + "worker] were started"}, 0},
		{"restarted with unknown roles", []string{logServer, restart, joined, works}, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			logs := append(readLog(t, becameLeaderLine, pauseLine, lastLine), readLogOf(t, 2, test.lines...)...)
			if got := timeline.New(logs).Partitions[0].Outages; len(got) != test.wantOutages {
				t.Errorf("Outages = %+v, want %d", got, test.wantOutages)
			}
		})
	}
}

func TestNew_FailedAppendBeginsAReconfiguration(t *testing.T) {
	const (
		failed = " INFO restate_bifrost: Failed to append this batch. Will attempt to reconfigure the log log_id=0"
		done   = " INFO restate_bifrost: Reconfiguration complete log_metadata_version=v12 log_id=0 current_segment=1"
	)
	for name, test := range map[string]struct {
		lines []string
		want  []int // the start and the end of each outage, in seconds
	}{
		"slow":                         {[]string{"20" + failed, "27" + done}, []int{20, 27}},
		"quick":                        {[]string{"20" + failed, "20.1" + done}, nil},
		"twice in a minute":            {[]string{"20" + failed, "27" + done, "40" + failed, "45" + done}, []int{20, 27, 40, 45}},
		"the first has no logged end":  {[]string{"20" + failed, "40" + failed, "45" + done}, []int{40, 45}},
		"the writer was elected since": {[]string{"20" + failed, "21" + reelectedLine, "45" + done}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			lines := slices.Concat([]string{becameLeaderLine}, test.lines, []string{lastLine})
			var got []int
			for _, outage := range timeline.New(readLog(t, lines...)).Partitions[0].Outages {
				got = append(got, outage.From.UTC().Second(), outage.To.UTC().Second())
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the outages begin and end at %v s, want %v s", got, test.want)
			}
		})
	}
}
