package laws_test

import (
	"cmp"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverlog"
)

// discontinuities has the folders of server logs whose cluster really was restored or replaced.
var discontinuities = map[string]timeline.Impact{
	// The metadata of these two clusters was restored, at 00:05:45 and at 00:21:58.
	"history/incidents.tar.zst/many-names/logs.tar":    timeline.ImpactOlderMetadata,
	"history/incidents.tar.zst/deleted-pods/logs.tar":  timeline.ImpactOlderMetadata,
	"history/logs/quoted-error.tar.zst":                timeline.ImpactOlderMetadata,
	"history/mixed.tar.zst/repaired/logs/logs.tar.zst": timeline.ImpactOlderMetadata,
	"history/many-incidents.tar.zst/logs":              timeline.ImpactOlderMetadata,

	"history/restores/one-node.tar.zst/restored": timeline.ImpactOlderMetadata,
	"history/restores/stopped.tar.zst":           timeline.ImpactOlderMetadata,
	"history/restores/three-nodes.tar.zst/logs":  timeline.ImpactOlderMetadata,
	"history/restores/one-node.tar.zst/emptied":  timeline.ImpactOtherCluster,
	"history/restores/empty-volume.tar.zst/logs": timeline.ImpactOtherCluster,
	"history/restores/empty-volumes.tar.zst":     timeline.ImpactOtherCluster,

	"history/restores/later-crash.tar.zst/logs":                             timeline.ImpactOlderMetadata,
	"history/restores/log-outgrows-snapshot.tar.zst/logs":                   timeline.ImpactOlderMetadata,
	"history/restores/recent-logs.tar.zst/restored":                         timeline.ImpactOlderMetadata,
	"history/restores/one-volume.tar.zst/restored-with-snapshots":           timeline.ImpactOlderMetadata,
	"history/restores/volume-snapshot.tar.zst/restored-with-snapshots/logs": timeline.ImpactOlderMetadata,

	// The scenario replaces its cluster.
	"recordings/foreign-snapshots.tar.zst/01.tar/capture/logs": timeline.ImpactOtherCluster,
	"recordings/foreign-snapshots.tar.zst/02.tar/capture/logs": timeline.ImpactOtherCluster,
	// Two trials ran one after the other, each on an empty volume, with the same name and address.
	"history/one-node/restarted-on-another-port.tar.zst": timeline.ImpactOtherCluster,
}

// logVariants are ways to pass the same logs. None may add a restore or a replacement.
var logVariants = map[string]func([]datedLog) []testincident.File{
	"as recorded": func(logs []datedLog) []testincident.File {
		return lists.Map(logs, func(log datedLog) testincident.File { return log.File })
	},
	"twice": func(logs []datedLog) (files []testincident.File) {
		for _, log := range logs {
			files = append(files, log.File, testincident.File{Name: "copy/" + log.Name, Content: log.Content})
		}
		return files
	},
	"twice, once with whole seconds": func(logs []datedLog) (files []testincident.File) {
		for _, log := range logs {
			rounded := log.withTimes(func(at time.Time) string { return at.Format("2006-01-02T15:04:05Z") })
			files = append(files, log.File, testincident.File{Name: "copy/" + log.Name, Content: rounded})
		}
		return files
	},
	"overlapping": func(logs []datedLog) (files []testincident.File) {
		for _, log := range logs {
			from, to := 0, len(log.Content)
			if count := len(log.offsets); count > 2 {
				from, to = log.offsets[count/3], log.offsets[2*count/3]
			}
			files = append(files, testincident.File{Name: log.Name, Content: log.Content[from:]},
				testincident.File{Name: "earlier/" + log.Name, Content: log.Content[:to]})
		}
		return files
	},
	"only one log has its beginning": func(logs []datedLog) (files []testincident.File) {
		for i, log := range logs {
			from := log.offsets[min(i, 1)*min(15, len(log.offsets)-1)]
			files = append(files, testincident.File{Name: log.Name, Content: log.Content[from:]})
		}
		return files
	},
	"only one file, in the order of time": func(logs []datedLog) []testincident.File {
		var messages []string
		for _, log := range logs {
			for i, from := range log.offsets {
				to := len(log.Content)
				if i+1 < len(log.offsets) {
					to = log.offsets[i+1]
				}
				messages = append(messages, string(log.Content[from:to]))
			}
		}
		slices.Sort(messages) // most begin with their time
		return []testincident.File{{Name: "all.log", Content: []byte(strings.Join(messages, ""))}}
	},
	"clocks 20 s apart":    withClocksApart(20 * time.Second),
	"clocks an hour apart": withClocksApart(-time.Hour),
}

