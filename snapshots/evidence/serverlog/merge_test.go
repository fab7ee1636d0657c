package serverlog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

// An invocation that crashes its partition does so again after each restart. Its id appears in the
// error or in the preceding panic.
func TestUnresolvedErrors_NamesCrashingInvocation(t *testing.T) {
	const (
		poison     = "inv_1gdJBtdVEcM942bjcDmb1c1khoaJe11Hbz"
		started    = "Partition 1 started partition_id=1"
		panicked   = `A panic occurred panic.payload="Invocation ` + poison + ` should be scheduled"`
		exited     = "Partition processor exited unexpectedly, will retry after 2s partition_id=1 err="
		crashed    = exited + "crashed"
		notApplied = exited + "cannot apply " + poison
		other      = "something else"
	)
	for name, test := range map[string]struct {
		messages []string // one per second
		want     string
	}{
		"named in the panic":      {[]string{panicked, crashed, started, panicked, crashed, started}, poison},
		"named in the error":      {[]string{notApplied + ": no journal", started, notApplied + ": no journal"}, poison},
		"crash does not recur":    {[]string{panicked, crashed, started}, "none"},
		"no invocation is named":  {[]string{crashed, started, crashed}, "none"},
		"unrelated earlier panic": {[]string{panicked, other, other, crashed}, "none"},
		"running for minutes since": {
			slices.Concat(slices.Repeat([]string{notApplied, started}, 3), slices.Repeat([]string{other}, 401)), "none",
		},
	} {
		t.Run(name, func(t *testing.T) {
			log := []byte("2026-12-22T07:00:00.000000Z  INFO restate_node: My Node ID is N1:2\n")
			for i, message := range test.messages {
				log = fmt.Appendf(log, "2026-12-22T07:%02d:%02d.000000Z ERROR restate_worker: %s\n", (i+1)/60, (i+1)%60, message)
			}
			got := "none"
			for _, trouble := range UnresolvedErrors(readMerged(t, log)) {
				got = trouble.Subject
			}
			if got != test.want {
				t.Errorf("UnresolvedErrors() names the invocation %q, want %q", got, test.want)
			}
		})
	}
}

// A stand-in takes the id of a removed node, and has generation 1 again. Both run equally long
// here, so that their starts and their shutdowns differ by the same time.
func TestMerge_ReusedGenerationShowsNoClockSkew(t *testing.T) {
	run := func(name string, minute int) []byte {
		var log []byte
		for i, message := range []string{
			"restate_server: Starting Restate Server 1.7.12 (577e032 x86_64-unknown-linux-musl 2026-09-22)",
			"restate_node: My Node ID is N2:1",
			"restate_node: Restate node roles [log-server] were started",
			"restate_server::signal: Received signal, starting shutdown.",
		} {
			log = fmt.Appendf(log, "2026-12-22T07:%02d:%02d.000000Z  INFO %s node_name=%s\n", minute, i, message, name)
		}
		return log
	}
	logs := append(readMerged(t, run("n2", 0)), readMerged(t, run("n3", 10))...)
	if count := len(logs[1].syncPoints()); count != 2 {
		t.Fatalf("the log of n3 has %d sync points, want its start and its shutdown", count)
	}
	for _, log := range Merge(logs) {
		if log.ClockLead != 0 {
			t.Errorf("ClockLead of %s = %d, want 0", log.Processes[0].Name, log.ClockLead)
		}
	}
}

// logOf returns a log with one of messages in each second.
func logOf(messages ...string) (log []byte) {
	for i, message := range messages {
		log = fmt.Appendf(log, "2026-12-22T07:%02d:%02d.000000Z ERROR restate_node: %s\n", i/60, i%60, message)
	}
	return log
}

