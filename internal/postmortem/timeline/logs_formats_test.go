package timeline_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

// A rawMessage is one log message of a server, with all its lines.
type rawMessage struct{ at, server, text string }

// readMessages returns the messages of all servers of an incident, in chronological order.
func readMessages(t *testing.T, incident string) []rawMessage {
	t.Helper()
	return readMessagesIn(t, incidentsDir+incident+"/logs.tar.gz")
}

// readMessagesIn is like readMessages, for the logs in a directory or an archive.
func readMessagesIn(t *testing.T, dir string) (all []rawMessage) {
	t.Helper()
	for _, f := range testincident.ReadFiles(t, dir) {
		for line := range strings.Lines(string(f.Content)) {
			if at := timestampPattern.FindString(line[:min(len(line), 45)]); at != "" {
				all = append(all, rawMessage{at: at, server: strings.TrimSuffix(path.Base(f.Name), ".log")})
			}
			all[len(all)-1].text += line
		}
	}
	slices.SortStableFunc(all, func(a, b rawMessage) int { return cmp.Compare(a.at, b.at) })
	return all
}

// buildTimeline appends each message to the file that save chooses, and returns the timeline of
// these files.
func buildTimeline(t *testing.T, messages []rawMessage, save func(i int, m rawMessage) (file, text string)) *timeline.Timeline {
	t.Helper()
	files := make(map[string][]byte)
	for i, m := range messages {
		file, text := save(i, m)
		files[file] = append(files[file], text...)
	}
	var logs []*serverlog.Log
	for _, name := range slices.Sorted(maps.Keys(files)) {
		logs = serverlog.Append(logs, testincident.File{Name: name, Content: files[name]}.Parse(t)...)
	}
	return timeline.New(logs)
}

func saveUnchanged(_ int, m rawMessage) (file, text string) { return m.server + ".log", m.text }

// wrapEachLine returns a save function that writes all lines into one file. The arguments of format
// are: 1 the line, 2 the line as a JSON string, 3 the server, 4 the time and 5 the message index.
func wrapEachLine(format string) func(int, rawMessage) (string, string) {
	return func(i int, m rawMessage) (_, text string) {
		for line := range strings.Lines(m.text) {
			line = strings.TrimSuffix(line, "\n")
			quoted, _ := json.Marshal(line)
			text += fmt.Sprintf(format+"%.0[1]s\n", line, quoted, m.server, m.at, i)
		}
		return "all.log", text
	}
}

func renderTimeline(got *timeline.Timeline) string {
	lines := append([]string{got.Headline, got.Cause}, got.Caveats...)
	for _, e := range got.ListedEvents() {
		lines = append(lines, e.Title+": "+e.Effect)
	}
	return strings.Join(lines, "\n")
}

