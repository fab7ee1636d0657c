package serverlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// readIncidentLogs returns the contents of an incident's log files, by file name.
func readIncidentLogs(t testing.TB, incident string) map[string][]byte {
	t.Helper()
	tree := archives.NewFS(os.DirFS(testpath.Captures("server-logs/incidents/" + incident)))
	logs := make(map[string][]byte)
	for _, name := range []string{"n1.log", "n2.log", "n3.log"} {
		content, err := fs.ReadFile(tree, "logs.tar.gz/"+name)
		if err != nil {
			t.Fatal(err)
		}
		logs[name] = content
	}
	return logs
}

func readMerged(t testing.TB, content []byte) []*Log {
	t.Helper()
	logs, err := Read(text.FromBytes("server.log", content))
	if err != nil {
		t.Fatal(err)
	}
	return Merge(logs)
}

// readOnlyLog reads content, and fails the test unless it is the log of exactly one server.
func readOnlyLog(t *testing.T, content []byte) *Log {
	t.Helper()
	logs := readMerged(t, content)
	if len(logs) != 1 {
		t.Fatalf("read the logs of %d servers, want 1", len(logs))
	}
	return logs[0]
}

// diffLogs returns the differences between two logs, apart from their positions.
func diffLogs(want, got *Log) string {
	// Both comparers only save time. Many messages share a process, so each pair is compared once.
	equal := make(map[[2]*Process]bool)
	sameProcess := func(a, b *Process) bool {
		pair := [2]*Process{a, b}
		if !equal[pair] {
			equal[pair] = cmp.Equal(a, b, cmp.AllowUnexported(Process{}))
		}
		return equal[pair]
	}
	return cmp.Diff(withoutPositions(want), withoutPositions(got), cmp.AllowUnexported(Log{}),
		cmpopts.IgnoreFields(Message{}, "rawError"), // has the syntax of the log format
		cmp.Comparer(sameProcess), cmp.Comparer(slices.Equal[[]Time]))
}

// withoutPositions returns a copy of log without its source, labels and byte offsets.
func withoutPositions(log *Log) Log {
	result := *log
	result.Source, result.Labels, result.Messages = nil, "", slices.Clone(log.Messages)
	for i := range result.Messages {
		result.Messages[i].Source, result.Messages[i].Offset, result.Messages[i].Line = nil, 0, 0
	}
	return result
}

// lineWrappers wrap line i of a log the way kubectl, docker, container runtimes, journalctl and
// other tools do.
var lineWrappers = map[string]func(i int, line string) string{
	"kubectl --prefix": func(_ int, line string) string { return "[pod/restate-2/restate] " + line },
	"kubectl --prefix --timestamps": func(i int, line string) string {
		return fmt.Sprintf("[pod/restate-2/restate] 2026-12-22T07:19:37.%dZ %s", 1+i%1000, line)
	},
	"docker compose": func(_ int, line string) string { return "restate-2-1  | " + line },
	"docker compose -t": func(_ int, line string) string {
		return "\x1b[36mrestate-2-1  |\x1b[0m 2026-12-22T07:19:37.307692101Z " + line
	},
	"docker logs -t": func(_ int, line string) string { return "2026-12-22T07:19:37.307692101Z " + line },
	"CRI": func(i int, line string) string {
		return fmt.Sprintf("2026-12-22T08:19:37.%d+01:00 stderr F %s", 1+i%1000, line)
	},
	"journalctl": func(_ int, line string) string { return "Dec 22 07:19:37 host2 restate-server[4711]: " + line },
	"journalctl -o short-iso": func(_ int, line string) string {
		return "2026-12-22T07:19:37+0000 host2 restate-server[4711]: " + line
	},
	"journalctl -o with-unit": func(_ int, line string) string {
		return "Tue 2026-12-22 07:19:37 UTC host2 restate.service[4711]: " + line
	},
	"journalctl -o short-unix": func(_ int, line string) string { return "1797923977.307692 host2 restate-server[4711]: " + line },
	"journalctl -o json": func(_ int, line string) string {
		var message any = line
		if strings.Contains(line, "\x1b") {
			var bytes []int
			for i := range len(line) {
				bytes = append(bytes, int(line[i]))
			}
			message = bytes
		}
		wrapped, _ := json.Marshal(map[string]any{"MESSAGE": message, "_HOSTNAME": "host2", "PRIORITY": "6"})
		return string(wrapped)
	},
	"docker's file": func(_ int, line string) string {
		wrapped, _ := json.Marshal(map[string]string{"log": line + "\n", "stream": "stdout", "time": "2026-12-22T07:19:37Z"})
		return string(wrapped)
	},
	"a collector": func(_ int, line string) string {
		wrapped, _ := json.Marshal(map[string]any{"message": line, "kubernetes": map[string]string{"pod_name": "restate-2"}})
		return string(wrapped)
	},
	// Some collectors parse JSON messages and sort their fields.
	"a collector that reads JSON": func(_ int, line string) string {
		var fields map[string]any
		if json.Unmarshal([]byte(line), &fields) != nil {
			return line
		}
		fields["kubernetes"] = map[string]string{"pod_name": "restate-2"}
		sorted, _ := json.Marshal(fields)
		return string(sorted)
	},
	"a table in CSV": func(i int, line string) string {
		row := fmt.Sprintf(`"Dec 22, 2026 @ 07:19:37.307","restate-2","%s"`, strings.ReplaceAll(line, `"`, `""`))
		if i == 0 {
			return "\"@timestamp\",\"kubernetes.pod.name\",message\n" + row
		}
		return row
	},
	"Fluent Bit on standard output": func(i int, line string) string {
		text, _ := json.Marshal(line)
		return fmt.Sprintf(`[%d] kube.restate-2: [[1797923977.307692101, {}], {"log"=>%s, "stream"=>"stdout"}]`, i%9, text)
	},
	"Windows": func(_ int, line string) string { return line + "\r" },
	"a byte order mark": func(i int, line string) string {
		if i == 0 {
			return "\xef\xbb\xbf" + line
		}
		return line
	},
}

