package format_test

import (
	"html"
	"os"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/format"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// A report never calls an unobserved node or subsystem working or dead, and leads with the greatest
// impact on users.
func TestReport_ClaimsOnlyObservedState(t *testing.T) {
	gray := testpath.Captures("health/gray/")
	for _, test := range []struct{ capture, text, never, page string }{
		{"data directories", "LIVE STATE UNKNOWN, 1 WARNING: The capture contains only data directories",
			"NO PROBLEMS|tolerates the loss", ">3 configured</b><span>Not observed</span>"},
		{"one of the data directories",
			"metadata    3 configured   not observed\n  logs        1 configured   not observed\n", "are up|writable", ">1 configured</b>"},
		{gray + "one-link-cut-3-n2-dead.txtar", "error    N2 and N3 are unresponsive [node-dead]\n", "are down",
			`<em class="amber">unresponsive</em>`},
		{gray + "one-link-cut-3-n2-dead.txtar", "OUTAGE as seen by N1: ", "are down", "a restart restores partitions 0, 1, 2 and 3"},
		{gray + "renamed-node-1-renamed.txtar", "N3 is down.", "are unresponsive", ">partition 3; metadata<"},
		{gray + "etcd-down.txtar", "\nMETADATA OUTAGE: All partitions are available, ", "\nOUTAGE", "Metadata outage"},
		{"data directories", "1 partition, no services\n", "are up", "1 partition, no services"},
	} {
		folder := t.TempDir()
		copied := os.DirFS(testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster"))
		if archive, err := txtar.ParseFile(test.capture); err == nil {
			if copied, err = txtar.FS(archive); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.CopyFS(folder, copied); err != nil {
			t.Fatal(err)
		}
		if test.capture == "one of the data directories" {
			if err := os.WriteFile(folder+"/n1/.cluster-marker",
				[]byte(`{"cluster_name":"torn","max_version":"1.7.12","current_version":"1.7.12"}`), 0o600); err != nil {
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
			t.Errorf("%s: want %q in\n%s", test.capture, test.text, text)
		}
		for word := range strings.SplitSeq(test.never, "|") {
			if strings.Contains(text, word) {
				t.Errorf("%s: %q in\n%s", test.capture, word, text)
			}
		}
		if page := html.UnescapeString(string(renderHTML(t, report))); !strings.Contains(page, test.page) {
			t.Errorf("%s: want %q on the page", test.capture, test.page)
		}
	}
}
