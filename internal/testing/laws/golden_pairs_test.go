package laws_test

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/load"
)

// A realExport is the nodes configuration and the log metadata of a real capture.
type realExport struct {
	name   string
	files  fstest.MapFS
	result *analyze.Result
	// state is what diff compares, and report what golden check compares.
	state  *statediff.State
	report *golden.Golden
	// file is the golden file of report, and oldFile has only what version 7 recorded.
	file, oldFile *golden.Golden
}

// linesSinceVersion8 includes the comma before each line, because the last line has none after it.
var linesSinceVersion8 = regexp.MustCompile(`,\n  "(base_lsns|nodes_modified_at|replications|sequencers)".*[^,\n]`)

// realExports returns the distinct exports that can be checked, including those in full captures.
func realExports(t *testing.T) (exports []realExport) {
	t.Helper()
	captures, err := load.Find(testpath.Captures("") + "/...")
	if len(captures) == 0 {
		t.Fatal(err)
	}
	decode := func(content []byte) *golden.Golden {
		g, err := golden.Decode(content)
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	seen := make(map[[2]string]bool)
	for _, capture := range sweep.Every(3, captures) {
		files := make(fstest.MapFS)
		var contents [2]string
		for _, name := range capture.Files {
			if i := slices.Index([]string{"nodes_config.json", "bifrost_config.json"}, path.Base(name)); i >= 0 {
				content, _ := fs.ReadFile(capture.FS, name) // some archives are damaged on purpose
				files[path.Base(name)], contents[i] = &fstest.MapFile{Data: content}, string(content)
			}
		}
		capture.Release()
		if seen[contents] {
			continue
		}
		seen[contents] = true
		export, err := read(capture.Name, files)
		if err != nil {
			continue
		}
		result := &check(export).Result
		if report := golden.FromResult(result); report.Unchecked == nil {
			file := report.Encode()
			exports = append(exports, realExport{
				capture.Name, files, result, statediff.StateOf(result), report,
				decode(file), decode(linesSinceVersion8.ReplaceAll(file, nil)),
			})
		}
	}
	return exports
}

func clusterOf(e realExport) string { return cmp.Or(e.state.Stamp().Fingerprint, e.state.Stamp().Name) }

// For any two exports of one cluster, in either order: if diff reports a restore, a deleted segment
// or a new error, then accepting the first and checking the second fails, even with --only new, and
// accepting the second needs consent. A golden file, old or new, finds no rewind that diff does not.
func TestGoldenFiles_NoticeWhatDiffReports(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	pairs, rewinds := 0, 0
	for _, exports := range lists.GroupBy(realExports(t), clusterOf) {
		for _, before := range exports {
			for _, after := range exports {
				pairs++
				diff := statediff.Compare(before.state, after.state)
				d, err := golden.Compare(before.file, after.report)
				if err != nil {
					t.Fatal(err)
				}
				pair := "from " + before.name + " to " + after.name
				if got, want := d.Rewind.String(), diff.Rewind.String(); got != want {
					t.Errorf("%s: the golden file shows the rewind %q, want %q", pair, got, want)
				}
				if old := statediff.FindRewind(before.oldFile.State, after.report.State); !old.IsZero() && diff.Rewind.IsZero() {
					t.Errorf("%s: a file of version 7 shows that %v, want no rewind", pair, old)
				}
				if !diff.Rewind.IsZero() {
					rewinds++
				} else if !diff.Has(statediff.OlderInStore) && !slices.ContainsFunc(diff.Findings, golden.IsNewError) {
					continue
				}
				if len(d.ConsentReasons()) == 0 {
					t.Errorf("%s: accepting needs no consent, want a reason", pair)
				}
				if d.ApplyFilter(golden.OnlyNew); !d.HasChanges() {
					t.Errorf("%s: the check with --only new passes, want it to fail", pair)
				}
			}
		}
	}
	if want := sweep.Size(500, 5000); pairs < want {
		t.Errorf("compared %d pairs, want at least %d", pairs, want)
	}
	if want := sweep.Size(10, 100); rewinds < want {
		t.Errorf("compared %d pairs with a rewind, want at least %d", rewinds, want)
	}
}

// routineFacts maps the facts that change in a healthy cluster to the activity that changes them.
var routineFacts = map[string]string{
	"state": "seal", "segment": "seal", "nodes": "seal", "head lsn": "trim", statediff.GenerationFact: "restart",
}

// For any two exports of one cluster, in either order, "diff --only new" fails if its report has a
// restore, an edit, or a new error or warning. It passes if the report has only seals, trims and
// restarts. "golden check --only new" agrees.
func TestDiffOnlyNew_FailsOnHarmAndPassesRoutine(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	fails := func(d *golden.Difference) bool { d.ApplyFilter(golden.OnlyNew); return d.HasChanges() }
	seen := make(map[string]int)
	for _, exports := range lists.GroupBy(realExports(t), clusterOf) {
		for _, before := range exports {
			for _, after := range exports {
				pair := "from " + before.name + " to " + after.name
				diff := statediff.Compare(before.state, after.state)
				got := fails(golden.CompareResults(before.result, after.result, nil))
				harms, activities := harmsIn(diff), routineIn(diff)
				if len(harms) > 0 && !got {
					t.Errorf("%s: passes, want it to fail for %q", pair, harms)
				} else if len(harms) == 0 && len(activities) > 0 && got {
					t.Errorf("%s: fails, want it to pass %q", pair, activities)
				}
				for _, kind := range slices.Concat(harms, activities) {
					seen[kind]++
				}
				d, err := golden.Compare(before.file, after.report)
				if err != nil {
					t.Fatal(err)
				}
				if want := fails(d); got != want {
					t.Errorf("%s: fails: %t, want %t as with a golden file", pair, got, want)
				}
			}
		}
	}
	t.Log(seen)
	for _, kind := range []string{"restore", "edit", "error", "warning", "seal", "trim", "restart"} {
		if want := sweep.Size(1, 10); seen[kind] < want {
			t.Errorf("%d pairs have a change of the kind %q, want at least %d", seen[kind], kind, want)
		}
	}
}

func harmsIn(diff *statediff.Difference) (harms []string) {
	if diff.Has(statediff.OlderInStore) || !diff.Rewind.IsZero() {
		harms = append(harms, "restore")
	}
	if diff.EditsSegments() {
		harms = append(harms, "edit")
	}
	for _, change := range diff.Findings {
		isNew := change.IsRegression() || change.Kind == statediff.FindingNewlyVisible
		if isNew && change.Severity > lint.Note {
			harms = append(harms, change.Severity.String())
		}
	}
	return lists.SortedUnion(harms)
}

// routineIn returns the routine activities in diff, or nil if anything else has changed.
func routineIn(diff *statediff.Difference) []string {
	activities := lists.Map(diff.Events, func(e statediff.Event) string { return routineFacts[e.Fact] })
	hasOtherChanges := len(diff.Findings)+len(diff.ReplacedNodes)+len(diff.NoLongerCaptured) > 0
	if hasOtherChanges || diff.IsDiscontinuous() || slices.Contains(activities, "") {
		return nil
	}
	return lists.SortedUnion(activities)
}
