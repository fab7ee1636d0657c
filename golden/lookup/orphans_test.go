package lookup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/snapshots/base/lists"
)

// reportsOf returns an empty report for each capture of clusters, which has the name of its cluster.
func reportsOf(clusters map[string]string) (reports []*golden.Golden) {
	for capture, name := range lists.SortedEntries(clusters) {
		facts := analyze.FactTable{analyze.WholeCluster: {"name": {Text: name}}}
		reports = append(reports, &golden.Golden{Capture: capture, State: &statediff.State{Facts: facts}})
	}
	return reports
}

func TestPrune_Decisions(t *testing.T) {
	type clusters = map[string]string // by the name of the capture
	for name, test := range map[string]struct {
		stored, captured clusters
		unreadable       string
		wantDeleted      []string
		wantAdvice       int
	}{
		"a cluster is gone": {clusters{"a": "x", "b": "y"}, clusters{"b": "y"}, "", []string{"a"}, 0},
		"renamed":           {clusters{"a": "x"}, clusters{"b": "x"}, "", nil, 0},
		"renamed, and accepted without a comparison": {clusters{"a": "x", "b": "x"}, clusters{"b": "x"}, "", nil, 1},
		"the unused file is unreadable":              {clusters{"a": "x", "b": "y"}, clusters{"b": "y"}, "a", nil, 1},
		"a series is renamed": {
			clusters{"a-2026-12-01": "x", "a-2026-12-02": "x"}, clusters{"b-2026-12-03": "x"}, "", nil, 0,
		},
		"a dated file is superseded": {
			clusters{"a-2026-12-01": "x", "a-2026-12-02": "x"}, clusters{"a-2026-12-03": "x"}, "",
			[]string{"a-2026-12-01"}, 0,
		},
		"a superseded file may be the baseline of another capture": {
			clusters{"a-2026-12-01": "x", "a-2026-12-02": "x"}, clusters{"a-2026-12-03": "x", "b-2026-12-01": "x"}, "",
			nil, 0,
		},
		"renamed and accepted, and the old file predates a redaction": {
			clusters{"a": "secret", "b": "[name]"}, clusters{"b": "secret"}, "", nil, 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			store := golden.Store{Dir: filepath.Join(root, golden.DefaultDir)}
			for _, report := range reportsOf(test.stored) {
				if err := store.Write(report); err != nil {
					t.Fatal(err)
				}
			}
			if test.unreadable != "" {
				if err := os.WriteFile(store.Path(test.unreadable), []byte("<<<<<<<"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			const redaction = "redactions:\n  - {match: secret, placeholder: '[name]', reason: internal}\n"
			if err := os.WriteFile(filepath.Join(store.Dir, "redactions.yaml"), []byte(redaction), 0o600); err != nil {
				t.Fatal(err)
			}
			redactions, err := store.ReadRedactions()
			if err != nil {
				t.Fatal(err)
			}
			stored, _ := store.List()
			search := &Search{Mirror: Mirror{Store: store}, root: filepath.ToSlash(root), searched: []string{"."}, stored: stored}
			compare := func(report *golden.Golden) *golden.Comparison { return store.Compare(report, redactions) }
			compared := lists.Map(reportsOf(test.captured), compare)
			orphans := search.Orphans(compared, search.FindRemedy(compared, func(_, _ string) string { return "" }))
			for _, err := range orphans.Prune() {
				if wantErr := test.unreadable != ""; (err != nil) != wantErr {
					t.Errorf("Prune() yields the error %v, want an error: %t", err, wantErr)
				}
			}
			remaining, _ := store.List()
			if diff := cmp.Diff(test.wantDeleted, lists.Without(stored, remaining)); diff != "" {
				t.Errorf("deleted files mismatch (-want +got):\n%s", diff)
			}
			if got := len(orphans.Advice); got != test.wantAdvice {
				t.Errorf("Advice = %q, want %d entries", orphans.Advice, test.wantAdvice)
			}
		})
	}
}
