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

	"restate-lint/analyze/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

const incidents = "../../snapshots/testdata/incidents/"

func truthOf(t *testing.T, incident string) (truth testincident.Truth) {
	t.Helper()
	content, err := os.ReadFile(incidents + incident + "/truth.json")
	if err == nil {
		err = json.Unmarshal(content, &truth)
	}
	if err != nil {
		t.Fatal(err)
	}
	return truth
}

func logsOf(t *testing.T, incident string) [][]*serverlog.Log {
	t.Helper()
	return testincident.Logs(t, incidents+incident+"/logs.tar.gz")
}

// eachIncident runs a test with each incident of which it is known when partitions answered.
func eachIncident(t *testing.T, test func(t *testing.T, incident string)) {
	t.Helper()
	all, err := filepath.Glob(incidents + "*/truth.json")
	if err != nil || len(all) < 2 {
		t.Fatalf("%d incidents: %v", len(all), err)
	}
	for _, truth := range all {
		incident := filepath.Base(filepath.Dir(truth))
		t.Run(incident, func(t *testing.T) { test(t, incident) })
	}
}

// mustFind is the shortest silence that a timeline has to find. Incidents end with the release.
func mustFind(incident string) time.Duration {
	return testincident.MustFind(incident[strings.LastIndexByte(incident, '-')+1:])
}

func TestSilencesAreThoseThatClientsSaw(t *testing.T) {
	eachIncident(t, func(t *testing.T, incident string) {
		truthOf(t, incident).Compare(t, logsOf(t, incident), mustFind(incident))
	})
}

// Servers up to 1.7.2 do not say who leads a partition. Logs of newer ones without these messages are like theirs.
func TestSilencesAreFoundWithoutLeaders(t *testing.T) {
	eachIncident(t, func(t *testing.T, incident string) {
		files := logsOf(t, incident)
		for _, log := range slices.Concat(files...) {
			log.Messages = slices.DeleteFunc(log.Messages, func(m serverlog.Message) bool {
				return m.Kind == serverlog.Led || m.Kind == serverlog.Conceded
			})
		}
		truthOf(t, incident).Compare(t, files, mustFind(incident))
	})
}

