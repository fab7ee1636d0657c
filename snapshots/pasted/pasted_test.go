package pasted

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
	output.Read(text.FromBytes("pasted", []byte(content)), []byte(content))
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
			if presence := output.Presence(id); presence.IsAbsent() {
				summary += fmt.Sprintf(" (%v %s)", id, presence)
			}
		}
		loglets = append(loglets, summary)
	}
	return strings.Join(loglets, ", ")
}

func TestRead_ProvesOnlyWhatTheTextShows(t *testing.T) {
	lists := readTestdata(t, "lists.txt")
	nodes, logs, _ := strings.Cut(lists, "$ restatectl logs list\n")
	edit := func(old, replacement string) string {
		if !strings.Contains(lists, old) {
			t.Fatalf("lists.txt does not contain %q", old)
		}
		return strings.ReplaceAll(lists, old, replacement)
	}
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
		"a truncated node list":          {logs + strings.TrimSpace(nodes), noneAbsent},
		"an overlong node row":           {edit("restate-2", strings.Repeat("x", maxLineLength)), noneAbsent},
		"the newest node list wins":      {newerList + lists, noneAbsent},
		"a remark inside the node list":  {edit(" N2    1 ", "restatectl was slow here\n N2    1 "), noneAbsent},
		"a node that joined later":       {readTestdata(t, "issue-3081.txt") + newerList, "0_0 sealed"},
		"a truncated nodeset":            {edit("N2, N3]", "N2, N3"), "0_1, 2_2"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := summarize(parse(test.content)); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestRead_BoundsLogletsAndNodes(t *testing.T) {
	var nodes, logs strings.Builder
	for i := range maxEntries + 1 {
		fmt.Fprintf(&nodes, "N%d 1 a\n", i+1)
		fmt.Fprintf(&logs, "%d 1 replicated %[1]d_0 {node: 1} N1:1 [N1]\n", i)
	}
	if o := parse("L-ID KIND NODESET\n" + logs.String()); !o.Truncated || len(o.Loglets()) != maxEntries {
		t.Errorf("kept %d loglets, truncated: %t", len(o.Loglets()), o.Truncated)
	}
	if o := parse("Node Configuration (v1)\nNODE GEN NAME\n" + nodes.String()); !o.Truncated || o.Presence(maxEntries+1) != Unverified {
		t.Errorf("the dropped node is %s, truncated: %t", o.Presence(maxEntries+1), o.Truncated)
	}
}

func FuzzRead(f *testing.F) {
	for _, name := range []string{"lists.txt", "issue-3081.txt", "unknown-member.txt", "removed-sequencer.txt", "logs-describe.txt"} {
		f.Add(readTestdata(f, name))
	}
	f.Fuzz(func(t *testing.T, content string) {
		output := parse(content)
		for _, loglet := range output.Loglets() {
			if size := len(loglet.Nodeset); size == 0 || size > cluster.MaxNodesetSize {
				t.Errorf("loglet %v has %d members", loglet.ID, size)
			}
			if loglet.Pos.Offset >= int64(len(content)) {
				t.Errorf("loglet %v is at byte %d of %d", loglet.ID, loglet.Pos.Offset, len(content))
			}
			for _, id := range loglet.Nodeset {
				if output.Presence(id) == Unknown {
					t.Errorf("pasted text cannot prove that %v has no tombstone", id)
				}
			}
		}
	})
}
