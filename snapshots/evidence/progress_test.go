package evidence_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// sampledLogs has one log, whose open segment is loglet 0_1 and begins at LSN 101.
const sampledLogs = `[{"log_id":0,"segment_index":1,"base_lsn":101,"kind":"replicated","loglet_id":"0_1",` +
	`"replication":"{node: 1}","nodeset":"[N1]","sequencer":"N1:1","logs_metadata_version":2}]`

// leaderRow returns a row of a progress sample for partition 0. Times are seconds after noon.
func leaderRow(observer string, sample int, sampledAt, reportedAt float64, leader string, epoch, applied int) string {
	return fmt.Sprintf(`{"sampled_by":%q,"sample":%d,"sampled_at":"2026-12-26T12:00:%06.3f","partition_id":0,"gen_node_id":%q,`+
		`"leader_epoch":%d,"applied_log_lsn":%d,"updated_at":"2026-12-26T12:00:%06.3fZ"}`,
		observer, sample, sampledAt, leader, epoch, applied, reportedAt)
}

// tailRow returns a row of the first progress sample, at 10 seconds after noon.
func tailRow(observer, loglet string, tail int) string {
	return fmt.Sprintf(`{"sampled_by":%q,"sample":1,"sampled_at":"2026-12-26T12:00:10Z","log_id":0,"loglet_id":%q,"local_tail":%d}`,
		observer, loglet, tail)
}

func TestProgress_OfLeader(t *testing.T) {
	first, pending := leaderRow("N1", 1, 10, 9.5, "N1:1", 2, 110), tailRow("N1", "0_1", 12) // LSN 111 is stored
	unchanged := leaderRow("N1", 2, 13, 12.5, "N1:1", 2, 110)
	for name, test := range map[string]struct {
		rows    []string
		trend   evidence.Trend
		backlog cluster.LSN
	}{
		"applies a record":        {[]string{first, pending, leaderRow("N1", 2, 13, 12.5, "N1:1", 2, 111)}, evidence.Advancing, 0},
		"one record waits":        {[]string{first, pending, unchanged}, evidence.Stalled, 1},
		"nothing waits":           {[]string{first, tailRow("N1", "0_1", 11), unchanged}, evidence.Idle, 0},
		"only a follower applies": {[]string{first, unchanged, replicaRow("N1", 2, "N2:1", "follower", 111)}, evidence.Idle, 0},
		"no tails":                {[]string{first, unchanged}, evidence.Idle, 0},
		"in an older segment":     {[]string{first, tailRow("N1", "0_0", 200), unchanged}, evidence.Idle, 0},
		"one sample":              {[]string{first, pending}, evidence.NotCompared, 0},
		"too close":               {[]string{first, pending, leaderRow("N1", 2, 12.9, 12.5, "N1:1", 2, 110)}, evidence.NotCompared, 0},
		"outdated status":         {[]string{first, pending, leaderRow("N1", 2, 13, 10.9, "N1:1", 2, 110)}, evidence.NotCompared, 0},
		"slow query of tails":     {[]string{first, pending, leaderRow("N1", 2, 18, 14, "N1:1", 2, 110)}, evidence.NotCompared, 0},
		"two observers":           {[]string{first, leaderRow("N2", 2, 13, 12.5, "N1:1", 2, 111)}, evidence.NotCompared, 0},
		"new epoch":               {[]string{first, leaderRow("N1", 2, 13, 12.5, "N1:1", 3, 111)}, evidence.NotCompared, 0},
		"replaced leader":         {[]string{first, pending, unchanged, leaderRow("N2", 2, 13, 13, "N2:1", 3, 112)}, evidence.NotCompared, 0},
		"unknown observer":        {[]string{leaderRow("", 1, 10, 9, "N1:1", 2, 1), leaderRow("", 2, 13, 12, "N1:1", 2, 2)}, evidence.Advancing, 0},
		"observer not trusted":    {[]string{leaderRow("N9", 1, 10, 9, "N1:1", 2, 1), leaderRow("N9", 2, 13, 12, "N1:1", 2, 2)}, evidence.NotCompared, 0},
		"clock of the leader is ahead": {
			[]string{leaderRow("N1", 1, 10, 40, "N1:1", 2, 110), pending, leaderRow("N1", 2, 13, 40.5, "N1:1", 2, 110)}, evidence.NotCompared, 0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := testcapture.ReadFiles(map[string]string{
				"logs.json":    sampledLogs,
				"samples.json": "[" + strings.Join(test.rows, ",") + "]",
			})
			if err != nil {
				t.Fatal(err)
			}
			if s.HasDamagedFiles() {
				t.Fatalf("HasDamagedFiles() = true, want false; gaps: %v", s.Gaps)
			}
			got := s.Progress.OfLeader(0, s.Logs.Get(0), func(observer cluster.NodeID) bool { return observer != 9 })
			if got.Trend != test.trend {
				t.Errorf("OfLeader().Trend = %d, want %d", got.Trend, test.trend)
			}
			if got.Backlog != test.backlog {
				t.Errorf("OfLeader().Backlog = %d, want %d", got.Backlog, test.backlog)
			}
			if rows := len(s.Live.Processors) + len(s.Live.Loglets); rows > 0 {
				t.Errorf("%d rows of the samples were read as rows of tables, want none", rows)
			}
		})
	}
}