// stamp is when a message was written. Later ones have larger texts.
var stamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT[0-9:.]+Z`)

// People cut logs at some line, or all of them at some time.
func TestNoSilenceIsInventedInCutLogs(t *testing.T) {
	eachIncident(t, func(t *testing.T, incident string) {
		truth, files := truthOf(t, incident), testincident.Files(t, incidents+incident+"/logs.tar.gz")
		var lines [][]string
		for _, f := range files {
			lines = append(lines, slices.Collect(strings.Lines(string(f.Content))))
		}
		rapid.Check(t, func(r *rapid.T) {
			since := ""
			if rapid.Bool().Draw(r, "by time") {
				since = stamp.FindString(rapid.SampledFrom(slices.Concat(lines...)).Draw(r, "since"))
			}
			until := "" // when they were collected
			if rapid.Bool().Draw(r, "early") {
				until = stamp.FindString(rapid.SampledFrom(slices.Concat(lines...)).Draw(r, "until"))
			}
			var logs []*serverlog.Log
			for i, f := range files {
				first, end := 0, len(lines[i])
				if since == "" {
					first = rapid.IntRange(0, len(lines[i])-1).Draw(r, f.Name)
				}
				for last := ""; until != "" && end > first+1 && (last == "" || last > until); end-- {
					last = stamp.FindString(lines[i][end-1])
				}
				for first < end && stamp.FindString(lines[i][first]) < since {
					first++
				}
				if until != "" && stamp.FindString(strings.Join(lines[i][first:end], "")) > until {
					continue // it was empty then
				}
				f.Content = []byte(strings.Join(lines[i][first:end], ""))
				logs = append(logs, f.Read(t)...)
			}
			got := timeline.New(logs)
			got.Holes = append(got.Holes, "what was cut")
			for k := range got.Partitions { // a change of leaders looks longer if not all that was written about it is there
				got.Partitions[k].Silent = slices.DeleteFunc(got.Partitions[k].Silent, func(s timeline.Interval) bool {
					return s.To != 0 && (s.To-s.From < timeline.Time(3*time.Second) || until != "" && s.To > got.To-timeline.Time(30*time.Second))
				})
			}
			truth.Check(r, got, false, mustFind(incident))
		})
	})
}

// A log that ends while its node runs hides what the node led.
func TestALogThatEndsEarlyIsNamed(t *testing.T) {
	files := testincident.Files(t, incidents+"orders/logs.tar.gz")
	var logs []*serverlog.Log
	for _, f := range files {
		if strings.HasSuffix(f.Name, "n1.log") {
			end := bytes.Index(f.Content, []byte("2026-12-22T07:21"))
			f.Content = f.Content[:bytes.LastIndexByte(f.Content[:end], '\n')+1]
		}
		logs = append(logs, f.Read(t)...)
	}
	got := timeline.New(logs)
	truthOf(t, "orders").Check(t, got, false, mustFind("orders"))
	if len(got.Holes) != 1 || !strings.Contains(got.Holes[0], "A log ends early") || !strings.Contains(got.Holes[0], "n1") {
		t.Errorf("%q", got.Holes)
	}
}

// header is the first line of a message in the format pretty.
var header = regexp.MustCompile(`^(?:\x1b\[[0-9;]*m)*\d{4}-\d\d-\d\dT\S+ (?:\x1b\[[0-9;]*m)*(WARN|ERROR)?`)

// A server may write standard error elsewhere, and rotate its log at any line.
func TestSilencesAreFoundInSeveralFilesOfOneServer(t *testing.T) {
	tree := archives.NewTree(os.DirFS(incidents+"orders"), new(archives.Cache))
	content, err := fs.ReadFile(tree, "logs.tar.gz/n1.log")
	if err != nil {
		t.Fatal(err)
	}
	var apart [2]strings.Builder
	var starts []int // of messages
	to, at := 0, 0
	for line := range strings.Lines(string(content)) {
		if match := header.FindStringSubmatch(line); match != nil {
			to = min(len(match[1]), 1)
			starts = append(starts, at)
		}
		apart[to].WriteString(line)
		at += len(line)
	}
	others := slices.Concat(logsOf(t, "orders")[1:]...)
	check := func(t *testing.T, complete bool, parts map[string]string) {
		logs := slices.Clone(others)
		for _, name := range slices.Sorted(maps.Keys(parts)) {
			read, err := serverlog.Read(text.FromBytes(name, []byte(parts[name])))
			if err != nil {
				t.Fatal(err)
			}
			logs = append(logs, read...)
		}
		truthOf(t, "orders").Check(t, timeline.New(logs), complete, mustFind("orders"))
	}
	t.Run("both streams", func(t *testing.T) {
		check(t, true, map[string]string{"n1.out": apart[0].String(), "n1.err": apart[1].String()})
	})
	t.Run("standard error alone", func(t *testing.T) { check(t, false, map[string]string{"n1.err": apart[1].String()}) })
	t.Run("standard output alone", func(t *testing.T) { check(t, false, map[string]string{"n1.out": apart[0].String()}) })
	rapid.Check(t, func(r *rapid.T) {
		cut := rapid.SampledFrom(starts).Draw(r, "cut")
		check(t, true, map[string]string{"n1.log.1": string(content[:cut]), "n1.log": string(content[cut:])})
	})
}

// Some tools cut times off. What lasts long enough is still told.
func TestTimesInWholeSecondsAreSaid(t *testing.T) {
	var logs []*serverlog.Log
	for _, f := range testincident.Files(t, incidents+"orders/logs.tar.gz") {
		f.Content = regexp.MustCompile(`(T[0-9:]+)\.\d+Z`).ReplaceAll(f.Content, []byte("${1}Z"))
		logs = append(logs, f.Read(t)...)
	}
	got := timeline.New(logs)
	if !strings.HasPrefix(got.Headline, "No partition answered from 07:22:2") || !strings.Contains(strings.Join(got.Holes, " "), "whole seconds") {
		t.Errorf("%s %q", got.Headline, got.Holes)
	}
}
