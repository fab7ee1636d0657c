package laws_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverlog"
)

const (
	// cutCount is the number of moments at which each set of logs is cut.
	cutCount = 12
	// quietTime is how long before the end of the logs an outage must have ended to count as over.
	quietTime = 10 * serverlog.Second
	// slack is by how much later lines may move the beginning or the end of an outage.
	slack = 2 * serverlog.Second
)

func TestTimeline_LongerLogsStillTellEndedOutages(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	tree := archives.NewFS(os.DirFS(testpath.Captures("")))
	isLog := func(name string) bool { return path.Ext(strings.TrimSuffix(name, ".gz")) == ".log" }
	names := lists.Filter(filesBelow(t, tree, "."), isLog)
	// A known limit: here failed campaigns use up several leader epochs, which looks like missing
	// lines. Once the next leader is logged, the failed appends before it count only as unknown.
	names = slices.DeleteFunc(names, func(name string) bool {
		return strings.HasPrefix(name, "history/outages/role-dropped-then-all-restarted")
	})
	sets := sweep.Every(8, lists.GroupBy(names, path.Dir))
	followed := 0
	for _, set := range sets {
		logs := lists.Map(set, func(name string) datedLog { return readLog(t, tree, name) })
		t.Run(path.Dir(set[0]), func(t *testing.T) { followed += followOutages(t, logs) })
	}
	t.Logf("followed %d outages in %d sets of logs", followed, len(sets))
	if followed < 200 {
		t.Errorf("the law applies to %d outages, want at least 200", followed)
	}
}

// followOutages fails the test if an outage that had ended at one cut of logs is missing or shorter
// at the next. It returns the number of such comparisons.
func followOutages(t *testing.T, logs []datedLog) (followed int) {
	t.Helper()
	var earlier *timeline.Timeline
	for _, cut := range cutsOf(logs) {
		later := timelineUntil(t, logs, cut)
		if earlier != nil && !correctsClock(later) {
			for _, partition := range earlier.Partitions {
				for _, outage := range partition.Outages {
					if outage.To > earlier.To-quietTime || outage.To-outage.From <= slack {
						continue
					}
					followed++
					if !tells(later, partition, outage) {
						t.Errorf("partition %d was unavailable from %s to %s by the logs until %s, but not by those until %s",
							partition.ID, later.FormatTime(outage.From), later.FormatTime(outage.To),
							later.FormatTime(earlier.To), later.FormatTime(later.To))
					}
				}
			}
		}
		earlier = later
	}
	return followed
}

// correctsClock reports whether the timeline says that it corrected the timestamps of a node.
func correctsClock(told *timeline.Timeline) bool {
	return slices.ContainsFunc(told.Events, func(e timeline.Event) bool {
		return e.Kind == "clock-skew" && strings.Contains(e.Title, "corrected")
	})
}

// tells reports whether told has an outage of partition that covers outage.
func tells(told *timeline.Timeline, partition timeline.Partition, outage timeline.Interval) bool {
	covers := func(other timeline.Interval) bool {
		return other.From <= outage.From+slack && other.To >= outage.To-slack
	}
	return slices.ContainsFunc(told.Partitions, func(p timeline.Partition) bool {
		return p.ID == partition.ID && slices.ContainsFunc(p.Outages, covers)
	})
}

// A datedLog is a server log, with the places at which it can be cut.
type datedLog struct {
	testincident.File
	// times are the ascending times of the messages, and offsets are where their lines begin.
	times   []time.Time
	offsets []int
}

// timePattern matches the beginning of a message in any format of the server, and captures its time.
var timePattern = regexp.MustCompile(`^(?:\x1b\[\d+m|\{"timestamp":")?(\d{4}-\d\d-\d\dT[\d:.]+Z)`)

func readLog(t *testing.T, tree fs.FS, name string) datedLog {
	t.Helper()
	content, err := fs.ReadFile(tree, name)
	if err != nil {
		t.Fatal(err)
	}
	if compressed, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
		if content, err = io.ReadAll(compressed); err != nil {
			t.Fatal(err)
		}
	}
	log := datedLog{File: testincident.File{Name: name, Content: content}}
	offset := 0
	for line := range bytes.Lines(content) {
		if match := timePattern.FindSubmatch(line[:min(len(line), 50)]); match != nil {
			at, err := time.Parse(time.RFC3339, string(match[1]))
			if err == nil && (len(log.times) == 0 || at.After(log.times[len(log.times)-1])) {
				log.times, log.offsets = append(log.times, at), append(log.offsets, offset)
			}
		}
		offset += len(line)
	}
	return log
}

// cutsOf returns up to cutCount ascending times, evenly spread over the seconds in which logs have
// messages. The last follows all messages.
func cutsOf(logs []datedLog) (cuts []time.Time) {
	var seconds []int64
	for _, log := range logs {
		seconds = append(seconds, lists.Map(log.times, time.Time.Unix)...)
	}
	seconds = lists.SortedUnion(seconds)
	for i := 1; i <= cutCount && len(seconds) > 0; i++ {
		cuts = append(cuts, time.Unix(seconds[(len(seconds)-1)*i/cutCount]+1, 0))
	}
	return slices.Compact(cuts)
}

// timelineUntil returns the timeline of the messages before cut.
func timelineUntil(t *testing.T, logs []datedLog, cut time.Time) *timeline.Timeline {
	t.Helper()
	var parsed []*serverlog.Log
	for _, log := range logs {
		kept, _ := slices.BinarySearchFunc(log.times, cut, time.Time.Compare)
		if kept == 0 {
			continue
		}
		if kept < len(log.offsets) {
			log.Content = log.Content[:log.offsets[kept]]
		}
		parsed = append(parsed, log.Parse(t)...)
	}
	return timeline.New(parsed)
}

// filesBelow returns the names of all files below dir, in lexical order.
func filesBelow(t *testing.T, tree fs.FS, dir string) (names []string) {
	t.Helper()
	err := fs.WalkDir(tree, dir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