func TestNew_IndependentOfLogFormatAndOrder(t *testing.T) {
	if testing.Short() {
		t.Skip("parses the same logs in dozens of formats")
	}
	messages := readMessages(t, "orders")
	messages = append(messages, rawMessage{"2026-12-22T07:24:18.0Z", "n1",
		"2026-12-22T07:24:18.0Z INFO restate_worker\n  Something else\n"})
	want := renderTimeline(buildTimeline(t, messages, saveUnchanged))
	rotated := func(format string) func(int, rawMessage) (string, string) {
		return func(i int, m rawMessage) (string, string) {
			return fmt.Sprintf(format, m.server, 9-7*i/len(messages)), m.text
		}
	}
	for name, save := range map[string]func(int, rawMessage) (string, string){
		"labels after the line":    wrapEachLine(`msg=%[2]s pod=%[3]s ts=%[4]s`),
		"grep with line numbers":   wrapEachLine(`logs/%[3]s.log:%[5]d:%[1]s`),
		"container id field":       wrapEachLine(`{"container_id":"c0ffee%[3]s","log":%[2]s}`),
		"job label":                wrapEachLine(`{"labels":{"job":"%[3]s"},"line":%[2]s,"timestamp":"%[4]s"}`),
		"search hits":              wrapEachLine(`{"hits":[{"_id":"x%[5]d","_source":{"log":%[2]s,"kubernetes":{"pod_name":"%[3]s"}}}]}`),
		"key-value attribute list": wrapEachLine(`{"records":[{"body":%[2]s}],"attributes":[{"key":"host.name","value":{"text":"%[3]s"}}]}`),
		"indented JSON":            wrapEachLine("{\n  \"host\": \"%[3]s\",\n  \"message\": %[2]s\n}"),
		"timestamp as first field": wrapEachLine(`{"timestamp":"%[4]s","message":%[2]s,"host":"%[3]s"}`),
		"labels before the line":   wrapEachLine(`%.19[4]sZ {detected_level="info", pod="%[3]s"}   %[1]s`),
		"stream with values":       wrapEachLine(`{"stream":{"pod":"%[3]s"},"values":[["1797923977307692101",%[2]s]]}`),
		"log stream prefix":        wrapEachLine(`%[4]s ecs/restate/%[3]s %[1]s`),
		"log stream events":        wrapEachLine("        {\n            \"logStreamName\": \"%[3]s\",\n            \"timestamp\": 1797923977307,\n            \"message\": %[2]s,\n            \"eventId\": \"%[5]d\"\n        },"),
		"query result fields":      wrapEachLine(`[{"field":"@logStream","value":"%[3]s"},{"field":"@message","value":%[2]s},{"field":"@ptr","value":"x%[5]d"}]`),
		"file and host fields":     wrapEachLine(`{"file":"/var/log/restate.log","host":"%[3]s","message":%[2]s,"source_type":"file","timestamp":"%[4]s"}`),
		"tag and record":           wrapEachLine(`kube.%[3]s: [1797923977.307692101, {"log":%[2]s,"_p":"F"}]`),
		"collector adds a level":   wrapEachLine(`%[4]s INFO %[3]s: %[1]s`),
		"verbose journal":          wrapEachLine("Tue 2026-12-22 07:19:37.307692 UTC [s=3f56;i=%[5]d]\n    PRIORITY=6\n    MESSAGE=%[1]s\n    _HOSTNAME=%[3]s"),
		"journal export":           wrapEachLine("__CURSOR=s=3f56;i=%[5]d\nMESSAGE=%[1]s\n_HOSTNAME=%[3]s\n"),
		"partial CRI lines": func(i int, m rawMessage) (_, text string) {
			for line := range strings.Lines(m.text) {
				cut := i % len(line)
				text += m.at + " stdout P " + line[:cut] + "\n" + m.at + " stdout F " + line[cut:]
			}
			return m.server + ".log", text
		},
		"fields appended to the message": func(_ int, m rawMessage) (string, string) {
			return m.server + ".log", strings.Replace(m.text, "}\n", `,"kubernetes":{"pod_name":"x"}}`+"\n",
				len(m.text)-len(strings.TrimPrefix(m.text, "{")))
		},
		"many unknown messages": func(i int, m rawMessage) (string, string) {
			noise := m.at + "  INFO restate_worker: Rebalancing the memory budget over 3 open partitions\n"
			return m.server + ".log", m.text + strings.Repeat(noise, max(i%16-14, 0)*(500+i))
		},
		"rotated with numeric suffix": rotated("%s/server.log.%d"),
		"rotated with date":           rotated("%s-2026122%d.log"),
		"rotated with numeric name":   rotated("%s/restate/%d.log"),
		"rotated with TAI64N name":    rotated("%s/@400000006%dabcdef.s"),
		"newest first":                func(i int, _ rawMessage) (string, string) { return saveUnchanged(i, messages[len(messages)-1-i]) },
		"all lines newest first": func(i int, _ rawMessage) (string, string) {
			m := messages[len(messages)-1-i]
			lines := slices.Collect(strings.Lines(m.text))
			slices.Reverse(lines)
			return m.server + ".log", strings.Join(lines, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := renderTimeline(buildTimeline(t, messages, save)); got != want {
				t.Errorf("the timeline is\n%s\nwant that of the unchanged logs:\n%s", got, want)
			}
		})
	}
}

func TestNew_ReportsInterleavedServers(t *testing.T) {
	got := buildTimeline(t, readMessages(t, "orders"), wrapEachLine("%[1]s"))
	if !strings.HasPrefix(got.Headline, "Unknown") {
		t.Errorf("Headline = %q, want it to begin with Unknown", got.Headline)
	}
	if rendered, want := renderTimeline(got), "Several servers wrote to one file"; !strings.Contains(rendered, want) {
		t.Errorf("want %q in the timeline:\n%s", want, rendered)
	}
}