func TestRead_IgnoresCollectorWrapping(t *testing.T) {
	for _, incident := range []string{"orders", "orders-1.7.12"} {
		for name, content := range readIncidentLogs(t, incident) {
			want := readOnlyLog(t, content)
			if len(want.Messages) < 40 {
				t.Fatalf("%s/%s has %d messages, want at least 40", incident, name, len(want.Messages))
			}
			for how, wrap := range lineWrappers {
				t.Run(incident+"/"+name+"/"+how, func(t *testing.T) {
					lines := strings.Split(strings.TrimSuffix(string(content), "\n"), "\n")
					for i := range lines {
						lines[i] = wrap(i, lines[i])
					}
					wrapped := []byte(strings.Join(lines, "\n"))
					if !IsLog(wrapped) {
						t.Error("IsLog() = false, want true")
					}
					if diff := diffLogs(want, readOnlyLog(t, wrapped)); diff != "" {
						t.Errorf("Read() mismatch (-plain +wrapped):\n%s", diff)
					}
				})
			}
		}
	}
}

// An excerpt can begin with any part of a message, which may look like the header of a table.
func TestRead_IgnoresRestOfEarlierMessage(t *testing.T) {
	content := readIncidentLogs(t, "orders")["n2.log"]
	want := readOnlyLog(t, content)
	for _, rest := range []string{"t status [N1(S), N2(S), N3(?)]\n    loglet_id: 5_1\n", "  Sealed, retrying\n", "a\tb\n"} {
		if diff := diffLogs(want, readOnlyLog(t, slices.Concat([]byte(rest), content))); diff != "" {
			t.Errorf("after %q, Read() mismatch (-want +got):\n%s", rest, diff)
		}
		var prefixed []byte // as by docker compose
		for line := range strings.Lines(rest + string(content)) {
			prefixed = append(prefixed, "n2  | "+line...)
		}
		if got := readOnlyLog(t, prefixed); len(got.Messages) != len(want.Messages) {
			t.Errorf("after %q and with prefixes, Read() finds %d messages, want %d", rest, len(got.Messages), len(want.Messages))
		}
	}
}

// Truncation by logrotate leaves as many NULs as the file had bytes. A crash leaves NULs in the
// middle of a line.
func TestRead_SkipsNULBytes(t *testing.T) {
	content := readIncidentLogs(t, "orders")["n2.log"]
	want := readOnlyLog(t, content)
	for name, before := range map[string]string{
		"some NULs": "\x00\x00", "many NULs": strings.Repeat("\x00", 3*sniffLength+1),
		"a line without its end": "2026-12-22T07" + strings.Repeat("\x00", 4096),
	} {
		t.Run(name, func(t *testing.T) {
			got := readOnlyLog(t, slices.Concat([]byte(before), content))
			if diff := diffLogs(want, got); diff != "" {
				t.Fatalf("Read() mismatch (-want +got):\n%s", diff)
			}
			if at := got.Messages[0].Offset; at != int64(len(before)) {
				t.Errorf("the first message is at %d, want %d", at, len(before))
			}
		})
	}
}

