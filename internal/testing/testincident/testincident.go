package testincident

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// A GroundTruth lists, for each partition, the outages longer than MinRecordedOutage that clients
// observed.
type GroundTruth map[cluster.PartitionID][]Outage

// An Outage lasts from the last response before a partition became unavailable to the first
// response afterwards.
type Outage struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

const (
	// MinRecordedOutage is the shortest outage that a GroundTruth records. It is low because a
	// short outage can appear longer in the logs.
	MinRecordedOutage = 300 * time.Millisecond
	// startTolerance and endTolerance bound the error of a reported outage's start and end.
	// retryTolerance is how much too early the end may be if it depends on an append retry.
	startTolerance = 500 * time.Millisecond
	endTolerance   = time.Second
	retryTolerance = 4 * time.Second
	// probeGap is how long before the real start of an outage the last response may arrive. Clients
	// send a request every 200 ms, through each node in turn, and one node may be unreachable.
	probeGap = 400 * time.Millisecond
	// CoarseTolerance is the value of minDetectable for incidents in which no leader is logged and
	// replicas may take long to catch up. An outage may then appear to end this much too early:
	// with Restate 1.6.2, a follower that reconfigured the log was ready 2 s before the leader.
	CoarseTolerance = 3 * time.Second
)

// MinDetectableOutage returns the shortest outage that the logs of a release must reveal. In trials
// with releases up to 1.7.2, requests waited up to 2.2 s during an immediate leader change, which
// no log message shows.
func MinDetectableOutage(release string) time.Duration {
	if release == "1.6.2" || release == "1.7.2" {
		return 2500 * time.Millisecond
	}
	return 1500 * time.Millisecond
}

// A File is the name and raw content of a server log.
type File struct {
	Name    string
	Content []byte
}

// Parse parses the file, and fails the test on an error.
func (f File) Parse(t testing.TB) []*serverlog.Log {
	t.Helper()
	logs, err := serverlog.Read(text.FromBytes(f.Name, f.Content))
	if err != nil {
		t.Fatal(err)
	}
	return logs
}

// ReadFiles returns the .log files in the directory or archive name, and fails the test if there
// are none.
func ReadFiles(t testing.TB, name string) (files []File) {
	t.Helper()
	tree := archives.NewFS(os.DirFS(path.Dir(name)))
	err := fs.WalkDir(tree, path.Base(name), func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) != ".log" {
			return err
		}
		content, err := fs.ReadFile(tree, name)
		files = append(files, File{name, content})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("the incident has no logs, want at least one")
	}
	return files
}

// ParseLogs parses the .log files in the directory or archive name, and returns the unmerged logs
// of each file.
func ParseLogs(t testing.TB, name string) (files [][]*serverlog.Log) {
	t.Helper()
	for _, f := range ReadFiles(t, name) {
		files = append(files, f.Parse(t))
	}
	return files
}

// CheckLeaveOneOut runs Check on the timeline of all files, and on each timeline that lacks one
// file. With a file missing, outages may be missing or too short, but none may be invented.
func (truth GroundTruth) CheckLeaveOneOut(t *testing.T, files [][]*serverlog.Log, minDetectable time.Duration) {
	t.Helper()
	for without := -1; without < len(files); without++ {
		var logs []*serverlog.Log
		for i, read := range files {
			if i != without {
				logs = append(logs, read...)
			}
		}
		t.Run(fmt.Sprintf("without %d", without), func(t *testing.T) {
			truth.Check(t, timeline.New(logs), without < 0, minDetectable)
		})
	}
}

// Check reports each difference between got and the truth as a test error. See [GroundTruth.Diff]
// for the parameters.
func (truth GroundTruth) Check(t interface {
	Helper()
	Errorf(format string, args ...any)
}, got *timeline.Timeline, complete bool, minDetectable time.Duration) {
	t.Helper()
	for _, difference := range truth.Diff(got, complete, minDetectable).All() {
		t.Errorf("%s", difference)
	}
}

// A Diff describes the differences between a timeline and the ground truth, one sentence each.
type Diff struct {
	// Invented are reported outages that overlap no real outage of their partition.
	Invented []string
	// Overstated are reported outages that overlap a real one, but begin too early or end too late.
	Overstated []string
	// Understated are reported outages that begin too late or end too early despite complete logs.
	Understated []string
	// Missed are real outages that no reported outage matches.
	Missed []string
}

// All returns the differences of all kinds.
func (d Diff) All() []string { return slices.Concat(d.Invented, d.Overstated, d.Understated, d.Missed) }

// Diff compares the outages in got with the real ones. Every reported outage must lie within a real
// one, and every real outage of at least minDetectable must be reported. If complete is false, log
// lines were removed: reported outages may then be too short, and a real one may be missing if the
// timeline has a caveat or does not cover its time.
func (truth GroundTruth) Diff(got *timeline.Timeline, complete bool, minDetectable time.Duration) (diff Diff) {
	found := make(map[Outage]bool)
	for _, p := range got.Partitions {
		for _, reported := range p.Outages {
			var matched, overlaps bool
			ongoing := reported.To == 0
			if ongoing { // the logs end at slightly different times
				reported.To = max(reported.From, got.To-timeline.Time(10*time.Second))
			}
			from, to := reported.From.UTC(), reported.To.UTC()
			for _, actual := range truth[p.ID] {
				if !from.After(actual.To) && !to.Before(actual.From) {
					overlaps = true
				}
				startError, endError := from.Sub(actual.From), to.Sub(actual.To)
				if startError < -startTolerance || endError > endTolerance || from.After(actual.To) {
					continue
				}
				matched = true
				found[actual] = true
				tolerance := endTolerance
				if reported.AtLeast {
					tolerance = retryTolerance
				} else if minDetectable == CoarseTolerance {
					tolerance = CoarseTolerance
				}
				isTooShort := startError > startTolerance+probeGap || endError < -tolerance
				if complete && !ongoing && isTooShort {
					diff.Understated = append(diff.Understated,
						fmt.Sprintf("partition %d: the start of %v is off by %v, and its end by %v",
							p.ID, reported, startError, endError))
				}
			}
			description := fmt.Sprintf("partition %d is reported unavailable from %v to %v (%s)",
				p.ID, from, to, reported.Explanation)
			switch {
			case matched:
			case overlaps:
				diff.Overstated = append(diff.Overstated, description+", which exceeds the real outage")
			default:
				diff.Invented = append(diff.Invented, description+", but was available")
			}
		}
	}
	for id, outages := range truth {
		for _, actual := range outages {
			isLogged := len(got.Caveats) == 0 && actual.From.After(got.From.UTC()) && actual.To.Before(got.To.UTC())
			covered := complete || isLogged
			if length := actual.To.Sub(actual.From); covered && length >= minDetectable && !found[actual] {
				diff.Missed = append(diff.Missed,
					fmt.Sprintf("partition %d: the outage of %v from %v is not reported", id, length, actual.From))
			}
		}
	}
	return diff
}
