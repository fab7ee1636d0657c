package timeline_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence/serverlog"
)

// A run is one process of a server. It lasts for 50 seconds from the start of its minute, and then
// shuts down. The minutes count as those of everyMinute.
type run struct {
	minute, node, generation int
	epoch                    int    // of partition 0, which the process wins unless this is 0
	fingerprint              int    // 7 if this is 0
	name, host, file         string // each is like "n1" if it is empty
	minutes                  int    // for how many further minutes the process runs
	lacksStart               bool   // the log lacks the lines of its start
	isFounding               bool   // the process creates its cluster
	peer                     int    // a node that the process sees alive, or 0
	deadPeer                 int    // a node whose generation 4 the process declares dead after 55 seconds, or 0
	replaysTo, snapshotAt    int    // LSNs of partition 0 that the process logs, unless they are 0
}

func (r run) log() string {
	line := func(second int, text string) string {
		at := time.Date(2027, 6, 1, 12, r.minute, second, 1000*r.node, time.UTC)
		return at.Format("2006-01-02T15:04:05.000000Z") + "  INFO restate_node: " + text + "\n"
	}
	log := ""
	if !r.lacksStart {
		log = line(0, "Starting Restate Server 1.8.1 node_name="+r.name) +
			line(1, fmt.Sprintf("My Node ID is N%d:%d node_name=%s address=http://%s:5122/ cluster_name=shop "+
				"cluster_fingerprint=Some(ClusterFingerprint(%d))%s", r.node, r.generation, r.name, r.host, r.fingerprint,
				wording.If(r.isFounding, " nodes_config_version=v2")))
	}
	log += line(2, "Restate node roles [worker] were started")
	if r.peer != 0 {
		log += line(8, fmt.Sprintf("N%d:1 transitioned from Suspect(since 5s ago) to Alive (gossip-age=0)", r.peer))
	}
	if r.epoch != 0 {
		log += line(10, fmt.Sprintf("Processor became leader of epoch e%d partition_id=0", r.epoch))
	}
	if r.replaysTo != 0 {
		log += line(11, fmt.Sprintf("Partition 0 started. Replaying 1 record(s) in range: [1..%d] partition_id=0", r.replaysTo))
	}
	if r.snapshotAt != 0 {
		log += line(20, fmt.Sprintf("Got partition snapshot latest_snapshot_lsn=%d partition_id=0", r.snapshotAt))
	}
	if r.deadPeer != 0 {
		log += line(55, fmt.Sprintf("N%d:4 transitioned from Alive to Dead (gossip-age=40)", r.deadPeer))
	}
	end := 50 + 60*r.minutes
	return log + line(end, "Received signal, starting shutdown") + line(end+1, "Restate has gracefully shutdown in 1s")
}

// logsOf returns the parsed logs of runs, of which those with the same file share one.
func logsOf(t *testing.T, runs ...run) []*serverlog.Log {
	for i := range runs {
		r := &runs[i]
		for _, field := range []*string{&r.name, &r.host, &r.file} {
			if *field == "" {
				*field = fmt.Sprint("n", r.node)
			}
		}
		r.fingerprint = max(7, r.fingerprint)
	}
	files := lists.Map(lists.GroupBy(runs, func(r run) string { return r.file }), func(same []run) testincident.File {
		return testincident.File{Name: same[0].file + ".log", Content: []byte(strings.Join(lists.Map(same, run.log), ""))}
	})
	return parseAll(t, files)
}