// One file may interleave the lines of all servers.
func TestRead_SeparatesServersInOneFile(t *testing.T) {
	rest := make(map[string][]string)
	want := make(map[string]*Log)
	for name, content := range readIncidentLogs(t, "orders") {
		rest[name] = strings.SplitAfter(string(content), "\n")
		want[name] = readOnlyLog(t, content)
	}
	var prefixed, below strings.Builder
	for i := 0; len(rest) > 0; i++ {
		for _, name := range []string{"n1.log", "n2.log", "n3.log"} {
			if lines := rest[name]; len(lines) > 0 && lines[0] != "" {
				prefixed.WriteString(name + "  | " + lines[0])
				below.WriteString("\n==> " + name + " <==\n" + lines[0])
				rest[name] = lines[1:]
			} else {
				delete(rest, name)
			}
		}
	}
	for style, all := range map[string]string{"docker compose": prefixed.String(), "tail": below.String()} {
		t.Run(style, func(t *testing.T) {
			got := readMerged(t, []byte(all))
			if len(got) != 3 {
				t.Fatalf("read the logs of %d servers, want 3", len(got))
			}
			for _, log := range got {
				name := strings.TrimSpace(log.Labels)
				if want[name] == nil {
					t.Fatalf("a log has the labels %q, want the name of its file", log.Labels)
				}
				if diff := diffLogs(want[name], log); diff != "" {
					t.Errorf("%s mismatch (-alone +interleaved):\n%s", name, diff)
				}
			}
		})
	}
}

func TestRead_CollapsesRepeatedMessages(t *testing.T) {
	var log bytes.Buffer
	start := time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC)
	const count = 100_000
	for i := range count {
		at := start.Add(time.Duration(i) * 100 * time.Millisecond).Format("2006-01-02T15:04:05.000000Z")
		fmt.Fprintf(&log, "%s  WARN restate_bifrost::appender: Append wave failed, retrying with a new wave after "+
			"1s 5ms. Status is [N1(COMMITTED), N2(ERROR(attempts=5, last_err='x'))] log_id=7\n", at)
	}
	messages := readOnlyLog(t, log.Bytes()).Messages
	if len(messages) != 1 {
		t.Fatalf("kept %d messages, want 1", len(messages))
	}
	got := messages[0]
	want := Message{
		Kind:     AppendWaveFailed,
		ID:       7,
		Count:    count,
		LastTime: got.Time + (count-1)*100*Millisecond,
		Duration: 1005 * Millisecond,
		Nodes:    []cluster.NodeID{2},
	}
	ignored := cmpopts.IgnoreFields(want, "Time", "Process", "Source", "Offset", "Line", "rawError")
	if diff := cmp.Diff(want, got, ignored); diff != "" {
		t.Errorf("collapsed message mismatch (-want +got):\n%s", diff)
	}
}

// The prefilter must find each known text at any alignment, while skipping most other lines.
func TestPrefilter_KeepsKnownMessages(t *testing.T) {
	const start = "2026-12-22T07:19:38.364189Z  INFO restate_node: "
	noise := strings.Repeat(start+"Rebalancing the memory budget\n", 2000)
	for _, f := range slices.Concat(patternsByFirstByte[:]...) {
		message := f.prefix + "1 " + f.infix + " " + f.requiredText
		for shift := range probeStride {
			at := indexKnownText([]byte(noise[:1000+shift] + message + noise[:1000]))
			if last := 1010 + len(message); at < 1000 || at > last {
				t.Errorf("indexKnownText() finds %q at %d, want 1000 to %d", message, at, last)
			}
		}
	}
	const known = start + "Won metadata cluster leadership\n"
	log := readOnlyLog(t, []byte(strings.Repeat(noise+known, 100)+noise))
	if len(log.Messages) != 100 {
		t.Fatalf("found %d messages, want 100", len(log.Messages))
	}
	if got, want := log.Messages[99].Offset, int64(100*len(noise)+99*len(known)); got != want {
		t.Errorf("the last message is at %d, want %d", got, want)
	}
	if log.Lines > 70_000 {
		t.Errorf("parsed %d lines, want at most 70000", log.Lines)
	}
}

