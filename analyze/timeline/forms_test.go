package timeline_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// A said is one message of a server, with all its lines.
type said struct{ at, server, text string }

// messagesOf are the messages of all servers of an incident, in the order of time.
func messagesOf(t *testing.T, incident string) (all []said) {
	t.Helper()
	for _, f := range testincident.Files(t, incidents+incident+"/logs.tar.gz") {
		for line := range strings.Lines(string(f.Content)) {
			if at := stamp.FindString(line[:min(len(line), 45)]); at != "" {
				all = append(all, said{at: at, server: strings.TrimSuffix(path.Base(f.Name), ".log")})
			}
			all[len(all)-1].text += line
		}
	}
	slices.SortStableFunc(all, func(a, b said) int { return cmp.Compare(a.at, b.at) })
	return all
}

// saved is the timeline of messages that were each added to some file.
func saved(t *testing.T, messages []said, save func(i int, m said) (file, text string)) *timeline.Timeline {
	t.Helper()
	files := make(map[string][]byte)
	for i, m := range messages {
		file, text := save(i, m)
		files[file] = append(files[file], text...)
	}
	var logs []*serverlog.Log
	for _, name := range slices.Sorted(maps.Keys(files)) {
		logs = append(logs, testincident.File{Name: name, Content: files[name]}.Read(t)...)
	}
	return timeline.New(logs)
}

func asWritten(_ int, m said) (file, text string) { return m.server + ".log", m.text }

// eachLine saves all lines in one file. In the format, 1 is the line, 2 the same in quotes, 3 the server, 4 the time and 5 a counter.
func eachLine(format string) func(int, said) (string, string) {
	return func(i int, m said) (_, text string) {
		for line := range strings.Lines(m.text) {
			line = strings.TrimSuffix(line, "\n")
			quoted, _ := json.Marshal(line)
			text += fmt.Sprintf(format+"%.0[1]s\n", line, quoted, m.server, m.at, i)
		}
		return "all.log", text
	}
}

func story(got *timeline.Timeline) string {
	lines := append([]string{got.Headline, got.Cause}, got.Holes...)
	for _, e := range got.Told(0) {
		lines = append(lines, e.Title+": "+e.Effect)
	}
	return strings.Join(lines, "\n")
}

