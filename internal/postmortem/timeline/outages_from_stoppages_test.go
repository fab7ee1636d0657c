package timeline

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// scriptLines has the log line for each verb of a script. "$" stands for the argument.
var scriptLines = map[string]string{
	"line":     "Something else",
	"start":    "Starting Restate Server 1.8.1 (20efb1b)",
	"members":  "Run as member of the metadata cluster configuration=v1; [$]",
	"is":       "My Node ID is $",
	"ready":    "Restate node roles [worker | metadata-server] were started",
	"follows":  "Partition $ started partition_id=$",
	"demoted":  "Restate node roles [worker] were started",
	"leads":    "Processor became leader of epoch $ partition_id=0",
	"stop":     "Received signal, starting shutdown",
	"leaves":   "Peer shutdown notification received peer=$",
	"dead":     "$ transitioned from Alive to Dead (gossip-age=10)",
	"alive":    "$ transitioned from Dead to Alive (gossip-age=0)",
	"loses":    "Error while receiving network message from peer peer=$",
	"exits":    "Restate has gracefully shutdown in $",
	"quits":    "** Shutdown requested",
	"drops":    "Partition processor stopped partition_id=0",
	"locked":   "Restate application failed error=While lock file: LOCK: Resource temporarily unavailable",
	"unbound":  "Restate application failed error=failed binding to address '[::]:9070': Address in use",
	"full":     "Restate application failed error=No space left on device",
	"waits":    "Failed to join the cluster",
	"lags":     "Severe lag ($) was detected",
	"misses":   "$ transitioned from Alive to Dead (gossip-age=300)",
	"wins":     "Processor transitioned into becoming_leader. partition_id=0 leader_epoch=$",
	"concedes": "Every reign must end. Conceding to $ partition_id=0",
	"defeated": "Lost leadership campaign. Conceding to $ partition_id=0",
	"relapses": "$ transitioned from Suspect(since 1s ago) to Dead (gossip-age=10)",
	"retries":  "Append wave failed, retrying with a new wave after 10s. Status is $",
	"emptied":  "Shutting down: task 6 failed with: it has detected that it has lost its data",
	"marked":   "Shutting down: task 6 failed with: N2 has marked this log-server's storage-state as `data-loss`.",
	"rejects":  "Node '$' has registered before with a different storage id",
	"migrates": "[VQueues Migration Progress] total=1 partition_id=0",
	"fails":    "Failed obtaining new leader epoch partition_id=0",
}

var scriptStart = time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC)

// scriptedLogs returns a log for each script, such as "10 stop; 50 start; 51 is N1:4". Each step
// begins with its time in seconds.
func scriptedLogs(t *testing.T, scripts ...string) (logs []*serverlog.Log) {
	t.Helper()
	for i, script := range scripts {
		var content []byte
		for step := range strings.SplitSeq(script, "; ") {
			words := strings.SplitN(step+" ", " ", 3)
			after, err := time.ParseDuration(words[0] + "s")
			if err != nil {
				t.Fatal(err)
			}
			content = fmt.Appendf(content, "%s  INFO restate_node: %s\n", scriptStart.Add(after).Format(time.RFC3339),
				strings.ReplaceAll(scriptLines[words[1]], "$", strings.TrimSpace(words[2])))
		}
		read, err := serverlog.Read(text.FromBytes(fmt.Sprintf("n%d.log", i+1), content))
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, read...)
	}
	return logs
}

func scriptSeconds(at Time) string {
	if at == 0 {
		return ""
	}
	return fmt.Sprint(int64((at - timeOf(scriptStart)) / second))
}