func TestNew_Restore_Decisions(t *testing.T) {
	first := run{node: 1, generation: 4, epoch: 5, replaysTo: 50, snapshotAt: 100}
	for _, test := range []struct {
		name  string
		later []run
		want  string // the minute of each restore
	}{
		{"a restart", []run{{minute: 1, node: 1, generation: 5, epoch: 6}}, ""},
		{"the node wins its epoch again", []run{{minute: 1, node: 1, generation: 5, epoch: 5}}, "1"},
		{"the node wins a lower epoch", []run{{minute: 1, node: 1, generation: 5, epoch: 3}}, "1"},
		{"another node wins the epoch again", []run{{minute: 1, node: 2, generation: 2, epoch: 5}}, "1"},
		{"a node whose clock is ahead wins a lower epoch", []run{{minute: 1, node: 2, generation: 2, epoch: 4}}, ""},
		{"the log is given twice", []run{{node: 1, generation: 4, epoch: 5, file: "copy"}}, ""},
		{"an excerpt without a start repeats the epoch", []run{{minute: 1, node: 2, epoch: 5, lacksStart: true}}, ""},
		{"the generation repeats, and no leader is logged", []run{{minute: 1, node: 1, generation: 4}}, "1"},
		{"the generation falls", []run{{minute: 1, node: 1, generation: 2}}, "1"},
		{"a new server takes the id", []run{{minute: 1, node: 1, generation: 1}}, ""},
		{"a server with another name has the id", []run{{minute: 1, node: 1, generation: 2, name: "other", file: "other"}}, ""},
		{"a server with another name has the id and the epoch",
			[]run{{minute: 1, node: 1, generation: 2, epoch: 5, name: "other", file: "other"}}, ""},
		{"the generation falls while a peer keeps running",
			[]run{{node: 2, generation: 1, minutes: 2}, {minute: 1, node: 1, generation: 2}}, ""},
		{"the log ends before the snapshot", []run{{minute: 1, node: 1, generation: 5, replaysTo: 99}}, "1"},
		{"the log ends at the snapshot", []run{{minute: 1, node: 1, generation: 5, replaysTo: 100}}, ""},
		{"the log ends before an earlier replay",
			[]run{{minute: 1, node: 1, generation: 5, replaysTo: 200}, {minute: 2, node: 1, generation: 6, replaysTo: 150}}, "2"},
		{"another repository has an older snapshot", []run{{minute: 1, node: 1, generation: 5, snapshotAt: 60}}, ""},
		{"a node whose clock is ahead replays a shorter log", []run{{minute: 1, node: 2, generation: 2, replaysTo: 60}}, ""},
		{"the log gets shorter while a peer keeps running",
			[]run{{node: 2, generation: 1, minutes: 2, deadPeer: 1}, {minute: 1, node: 1, generation: 5, replaysTo: 60}}, ""},
		{"the log gets shorter, and only its clock makes a peer seem to keep running",
			[]run{{node: 2, generation: 1, minutes: 2}, {minute: 1, node: 1, generation: 5, replaysTo: 60}}, "1"},
		{"a node starts long after the restore", []run{
			{node: 2, generation: 3}, {minute: 1, node: 1, generation: 4, epoch: 5}, {minute: 9, node: 2, generation: 3},
		}, "1"},
		{"a restart follows the restore", []run{
			{minute: 1, node: 1, generation: 3, epoch: 4}, {minute: 2, node: 1, generation: 4, epoch: 5},
		}, "1"},
		{"the abandoned snapshot is logged again before a restart", []run{
			{minute: 1, node: 1, generation: 5, replaysTo: 60, snapshotAt: 100}, {minute: 2, node: 1, generation: 6, replaysTo: 70},
		}, "1"},
		{"a second restore undoes a new snapshot", []run{
			{minute: 1, node: 1, generation: 5, replaysTo: 60, snapshotAt: 80}, {minute: 2, node: 1, generation: 6, replaysTo: 70},
		}, "1, 2"},
		{"the backup is restored twice", []run{
			{minute: 1, node: 1, generation: 4, epoch: 5}, {minute: 2, node: 1, generation: 4, epoch: 5},
		}, "1, 2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := timeline.New(logsOf(t, append([]run{first}, test.later...)...))
			if got := eventsOf(tl, "older-metadata", minutes); got != test.want {
				t.Errorf("the restores are at the minutes %q, want %q", got, test.want)
			}
		})
	}
}