var (
	// serverFolder matches the end of the path of a folder that has the logs of one server.
	serverFolder = regexp.MustCompile(`/n\d+$`)
	// serverName matches the beginning of a file name that tells the servers of a recording apart.
	serverName = regexp.MustCompile(`^\D*\d*`)
)

// recordingOf returns the folder with the logs of all servers, given the path of one log.
func recordingOf(name string) string { return serverFolder.ReplaceAllString(path.Dir(name), "") }

// server returns a key that is equal for the logs of one server in a recording.
func (log datedLog) server() string {
	return cmp.Or(serverFolder.FindString(path.Dir(log.Name)), serverName.FindString(path.Base(log.Name)))
}

// withClocksApart returns a variant in which the clock of each server is ahead of the previous one
// by step.
func withClocksApart(step time.Duration) func([]datedLog) []testincident.File {
	return func(logs []datedLog) (files []testincident.File) {
		servers := lists.GroupBy(logs, datedLog.server)
		for i, server := range servers {
			for _, log := range server {
				shifted := log.withTimes(func(at time.Time) string {
					return at.Add(time.Duration(i) * step).Format("2006-01-02T15:04:05.000000Z")
				})
				files = append(files, testincident.File{Name: log.Name, Content: shifted})
			}
		}
		return files
	}
}

// withTimes returns the content of the log, with the timestamp of each message rewritten by format.
func (log datedLog) withTimes(format func(time.Time) string) (content []byte) {
	for line := range strings.Lines(string(log.Content)) {
		if match := timePattern.FindStringSubmatch(line[:min(len(line), 50)]); match != nil {
			if at, err := time.Parse(time.RFC3339, match[1]); err == nil {
				line = strings.Replace(line, match[1], format(at), 1)
			}
		}
		content = append(content, line...)
	}
	return content
}

func TestTimeline_LogsShowOnlyRealRestoresAndReplacements(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	tree := archives.NewFS(os.DirFS(testpath.Captures("")))
	isLog := func(name string) bool { return path.Ext(strings.TrimSuffix(name, ".gz")) == ".log" }
	sets := lists.GroupBy(lists.Filter(filesBelow(t, tree, "."), isLog), recordingOf)
	if len(sets) < 50 {
		t.Errorf("found %d sets of logs, want at least 50", len(sets))
	}
	for i, set := range sets {
		dir := recordingOf(set[0])
		if discontinuities[dir] == "" && !sweep.Takes(i, 8) {
			continue
		}
		logs := lists.Map(set, func(name string) datedLog { return readLog(t, tree, name) })
		logs = lists.Filter(logs, func(log datedLog) bool { return len(log.times) > 0 }) // RocksDB has .log files too
		if len(logs) == 0 {
			continue
		}
		for name, variant := range lists.SortedEntries(logVariants) {
			t.Run(dir+"/"+name, func(t *testing.T) {
				want := discontinuities[dir]
				told := discontinuitiesIn(t, variant(logs))
				for _, incident := range told {
					if incident.Impact != want {
						t.Errorf("the timeline has the incident %q, want none of the impact %s", incident.Title, incident.Impact)
					}
				}
				if isPartial := strings.HasPrefix(name, "only"); want != "" && len(told) == 0 && !isPartial {
					t.Errorf("the timeline has no incident of the impact %s, want one", want)
				}
			})
		}
	}
}

// discontinuitiesIn returns the restores and the replacements that the timelines of files report.
func discontinuitiesIn(t *testing.T, files []testincident.File) (incidents []*timeline.Incident) {
	t.Helper()
	var logs []*serverlog.Log
	for _, file := range files {
		logs = serverlog.Append(logs, file.Parse(t)...)
	}
	for _, told := range timeline.NewPerCluster(logs, timeline.Series{}) {
		incidents = append(incidents, told.Incidents...)
	}
	return slices.DeleteFunc(incidents, func(i *timeline.Incident) bool {
		return i.Impact != timeline.ImpactOlderMetadata && i.Impact != timeline.ImpactOtherCluster
	})
}

// The recordings have crashes, lost disks, rebuilt stores and changes of leaders, but no restore.
func TestFindRewind_FindsNoneInRecordings(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	var previous *statediff.State
	var previousName string
	for _, input := range recordedCaptures(t) {
		capture, err := read(input.Name, filesOf(t, input))
		if err != nil {
			continue
		}
		state := statediff.StateOf(&check(capture).Result)
		if path.Dir(previousName) == path.Dir(input.Name) {
			if rewind := statediff.FindRewind(previous, state); !rewind.IsZero() {
				t.Errorf("from %s to %s: %v, want no rewind", previousName, input.Name, rewind)
			}
		}
		previous, previousName = state, input.Name
	}
}
