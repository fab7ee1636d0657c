package timeline_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"restate-lint/internal/postmortem/timeline"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

var incidentsDir = testpath.Captures("server-logs/incidents/")

func readGroundTruth(t *testing.T, incident string) (truth testincident.GroundTruth) {
	t.Helper()
	content, err := os.ReadFile(incidentsDir + incident + "/truth.json")
	if err == nil {
		err = json.Unmarshal(content, &truth)
	}
	if err != nil {
		t.Fatal(err)
	}
	return truth
}

func parseIncidentLogs(t *testing.T, incident string) [][]*serverlog.Log {
	t.Helper()
	return testincident.ParseLogs(t, incidentsDir+incident+"/logs.tar.gz")
}

// forEachIncident runs test as a subtest for each recorded incident that has a ground truth.
func forEachIncident(t *testing.T, test func(t *testing.T, incident string)) {
	t.Helper()
	all, err := filepath.Glob(incidentsDir + "*/truth.json")
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 2 {
		t.Fatalf("found %d incidents in %s, want at least 2", len(all), incidentsDir)
	}
	for _, truth := range all {
		incident := filepath.Base(filepath.Dir(truth))
		t.Run(incident, func(t *testing.T) { test(t, incident) })
	}
}

// onlyCaveat returns the caveat of tl, and ends the test unless there is exactly one.
func onlyCaveat(t *testing.T, tl *timeline.Timeline) string {
	t.Helper()
	if len(tl.Caveats) != 1 {
		t.Fatalf("Caveats = %q, want exactly one", tl.Caveats)
	}
	return tl.Caveats[0]
}

// minDetectableOutage returns the shortest outage that a timeline must find in an incident. The
// release is the suffix of the incident's name.
func minDetectableOutage(incident string) time.Duration {
	return testincident.MinDetectableOutage(incident[strings.LastIndexByte(incident, '-')+1:])
}

func TestNew_OutagesMatchGroundTruth(t *testing.T) {
	forEachIncident(t, func(t *testing.T, incident string) {
		readGroundTruth(t, incident).CheckLeaveOneOut(t, parseIncidentLogs(t, incident), minDetectableOutage(incident))
	})
}

// Only the failed appends of the isolated n1 show that it led partitions 1 and 3.
func TestNew_InfersIsolatedLeader(t *testing.T) {
	const incident = "slow-failover-1.6.2"
	at := func(milliseconds time.Duration) time.Time {
		return time.Date(2026, 12, 26, 17, 30, 0, 0, time.UTC).Add(milliseconds * time.Millisecond)
	}
	testincident.GroundTruth{
		0: {{From: at(41_821), To: at(44_041)}},
		1: {{From: at(16_530), To: at(32_277)}},
		3: {{From: at(16_533), To: at(32_253)}},
	}.CheckLeaveOneOut(t, parseIncidentLogs(t, incident), minDetectableOutage(incident))
}

// Releases up to 1.7.2 do not log partition leaders. Removing those messages from newer logs
// simulates such a release.
func TestNew_FindsOutagesWithoutLeaderMessages(t *testing.T) {
	forEachIncident(t, func(t *testing.T, incident string) {
		files := parseIncidentLogs(t, incident)
		for _, log := range slices.Concat(files...) {
			log.Messages = slices.DeleteFunc(log.Messages, func(m serverlog.Message) bool {
				return m.Kind == serverlog.BecameLeader || m.Kind == serverlog.LeadershipConceded
			})
		}
		readGroundTruth(t, incident).CheckLeaveOneOut(t, files, minDetectableOutage(incident))
	})
}

// timestampPattern matches the timestamp of a message. Timestamps sort chronologically as strings.
var timestampPattern = regexp.MustCompile(`\d{4}-\d\d-\d\dT[0-9:.]+Z`)

// Restate 1.7.2 does not log leaders. In these logs, n2 hands over partition 0 and shuts down just
// afterwards, and nothing shows the next leader.
func TestNew_InventsNoOutageAfterUnloggedHandover(t *testing.T) {
	const incident, until = "second-move-1.7.2", "2026-12-26T06:30:25.75"
	var logs []*serverlog.Log
	for _, f := range testincident.ReadFiles(t, incidentsDir+incident+"/logs.tar.gz") {
		lines := slices.Collect(strings.Lines(string(f.Content)))
		isLater := func(line string) bool { return timestampPattern.FindString(line) > until }
		if end := slices.IndexFunc(lines, isLater); end >= 0 {
			f.Content = []byte(strings.Join(lines[:end], ""))
		}
		logs = append(logs, f.Parse(t)...)
	}
	diff := readGroundTruth(t, incident).Diff(timeline.New(logs), false, minDetectableOutage(incident))
	if len(diff.Invented) > 0 {
		t.Errorf("invented outages = %q, want none", diff.Invented)
	}
}