func TestNew_RestoreMayBeACopy_Decisions(t *testing.T) {
	for _, test := range []struct {
		name string
		more []run
		want bool
	}{
		{"the node never ran twice at once", nil, false},
		{"another node runs at the same time", []run{{minute: 1, node: 2, generation: 2}}, false},
		{"the original runs beside the copy", []run{{minute: 2, node: 1, generation: 5}}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			runs := []run{{node: 1, generation: 4}, {minute: 1, node: 1, generation: 4, minutes: 3, file: "drill/n1"}}
			closing := timeline.New(logsOf(t, append(runs, test.more...)...)).Summary.Restore
			if closing == "" {
				t.Fatal("the timeline reports no restore")
			}
			if got := strings.Contains(closing, "from a copy"); got != test.want {
				t.Errorf("%q mentions a copy: %t, want %t", closing, got, test.want)
			}
		})
	}
}

func TestNew_RestoreInInterleavedLog(t *testing.T) {
	for epoch, want := range map[int]string{5: "1", 6: ""} {
		var log string
		for _, r := range []run{{node: 1, epoch: 5}, {node: 2}, {minute: 1, node: 1, epoch: epoch}, {minute: 1, node: 2}} {
			r.name, r.generation = fmt.Sprint("n", r.node), 2+r.minute
			log += r.log()
		}
		sorted := strings.Join(slices.Sorted(strings.Lines(log)), "")
		tl := timeline.New(parseAll(t, []testincident.File{{Name: "all.log", Content: []byte(sorted)}}))
		if got := eventsOf(tl, "older-metadata", minutes); got != want {
			t.Errorf("with epoch %d after 5, the restores are at the minutes %q, want %q", epoch, got, want)
		}
	}
}

// N1 saw N2:3 die before the restore, and another process with that generation alive after it.
func TestNew_RepeatedGenerationIsNotASurvivor(t *testing.T) {
	const died = "2027-06-01T12:00:30.000001Z  INFO restate_node: N2:3 transitioned from Alive to Dead (gossip-age=11)\n"
	const alive = "2027-06-01T12:01:20.000001Z  INFO restate_node: N2:3 transitioned from Suspect(since 5s ago) to Alive (gossip-age=0)\n"
	n1 := run{node: 1, generation: 4, epoch: 5, name: "n1", host: "n1", fingerprint: 7}
	restored := n1
	restored.minute = 1
	n2 := run{node: 2, generation: 3, name: "n2", host: "n2", fingerprint: 7}
	untilKilled, _, _ := strings.Cut(n2.log(), "2027-06-01T12:00:50")
	n2.minute = 1
	tl := timeline.New(parseAll(t, []testincident.File{
		{Name: "n1.log", Content: []byte(strings.Join(slices.Sorted(strings.Lines(n1.log()+died+restored.log()+alive)), ""))},
		{Name: "n2.log", Content: []byte(untilKilled + n2.log())},
	}))
	if got := tl.Nodes[1].Downtimes[0].Cause; got != timeline.Crashed {
		t.Errorf("the first downtime of N2 has the cause %q, want %q", got, timeline.Crashed)
	}
}

// relationOf returns what tl says about the other clusters of the input.
func relationOf(tl *timeline.Timeline) string {
	isReplacement := func(i *timeline.Incident) bool { return i.Impact == timeline.ImpactOtherCluster }
	switch {
	case slices.ContainsFunc(tl.Incidents, isReplacement):
		return "replaced"
	case tl.SharesName:
		return "namesake"
	}
	return "unrelated"
}