// Total allocation reveals whether the parser copies data repeatedly.
func TestRead_AllocatesLinearly(t *testing.T) {
	const message = `{"timestamp":"2026-12-23T02:39:15.123456Z","level":"INFO","fields":{"message":"Starting Restate Server"},"target":"restate_server"}` + "\n"
	var hosts, lines strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&hosts, `"host%d":"x%d",`, i, i)
		fmt.Fprintf(&lines, `"log%d":%q,`, i, message)
	}
	for name, log := range map[string]string{
		"many fields with lines":               "{" + hosts.String() + lines.String() + `"end":""}`,
		"a field of a journal with many lines": "__CURSOR=s=1\nMESSAGE=several lines\n" + strings.Repeat("a\n", 50_000),
		"an object with a long name":           `{"` + strings.Repeat("a", 10_000) + `":{` + strings.Repeat(`"a":1,`, 5000) + `"a":1}}`,
		"a name with many dots": `{"time":"2026-12-23T02:39:15.123456Z","severity":"INFO","message":"Starting Restate Server 1.8.1","target":"restate_server","` +
			strings.Repeat("a.", 10_000) + `":"x"}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		readMerged(t, []byte(message+log))
		runtime.ReadMemStats(&after)
		if times := (after.TotalAlloc - before.TotalAlloc) / uint64(len(log)); times > 100 {
			t.Errorf("%s: Read() allocates %d times the size of the log, want at most 100", name, times)
		}
	}
}

func TestIsLog_RejectsOtherFiles(t *testing.T) {
	for _, head := range []string{
		"", "restate_", `{"version": 3, "cluster_name": "restate_orders"}`, "[worker]\nlog-filter = \"warn,restate_node=info\"\n",
		"2026-12-22T07:19:37Z INFO starting another program\n", "2026-12-22 07:19:37 starting restate_node: text\n",
	} {
		if IsLog([]byte(head)) {
			t.Errorf("IsLog(%q) = true, want false", head)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, incident := range []string{"orders", "orders-1.7.12"} {
		for _, content := range readIncidentLogs(f, incident) {
			lines := bytes.SplitAfter(content, []byte("\n"))
			for i := 0; i+40 < len(lines); i += 400 {
				f.Add(bytes.Join(lines[i:i+40], nil))
			}
		}
	}
	for _, wrap := range lineWrappers {
		f.Add([]byte(wrap(1, "2026-12-22T07:19:38.364189Z  INFO restate_node: My Node ID is N1:2 node_name=n1") + "\n"))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		logs := readMerged(t, bytes.Clone(content))
		lines := bytes.Count(content, []byte("\n")) + 1
		for _, log := range logs {
			if log.Lines > lines {
				t.Errorf("Lines = %d, want at most the %d lines of the input", log.Lines, lines)
			}
			if log.Warnings > log.Lines {
				t.Errorf("found %d warnings in %d lines, want at most one per line", log.Warnings, log.Lines)
			}
			if len(log.Processes) > log.Lines {
				t.Errorf("found %d processes in %d lines, want at most one per line", len(log.Processes), log.Lines)
			}
			if limit := 64 * len(content); len(log.Messages) > limit {
				t.Errorf("found %d messages, want at most %d", len(log.Messages), limit)
			}
			for _, m := range log.Messages {
				checkMessageInvariants(t, m)
			}
		}
	})
}

// checkMessageInvariants checks what holds for every message, whatever the input.
func checkMessageInvariants(t *testing.T, m Message) {
	t.Helper()
	if m.Time <= 0 {
		t.Errorf("message at byte %d: Time = %d, want a positive time", m.Offset, m.Time)
	}
	if m.LastTime < m.Time {
		t.Errorf("message at byte %d: LastTime = %d, want at least Time = %d", m.Offset, m.LastTime, m.Time)
	}
	if m.Duration < 0 {
		t.Errorf("message at byte %d: Duration = %d, want at least 0", m.Offset, m.Duration)
	}
	if m.Count < 1 {
		t.Errorf("message at byte %d: Count = %d, want at least 1", m.Offset, m.Count)
	}
	if m.Process == nil {
		t.Errorf("message at byte %d: Process = nil, want the process that logged it", m.Offset)
	}
	if len(m.Nodes) > maxNodesPerMessage {
		t.Errorf("message at byte %d names %d nodes, want at most %d", m.Offset, len(m.Nodes), maxNodesPerMessage)
	}
}

// The message limit applies to all files together, and the newest messages are kept.
func TestDropOldMessages_BoundsTotal(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	var logs []*Log
	for file := range 50 {
		log := &Log{Messages: []Message{{Kind: JoinedCluster, Time: Time(file + 1)}}}
		for i := range 10_000 {
			log.Messages = append(log.Messages, Message{Kind: BecameLeader, Time: Time(file+1)*Hour + Time(i)})
		}
		logs = append(logs, log)
		DropOldMessages(logs)
	}
	kept := 0
	for _, log := range logs {
		kept += len(log.Messages)
	}
	if kept > 2*maxMessages {
		t.Errorf("kept %d messages, want at most %d", kept, 2*maxMessages)
	}
	oldest, newest := logs[0], logs[49]
	if got := len(newest.Messages); got != 10_001 {
		t.Errorf("kept %d messages of the newest log, want all 10001", got)
	}
	if got := len(oldest.Messages); got != 1 {
		t.Errorf("kept %d messages of the oldest log, want 1", got)
	}
	if oldest.DroppedBefore < 40*Hour {
		t.Errorf("DroppedBefore of the oldest log = %v, want at least %v", oldest.DroppedBefore, 40*Hour)
	}
}

// An overlong line is cut, and the log goes on after it. The cut is an error only if it loses
// messages.
func TestRead_CutsOverlongLine(t *testing.T) {
	const message = "2026-12-22T07:19:38.364189Z  INFO restate_node: My Node ID is N1:2 "
	long := message + strings.Repeat("x", maxLineLength)
	for name, test := range map[string]struct {
		end      string
		messages int
		err      error
	}{
		"at the end":         {end: "", messages: 1},
		"before a message":   {end: "\n" + message, messages: 2},
		"before NUL bytes":   {end: "\x00\x00" + message, messages: 2},
		"containing another": {end: message + "\n" + message, messages: 2, err: errors.ErrUnsupported},
	} {
		t.Run(name, func(t *testing.T) {
			content := []byte(long + test.end)
			logs, err := Read(text.FromBytes("n1.log", content))
			if !errors.Is(err, test.err) {
				t.Fatalf("Read() error = %v, want %v", err, test.err)
			}
			if len(logs) != 1 {
				t.Fatalf("Read() returned %d logs, want 1", len(logs))
			}
			messages := logs[0].Messages
			if len(messages) != test.messages {
				t.Fatalf("Read() found %d messages, want %d", len(messages), test.messages)
			}
			if want := int64(len(content) - len(message)); test.messages == 2 && messages[1].Offset != want {
				t.Errorf("the last message is at %d, want %d", messages[1].Offset, want)
			}
		})
	}
}

// A log without warnings is assumed to lack standard error, so the prefilter must not skip the only
// warning.
func TestPrefilter_KeepsFirstWarning(t *testing.T) {
	noise := strings.Repeat("2026-12-22T07:19:38.364189Z  INFO restate_node: Rebalancing the memory budget\n", 5000)
	log := readMerged(t, []byte(noise+"2026-12-22T07:19:38.364189Z  WARN restate_node: Something new\n"+noise))[0]
	if log.Warnings != 1 {
		t.Errorf("found %d warnings, want 1", log.Warnings)
	}
	if log.Lines > 5000 {
		t.Errorf("parsed %d lines, want at most 5000", log.Lines)
	}
}

// Some collectors store lines separately and reorder them, which separates a message from its
// fields.
func TestRead_IgnoresSealWithoutLogletID(t *testing.T) {
	const seal = "2026-12-22T07:19:38.364189Z  INFO restate_bifrost: Seal task completed on f-majority of nodes otel.name=\"replicated_loglet: seal\""
	for name, test := range map[string]struct {
		line string
		want int
	}{
		"without the id": {seal + "\n", 0},
		"with the id":    {seal + " loglet_id=1_0\n", 1},
	} {
		t.Run(name, func(t *testing.T) {
			if got := readMerged(t, []byte(test.line))[0].Messages; len(got) != test.want {
				t.Errorf("Read() found %d messages, want %d", len(got), test.want)
			}
		})
	}
}