func TestTheStoryIsTheSameInAnyFormAndOrder(t *testing.T) {
	messages := messagesOf(t, "orders")
	messages = append(messages, said{"2026-12-22T07:24:18.0Z", "n1", "2026-12-22T07:24:18.0Z INFO restate_worker\n  Something else\n"})
	want := story(saved(t, messages, asWritten))
	rotated := func(format string) func(int, said) (string, string) {
		return func(i int, m said) (string, string) {
			return fmt.Sprintf(format, m.server, 9-7*i/len(messages)), m.text
		}
	}
	for name, save := range map[string]func(int, said) (string, string){
		"names behind the line":  eachLine(`msg=%[2]s pod=%[3]s ts=%[4]s`),
		"lines that are counted": eachLine(`logs/%[3]s.log:%[5]d:%[1]s`),
		"the id of a container":  eachLine(`{"container_id":"c0ffee%[3]s","log":%[2]s}`),
		"a job":                  eachLine(`{"labels":{"job":"%[3]s"},"line":%[2]s,"timestamp":"%[4]s"}`),
		"hits of a search":       eachLine(`{"hits":[{"_id":"x%[5]d","_source":{"log":%[2]s,"kubernetes":{"pod_name":"%[3]s"}}}]}`),
		"pairs in lists":         eachLine(`{"records":[{"body":%[2]s}],"attributes":[{"key":"host.name","value":{"text":"%[3]s"}}]}`),
		"indented":               eachLine("{\n  \"host\": \"%[3]s\",\n  \"message\": %[2]s\n}"),
		"a time before all else": eachLine(`{"timestamp":"%[4]s","message":%[2]s,"host":"%[3]s"}`),
		"labels before the line": eachLine(`%.19[4]sZ {detected_level="info", pod="%[3]s"}   %[1]s`),
		"lines in a stream":      eachLine(`{"stream":{"pod":"%[3]s"},"values":[["1797923977307692101",%[2]s]]}`),
		"a stream of a group":    eachLine(`%[4]s ecs/restate/%[3]s %[1]s`),
		"events of a group":      eachLine("        {\n            \"logStreamName\": \"%[3]s\",\n            \"timestamp\": 1797923977307,\n            \"message\": %[2]s,\n            \"eventId\": \"%[5]d\"\n        },"),
		"fields of a query":      eachLine(`[{"field":"@logStream","value":"%[3]s"},{"field":"@message","value":%[2]s},{"field":"@ptr","value":"x%[5]d"}]`),
		"a file of a host":       eachLine(`{"file":"/var/log/restate.log","host":"%[3]s","message":%[2]s,"source_type":"file","timestamp":"%[4]s"}`),
		"a tag and a list":       eachLine(`kube.%[3]s: [1797923977.307692101, {"log":%[2]s,"_p":"F"}]`),
		"a level of the tool":    eachLine(`%[4]s INFO %[3]s: %[1]s`),
		"a long journal":         eachLine("Tue 2026-12-22 07:19:37.307692 UTC [s=3f56;i=%[5]d]\n    PRIORITY=6\n    MESSAGE=%[1]s\n    _HOSTNAME=%[3]s"),
		"an exported journal":    eachLine("__CURSOR=s=3f56;i=%[5]d\nMESSAGE=%[1]s\n_HOSTNAME=%[3]s\n"),
		"lines in parts": func(i int, m said) (_, text string) {
			for line := range strings.Lines(m.text) {
				cut := i % len(line)
				text += m.at + " stdout P " + line[:cut] + "\n" + m.at + " stdout F " + line[cut:]
			}
			return m.server + ".log", text
		},
		"fields behind the message": func(_ int, m said) (string, string) {
			return m.server + ".log", strings.Replace(m.text, "}\n", `,"kubernetes":{"pod_name":"x"}}`+"\n", len(m.text)-len(strings.TrimPrefix(m.text, "{")))
		},
		"much noise": func(i int, m said) (string, string) {
			noise := m.at + "  INFO restate_worker: Rebalancing the memory budget over 3 open partitions\n"
			return m.server + ".log", m.text + strings.Repeat(noise, max(i%16-14, 0)*(500+i))
		},
		"counted files":       rotated("%s/server.log.%d"),
		"files with dates":    rotated("%s-2026122%d.log"),
		"files with a number": rotated("%s/restate/%d.log"),
		"files with a stamp":  rotated("%s/@400000006%dabcdef.s"),
		"newest first":        func(i int, _ said) (string, string) { return asWritten(i, messages[len(messages)-1-i]) },
		"all lines newest first": func(i int, _ said) (string, string) {
			m := messages[len(messages)-1-i]
			lines := slices.Collect(strings.Lines(m.text))
			slices.Reverse(lines)
			return m.server + ".log", strings.Join(lines, "")
		},
	} {
		if got := story(saved(t, messages, save)); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, want)
		}
	}
}

func TestServersThatNothingTellsApartAreNotOne(t *testing.T) {
	got := saved(t, messagesOf(t, "orders"), eachLine("%[1]s"))
	if !strings.HasPrefix(got.Headline, "Not known") || !strings.Contains(story(got), "Several servers wrote into one log") {
		t.Error(story(got))
	}
}

func TestClocksAreCorrected(t *testing.T) {
	messages, truth := messagesOf(t, "orders"), truthOf(t, "orders")
	for _, ahead := range []map[string]float64{{"n1": 1.5}, {"n2": -1.5}, {"n3": 30}, {"n1": -30}, {"n2": 3600}, {"n2": 20, "n3": -7}} {
		got := saved(t, messages, func(_ int, m said) (string, string) {
			at, _ := time.Parse(time.RFC3339, m.at)
			at = at.Add(time.Duration(ahead[m.server] * float64(time.Second)))
			return m.server + ".log", strings.Replace(m.text, m.at, at.Format("2006-01-02T15:04:05.000000Z"), 1)
		})
		truth.Check(t, got, true, mustFind("orders"))
		if corrected := regexp.MustCompile(`had a clock .* corrected`).FindAllString(story(got), -1); len(corrected) != len(ahead) {
			t.Errorf("%v: %s", ahead, story(got))
		}
	}
}