func TestFindStoppages_Decisions(t *testing.T) {
	const (
		alone    = "50 start; 50 members N1; 51 is N1:4; 52 ready; 53 leads e5"
		member   = "50 start; 50 members N1, N2, N3; 51 is N1:4; 52 ready; 70 line"
		peer     = "2 line; 49 start; 51 is N2:4; 52 ready; 70 line"
		survivor = "1 is N1:3; 11 dead N2:3; 11 dead N3:3; "
		unnamed  = "1 line; 10 loses N2:3; 10 loses N3:3; 11 dead N2:3; 11 dead N3:3; 15 fails"
		returned = "40 alive N2:4; 45 alive N3:4"
	)
	for _, test := range []struct {
		name    string
		scripts []string
		want    string
	}{
		{"only node stops", []string{"10 stop; " + alone}, "all 10-52"},
		{"only node crashes", []string{"10 line; " + alone}, "all 50-52"},
		{"its logs have unrelated names", []string{"10 line", alone}, "all 50-52"},
		{"it starts, but is never ready", []string{"10 stop; 50 start; 50 members N1; 90 line"}, "all 10-"},
		{"one start fails silently", []string{"10 stop; 20 start; " + alone}, "all 10-52"},
		{"the log lacks a generation", []string{"1 is N1:2; 10 stop; " + alone}, "all 10-10"},
		{"nothing shows that it is alone", []string{"1 is N1:3; 10 stop"}, ""},
		{"one member stops", []string{"10 stop; " + member}, ""},
		{"its peers stopped before", []string{"8 leaves N2:3; 9 leaves N3:3; 10 stop; " + member}, "all 10-10"},
		{"one of them is back", []string{"1 leaves N2:3; 8 alive N2:4; 9 leaves N3:3; 10 stop; " + member}, ""},
		{"its peers are only unreachable", []string{"8 dead N2:3; 9 dead N3:3; 10 stop; " + member}, ""},
		{"power cut", []string{"1 line; " + member, peer, "3 line; 80 start; 81 is N3:4; 82 ready"}, "all 49-52"},
		{"power cut, and one never returns", []string{"1 line; " + member, peer, "3 is N3:3"}, "all 49-52"},
		{"power cut, and one has no log", []string{"1 line; " + member, peer}, ""},
		{"most crash, and writes fail", []string{survivor + "15 fails; " + returned}, "most 10-40"},
		{"most crash, and no write fails", []string{survivor + returned}, ""},
		{"the writer may be the isolated node", []string{survivor + "15 fails"}, ""},
		{"the logs of its peers fall silent", []string{unnamed, "2 line", "3 line"}, "most 10-"},
		{"only one of them does", []string{unnamed, "2 line"}, ""},
		{"most were down before the logs", []string{"1 is N1:3; 5 fails; " + returned,
			"30 start; 31 is N2:4; 32 ready; 45 alive N3:4", "35 start; 36 is N3:4; 37 ready"}, "most 1-32"},
		{"a node that shuts down considers its peers dead", []string{
			"11 dead N2:3; 11 dead N3:3; 11 loses N2:3; 20 exits 15s; " + member + "; 71 alive N2:4; 71 alive N3:4"}, ""},
		{"an excerpt names only the peer that left", []string{"10 leaves N2:3; 15 fails; 40 alive N2:4"}, ""},
		{"an excerpt names two that left",
			[]string{"10 leaves N2:3; 10 leaves N3:3; 15 fails; " + returned}, "most 10-40"},
		{"one of two metadata servers leaves",
			[]string{"1 members N1, N2; 1 is N1:3; 10 leaves N2:3; 15 fails; 40 alive N2:4"}, "most 10-40"},
		{"a minority crashes", []string{"1 is N1:3; 2 alive N3:3; 11 dead N2:3; 15 fails; 40 alive N2:4"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			stoppages := New(scriptedLogs(t, test.scripts...)).logged.stoppages
			got := strings.Join(lists.Map(stoppages, func(s stoppage) string {
				return map[bool]string{true: "all ", false: "most "}[s.isTotal] + scriptSeconds(s.From) + "-" + scriptSeconds(s.To)
			}), ", ")
			if got != test.want {
				t.Errorf("stoppages of %q = %q, want %q", test.scripts, got, test.want)
			}
		})
	}
}