// replicaRow returns a row of a sample that lists all replicas of partition 0. Samples are 4 s
// apart.
func replicaRow(observer string, sample int, node, mode string, applied int) string {
	row := leaderRow(observer, sample, float64(4*sample), float64(4*sample), node, 2, applied)
	return strings.Replace(row, "}", fmt.Sprintf(`,"effective_mode":%q}`, mode), 1)
}

func TestCapture_PaceOfWithoutSamples(t *testing.T) {
	const allReplicas = "effective_mode FROM partition_state"
	for name, test := range map[string]struct {
		queryEnd, errorText string
		want                evidence.Pace
	}{
		"request for all replicas failed": {allReplicas, "timeout", evidence.PaceSampleLost},
		"release lacks a column":          {allReplicas, "No field named leader_epoch", evidence.PaceNotSampled},
		"request for the leaders failed": {
			"updated_at FROM partition_state WHERE lower(effective_mode) = 'leader'", "timeout", evidence.PaceNotSampled,
		},
	} {
		t.Run(name, func(t *testing.T) {
			record := fmt.Sprintf(`{"captured_at": "2026-12-24T00:00:00Z", "asked": [{"exit": 1, "error": %q,
				"command": "restatectl sql --json SELECT 'N1' AS sampled_by, %s"}]}`, test.errorText, test.queryEnd)
			s, err := testcapture.ReadFiles(map[string]string{"capture.json": record})
			if err != nil {
				t.Fatal(err)
			}
			if pace, _ := s.PaceOf(0, 2, func(cluster.NodeID) bool { return true }); pace != test.want {
				t.Errorf("PaceOf(N2) has the pace %d, want %d", pace, test.want)
			}
		})
	}
}