// Whichever minute a log lacks, no silence is made up, and what is missing is said.
func TestAGapIsNoOutage(t *testing.T) {
	messages, truth := messagesOf(t, "orders"), truthOf(t, "orders")
	for _, server := range []string{"n1", "n2", "n3"} {
		for _, gap := range [][2]string{{"07:20:50", "07:22:00"}, {"07:22:10", "07:23:50"}, {"07:23:00", "07:23:50"}} {
			t.Run(server+" from "+gap[0], func(t *testing.T) {
				got := saved(t, slices.DeleteFunc(slices.Clone(messages), func(m said) bool {
					return m.server == server && m.at[11:] > gap[0] && m.at[11:] < gap[1]
				}), asWritten)
				truth.Check(t, got, false, mustFind("orders"))
				if len(got.Holes) != 1 || !strings.Contains(got.Holes[0], "Lines are missing") || !strings.Contains(got.Holes[0], server) {
					t.Errorf("%q", got.Holes)
				}
			})
		}
	}
}

// Logs lack up to 95 seconds: one of them, or all. If servers name their leaders, no silence is made up, and one log that lacks lines hides none
// without a word. A gap in all logs can take each trace of an outage with it, and so can any gap before Restate 1.7.4: those are counted.
func TestRandomGapsAreNoOutages(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 0))
	gaps, wrong := make(map[string]int), make(map[string]int)
	eachIncident(t, func(t *testing.T, incident string) {
		messages, truth := messagesOf(t, incident), truthOf(t, incident)
		first, _ := time.Parse(time.RFC3339, messages[0].at)
		last, _ := time.Parse(time.RFC3339, messages[len(messages)-1].at)
		old := mustFind(incident) > mustFind("orders")
		for i := range 60 {
			length := 5*time.Second + time.Duration(random.Int64N(int64(90*time.Second)))
			from := first.Add(time.Duration(random.Int64N(int64(last.Sub(first) - length))))
			since, until := from.Format(time.RFC3339Nano), from.Add(length).Format(time.RFC3339Nano)
			server, shared := messages[random.IntN(len(messages))].server, i%2 == 0
			got := saved(t, slices.DeleteFunc(slices.Clone(messages), func(m said) bool {
				return (shared || m.server == server) && m.at > since && m.at < until
			}), asWritten)
			if strings.HasPrefix(got.Headline, "Not known") {
				got.Holes = append(got.Holes, got.Headline)
			}
			var faults complaints
			truth.Check(&faults, got, false, mustFind(incident))
			invents := strings.Contains(string(faults), "answered from")
			if !old && (invents || !shared && faults != "") {
				t.Errorf("without %s to %s of %s, or of all (%v): %s", since, until, server, shared, faults)
			}
			kind := fmt.Sprintf("old=%v shared=%v", old, shared)
			gaps[kind]++
			if faults != "" {
				wrong[kind]++
			}
		}
	})
	for kind, percent := range map[string]int{"old=false shared=true": 6, "old=true shared=false": 5, "old=true shared=true": 25} {
		t.Logf("%s: %d of %d", kind, wrong[kind], gaps[kind])
		if 100*wrong[kind] > percent*gaps[kind] {
			t.Errorf("%s: %d of %d gaps go wrong", kind, wrong[kind], gaps[kind])
		}
	}
}

// complaints are what a check would say to a test.
type complaints string

func (c *complaints) Helper() {}
func (c *complaints) Errorf(format string, arguments ...any) {
	*c += complaints(fmt.Sprintf(format+"\n", arguments...))
}

