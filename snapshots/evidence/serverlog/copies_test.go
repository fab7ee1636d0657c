package serverlog

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/text"
)

// excerpt returns a log with the line once in each of the seconds from first to last. fraction
// follows the seconds of each timestamp.
func excerpt(first, last int, fraction, line string) (log string) {
	for i := first; i <= last; i++ {
		log += fmt.Sprintf("2026-12-22T07:00:%02d%sZ  INFO restate_node: %s\n", i, fraction, line)
	}
	return log
}

// Each row has files that are either copies of one server's log, or the logs of two servers.
func TestAppend_Decisions(t *testing.T) {
	const microseconds, wholeSeconds = ".123456", "" // the precision of timestamps
	const (
		peerShutdown = "Peer shutdown notification received peer=N3:1"      // every server logs this
		election     = "Processor became leader of epoch e2 partition_id=0" // only one server does
		retry        = "Failed obtaining new leader epoch partition_id=0"   // repetitions form one message
		unknown      = "a line that is no known message"
	)
	type file struct{ name, content string }
	// Of overlapping copies, only the longer one counts toward lines.
	type counts struct{ logs, lines, messages int }
	for _, test := range []struct {
		name  string
		files []file
		want  counts
	}{
		{
			name: "a log saved twice is one log",
			files: []file{
				{"a", excerpt(1, 5, microseconds, peerShutdown)},
				{"b", excerpt(1, 9, microseconds, peerShutdown)},
			},
			want: counts{logs: 1, lines: 9, messages: 9},
		},
		{
			name: "overlapping copies are one log",
			files: []file{
				{"a", excerpt(4, 9, microseconds, peerShutdown)},
				{"b", excerpt(1, 5, microseconds, peerShutdown)},
			},
			want: counts{logs: 1, lines: 6, messages: 9},
		},
		{
			name: "two copies in one file are one log",
			files: []file{
				{"a", excerpt(1, 8, microseconds, peerShutdown) + excerpt(1, 9, microseconds, peerShutdown)},
			},
			want: counts{logs: 1, lines: 9, messages: 9},
		},
		{
			name: "copies without a known message are one log",
			files: []file{
				{"a", excerpt(3, 3, microseconds, unknown)},
				{"b", excerpt(1, 9, microseconds, unknown)},
			},
			want: counts{logs: 1, lines: 9, messages: 0},
		},
		{
			name: "a repeated message in two copies counts once",
			files: []file{
				{"a", excerpt(3, 5, microseconds, retry)},
				{"b", excerpt(1, 9, microseconds, retry)},
			},
			want: counts{logs: 1, lines: 9, messages: 1},
		},
		{
			name: "a rotated file joins the copies of its log",
			files: []file{
				{"a/n.log.1", excerpt(1, 2, microseconds, peerShutdown)},
				{"a/n.log", excerpt(3, 5, microseconds, peerShutdown)},
				{"b/n.log", excerpt(3, 9, microseconds, peerShutdown)},
			},
			want: counts{logs: 1, lines: 9, messages: 9},
		},
		{
			name: "times that differ by a microsecond show two servers",
			files: []file{
				{"a/n", excerpt(1, 5, microseconds, peerShutdown)},
				{"b/n", excerpt(1, 5, ".123457", peerShutdown)},
			},
			want: counts{logs: 2, lines: 10, messages: 10},
		},
		{
			name: "lines in other seconds show two servers despite one file name",
			files: []file{
				{"a/n", excerpt(1, 1, wholeSeconds, unknown) + excerpt(9, 9, wholeSeconds, unknown)},
				{"b/n", excerpt(3, 7, wholeSeconds, unknown)},
			},
			want: counts{logs: 2, lines: 7, messages: 0},
		},
		{
			name: "lines in other milliseconds show two servers despite one file name",
			files: []file{
				{"a/n", excerpt(1, 5, ".123", peerShutdown)},
				{"b/n", excerpt(1, 5, ".125", peerShutdown)},
			},
			want: counts{logs: 2, lines: 10, messages: 10},
		},
		{
			name: "an excerpt beyond the recorded line times is a copy",
			files: []file{
				{"a", strings.Repeat(excerpt(0, 0, microseconds, retry), maxLineTimes) + excerpt(1, 9, microseconds, retry)},
				{"b", excerpt(3, 6, microseconds, retry)},
			},
			want: counts{logs: 1, lines: maxLineTimes + 9, messages: 1},
		},
		{
			name: "with whole seconds, the same file name shows a copy",
			files: []file{
				{"a/n", excerpt(1, 5, wholeSeconds, peerShutdown)},
				{"b/n", excerpt(1, 9, wholeSeconds, peerShutdown)},
			},
			want: counts{logs: 1, lines: 9, messages: 9},
		},
		{
			name: "with whole seconds, the same election shows a copy",
			files: []file{
				{"a", excerpt(1, 5, wholeSeconds, election)},
				{"b", excerpt(1, 9, microseconds, election)},
			},
			want: counts{logs: 1, lines: 9, messages: 9},
		},
		{
			name: "with whole seconds, the same message about a peer shows no copy",
			files: []file{
				{"a", excerpt(1, 5, wholeSeconds, peerShutdown)},
				{"b", excerpt(1, 5, wholeSeconds, peerShutdown)},
			},
			want: counts{logs: 2, lines: 10, messages: 10},
		},
		{
			name: "with whole seconds, different messages show two servers",
			files: []file{
				{"a/n", excerpt(1, 5, wholeSeconds, peerShutdown)},
				{"b/n", excerpt(1, 5, wholeSeconds, election)},
			},
			want: counts{logs: 2, lines: 10, messages: 10},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			var logs []*Log
			for _, file := range test.files {
				read, err := Read(text.FromBytes(file.name, []byte(file.content)))
				if err != nil {
					t.Fatal(err)
				}
				logs = Append(logs, read...)
			}
			var got counts
			for _, log := range Merge(logs) {
				got = counts{got.logs + 1, got.lines + log.Lines, got.messages + len(log.Messages)}
			}
			if got != test.want {
				t.Errorf("Append and Merge gave %+v, want %+v", got, test.want)
			}
		})
	}
}

func TestMerge_ProcessEndsWithItsLastLine(t *testing.T) {
	for name, earlierLines := range map[string]int{"short log": 1, "long log": maxLineTimes} {
		t.Run(name, func(t *testing.T) {
			log := strings.Repeat(excerpt(1, 1, "", "Failed to join the cluster"), earlierLines) +
				excerpt(20, 20, "", "unknown") + excerpt(49, 49, "", "preamble") + excerpt(50, 50, "", "Starting Restate Server 1.8.1")
			if got := readMerged(t, []byte(log))[0].Processes[0].LastTime.UTC().Second(); got != 20 {
				t.Errorf("LastTime is in second %d, want 20", got)
			}
		})
	}
}

func TestAppend_CopiesCountTowardsTheLimit(t *testing.T) {
	read, err := Read(text.FromBytes("a", []byte(excerpt(1, 2, ".123456", "x"))))
	if err != nil {
		t.Fatal(err)
	}
	var logs []*Log
	for range maxComparedLogs + 1 {
		logs = Append(logs, read...)
	}
	if len(logs) != 2 {
		t.Errorf("Append() of %d copies returned %d logs, want 2", maxComparedLogs+1, len(logs))
	}
}