func TestFindStoppages_WithCaptures_Decisions(t *testing.T) {
	type ids = []cluster.NodeID
	const (
		stops    = "1 is N1:3; 10 stop; 20 start; 90 line"
		survives = "1 is N1:3; 11 dead N2:3; 11 dead N3:3; 15 fails; 90 line"
	)
	for _, test := range []struct {
		name, script string
		roster       roster
		want         string
	}{
		{"only node", stops, roster{registered: ids{1}}, "10-"},
		{"it is alive after its start", stops, roster{registered: ids{1}, alive: ids{1}}, "10-20"},
		{"second node", stops, roster{registered: ids{1, 2}}, ""},
		{"second node is dead", stops, roster{registered: ids{1, 2}, dead: ids{2}}, "10-"},
		{"unreachable peers are dead", survives, roster{registered: ids{1, 2, 3}, dead: ids{2, 3}}, "10-"},
		{"unreachable peers are alive", survives, roster{registered: ids{1, 2, 3}, alive: ids{2, 3}}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.roster.taken = exactly(timeOf(scriptStart) + 30*second)
			stoppages := stoppagesIn(scriptedLogs(t, test.script), test.roster)
			got := strings.Join(lists.Map(stoppages, func(s stoppage) string {
				return scriptSeconds(s.From) + "-" + scriptSeconds(s.To)
			}), ", ")
			if got != test.want {
				t.Errorf("stoppages of %q = %q, want %q", test.script, got, test.want)
			}
		})
	}
}

func TestFindStoppages_AllNodesInAnExcerpt_Decisions(t *testing.T) {
	type ids = []cluster.NodeID
	const (
		paused = "40 lags 30s; 41 is N1:2|40 lags 30s; 41 is N2:1|40 lags 30s; 41 is N3:1"
		cut    = "1 is N1:2; 11 dead N2:1; 11 dead N3:1; 20 line|1 is N2:1; 11 dead N1:2; 11 dead N3:1; 20 line|" +
			"1 is N3:1; 11 dead N1:2; 11 dead N2:1; 20 line"
		oneCut = "1 is N1:2; 11 dead N2:1; 11 dead N3:1; 21 fails; 30 alive N2:1; 30 alive N3:1"
		twoCut = oneCut + "|1 is N2:1; 11 dead N1:2; 11 dead N3:1; 30 alive N1:2; 30 alive N3:1"
	)
	for _, test := range []struct {
		name, scripts string
		registered    ids
		want          string
	}{
		{"all are paused", paused, ids{1, 2, 3}, "10-40"},
		{"a fourth node is not paused", paused, ids{1, 2, 3, 4}, ""},
		{"nothing shows that the paused nodes are all", paused, nil, ""},
		{"their logs have no node ids", "40 lags 30s|41 lags 32s", ids{1, 2}, "10-40"},
		{"fewer such logs than nodes", "40 lags 30s|41 lags 32s", ids{1, 2, 3}, ""},
		{"the logs begin with the isolation", "11 dead N2:1; 11 dead N3:1; 12 loses N2:1; 20 fails|" +
			"12 dead N1:2; 12 dead N3:1; 20 line|12 dead N1:2; 12 dead N2:1; 21 line", ids{1, 2, 3}, "10-"},
		{"all are isolated", cut + "; 21 fails", ids{1, 2, 3}, "9-"},
		{"no write fails", cut, ids{1, 2, 3}, ""},
		{"a fourth node is not isolated", cut + "; 21 fails", ids{1, 2, 3, 4}, ""},
		{"only the isolated nodes name each other", cut + "; 21 fails", nil, "9-"},
		{"two of three isolated nodes have a log", twoCut, nil, "10-30"},
		{"the third has a log without an isolation", twoCut + "|1 is N3:1; 20 line; 30 line", nil, ""},
		{"one isolated node has a log", oneCut, nil, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			var rosters []roster
			if test.registered != nil {
				rosters = []roster{{registered: test.registered}}
			}
			stoppages := stoppagesIn(scriptedLogs(t, strings.Split(test.scripts, "|")...), rosters...)
			spans := lists.Map(stoppages, func(s stoppage) string { return scriptInterval(s.Interval) })
			got := strings.Join(spans, ", ")
			if got != test.want {
				t.Errorf("stoppages of %q = %q, want %q", test.scripts, got, test.want)
			}
		})
	}
}

