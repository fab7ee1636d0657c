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

func TestAppend_Decisions(t *testing.T) {
	const (
		exact    = ".123456"
		leaves   = "Peer shutdown notification received peer=N3:1"
		leads    = "Processor became leader of epoch e2 partition_id=0"
		repeated = "Failed obtaining new leader epoch partition_id=0"
	)
	type counts struct{ logs, lines, messages int }
	for _, test := range []struct {
		name  string
		files []string // names and contents
		want  counts
	}{
		{"saved twice", []string{"a", excerpt(1, 5, exact, leaves), "b", excerpt(1, 9, exact, leaves)}, counts{1, 9, 9}},
		{"overlapping", []string{"a", excerpt(4, 9, exact, leaves), "b", excerpt(1, 5, exact, leaves)}, counts{1, 6, 9}},
		{"in one file", []string{"a", excerpt(1, 8, exact, leaves) + excerpt(1, 9, exact, leaves)}, counts{1, 9, 9}},
		{"no known message", []string{"a", excerpt(3, 3, exact, "x"), "b", excerpt(1, 9, exact, "x")}, counts{1, 9, 0}},
		{"repetitions", []string{"a", excerpt(3, 5, exact, repeated), "b", excerpt(1, 9, exact, repeated)}, counts{1, 9, 1}},
		{"rotated file beside the earlier copy", []string{"a/n.log.1", excerpt(1, 2, exact, leaves),
			"a/n.log", excerpt(3, 5, exact, leaves), "b/n.log", excerpt(3, 9, exact, leaves)}, counts{1, 9, 9}},
		{"two servers", []string{"a/n", excerpt(1, 5, exact, leaves), "b/n", excerpt(1, 5, ".123457", leaves)}, counts{2, 10, 10}},
		{"same name, other seconds", []string{"a/n", excerpt(1, 1, "", "x") + excerpt(9, 9, "", "x"), "b/n", excerpt(3, 7, "", "x")}, counts{2, 7, 0}},
		{"same name, other milliseconds", []string{"a/n", excerpt(1, 5, ".123", leaves), "b/n", excerpt(1, 5, ".125", leaves)}, counts{2, 10, 10}},
		{"excerpt of a long log", []string{"a", strings.Repeat(excerpt(0, 0, exact, repeated), maxLineTimes) + excerpt(1, 9, exact, repeated),
			"b", excerpt(3, 6, exact, repeated)}, counts{1, maxLineTimes + 9, 1}},
		{"seconds, same name", []string{"a/n", excerpt(1, 5, "", leaves), "b/n", excerpt(1, 9, "", leaves)}, counts{1, 9, 9}},
		{"seconds, same election", []string{"a", excerpt(1, 5, "", leads), "b", excerpt(1, 9, exact, leads)}, counts{1, 9, 9}},
		{"seconds, two witnesses", []string{"a", excerpt(1, 5, "", leaves), "b", excerpt(1, 5, "", leaves)}, counts{2, 10, 10}},
		{"seconds, other messages", []string{"a/n", excerpt(1, 5, "", leaves), "b/n", excerpt(1, 5, "", leads)}, counts{2, 10, 10}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var logs []*Log
			for i := 0; i < len(test.files); i += 2 {
				read, err := Read(text.FromBytes(test.files[i], []byte(test.files[i+1])))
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
