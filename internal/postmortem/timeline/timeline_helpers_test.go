package timeline_test

import (
	"cmp"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A capture is a real capture that was checked once, and can stand in many series. Without a Result,
// it is unreadable.
type capture struct {
	*diagnosis.Result
	name string
	// nodes and logs are the texts of the two documents of an export.
	nodes, logs string
	// isRetimed is true if a full capture takes its time from its name.
	isRetimed bool
}

func checked(content *evidence.Capture) *diagnosis.Result {
	return diagnosis.Check(content, rules.All(), analyze.Options{})
}

// readCaptures returns the captures in a directory or an archive, sorted by name.
func readCaptures(t *testing.T, dir string) (captures []capture) {
	t.Helper()
	found, err := load.Find(dir + "/...")
	if err != nil {
		t.Fatal(err)
	}
	for _, input := range found {
		content, err := load.Read(input)
		if err != nil {
			t.Fatal(err)
		}
		nodes, _ := fs.ReadFile(input.FS, "nodes_config.json") // a full capture has them elsewhere
		logs, _ := fs.ReadFile(input.FS, "bifrost_config.json")
		captures = append(captures,
			capture{checked(content), path.Base(input.Name), string(nodes), string(logs), false})
	}
	return captures
}

// export returns the capture of the two documents. logs may be empty.
func export(t *testing.T, nodes, logs string) capture {
	t.Helper()
	files := []txtar.File{{Name: "nodes_config.json", Data: []byte(nodes)}}
	if logs != "" {
		files = append(files, txtar.File{Name: "bifrost_config.json", Data: []byte(logs)})
	}
	content := testcapture.ReadArchive(t, "prod", &txtar.Archive{Files: files})
	return capture{Result: checked(content), nodes: nodes, logs: logs}
}

func (c capture) named(name string) capture {
	c.name = name
	return c
}

// checkWith returns a Series.Check that takes each result from resultOf.
func checkWith(resultOf func(name string) *analyze.Result) func([]string) iter.Seq[timeline.Checked] {
	return func(names []string) iter.Seq[timeline.Checked] {
		return func(yield func(timeline.Checked) bool) {
			for _, name := range names {
				if !yield(timeline.Checked{Name: name, Result: resultOf(name)}) {
					return
				}
			}
		}
	}
}

// timelinesOf returns the timelines of the inputs. Equal neighbours are passed as repeats.
func timelinesOf(logs []*serverlog.Log, captures ...capture) []*timeline.Timeline {
	results := make(map[string]*analyze.Result)
	series := timeline.Series{Check: checkWith(func(name string) *analyze.Result { return results[name] })}
	series.PathOf = func(name string) string { return name }
	for i, c := range captures {
		switch {
		case c.Result == nil:
			series.Samples = append(series.Samples, timeline.UnreadableSample(c.name, "it is empty"))
		case i > 0 && c.Result == captures[i-1].Result && c.nodes != "":
			series.Samples = append(series.Samples, series.Samples[i-1].Repeat(c.name))
		default:
			content, result := *c.Capture, c.Result.Result
			content.Snapshot = new(*content.Snapshot)
			content.Name = text.Untrusted(c.name)
			if c.isRetimed {
				content.Origin.CapturedAt, content.Origin.FinishedAt = time.Time{}, time.Time{}
			}
			result.Name, result.Snapshot = content.Name, content.Snapshot
			results[c.name] = &result
			series.Samples = append(series.Samples, timeline.NewSample(&content))
		}
	}
	return timeline.NewPerCluster(logs, series)
}

// everyMinute returns the first timeline of captures that were taken at the minutes 0, 1, 2, … of an
// hour, long after each modified_at.
func everyMinute(captures ...capture) *timeline.Timeline {
	retimed := make([]capture, len(captures))
	for i, c := range captures {
		retimed[i] = c.named(fmt.Sprintf("prod-20270601T12%02d00Z", i))
		retimed[i].isRetimed = true
	}
	return timelinesOf(nil, retimed...)[0]
}

// Layouts for formatWindow.
const minutes, seconds = "4", "04:05"

// formatWindow returns "1-2", "-2" without a lower bound, or "2" for an exact time.
func formatWindow(w timeline.Window, layout string) string {
	format := func(at timeline.Time) string {
		if at == 0 {
			return ""
		}
		return at.UTC().Format(layout)
	}
	if w.Earliest == w.Latest {
		return format(w.Latest)
	}
	return format(w.Earliest) + "-" + format(w.Latest)
}

// formatPeriod returns when p began, its ending, and when it ended, as in "0-1 trimmed 2-3".
func formatPeriod(p timeline.Period, layout string) string {
	return strings.TrimSpace(fmt.Sprint(formatWindow(p.Began, layout), " ", p.Ending, " ",
		formatWindow(p.Ended, layout)))
}

// periodsOf lists the incidents with an impact, or the errors of a rule or with a fingerprint.
func periodsOf(tl *timeline.Timeline, subject, layout string) string {
	var periods []string
	for _, incident := range tl.Incidents {
		if string(incident.Impact) == subject {
			periods = append(periods, formatPeriod(incident.Period, layout))
		}
	}
	for _, period := range tl.Errors {
		if period.Rule == subject || period.Fingerprint == subject {
			periods = append(periods, formatPeriod(period.Period, layout))
		}
	}
	return strings.Join(periods, ", ")
}

// eventsOf lists the times of the events of the captures that have a kind.
func eventsOf(tl *timeline.Timeline, kind, layout string) string {
	var times []string
	for _, e := range tl.MetadataChanges {
		if e.Kind == kind {
			times = append(times, formatWindow(e.Window, layout))
		}
	}
	return strings.Join(times, ", ")
}

// readCommands returns when each step of a recorded incident began and ended.
func readCommands(t *testing.T, incident string) map[string]timeline.Window {
	t.Helper()
	table, err := os.ReadFile(testpath.Captures("history/" + incident + ".tsv"))
	if err != nil {
		t.Fatal(err)
	}
	commands := make(map[string]timeline.Window)
	for line := range strings.Lines(string(table)) {
		if fields := strings.Split(line, "\t"); len(fields) == 4 {
			start, startErr := time.Parse(time.RFC3339, fields[1])
			end, endErr := time.Parse(time.RFC3339, fields[2])
			if err := cmp.Or(startErr, endErr); err != nil {
				t.Fatal(err)
			}
			commands[fields[0]] = timeline.Window{
				Earliest: timeline.Time(start.UnixNano()), Latest: timeline.Time(end.UnixNano()),
			}
		}
	}
	return commands
}

// allows reports whether w allows a time within truth. Times are printed in whole seconds.
func allows(w, truth timeline.Window) bool {
	endsTooEarly := w.Latest != 0 && w.Latest < truth.Earliest-serverlog.Second
	return truth.Latest != 0 && !endsTooEarly && w.Earliest <= truth.Latest+serverlog.Second
}
