package lookup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/snapshots/base/lists"
)

// reportOf returns the report of a capture. state is the name of its cluster, followed by the rules
// that find an error.
func reportOf(capture, state string) *golden.Golden {
	words := strings.Fields(state)
	report := reportsOf(map[string]string{capture: words[0]})[0]
	for _, rule := range words[1:] {
		report.Findings = append(report.Findings, statediff.Record{Fingerprint: rule + "@cluster", Rule: rule, Severity: lint.Error})
	}
	return report
}

func TestFindRemedy_Decisions(t *testing.T) {
	const unreadable = "unreadable"
	type states = map[string]string // arguments of reportOf
	for name, test := range map[string]struct {
		stored, captured states
		outside          string // a capture that exists, but is not in the run
		isRootImplied    bool
		// want has the suggested commands. If several files can be meant, it has those files and the
		// missing file instead.
		want []string
	}{
		"a capture is added beside a checked one": {stored: states{"a": "x"}, captured: states{"a": "x", "b": "x"}},
		"the other capture is unreadable": {
			stored: states{"a": "x"}, captured: states{"a": "x " + unreadable, "b": "x"}, want: []string{"cp a b"},
		},
		"the other capture is now of another cluster": {
			stored: states{"a": "x"}, captured: states{"a": "y", "b": "x"}, want: []string{"cp a b"},
		},
		"renamed":         {stored: states{"a": "x"}, captured: states{"b": "x"}, want: []string{"mv a b"}},
		"another cluster": {stored: states{"a": "x"}, captured: states{"b": "y"}},
		"renamed outside the repository": {
			stored: states{"a": "x"}, captured: states{"b": "x"}, isRootImplied: true, want: []string{"cp a b"},
		},
		"renamed beside a capture that still exists": {
			stored: states{"healthy": "x", "removed": "x e"}, captured: states{"lost": "x e"}, outside: "removed",
			want: []string{"mv healthy lost"},
		},
		"renamed beside a deletion, with an equal report": {
			stored: states{"healthy": "x", "removed": "x e"}, captured: states{"lost": "x e"},
			want: []string{"healthy", "removed (accepts errors)", "lost"},
		},
		"renamed beside a deletion, with an equal last name": {
			stored: states{"a/healthy": "x", "a/removed": "x"}, captured: states{"removed": "x"},
			want: []string{"a/healthy", "a/removed", "removed"},
		},
		"renamed beside a capture that was packed": {
			stored: states{"healthy": "x", "removed": "x e"}, captured: states{"lost": "x e"}, outside: "removed.tar.gz",
			want: []string{"healthy", "removed (accepts errors)", "lost"},
		},
		"only one of two clusters has several files": {
			stored: states{"1": "x", "2": "x", "3": "y"}, captured: states{"a": "x", "b": "y"},
			want: []string{"mv 3 b", "1", "2", "a"},
		},
		"two directories of the store would fit": {
			stored: states{"eu/prod": "x", "us/prod": "x"}, captured: states{"prod": "x"}, isRootImplied: true,
			want: []string{"eu/prod", "us/prod", "prod"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			store := golden.Store{Dir: filepath.Join(root, golden.DefaultDir)}
			for capture, state := range test.stored {
				if err := store.Write(reportOf(capture, state)); err != nil {
					t.Fatal(err)
				}
			}
			var compared []*golden.Comparison
			existing := strings.Fields(test.outside)
			for capture, state := range lists.SortedEntries(test.captured) {
				report := reportOf(capture, strings.TrimSuffix(state, unreadable))
				if strings.HasSuffix(state, unreadable) {
					report.Unchecked = &analyze.Unchecked{Cause: outcome.Unreadable}
				}
				compared, existing = append(compared, store.Compare(report, nil)), append(existing, capture)
			}
			for _, capture := range existing {
				if err := os.MkdirAll(filepath.Join(root, capture), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			stored, _ := store.List()
			mirror := Mirror{Store: store, DisplayDir: "."}
			search := &Search{Mirror: mirror, root: filepath.ToSlash(root), searched: []string{"."}, stored: stored}
			search.IsRootImplied = test.isRootImplied
			var got []string
			if remedy := search.FindRemedy(compared, func(_, _ string) string { return "" }); remedy != nil {
				isListed := false
				for line := range strings.Lines(remedy.Text) {
					isListed = isListed || strings.Contains(line, "has several")
					if strings.Contains(line, golden.FileSuffix) && (isListed || strings.HasPrefix(line, "  ")) {
						got = append(got, strings.TrimSpace(strings.ReplaceAll(line, golden.FileSuffix, "")))
					}
				}
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("advice mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestFailedCaptures_ExpectsEncryptedCaptureThatHasGoldenFile(t *testing.T) {
	for name, test := range map[string]struct {
		stored, file string
		want         []string
		input        string // a capture that was found
	}{
		"the archive":                 {stored: "prod.tar.gz", file: "prod.tar.gz.gpg", want: []string{"prod.tar.gz"}},
		"the extracted folder":        {stored: "prod", file: "prod.tar.gz.gpg", want: []string{"prod"}},
		"a later date":                {stored: "prod-2026-12-01", file: "prod-2026-12-02.tar.age", want: []string{"prod-2026-12-02.tar"}},
		"a later date, extracted":     {stored: "prod-2026-12-01", file: "prod-2026-12-02.tar.age", input: "prod-2026-12-02"},
		"extracted, no longer packed": {stored: "prod.tar.gz", file: "prod.tar.gz.gpg", input: "prod"},
		"another archive":             {stored: "prod", file: "secrets.tar.enc"},
		"no name of an archive":       {stored: "prod", file: "prod.gpg"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			if err := os.WriteFile(filepath.Join(root, test.file), []byte("x"), 0o600); err != nil {
				t.Fatal(err)
			}
			search := &Search{root: filepath.ToSlash(root), searched: []string{"."}, stored: []string{test.stored}}
			var got []string
			for _, c := range search.FailedCaptures([]*golden.Comparison{{Capture: test.input}}) {
				got = append(got, c.Capture)
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("FailedCaptures() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
