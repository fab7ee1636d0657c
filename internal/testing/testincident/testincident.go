// Package testincident compares timelines with what clients saw. It is for tests only.
package testincident

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"testing"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// A Truth is when partitions did not answer for more than Shortest.
type Truth map[cluster.PartitionID][]Silence

// A Silence lasts from the last answer before it to the first one behind it.
type Silence struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

const (
	// Shortest is the shortest silence that a truth has. A short one may seem longer in the logs.
	Shortest = 300 * time.Millisecond
	// early and late bound how far off a silence may begin and end; attempt is for logs that wait for their next attempt.
	early   = 500 * time.Millisecond
	late    = time.Second
	attempt = 4 * time.Second
	// Roughly is for mustFind where no log names a leader, and replicas may take long to read their logs. A silence seems to end that much too early
	// then: with Restate 1.6.2, a follower that gave the log its new segment was ready 2 s before the leader.
	Roughly = 3 * time.Second
)

// MustFind is the shortest silence that the logs of a release have to show. Up to 1.7.2 requests waited up to 2.2 s in trials where a leader was
// replaced at once, and no message tells of that.
func MustFind(release string) time.Duration {
	if release == "1.6.2" || release == "1.7.2" {
		return 2500 * time.Millisecond
	}
	return 1500 * time.Millisecond
}

// A File is a log as it was written.
type File struct {
	Name    string
	Content []byte
}

// Read reads the log.
func (f File) Read(t testing.TB) []*serverlog.Log {
	t.Helper()
	logs, err := serverlog.Read(text.FromBytes(f.Name, f.Content))
	if err != nil {
		t.Fatal(err)
	}
	return logs
}

// Files are the logs of an incident, from a directory or an archive.
func Files(t testing.TB, name string) (files []File) {
	t.Helper()
	tree := archives.NewTree(os.DirFS(path.Dir(name)), new(archives.Cache))
	err := fs.WalkDir(tree, path.Base(name), func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) != ".log" {
			return err
		}
		content, err := fs.ReadFile(tree, name)
		files = append(files, File{name, content})
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("%d logs: %v", len(files), err)
	}
	return files
}

// Logs reads the logs of an incident. Each file stands by itself.
func Logs(t testing.TB, name string) (files [][]*serverlog.Log) {
	t.Helper()
	for _, f := range Files(t, name) {
		files = append(files, f.Read(t))
	}
	return files
}

// Compare judges by all logs, and by all but each one. Then silences may be missing, and be shorter than they were, but none may be made up. Those that last
// as long as mustFind have to be found.
func (truth Truth) Compare(t *testing.T, files [][]*serverlog.Log, mustFind time.Duration) {
	t.Helper()
	for without := -1; without < len(files); without++ {
		var logs []*serverlog.Log
		for i, read := range files {
			if i != without {
				logs = append(logs, read...)
			}
		}
		t.Run(fmt.Sprintf("without %d", without), func(t *testing.T) { truth.Check(t, timeline.New(logs), without < 0, mustFind) })
	}
}

// Check finds each silence of a timeline in the truth, and the other way round if the logs are complete. Else the timeline has to say what may be
// missing.
func (truth Truth) Check(t interface {
	Helper()
	Errorf(format string, arguments ...any)
}, got *timeline.Timeline, complete bool, mustFind time.Duration) {
	t.Helper()
	found := make(map[Silence]bool)
	for _, p := range got.Partitions {
		for _, silent := range p.Silent {
			known, lasts := false, silent.To == 0
			if lasts { // each log ends at another moment
				silent.To = max(silent.From, got.To-timeline.Time(10*time.Second))
			}
			for _, real := range truth[p.ID] {
				from, to := silent.From.UTC().Sub(real.From), silent.To.UTC().Sub(real.To)
				if from < -early || to > late || silent.From.UTC().After(real.To) {
					continue
				}
				known = true
				most := late
				if silent.AtLeast {
					most = attempt
				} else if mustFind == Roughly {
					most = Roughly
				}
				if complete && !lasts && (from > early || to < -most) {
					t.Errorf("partition %d: %v begins %v and ends %v off", p.ID, silent, from, to)
				}
				found[real] = true
			}
			if !known {
				t.Errorf("partition %d answered from %v to %v (%s)", p.ID, silent.From.UTC(), silent.To.UTC(), silent.Why)
			}
		}
	}
	for id, silences := range truth {
		for _, real := range silences {
			if (complete || len(got.Holes) == 0 && real.From.After(got.From.UTC()) && real.To.Before(got.To.UTC())) && real.To.Sub(real.From) >= mustFind && !found[real] {
				t.Errorf("partition %d did not answer for %v from %v on", id, real.To.Sub(real.From), real.From)
			}
		}
	}
}