func TestCapture_PaceOf(t *testing.T) {
	leader := func(sample, applied int) string { return replicaRow("N1", sample, "N1:1", "leader", applied) }
	follower := func(sample, applied int) string { return replicaRow("N1", sample, "N2:1", "follower", applied) }
	// lastSample has a follower at LSN 100, whose status is older than the leader's by age seconds.
	lastSample := func(leaderApplied int, age float64) string {
		return leaderRow("N1", 2, 30, 29, "N1:1", 2, leaderApplied) + "," +
			strings.Replace(leaderRow("N1", 2, 30, 29-age, "N2:1", 2, 100), "{", `{"effective_mode":"follower",`, 1)
	}
	behindFor := func(observer string) string {
		return replicaRow(observer, 1, "N1:1", "leader", 100) + "," + replicaRow(observer, 2, "N2:1", "follower", 90)
	}
	for _, test := range []struct {
		name string
		rows []string
		pace evidence.Pace
		lag  cluster.LSN
	}{
		{"has the earlier records", []string{leader(1, 100), leader(2, 200), follower(2, 100)}, evidence.PaceKeepsUp, 0},
		{"lacks an earlier record", []string{leader(1, 100), leader(2, 200), follower(2, 99)}, evidence.PaceBehind, 101},
		{"status is a little older", []string{leader(1, 100), lastSample(200, 5)}, evidence.PaceKeepsUp, 0},
		{"status stands still", []string{leader(1, 100), lastSample(200, 6)}, evidence.PaceStale, 0},
		{"status stands still, no leader at first", []string{follower(1, 100), lastSample(200, 6)}, evidence.PaceStale, 0},
		{"status stands still, no traffic", []string{leader(1, 100), lastSample(100, 20)}, evidence.PaceKeepsUp, 0},
		{"leader has stepped down",
			[]string{leader(1, 100), replicaRow("N1", 2, "N1:1", "follower", 100), follower(2, 100)},
			evidence.PaceLeaderless, 0},
		{"has become the leader", []string{leader(1, 100), replicaRow("N1", 2, "N2:1", "leader", 101)},
			evidence.PaceKeepsUp, 0},
		{"no leader at first", []string{follower(1, 80), leader(2, 200), follower(2, 90)}, evidence.PaceSampleLost, 0},
		{"missing from the last sample", []string{leader(1, 100), follower(1, 100), leader(2, 100)},
			evidence.PaceUnreported, 0},
		{"previous sample is too recent", []string{leader(1, 100), leaderRow("N1", 2, 10, 10, "N1:1", 2, 200),
			follower(3, 150)}, evidence.PaceKeepsUp, 0},
		{"one sample", []string{leader(2, 200), follower(2, 1)}, evidence.PaceSampleLost, 0},
		{"only leaders were sampled", []string{leader(1, 100), leaderRow("N1", 2, 9, 9, "N1:1", 2, 200)},
			evidence.PaceNotSampled, 0},
		{"observers disagree", []string{leader(1, 80), follower(2, 90), behindFor("N3")}, evidence.PaceBehind, 10},
		{"observer not trusted", []string{behindFor("N9")}, evidence.PaceNotSampled, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, err := testcapture.ReadFiles(map[string]string{"samples.json": "[" + strings.Join(test.rows, ",") + "]"})
			if err != nil {
				t.Fatal(err)
			}
			pace, lag := s.PaceOf(0, 2, func(observer cluster.NodeID) bool { return observer != 9 })
			if pace != test.pace {
				t.Errorf("PaceOf(N2) has the pace %d, want %d", pace, test.pace)
			}
			if lag != test.lag {
				t.Errorf("PaceOf(N2) has the lag %d, want %d", lag, test.lag)
			}
		})
	}
}

func TestProgress_LimitsSamplesAndObservers(t *testing.T) {
	var rows []string
	for i := range 100 {
		observer := fmt.Sprint("N", i+1)
		rows = append(rows,
			leaderRow(observer, 1, 10, 10, "N1:1", 2, 1),
			leaderRow(observer, 2+i/20*250, 13, 13, "N1:1", 2, 1))
	}
	s, err := testcapture.ReadFiles(map[string]string{"samples.json": strings.Join(rows, "\n")})
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Progress.CompleteObservers(false); len(got) != 16 {
		t.Errorf("CompleteObservers() = %v, want 16 nodes", got)
	}
	if !s.HasDamagedFiles() {
		t.Errorf("HasDamagedFiles() = false, want true; gaps: %v", s.Gaps)
	}
}

