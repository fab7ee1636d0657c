package pasted

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

func readTestdata(t testing.TB, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func parse(content string) *Output {
	output := new(Output)
	tables, _ := ReadTables(text.FromBytes("pasted", []byte(content)), []byte(content), 0)
	for _, table := range tables {
		output.Add(table)
	}
	return output
}

// summarize lists each loglet of output with the members that are known to be absent.
func summarize(output *Output) string {
	var loglets []string
	for _, loglet := range output.Loglets() {
		summary := loglet.ID.String()
		if loglet.Sealed {
			summary += " sealed"
		}
		for _, id := range loglet.Nodeset {
			if presence := output.Presence(id); presence.IsExcluded() {
				summary += fmt.Sprintf(" (%v %s)", id, presence)
			}
		}
		loglets = append(loglets, summary)
	}
	return strings.Join(loglets, ", ")
}

func TestOutput_ProvesOnlyWhatTheTextShows(t *testing.T) {
	lists := readTestdata(t, "lists.txt")
	nodes, logs, _ := strings.Cut(lists, "$ restatectl logs list\n")
	edit := func(old, replacement string) string {
		if !strings.Contains(lists, old) {
			t.Fatalf("lists.txt does not contain %q", old)
		}
		return strings.ReplaceAll(lists, old, replacement)
	}
	query := func(from, count string) string {
		return `$ restatectl sql "select plain_node_id, name from ` + from + "\"\n" +
			" PLAIN_NODE_ID  NAME\n N1             n1\n N2             n3\n\n" + count + ". Query took 5ms\n"
	}
	withoutBottom := strings.Replace(readTestdata(t, "terminals/borders.txt"), "╰─", "", 1)
	const (
		absentN3   = "0_1, 1_1 (N3 removed or unknown), 2_2, 3_1 (N3 removed or unknown)"
		noneAbsent = "0_1, 1_1, 2_2, 3_1"
		newerList  = "Node Configuration (v20)\n NODE GEN NAME\n N1 1 a\n N2 1 b\n N3 1 c\n"
	)
	for name, test := range map[string]struct{ content, want string }{
		"a node list omits tombstones":   {lists, absentN3},
		"a panic does not show why":      {readTestdata(t, "issue-3081.txt"), "0_0 sealed (N3 removed or unknown)"},
		"the real panic":                 {readTestdata(t, "unknown-member.txt"), "1_2 (N9 removed or unknown)"},
		"a deleted sequencer is removed": {readTestdata(t, "removed-sequencer.txt"), "0_8 sealed (N4 removed)"},
		"logs describe is ignored":       {nodes + readTestdata(t, "logs-describe.txt"), ""},
		"question marks prove nothing":   {logs, noneAbsent},
		"any order":                      {logs + nodes, absentN3},
		"quoted, with CRLF":              {edit("\n", "\r\n> "), absentN3},
		"double-spaced":                  {edit("\n", "\n\n"), absentN3},
		"colors":                         {edit("N3", "\x1b[31mN3\x1b[0m"), absentN3},
		"wrapped node rows":              {edit("| log-server", "\n| log-server"), absentN3},
		"a filtered node list":           {edit("nodes list", "nodes list | head -4"), noneAbsent},
		"an elided node list":            {edit("worker \n\n", "worker\n ...\n"), noneAbsent},
		"an indented elision":            {edit("worker \n\n", "worker\n            ...\n"), noneAbsent},
		"a truncated node list":          {logs + strings.TrimSpace(nodes), noneAbsent},
		"an overlong node row":           {edit("restate-2", strings.Repeat("x", maxLineLength)), noneAbsent},
		"the newest node list wins":      {newerList + lists, noneAbsent},
		"a remark inside the node list":  {edit(" N2    1 ", "restatectl was slow here\n N2    1 "), noneAbsent},
		"a node that joined later":       {readTestdata(t, "issue-3081.txt") + newerList, "0_0 sealed"},
		"spaces collapsed":               {regexp.MustCompile(` +`).ReplaceAllString(lists, " "), absentN3},
		"lines trimmed":                  {regexp.MustCompile(`(?m)^ +| +$`).ReplaceAllString(lists, ""), absentN3},
		"headers trimmed":                {strings.NewReplacer(" NODE ", "NODE ", " L-ID ", "L-ID ").Replace(lists), absentN3},
		"a renamed node":                 {edit("n1 ", "a-longer-name "), absentN3},
		"timestamps of a CI job":         {edit("\n", "\n2026-01-02T03:04:05.678Z "), absentN3},
		"a pipe that keeps all rows":     {edit("nodes list", "nodes list | tee nodes.txt"), absentN3},
		"a filter behind an alias":       {edit("$ restatectl nodes list", "ops@n1:~$ ctl nodes ls | grep -v n2"), noneAbsent},
		"a remark that names the node":   {edit("worker \n\n", "worker \n\nN3 was removed just yesterday\n"), absentN3},
		"nodes that responded directly":  {edit("Node Configuration (v19)", "The following node(s) responded directly"), noneAbsent},
		"a list of log servers":          {"NODE  GEN   STORAGE-STATE\nN1    N1:2  read-write\n" + logs, noneAbsent},
		"a query for all nodes":          {query("nodes", "2 rows") + logs, absentN3},
		"a query for some nodes":         {query("nodes where state = 'alive'", "2 rows") + logs, noneAbsent},
		"a query with a deleted row":     {query("nodes", "3 rows") + logs, noneAbsent},
		"a list in two pages":            {strings.Replace(newerList, " N3", " NODE GEN NAME\n N3", 1) + logs, noneAbsent},
		"borders without the bottom":     {withoutBottom, "0_0 sealed"},
		"a truncated nodeset":            {edit("N2, N3]", "N2, N3"), "0_1, 2_2"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := summarize(parse(test.content)); got != test.want {
				t.Errorf("the loglets are %q, want %q", got, test.want)
			}
		})
	}
}