// Operators truncate each log at some line, or all logs at the same time.
func TestNew_InventsNoOutageInTruncatedLogs(t *testing.T) {
	t.Parallel()
	forEachIncident(t, func(t *testing.T, incident string) {
		truth, files := readGroundTruth(t, incident), testincident.ReadFiles(t, incidentsDir+incident+"/logs.tar.gz")
		var lines [][]string
		for _, f := range files {
			lines = append(lines, slices.Collect(strings.Lines(string(f.Content))))
		}
		allLines := slices.Concat(lines...)
		timestamps := make(map[string]string) // by line
		for _, line := range allLines {
			timestamps[line] = timestampPattern.FindString(line)
		}
		property.Check(t, func(r *rapid.T) {
			since := ""
			if rapid.Bool().Draw(r, "by time") {
				since = timestampPattern.FindString(rapid.SampledFrom(allLines).Draw(r, "since"))
			}
			until := "" // when the logs were collected
			if rapid.Bool().Draw(r, "early") {
				until = timestampPattern.FindString(rapid.SampledFrom(allLines).Draw(r, "until"))
			}
			var logs []*serverlog.Log
			for i, f := range files {
				first, end := 0, len(lines[i])
				if since == "" {
					first = rapid.IntRange(0, len(lines[i])-1).Draw(r, f.Name)
				}
				for last := ""; until != "" && end > first+1 && (last == "" || last > until); end-- {
					last = timestamps[lines[i][end-1]]
				}
				for first < end && timestamps[lines[i][first]] < since {
					first++
				}
				if until != "" && timestampPattern.FindString(strings.Join(lines[i][first:end], "")) > until {
					continue // the log was still empty at that time
				}
				f.Content = []byte(strings.Join(lines[i][first:end], ""))
				logs = append(logs, f.Parse(t)...)
			}
			got := timeline.New(logs)
			got.Caveats = append(got.Caveats, "the logs were truncated")
			// a leader change appears longer if some of its messages are missing
			for k := range got.Partitions {
				got.Partitions[k].Outages = slices.DeleteFunc(got.Partitions[k].Outages, func(s timeline.Interval) bool {
					return s.To != 0 &&
						(s.To-s.From < timeline.Time(3*time.Second) || until != "" && s.To > got.To-timeline.Time(30*time.Second))
				})
			}
			truth.Check(r, got, false, minDetectableOutage(incident))
		})
	})
}

// A log that ends while its node is running hides which partitions the node led.
func TestNew_ReportsLogThatEndsEarly(t *testing.T) {
	files := testincident.ReadFiles(t, incidentsDir+"orders/logs.tar.gz")
	var logs []*serverlog.Log
	for _, f := range files {
		if strings.HasSuffix(f.Name, "n1.log") {
			end := bytes.Index(f.Content, []byte("2026-12-22T07:21"))
			f.Content = f.Content[:bytes.LastIndexByte(f.Content[:end], '\n')+1]
		}
		logs = append(logs, f.Parse(t)...)
	}
	got := timeline.New(logs)
	readGroundTruth(t, "orders").Check(t, got, false, minDetectableOutage("orders"))
	caveat := onlyCaveat(t, got)
	for _, want := range []string{"A server log ends early", "n1"} {
		if !strings.Contains(caveat, want) {
			t.Errorf("the caveat is %q, want %q in it", caveat, want)
		}
	}
}

// prettyHeaderPattern matches the first line of a message in the "pretty" log format.
var prettyHeaderPattern = regexp.MustCompile(`^(?:\x1b\[[0-9;]*m)*\d{4}-\d\d-\d\dT\S+ (?:\x1b\[[0-9;]*m)*(WARN|ERROR)?`)

// A server may write standard error to a separate file, and may rotate its log at any message.
func TestNew_MergesFilesOfOneServer(t *testing.T) {
	tree := archives.NewFS(os.DirFS(incidentsDir + "orders"))
	content, err := fs.ReadFile(tree, "logs.tar.gz/n1.log")
	if err != nil {
		t.Fatal(err)
	}
	var apart [2]strings.Builder
	var starts []int // byte offsets of the messages
	to, at := 0, 0
	for line := range strings.Lines(string(content)) {
		if match := prettyHeaderPattern.FindStringSubmatch(line); match != nil {
			to = min(len(match[1]), 1)
			starts = append(starts, at)
		}
		apart[to].WriteString(line)
		at += len(line)
	}
	others := slices.Concat(parseIncidentLogs(t, "orders")[1:]...)
	truth := readGroundTruth(t, "orders")
	check := func(t rapid.TB, complete bool, parts map[string]string) {
		logs := slices.Clone(others)
		for _, name := range slices.Sorted(maps.Keys(parts)) {
			read, err := serverlog.Read(text.FromBytes(name, []byte(parts[name])))
			if err != nil {
				t.Fatal(err)
			}
			logs = append(logs, read...)
		}
		truth.Check(t, timeline.New(logs), complete, minDetectableOutage("orders"))
	}
	t.Run("both streams", func(t *testing.T) {
		check(t, true, map[string]string{"n1.out": apart[0].String(), "n1.err": apart[1].String()})
	})
	t.Run("standard error alone", func(t *testing.T) { check(t, false, map[string]string{"n1.err": apart[1].String()}) })
	t.Run("standard output alone", func(t *testing.T) { check(t, false, map[string]string{"n1.out": apart[0].String()}) })
	property.Check(t, func(r *rapid.T) {
		cut := rapid.SampledFrom(starts).Draw(r, "cut")
		check(r, true, map[string]string{"n1.log.1": string(content[:cut]), "n1.log": string(content[cut:])})
	})
}

// Some collectors truncate timestamps to seconds. Long outages must still be reported, with a
// caveat.
func TestNew_ReportsWholeSecondTimestamps(t *testing.T) {
	var logs []*serverlog.Log
	for _, f := range testincident.ReadFiles(t, incidentsDir+"orders/logs.tar.gz") {
		f.Content = regexp.MustCompile(`(T[0-9:]+)\.\d+Z`).ReplaceAll(f.Content, []byte("${1}Z"))
		logs = append(logs, f.Parse(t)...)
	}
	got := timeline.New(logs)
	const want = "All partitions were unavailable, some for at least 73 s, starting at 07:22:2"
	if !strings.HasPrefix(got.Headline, want) {
		t.Errorf("Headline = %q, want it to begin with %q", got.Headline, want)
	}
	if want := "whole seconds"; !strings.Contains(strings.Join(got.Caveats, " "), want) {
		t.Errorf("Caveats = %q, want one with %q", got.Caveats, want)
	}
}