func TestUnresolvedErrors_QuotesWhyTheLastStartFailed(t *testing.T) {
	const (
		start       = "Starting Restate Server 1.8.1 node_name=n1"
		joined      = "My Node ID is N1:2"
		fatal       = "Restate application failed error="
		damaged     = "Corruption: bad block"
		exited      = "Partition processor exited unexpectedly partition_id=1 err="
		fastForward = "Partition processor stopped due to a log gap, will attempt to fast-forward partition_id=1"
		denied      = "403 Forbidden"
		noSnapshot  = "a gap but no snapshot"
		other       = "something else"
	)
	for name, test := range map[string]struct {
		messages []string
		want     string
	}{
		"a consequence in the same start": {[]string{start, fatal + damaged, fatal + "closed"}, damaged},
		"another error at the next start": {[]string{start, fatal + damaged, start, fatal + "typo"}, "typo"},
		"the same reason in other words": {
			[]string{start, fatal + damaged, start, fatal + "Corruption: no file"}, "Corruption: no file",
		},
		"rapid starts on standard error": {
			append([]string{fatal + damaged}, slices.Repeat([]string{fatal + "typo"}, 5)...), "typo",
		},
		"the next start has just begun": {[]string{start, fatal + damaged, start}, damaged},
		"the next start has joined":     {[]string{start, fatal + damaged, start, joined}, ""},
		"the next start runs on": {
			append([]string{start, fatal + damaged, start}, slices.Repeat([]string{other}, 90)...), "",
		},
		"only a fast-forward":           {[]string{joined, fastForward}, ""},
		"an error after a fast-forward": {[]string{joined, fastForward, exited + noSnapshot, exited + "ends"}, noSnapshot},
		"an unknown error, twice":       {[]string{joined, exited + "typo", exited + "typo"}, ""},
		"an unknown error, three times": {[]string{joined, exited + "typo", exited + "typo", exited + "typo"}, "typo"},
		"a repeated unknown error after a known one": {
			[]string{joined, exited + denied, other, other, exited + "typo", exited + "typo", exited + "typo"}, "typo",
		},
		"a cause at the end of a long error": {
			[]string{joined, exited + strings.Repeat("wrapper: ", maxValueBytes/8) + damaged}, damaged,
		},
		"a replica fails differently later": {
			[]string{joined, exited + denied, other, other, other, other, exited + noSnapshot}, noSnapshot,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := ""
			for _, logged := range UnresolvedErrors(readMerged(t, logOf(test.messages...))) {
				got += logged.Quote
			}
			if got != test.want {
				t.Errorf("UnresolvedErrors() quotes %q, want %q", got, test.want)
			}
		})
	}
}

// n1 was N1 of a cluster of its own, and is now N2 of another.
func TestMembersWithoutQuorum_ServerDoesNotWaitForItself(t *testing.T) {
	former := &Process{Name: "n1", FirstTime: 1, Node: cluster.GenerationalNodeID{ID: 1, Generation: 1}}
	waiting := &Process{Name: "n1", FirstTime: 2, Node: cluster.GenerationalNodeID{ID: 2}}
	waiting.joining, waiting.members = true, []cluster.NodeID{1, 2}
	got := MembersWithoutQuorum([]*Log{{Processes: []*Process{former, waiting}}})
	if want := []Member{{ID: 1}, {ID: 2, Name: "n1", IsWaiting: true}}; !slices.Equal(got, want) {
		t.Errorf("MembersWithoutQuorum() = %v, want %v", got, want)
	}
}