func TestOutput_BoundsLoglets(t *testing.T) {
	var rows strings.Builder
	for i := range MaxEntries + 1 {
		fmt.Fprintf(&rows, "%d 1 replicated %[1]d_0 {node: 1} N1:1 [N1]\n", i)
	}
	output := parse("L-ID FROM KIND LOGLET-ID REPLICATION SEQUENCER NODESET\n" + rows.String())
	if !output.Truncated {
		t.Error("Truncated = false, want true")
	}
	if got := len(output.Loglets()); got != MaxEntries {
		t.Errorf("kept %d loglets, want %d", got, MaxEntries)
	}
}

func TestOutput_BoundsNodes(t *testing.T) {
	var rows strings.Builder
	for i := range MaxEntries + 1 {
		fmt.Fprintf(&rows, "N%d 1 a\n", i+1)
	}
	output := parse("Node Configuration (v1)\nNODE GEN NAME\n" + rows.String())
	if !output.Truncated {
		t.Error("Truncated = false, want true")
	}
	if got := output.Presence(MaxEntries + 1); got != snapshots.Unverified {
		t.Errorf("the dropped node is %s, want %s", got, snapshots.Unverified)
	}
}

func FuzzReadTables(f *testing.F) {
	for _, name := range []string{"lists.txt", "issue-3081.txt", "unknown-member.txt", "removed-sequencer.txt", "logs-describe.txt",
		"terminals/borders.txt", "terminals/wrapped.txt", "terminals/nodes-and-describe.txt", "terminals/nodes-and-sql.txt"} {
		f.Add(readTestdata(f, name))
	}
	f.Fuzz(func(t *testing.T, content string) {
		output := parse(content)
		for _, loglet := range output.Loglets() {
			if size := len(loglet.Nodeset); size == 0 || size > cluster.MaxNodesetSize {
				t.Errorf("loglet %v has %d members, want 1 to %d", loglet.ID, size, cluster.MaxNodesetSize)
			}
			if loglet.Pos.Offset >= int64(len(content)) {
				t.Errorf("loglet %v is at byte %d, want less than %d", loglet.ID, loglet.Pos.Offset, len(content))
			}
			for _, id := range loglet.Nodeset {
				if output.Presence(id) == snapshots.Unknown {
					t.Errorf("pasted text cannot prove that %v has no tombstone", id)
				}
			}
		}
	})
}

func TestJSONValues_FindsValuesBetweenText(t *testing.T) {
	for content, want := range map[string]string{
		"$ get\n{\"a\": {\"b\": 1}}\n$ get\n[{\"c\": 2}]\n": `{"a": {"b": 1}} | [{"c": 2}]`,
		`[ops@n1 ~]$ echo {a,b} "c" null []`:                "",
		"host => {\"a\": 1} done\nnull\n[]\n\"b\"":          `{"a": 1} | null | [] | "b"`,
		"{\"a\": 1,\n{\"b\": 2}":                            "broken {\"a\": 1,\n | {\"b\": 2}",
		`#{"a": 1}, {"a": 2}]`:                              "", // rows of an array without its start
	} {
		var got []string
		for span := range JSONValues([]byte(content), 0) {
			got = append(got, map[bool]string{true: "broken "}[span.Broken]+content[span.Start:span.End])
		}
		if got := strings.Join(got, " | "); got != want {
			t.Errorf("JSONValues(%q) = %q, want %q", content, got, want)
		}
	}
}

// The summary may come at any byte of the rows, also inside a string or after a number.
func TestMask_RemovesQuerySummary(t *testing.T) {
	const rows = `[{"id":12,"nodeset":"[N1, N2]"},{"id":3,"nodeset":"[N1]"}]`
	for i := len(`[{"`); i < len(rows); i++ {
		if rows[i-1:i+1] == `{"` {
			continue // the row is not counted, so the result is reported as damaged
		}
		masked := Mask([]byte(rows[:i] + "2 rows. Query took 5ms\r\n" + rows[i:]))
		var got bytes.Buffer
		if err := json.Compact(&got, masked); err != nil {
			t.Fatalf("with the summary at byte %d, Mask() = %q, want valid JSON: %v", i, masked, err)
		}
		if got.String() != rows {
			t.Errorf("with the summary at byte %d, Mask() = %s, want %s", i, &got, rows)
		}
	}
}

func FuzzJSONValues(f *testing.F) {
	f.Add([]byte("> $ get\n> {\"a\": \"{\\\"b\\\": 1}\"}\n\x1b[1m[{\"c\": 2}\nnull\n"))
	f.Fuzz(func(t *testing.T, content []byte) {
		if masked := Mask(content); masked != nil && len(masked) != len(content) {
			t.Errorf("masking changed the length from %d to %d", len(content), len(masked))
		}
		end := 0
		for span := range JSONValues(content, 0) {
			if span.Start < end {
				t.Errorf("the span %+v overlaps the previous one, which ends at byte %d", span, end)
			}
			if span.End <= span.Start {
				t.Fatalf("the span %+v is empty, want at least one byte", span)
			}
			if value := content[span.Start:span.End]; !span.Broken && !json.Valid(value) {
				t.Errorf("the span %+v contains %q, want valid JSON", span, value)
			}
			end = span.End
		}
	})
}