func TestNew_CorrectsClockSkew(t *testing.T) {
	messages, truth := readMessages(t, "orders"), readGroundTruth(t, "orders")
	correction := regexp.MustCompile(`had a clock .* corrected`)
	for name, ahead := range map[string]map[string]float64{ // in seconds
		"slightly ahead":  {"n1": 1.5},
		"slightly behind": {"n2": -1.5},
		"far ahead":       {"n3": 30},
		"far behind":      {"n1": -30},
		"an hour ahead":   {"n2": 3600},
		"two clocks":      {"n2": 20, "n3": -7},
	} {
		t.Run(name, func(t *testing.T) {
			got := buildTimeline(t, messages, func(_ int, m rawMessage) (string, string) {
				at, _ := time.Parse(time.RFC3339, m.at)
				at = at.Add(time.Duration(ahead[m.server] * float64(time.Second)))
				return m.server + ".log", strings.Replace(m.text, m.at, at.Format("2006-01-02T15:04:05.000000Z"), 1)
			})
			truth.Check(t, got, true, minDetectableOutage("orders"))
			rendered := renderTimeline(got)
			if corrected := len(correction.FindAllString(rendered, -1)); corrected != len(ahead) {
				t.Errorf("the timeline reports %d corrected clocks, want %d:\n%s", corrected, len(ahead), rendered)
			}
		})
	}
}

// For each of these gaps in one log, the timeline must invent no outage and must report the gap.
func TestNew_ReportsLogGapInsteadOfOutage(t *testing.T) {
	messages, truth := readMessages(t, "orders"), readGroundTruth(t, "orders")
	for _, server := range []string{"n1", "n2", "n3"} {
		for _, gap := range [][2]string{{"07:20:50", "07:22:00"}, {"07:22:10", "07:23:50"}, {"07:23:00", "07:23:50"}} {
			t.Run(server+" from "+gap[0], func(t *testing.T) {
				got := buildTimeline(t, slices.DeleteFunc(slices.Clone(messages), func(m rawMessage) bool {
					return m.server == server && m.at[11:] > gap[0] && m.at[11:] < gap[1]
				}), saveUnchanged)
				truth.Check(t, got, false, minDetectableOutage("orders"))
				caveat := onlyCaveat(t, got)
				for _, want := range []string{"Server log lines are missing", server} {
					if !strings.Contains(caveat, want) {
						t.Errorf("the caveat is %q, want %q in it", caveat, want)
					}
				}
			})
		}
	}
}

// Without log levels the outages are still found, but a caveat must state that standard error may
// be missing.
func TestNew_ReportsMissingLogLevels(t *testing.T) {
	level := regexp.MustCompile(` *(\x1b\[\d+m)?(INFO|WARN|ERROR)(\x1b\[0m)?|"level":"\w+",`)
	got := buildTimeline(t, readMessages(t, "orders"), func(_ int, m rawMessage) (string, string) {
		return m.server + ".log", level.ReplaceAllString(m.text, "")
	})
	readGroundTruth(t, "orders").Check(t, got, true, minDetectableOutage("orders"))
	const want = "n1, n2 and n3 have no warnings, as when log levels are stripped"
	if caveat := onlyCaveat(t, got); !strings.Contains(caveat, want) {
		t.Errorf("the caveat is %q, want %q in it", caveat, want)
	}
}

// Leaders and logs are rebalanced after a cluster starts. That must not produce events.
func TestNew_HealthyClusterHasNoEvents(t *testing.T) {
	got := buildTimeline(t, slices.DeleteFunc(readMessages(t, "orders"), func(m rawMessage) bool {
		return m.at[11:] > "07:20:27"
	}), saveUnchanged)
	const want = "All partitions were available as far as the server logs show. The server logs end at 07:19:57.\n"
	if rendered := renderTimeline(got); rendered != want {
		t.Errorf("the timeline is %q, want %q", rendered, want)
	}
}

func TestHeadline_NoAllClearFromIncompleteLogs(t *testing.T) {
	healthy := slices.DeleteFunc(readMessages(t, "orders"), func(m rawMessage) bool { return m.at[11:] > "07:20:27" })
	without := func(out func(rawMessage) bool) *timeline.Timeline {
		return buildTimeline(t, slices.DeleteFunc(slices.Clone(healthy), out), saveUnchanged)
	}
	window := func(since, until timeline.Time) *timeline.Timeline {
		got := buildTimeline(t, healthy, saveUnchanged)
		got.Select(timeline.Selection{Since: got.From + since, Until: got.From + until})
		return got
	}
	for name, got := range map[string]*timeline.Timeline{
		"before the logs":        window(-2*serverlog.Hour, -serverlog.Hour),
		"partly before the logs": window(-serverlog.Hour, serverlog.Minute),
		"a log is missing":       without(func(m rawMessage) bool { return m.server == "n2" }),
		"no node is named":       without(func(m rawMessage) bool { return strings.Contains(m.text, "My Node ID") }),
		"only warnings":          without(func(m rawMessage) bool { return strings.Contains(m.text, "INFO") }),
	} {
		t.Run(name, func(t *testing.T) {
			if !strings.HasPrefix(got.Headline, "Unknown") {
				t.Errorf("Headline = %q, want it to begin with Unknown", got.Headline)
			}
		})
	}
}