func FuzzProgress(f *testing.F) {
	f.Add(leaderRow("N1", 1, 10, 9, "N1:1", 2, 110) + "\n" + tailRow("N1", "0_1", 12) + "\n" + leaderRow("N1", 2, 13, 13, "N1:1", 2, 110))
	f.Add(`[{"plain_node_id":"N1","partition_id":0,"ingress_read":"responded"},{"plain_node_id":"N1","partition_id":0,"ingress_read":"timed-out"}]`)
	f.Add(replicaRow("N1", 1, "N1:1", "leader", 100) + "\n" + replicaRow("N1", 2, "N2:1", "follower", 90))
	f.Fuzz(func(t *testing.T, data string) {
		s, _ := testcapture.ReadFiles(map[string]string{"logs.json": sampledLogs, "samples.json": data})
		for _, gap := range s.Gaps {
			if strings.Contains(gap.Reason, "internal error") {
				t.Fatalf("found the gap %q, want no internal error", gap)
			}
		}
		var log *snapshots.Log
		if s.Logs != nil {
			log = s.Logs.Get(0)
		}
		got := s.Progress.OfLeader(0, log, func(cluster.NodeID) bool { return true })
		if (got.Backlog > 0) != (got.Trend == evidence.Stalled) {
			t.Errorf("OfLeader() = %+v, want a backlog if and only if the leader is stalled", got)
		}
		if got.Trend != evidence.NotCompared && got.Pos().File != "samples.json" {
			t.Errorf("OfLeader() points to the file %q, want samples.json", got.Pos().File)
		}
		pace, lag := s.PaceOf(0, 2, func(cluster.NodeID) bool { return true })
		if (lag > 0) != (pace == evidence.PaceBehind) {
			t.Errorf("PaceOf() = %d, %d, want a lag if and only if the replica is behind", pace, lag)
		}
		reads := s.Progress.ReadsOf(0)
		for i := 1; i < len(reads); i++ {
			if reads[i-1].Node >= reads[i].Node {
				t.Errorf("the reads are not sorted, or not unique: %+v", reads)
			}
		}
	})
}

// In the first sample, N2:1 has stored loglet 0_1 up to offset 10, and accepted it up to 20.
func TestBacklogs_Decisions(t *testing.T) {
	row := func(sample, second int, server, loglet string, stored, accepted int) string {
		return fmt.Sprintf(`{"sampled_by":"N1","sample":%d,"sampled_at":"2026-12-26T12:00:%02d","log_id":0,`+
			`"loglet_id":%q,"local_tail":%d,"staging_local_tail":%d,"syncing_node":%q}`,
			sample, second, loglet, stored, accepted, server)
	}
	for _, test := range []struct {
		name, later string
		want        bool
	}{
		{"nothing stored", row(2, 3, "N2:1", "0_1", 10, 20), true},
		{"all but one record stored", row(2, 3, "N2:1", "0_1", 19, 20), true},
		{"all stored, with a large new backlog", row(2, 3, "N2:1", "0_1", 20, 9000), false},
		{"only 2 s later", row(2, 2, "N2:1", "0_1", 10, 20), false},
		{"restarted", row(2, 3, "N2:2", "0_1", 10, 20), false},
		{"another loglet", row(2, 3, "N2:1", "0_2", 10, 20), false},
		{"no second sample", row(1, 0, "N3:1", "0_1", 10, 20), false},
	} {
		t.Run(test.name, func(t *testing.T) {
			rows := "[" + row(1, 0, "N2:1", "0_1", 10, 20) + "," + test.later + "]"
			capture, err := load.ReadFS("case", fstest.MapFS{"samples.json": {Data: []byte(rows)}}, "samples.json")
			if err != nil {
				t.Fatal(err)
			}
			if _, stalled := capture.Progress.Backlogs(); stalled[2] != test.want {
				t.Errorf("Backlogs() has N2 as stalled: %t, want %t", stalled[2], test.want)
			}
		})
	}
}