func TestNewPerCluster_ReplacementInLogs_Decisions(t *testing.T) {
	old := run{node: 1, generation: 2, epoch: 2}
	for _, test := range []struct {
		name   string
		others []run
		want   string
	}{
		{"one file", []run{{minute: 1, node: 1, generation: 2, epoch: 2, fingerprint: 8}}, "replaced"},
		{"two files", []run{{minute: 1, node: 1, generation: 2, fingerprint: 8, file: "new"}}, "replaced"},
		{"the new cluster has a further node", []run{
			{minute: 1, node: 1, generation: 2, fingerprint: 8}, {minute: 1, node: 2, generation: 1, fingerprint: 8},
		}, "replaced"},
		{"the new cluster lacks a node",
			[]run{{node: 2, generation: 1}, {minute: 1, node: 1, generation: 2, fingerprint: 8}}, "namesake"},
		{"another address", []run{{minute: 1, node: 1, generation: 2, fingerprint: 8, host: "us"}}, "namesake"},
		{"another node name", []run{{minute: 1, node: 1, generation: 2, fingerprint: 8, name: "us"}}, "namesake"},
		{"at the same time", []run{{node: 1, generation: 2, fingerprint: 8, file: "us", minutes: 1}}, "namesake"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := lists.Map(timelinesOf(logsOf(t, append([]run{old}, test.others...)...)), relationOf)
			if diff := cmp.Diff([]string{test.want, test.want}, got); diff != "" {
				t.Errorf("the relations mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestNewPerCluster_ReplacementInPartialOrSkewedLogs_Decisions(t *testing.T) {
	old := run{node: 1, generation: 2, epoch: 2}
	startless := run{node: 1, epoch: 2, lacksStart: true}
	emptied := run{minute: 1, node: 1, generation: 2, epoch: 2, fingerprint: 8, isFounding: true}
	const replaced, namesakes = "other-cluster | other-cluster", "namesake | namesake"
	for _, test := range []struct {
		name string
		runs []run
		want string
	}{
		{"the old start is missing", []run{startless, emptied}, replaced},
		{"the old start is missing, and a peer goes on",
			[]run{startless, emptied, {node: 2, peer: 1, lacksStart: true, minutes: 2}}, namesakes},
		{"the start of a peer that goes on is missing",
			[]run{old, emptied, {node: 2, peer: 1, lacksStart: true, minutes: 2}}, namesakes},
		{"the start of an unrelated server is missing",
			[]run{{node: 1, epoch: 2, lacksStart: true, file: "us"}, emptied}, " | "},
		{"the log of a peer is missing", []run{{node: 1, generation: 2, peer: 2}, emptied}, namesakes},
		{"the log of a peer is missing in both clusters",
			[]run{{node: 1, generation: 2, peer: 2}, {minute: 1, node: 1, generation: 2, fingerprint: 8, peer: 2}}, replaced},
		{"the clock of a peer is a minute ahead",
			[]run{old, emptied, {minute: 1, node: 2, generation: 1}, {minute: 2, node: 2, generation: 1, fingerprint: 8}}, replaced},
		{"the clock of a peer is 5 minutes ahead",
			[]run{old, emptied, {minute: 5, node: 2, generation: 1}, {minute: 6, node: 2, generation: 1, fingerprint: 8}}, replaced},
		{"one node leaves a cluster that has replaced another", []run{
			old, emptied, {minute: 1, node: 2, generation: 1, fingerprint: 8}, {minute: 2, node: 1, generation: 2, fingerprint: 9},
		}, "other-cluster namesake | other-cluster namesake | namesake"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := claimsOf(timelinesOf(logsOf(t, test.runs...))); got != test.want {
				t.Errorf("the timelines claim %q, want %q", got, test.want)
			}
		})
	}
}

// claimsOf lists for each timeline its restores, its replacements, whether it ends in an ongoing
// outage although it was replaced, and whether it shares its name.
func claimsOf(timelines []*timeline.Timeline) string {
	return strings.Join(lists.Map(timelines, func(tl *timeline.Timeline) string {
		var claims []string
		for _, i := range tl.Incidents {
			isEndless := i.Ending == timeline.Ongoing && relationOf(tl) == "replaced" && tl != timelines[len(timelines)-1]
			if i.Impact != timeline.ImpactOutage || isEndless {
				claims = append(claims, string(i.Impact))
			}
		}
		return wording.JoinNonEmpty(" ", append(claims, wording.If(tl.SharesName, "namesake"))...)
	}), " | ")
}

// The logs alone prove the replacement, at 15:05:35 UTC. No way of naming the exports may change that.
func TestNewPerCluster_CapturesAgreeWithLogsOnOneReplacement(t *testing.T) {
	exports := readCaptures(t, testpath.Captures("history/restores/empty-volume.tar.zst/exports"))
	before, after := exports[0], exports[1]
	files := testincident.ReadFiles(t, testpath.Captures("history/restores/empty-volume.tar.zst"))
	log := string(files[1].Content) + string(files[0].Content) // n1.previous.log, and then n1.log
	for _, test := range []struct{ name, before, after, log string }{
		{"one day", "a-2027-01-04", "b-2027-01-04", log},
		{"one minute", "a-20270104T1505Z", "b-20270104T1505Z", log},
		{"local time", "prod-20270104-160531", "prod-20270104-160545", log},
		{"the log lacks the old fingerprint", "before", "after", strings.Replace(log, "My Node ID", "", 1)},
	} {
		t.Run(test.name, func(t *testing.T) {
			logs := parseAll(t, []testincident.File{{Name: "n1.log", Content: []byte(test.log)}})
			got := claimsOf(timelinesOf(logs, before.named(test.before), after.named(test.after)))
			if want := "other-cluster | other-cluster"; got != want {
				t.Errorf("the timelines claim %q, want %q", got, want)
			}
		})
	}
}

func TestNewPerCluster_UndatedCapturesAgreeWithLogsOnOneRestore(t *testing.T) {
	logs := parseAll(t, testincident.ReadFiles(t, testpath.Captures("history/restores/three-nodes.tar.zst")))
	exports := readCaptures(t, testpath.Captures("history/restores/three-nodes.tar.zst/exports"))
	before, after := exports[1], exports[2]
	if got, want := claimsOf(timelinesOf(logs, before.named("before"), after.named("after"))), "older-metadata"; got != want {
		t.Errorf("the timeline claims %q, want %q", got, want)
	}
}

func TestNewPerCluster_RestoreAndReplacementWarnOnce(t *testing.T) {
	old := timelinesOf(logsOf(t, run{node: 1, generation: 3}, run{minute: 1, node: 1, generation: 3},
		run{minute: 2, node: 1, generation: 2, fingerprint: 8}))[0]
	if got := strings.Count(old.Cause, "writes may be lost"); got != 1 {
		t.Errorf("the summary %q warns %d times of lost writes, want once", old.Cause, got)
	}
}

func TestNewPerCluster_OutageOfOldClusterIsNotOngoing(t *testing.T) {
	for _, test := range []struct {
		name  string
		other run
		want  string
	}{
		{"replaced", run{minute: 2, node: 1, generation: 2, fingerprint: 8}, "1 undecided"},
		{"may be replaced", run{minute: 2, node: 1, generation: 2, fingerprint: 8, host: "us"}, "1 undecided"},
		{"the other ran all the time", run{node: 1, generation: 2, fingerprint: 8, file: "us", minutes: 5}, "1 ongoing"},
	} {
		t.Run(test.name, func(t *testing.T) {
			timelines := timelinesOf(logsOf(t, run{minute: 1, node: 1, generation: 2, epoch: 2}, test.other))
			old := lists.FindFirst(timelines, func(tl *timeline.Timeline) bool { return len(tl.Partitions) > 0 })
			if got := periodsOf(old, "outage", minutes); got != test.want {
				t.Errorf("the outage is %q, want %q", got, test.want)
			}
		})
	}
}

func TestNewPerCluster_ReplacementInCaptures_Decisions(t *testing.T) {
	old := earlyRemoval(t)[lastTrimmed]
	sameNodes := withNodesValue(t, old, "cluster_fingerprint", "7")
	otherNodes := export(t, strings.ReplaceAll(sameNodes.nodes, "restate-", "us-"), old.logs)
	otherName := export(t, strings.Replace(sameNodes.nodes, `"prod"`, `"test"`, 1), old.logs)
	for _, test := range []struct {
		name     string
		captures series
		want     string
	}{
		{"a commit in each name", series{old.named("2027-06-01-9f3c1ab"), sameNodes.named("2027-06-02-b52d9e0")}, "replaced"},
		{"two folders", series{old.named("exports/2027-06-01"), sameNodes.named("full/2027-06-02")}, "replaced"},
		{"one series, other nodes", series{old.named("eu-2027-06-01"), otherNodes.named("eu-2027-06-02")}, "replaced"},
		{"only the name links them", series{old.named("eu-2027-06-01"), otherNodes.named("us-2027-06-02")}, "namesake"},
		{"the same day", series{old.named("eu-2027-06-01"), sameNodes.named("us-2027-06-01")}, "namesake"},
		{"an exact time on the day of the last export",
			series{old.named("eu-2027-06-01"), old.named("eu-2027-06-02"), sameNodes.named("full-20270602T130000Z")}, "replaced"},
		{"both are exported on one of the days", series{
			old.named("eu-2027-06-01"), old.named("eu-2027-06-02"), sameNodes.named("us-2027-06-02"), sameNodes.named("us-2027-06-03"),
		}, "namesake"},
		{"no dates", series{old.named("before"), sameNodes.named("after")}, "namesake"},
		{"the old one is seen again",
			series{old.named("eu-2027-06-01"), sameNodes.named("us-2027-06-02"), old.named("eu-2027-06-03")}, "namesake"},
		{"another cluster name", series{old.named("eu-2027-06-01"), otherName.named("us-2027-06-02")}, "unrelated"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := lists.Map(timelinesOf(nil, test.captures...), relationOf)
			if diff := cmp.Diff([]string{test.want, test.want}, got); diff != "" {
				t.Errorf("the relations mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// The client of this recording repeated its request to each partition after at most 0.9 s.
func TestNew_OutagesAroundARestoreMatchTheClient(t *testing.T) {
	const tolerance = 1500 * time.Millisecond
	content, err := os.ReadFile(testpath.Captures("history/restores/three-nodes.json"))
	if err != nil {
		t.Fatal(err)
	}
	var truth testincident.GroundTruth
	if err := json.Unmarshal(content, &truth); err != nil {
		t.Fatal(err)
	}
	tl := timeline.New(parseAll(t, testincident.ReadFiles(t, testpath.Captures("history/restores/three-nodes.tar.zst"))))
	if got, want := len(tl.Partitions), len(truth); got != want {
		t.Fatalf("the timeline has %d partitions, want %d", got, want)
	}
	for _, p := range tl.Partitions {
		seen := lists.Filter(truth[p.ID], func(o testincident.Outage) bool { return o.To.Sub(o.From) > tolerance })
		if len(p.Outages) != len(seen) {
			t.Fatalf("partition %d has the outages %v, want %v", p.ID, p.Outages, seen)
		}
		for i, told := range p.Outages {
			if told.AtLeast { // all nodes were killed, so the time since their last lines is unknown
				told.From = p.Unknown[0].From
			}
			if off := told.From.UTC().Sub(seen[i].From).Abs(); off > tolerance {
				t.Errorf("the start of outage %d of partition %d is off by %v", i, p.ID, off)
			}
			if off := told.To.UTC().Sub(seen[i].To).Abs(); off > tolerance {
				t.Errorf("the end of outage %d of partition %d is off by %v", i, p.ID, off)
			}
		}
	}
}

// A full capture read the logs, then an export saw N4 disabled and a new version of the logs, and then
// the full capture read the nodes, from which N4 had been removed.
func TestTimeline_CaptureAroundAnExportHidesNothing(t *testing.T) {
	exports := earlyRemoval(t)
	withLogs := func(nodes, logs int) capture { return export(t, exports[nodes].nodes, exports[logs].logs) }
	full := withLogs(lastRemoved, 0).named("full")
	full.Capture.Origin.CapturedAt = time.Date(2027, 6, 1, 12, 1, 0, 0, time.UTC)
	full.Capture.Origin.FinishedAt = time.Date(2027, 6, 1, 12, 3, 0, 0, time.UTC)
	others := series{
		withLogs(lastReadOnly, 0).named("prod-20270601T120000Z"), exports[lastDisabled].named("prod-20270601T120200Z"),
		withLogs(lastRemoved, lastDisabled).named("prod-20270601T120400Z"),
	}
	tl := timelinesOf(nil, append(others, full)...)[0]
	answers{"storage-state-changed": "0-2", "removed": "2-3", "new-segment": "0-2", "older-metadata": ""}.assert(t, tl, minutes)
}