func TestUnresolvedErrors_ReportsFailingSnapshotsWhateverTheCause(t *testing.T) {
	const (
		rejected  = "Create snapshot failed: PUT http://host/latest.json: 412 Precondition Failed partition_id=0"
		causeless = "Create snapshot failed partition_id=0"
		succeeded = "Got partition snapshot latest_snapshot_lsn=7 partition_id=0"
	)
	for name, test := range map[string]struct{ messages, wantQuotes []string }{
		"an unlisted cause":  {[]string{rejected, rejected, rejected}, []string{"412 Precondition Failed"}},
		"no cause":           {[]string{causeless, causeless, causeless}, []string{""}},
		"only two failures":  {[]string{rejected, rejected}, nil},
		"a success since":    {[]string{rejected, rejected, rejected, succeeded}, nil},
		"no failure of late": {append([]string{rejected, rejected, rejected}, slices.Repeat([]string{"idle"}, 40)...), nil},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, logged := range UnresolvedErrors(readMerged(t, logOf(test.messages...))) {
				got = append(got, strings.TrimPrefix(logged.Quote, "PUT http://…: "))
			}
			if !slices.Equal(got, test.wantQuotes) {
				t.Errorf("UnresolvedErrors() quotes %q, want %q", got, test.wantQuotes)
			}
		})
	}
}

// failuresWithSecret is a log that ends with two kinds of failures, whose errors contain a password.
var failuresWithSecret = logOf(slices.Repeat([]string{
	"Partition processor exited unexpectedly partition_id=1 err=no login with password swordfish",
	"Create snapshot failed: no login with password swordfish partition_id=1",
}, 3)...)

func TestRead_LeavesFailuresUnquoted(t *testing.T) {
	for _, message := range readOnlyLog(t, failuresWithSecret).Messages {
		if message.Quote != "" {
			t.Errorf("Read() quotes %q, want no quote before UnresolvedErrors", message.Quote)
		}
	}
}

func TestMessage_CannotPrintUnmaskedText(t *testing.T) {
	messages := readOnlyLog(t, failuresWithSecret).Messages
	if len(messages) != 2 {
		t.Fatalf("Read() found %d messages, want 2", len(messages))
	}
	for _, message := range messages {
		message.Source = nil // the file itself, which this test holds in memory
		encoded, err := json.Marshal(message)
		if err != nil {
			t.Fatal(err)
		}
		printed := string(encoded)
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q"} {
			printed += fmt.Sprintf(verb, message)
		}
		if strings.Contains(printed, "swordfish") {
			t.Errorf("the message prints its password: %s", printed)
		}
	}
}

func TestUnresolvedErrors_ReplacesUnmaskedTextWithQuote(t *testing.T) {
	errs := UnresolvedErrors(readMerged(t, failuresWithSecret))
	if len(errs) != 2 {
		t.Fatalf("UnresolvedErrors() returned %d errors, want 2", len(errs))
	}
	for _, logged := range errs {
		if want := "no login with password …"; logged.Quote != want {
			t.Errorf("Quote = %q, want %q", logged.Quote, want)
		}
		if logged.rawError != (Message{}).rawError {
			t.Errorf("the error still stores the text %q, want none", logged.rawError.Value())
		}
	}
}

func TestUnresolvedErrors_SkipsOnlyLogsThatTheSameNodeContinues(t *testing.T) {
	const failure = "Partition processor exited unexpectedly partition_id=1 err=No space left on device"
	for name, test := range map[string]struct {
		earlier, later string // the first message of each log
		wantErrors     int
	}{
		"the same id":     {"My Node ID is N1:1", "My Node ID is N1:2", 1},
		"different ids":   {"My Node ID is N1:1", "My Node ID is N2:1", 2},
		"the same name":   {"Starting Restate Server 1.8.1 node_name=a", "Starting Restate Server 1.8.1 node_name=a", 1},
		"different names": {"Starting Restate Server 1.8.1 node_name=a", "Starting Restate Server 1.8.1 node_name=b", 2},
		"no names":        {"something else", "something else", 2},
	} {
		t.Run(name, func(t *testing.T) {
			later := bytes.ReplaceAll(logOf(test.later, failure), []byte("T07:"), []byte("T08:"))
			logs := append(readMerged(t, logOf(test.earlier, failure)), readMerged(t, later)...)
			if got := len(UnresolvedErrors(logs)); got != test.wantErrors {
				t.Errorf("UnresolvedErrors() returned %d errors, want %d", got, test.wantErrors)
			}
		})
	}
}