func TestSummarize_AvailableOnlyWithEvidence_Decisions(t *testing.T) {
	for _, test := range []struct{ name, script, want string }{
		{"first start", "1 start; 2 is N1:2; 2 ready; 3 leads e2", "All partitions were available"},
		{"restart", "1 start; 2 is N1:3; 2 ready; 9 leads e3", "Since 07:00:09, all partitions"},
		{"new generation without a start", "1 start; 2 is N1:2; 2 ready; 3 leads e2; 50 members N1; 50 is N1:3; 50 ready", "Unknown"},
		{"time between two files", "1 start; 1 members N1; 2 is N1:2; 2 ready; 3 leads e2|50 line", "Unknown"},
		{"adjacent files", "1 start; 1 members N1; 2 is N1:2; 2 ready; 3 leads e2|4 line", "All partitions were available"},
		{"restart without a leader", "1 start; 2 is N1:3; 2 ready; 9 fails", "Unknown"},
		{"crash, and an instant start", "1 start; 2 is N1:2; 2 ready; 3 leads e2; 50 start; 50 is N1:3; 50 ready; 50 leads e3",
			"OUTAGE from about 07:00 for at most 47 s"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := New(scriptedLogs(t, strings.Split(test.script, "|")...)).Headline; !strings.HasPrefix(got, test.want) {
				t.Errorf("Headline = %q, want it to begin with %q", got, test.want)
			}
		})
	}
}

// A node without a log left at 100 s, which a caveat says.
func TestUnexplainedUnknowns_CaveatAccountsOnlyForItsTime(t *testing.T) {
	for from, want := range map[Time]int{50: 0, 150: 1} {
		t.Run(fmt.Sprint("unknown from ", from), func(t *testing.T) {
			view := viewOf(logIndex{})
			view.unlogged = []Interval{{To: 100 * second}}
			partitions := []Partition{{Unknown: []Interval{inSeconds(from, from+20).interval()}}}
			if got := view.unexplainedUnknowns(partitions); len(got) != want {
				t.Errorf("unexplainedUnknowns() = %v, want %d", got, want)
			}
		})
	}
}

func TestUntilRecovery_EndIsUnknownAfterTooManyMessages(t *testing.T) {
	var messages []message
	for i := range Time(2 * maxRecoveryMessages) {
		messages = append(messages, message{&serverlog.Message{Kind: serverlog.AppendFailed, Time: (i + 1) * second}})
	}
	analyzer := partitionAnalyzer{clusterView: viewOf(logIndex{})}
	got := analyzer.untilRecovery(stoppage{Interval: Interval{From: second}}, second, messages)
	if !got.hasOpenEnd() {
		t.Errorf("untilRecovery() = %+v, want an open end", got)
	}
}

// viewOf returns a view that has only the given index.
func viewOf(index logIndex) *clusterView {
	return &clusterView{nodeStates: &nodeStates{logs: &index}}
}

func stoppagesIn(logs []*serverlog.Log, rosters ...roster) []stoppage {
	nodes := findNodeStates(indexLogs(serverlog.Merge(logs)), history{rosters: rosters})
	coverage := nodes.findCoverage()
	view := &clusterView{nodes, coverage, nodes.findAbsences(coverage.goneBy)}
	return view.findStoppages(0)
}