// Without levels the story is told, but nobody knows whether standard error is in the logs.
func TestLogsWithoutLevelsSaySo(t *testing.T) {
	level := regexp.MustCompile(` *(\x1b\[\d+m)?(INFO|WARN|ERROR)(\x1b\[0m)?|"level":"\w+",`)
	got := saved(t, messagesOf(t, "orders"), func(_ int, m said) (string, string) { return m.server + ".log", level.ReplaceAllString(m.text, "") })
	truthOf(t, "orders").Check(t, got, true, mustFind("orders"))
	if len(got.Holes) != 1 || !strings.Contains(got.Holes[0], "n1, n2 and n3 have no warning at all. The levels were lost") {
		t.Error(story(got))
	}
}

// Leaders and logs move to their places after a start. That is not worth a word.
func TestAHealthyClusterIsSilent(t *testing.T) {
	got := saved(t, slices.DeleteFunc(messagesOf(t, "orders"), func(m said) bool { return m.at[11:] > "07:20:27" }), asWritten)
	if story(got) != "All partitions answered.\n" {
		t.Error(story(got))
	}
}

func TestNothingIsClearThatWasNotRead(t *testing.T) {
	healthy := slices.DeleteFunc(messagesOf(t, "orders"), func(m said) bool { return m.at[11:] > "07:20:27" })
	without := func(out func(said) bool) *timeline.Timeline {
		return saved(t, slices.DeleteFunc(slices.Clone(healthy), out), asWritten)
	}
	window := func(since, until timeline.Time) *timeline.Timeline {
		got := saved(t, healthy, asWritten)
		got.Select(timeline.Selection{Since: got.From + since, Until: got.From + until})
		return got
	}
	for name, got := range map[string]*timeline.Timeline{
		"before the logs":        window(-2*serverlog.Hour, -serverlog.Hour),
		"partly before the logs": window(-serverlog.Hour, serverlog.Minute),
		"a log is missing":       without(func(m said) bool { return m.server == "n2" }),
		"no node is named":       without(func(m said) bool { return strings.Contains(m.text, "My Node ID") }),
		"warnings alone":         without(func(m said) bool { return strings.Contains(m.text, "INFO") }),
	} {
		if !strings.HasPrefix(got.Headline, "Not known") {
			t.Errorf("%s: %s", name, story(got))
		}
	}
}

// A rotated log does not say which process of its node wrote it. That is no sign that the others lack lines.
func TestALogThatBeginsLateMakesNoGapInOthers(t *testing.T) {
	got := saved(t, slices.DeleteFunc(messagesOf(t, "orders"), func(m said) bool { return m.server == "n1" && m.at[11:] < "07:20:00" }), asWritten)
	if told := story(got); strings.Contains(told, "Lines are missing") || !strings.Contains(told, "0 for at least 74 s") {
		t.Error(told)
	}
}

// While no node is away, a server may have nothing to warn of. The warnings of the others show that levels were kept.
func TestOneServerWithoutWarningsIsNoHole(t *testing.T) {
	healthy := slices.DeleteFunc(messagesOf(t, "orders"), func(m said) bool {
		return m.at[11:] > "07:20:27" || m.server == "n3" && !strings.Contains(m.text, "INFO")
	})
	chatter := said{server: "n3", at: "2026-12-22T07:20:27", text: "2026-12-22T07:20:27.000001Z  INFO restate_node: Rebalancing the memory budget\n"}
	if got := saved(t, append(healthy, slices.Repeat([]said{chatter}, 100)...), asWritten); story(got) != "All partitions answered.\n" {
		t.Error(story(got))
	}
}

func TestChosenPartitionsDoNotSpeakForAll(t *testing.T) {
	got := saved(t, messagesOf(t, "orders"), asWritten)
	got.Select(timeline.Selection{Partitions: []cluster.PartitionID{1}})
	if !strings.HasSuffix(got.Cause, "Since 07:23:23, the chosen partitions answer.") {
		t.Error(story(got))
	}
}

// Reports have timelines, and programs read them again.
func TestATimelineIsReadAsItWasWritten(t *testing.T) {
	written, err := json.Marshal(saved(t, messagesOf(t, "orders"), asWritten))
	var read timeline.Timeline
	if err := errors.Join(err, json.Unmarshal(written, &read)); err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(&read); string(again) != string(written) {
		t.Errorf("%s became %s", written, again)
	}
}
