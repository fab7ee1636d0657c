package format_test

import (
	"html"
	"os"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// A report never calls an unobserved node or subsystem working or dead, and leads with the greatest
// impact on users.
func TestReport_ClaimsOnlyObservedState(t *testing.T) {
	gray := testpath.Captures("health/gray/")
	for _, test := range []struct {
		name       string
		archive    string // if empty, the capture consists of the data directories of a killed cluster
		marker     string // replaces the cluster marker of n1
		text, page string // parts of the text report and of the HTML report
		never      []string
	}{
		{
			name:  "data directories",
			text:  "LIVE STATE UNKNOWN, 1 WARNING: The capture contains only data directories",
			never: []string{"NO PROBLEMS", "tolerates the loss"},
			page:  `<dl class="status"><dt>Data</dt>`,
		},
		{
			name:   "one of the data directories",
			marker: `{"cluster_name":"torn","max_version":"1.7.12","current_version":"1.7.12"}`,
			text:   "metadata    3 configured   not observed\n  logs        1 configured   not observed\n",
			never:  []string{"are up", "writable"},
			page:   `3 configured</b><span>Not observed`,
		},
		{
			name:    "unresponsive nodes",
			archive: "one-link-cut-3-n2-dead.txtar",
			text:    "error    N2 and N3 are unresponsive [node-dead]\n",
			never:   []string{"are down"},
			page:    `<em class="amber">unresponsive</em>`,
		},
		{
			name:    "outage seen by one node",
			archive: "one-link-cut-3-n2-dead.txtar",
			text:    "OUTAGE as seen by N1: ",
			never:   []string{"are down"},
			page:    "a restart restores partitions 0, 1, 2 and 3",
		},
		{
			name:    "node down",
			archive: "renamed-node-1-renamed.txtar",
			text:    "N3 is down.",
			never:   []string{"are unresponsive"},
			page:    ">partition 3; metadata<",
		},
		{
			name:    "metadata outage",
			archive: "etcd-down.txtar",
			text:    "\nMETADATA OUTAGE: All partitions are available, ",
			never:   []string{"\nOUTAGE"},
			page:    "Metadata outage",
		},
		{
			name:  "inventory of data directories",
			text:  "1 partition, no services\n",
			never: []string{"are up"},
			page:  "1 partition, no services",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			folder := t.TempDir()
			copied := os.DirFS(testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster"))
			if test.archive != "" {
				copied = must(txtar.FS(must(txtar.ParseFile(gray + test.archive))))
			}
			if err := os.CopyFS(folder, copied); err != nil {
				t.Fatal(err)
			}
			if test.marker != "" {
				if err := os.WriteFile(folder+"/n1/.cluster-marker", []byte(test.marker), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			s, err := load.Open(folder)
			if err != nil {
				t.Fatal(err)
			}
			report := checkedReport(t, s)
			report.Captures[0].FillLayout()
			text := string(renderReport(t, format.Formats()[0], report))
			if !strings.Contains(text, test.text) {
				t.Errorf("want %q in the report:\n%s", test.text, text)
			}
			for _, word := range test.never {
				if strings.Contains(text, word) {
					t.Errorf("want no %q in the report:\n%s", word, text)
				}
			}
			if page := html.UnescapeString(string(renderHTML(t, report))); !strings.Contains(page, test.page) {
				t.Errorf("the HTML report lacks %q", test.page)
			}
		})
	}
}