// A rotated log does not identify the generation that wrote it, which must not be mistaken for a
// gap in the other logs.
func TestNew_LateLogCausesNoGapInOthers(t *testing.T) {
	got := buildTimeline(t, slices.DeleteFunc(readMessages(t, "orders"), func(m rawMessage) bool {
		return m.server == "n1" && m.at[11:] < "07:20:00"
	}), saveUnchanged)
	rendered := renderTimeline(got)
	if forbidden := "Server log lines are missing"; strings.Contains(rendered, forbidden) {
		t.Errorf("want no %q in the timeline:\n%s", forbidden, rendered)
	}
	if want := "some for at least 73 s"; !strings.Contains(rendered, want) {
		t.Errorf("want %q in the timeline:\n%s", want, rendered)
	}
}

// While no node is down, a server may have nothing to warn about. Warnings in the other logs show
// that levels were preserved.
func TestNew_OneLogWithoutWarningsIsNoCaveat(t *testing.T) {
	healthy := slices.DeleteFunc(readMessages(t, "orders"), func(m rawMessage) bool {
		return m.at[11:] > "07:20:27" || m.server == "n3" && !strings.Contains(m.text, "INFO")
	})
	chatter := rawMessage{
		server: "n3",
		at:     "2026-12-22T07:20:27",
		text:   "2026-12-22T07:20:27.000001Z  INFO restate_node: Rebalancing the memory budget\n",
	}
	got := buildTimeline(t, append(healthy, slices.Repeat([]rawMessage{chatter}, 100)...), saveUnchanged)
	const want = "All partitions were available as far as the server logs show. The server logs end at 07:20:27.\n"
	if rendered := renderTimeline(got); rendered != want {
		t.Errorf("the timeline is %q, want %q", rendered, want)
	}
}

func TestSelect_LimitsSummaryToSelectedPartitions(t *testing.T) {
	got := buildTimeline(t, readMessages(t, "orders"), saveUnchanged)
	got.Select(timeline.Selection{Partitions: []cluster.PartitionID{1}})
	if want := "Since 07:23:23, the selected partitions have been available as far as the server logs show. " +
		"The server logs end at 07:24:17."; !strings.HasSuffix(got.Cause, want) {
		t.Errorf("Cause = %q, want it to end with %q", got.Cause, want)
	}
}

// Timelines are part of JSON reports, which other programs decode.
func TestTimeline_JSONRoundTrip(t *testing.T) {
	written, err := json.Marshal(buildTimeline(t, readMessages(t, "orders"), saveUnchanged))
	var read timeline.Timeline
	if err := errors.Join(err, json.Unmarshal(written, &read)); err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(&read); string(again) != string(written) {
		t.Errorf("after a round trip, the JSON is\n%s\nwant\n%s", again, written)
	}
}

// Log collectors wrap lines in timestamps, names or JSON, and reverse, split or parse them. None of
// this may change the outages.
func TestNew_CollectorOutputMatchesGroundTruth(t *testing.T) {
	saved := testpath.Captures("server-logs/saved-logs/")
	content, err := os.ReadFile(saved + "truth.json")
	var truths map[string]testincident.GroundTruth
	if err == nil {
		err = json.Unmarshal(content, &truths)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, how := range []string{
		"journalctl-export/pretty", "journalctl-one-host/compact", "logrotate/json", "otel-file/json",
		"podman-logs-names/pretty", "rsyslog/pretty",
		"rsyslog-imfile/json", "pm2-json/pretty", "stern-json/pretty", "svlogd/compact", "victorialogs-jsonline/json",
		"victorialogs-syslog/pretty",
	} {
		t.Run(how, func(t *testing.T) {
			logs, _, err := load.Loader{}.Collect(saved + "logs.tar.zst/" + how)
			if err != nil {
				t.Fatal(err)
			}
			truth, got := truths[filepath.Base(how)], timeline.New(logs)
			for i := range got.Partitions { // ignore the shutdown at the end of the recording
				got.Partitions[i].Outages = slices.DeleteFunc(got.Partitions[i].Outages, func(s timeline.Interval) bool {
					return s.To == 0
				})
			}
			truth.Check(t, got, true, 1500*time.Millisecond)
			if len(got.Nodes) != 3 {
				t.Errorf("New() found %d nodes, want 3", len(got.Nodes))
			}
		})
	}
}
