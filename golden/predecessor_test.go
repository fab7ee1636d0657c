package golden_test

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

// describedReport returns the report for a description such as "a 2/3 edit": the name of the capture,
// the versions of the nodes configuration and of the log metadata, and the steps that N4 has taken.
// A word such as "name=c" sets a fact of the cluster instead. The default fingerprint is valid.
func describedReport(t *testing.T, description string) *golden.Golden {
	t.Helper()
	words := strings.Fields(description)
	isFact := func(word string) bool { return strings.Contains(word, "=") }
	steps := slices.DeleteFunc(slices.Clone(words[2:]), isFact)
	for i := range steps {
		steps[i] = strings.ReplaceAll(steps[i], "_", " ")
	}
	g := reportAfter(t, testcluster.NewHistory(), steps...)
	for _, word := range append([]string{"fingerprint=" + cluster.Fingerprint(1).String()}, words...) {
		if name, value, ok := strings.Cut(word, "="); ok {
			g.Facts[analyze.WholeCluster][name] = analyze.FactValue{Text: value}
		}
	}
	version := func(i int) cluster.Version {
		number, _ := strconv.Atoi(strings.Split(words[1], "/")[i])
		return cluster.Version(number)
	}
	g.Capture, g.Versions = words[0], statediff.Versions{Nodes: version(0), Logs: version(1)}
	return g
}

// reasonsSincePredecessor returns what CompareWithPredecessor has against the report, as one string.
func reasonsSincePredecessor(store golden.Store, batch *golden.Batch, report *golden.Golden) string {
	displayPath := func(name string) string { return "<" + name + ">" }
	_, reasons := batch.CompareWithPredecessor(store.Compare(report, nil).NewReport(), nil, displayPath)
	return strings.Join(reasons, "; ")
}

// Each row holds whether the files are stored, or are accepted in the same batch.
func TestCompareWithPredecessor_Decisions(t *testing.T) {
	other := "fingerprint=" + cluster.Fingerprint(2).String()
	for name, test := range map[string]struct {
		files, current string
		want           string // a part of the reasons, or empty if there are none
	}{
		"routine":                        {"a 1/1", "x 2/2 restart new_segment trim", ""},
		"drained":                        {"a 1/1", "x 2/1 read-only", ""},
		"edited":                         {"a 1/1", "x 1/2 edit", "hidden error, which no later check would report (compared with <a>)"},
		"id reused":                      {"a 1/1", "x 2/1 reuse_id", "hidden error"},
		"reset":                          {"a 1/1", "x 2/1 provisioning", "reset to provisioning"},
		"rewound":                        {"a 1/1 new_segment", "x 2/2", "rewound"},
		"error gone without repair":      {"a 1/1 data-loss", "x 2/1 provisioning", "no repair is shown"},
		"error repaired":                 {"a 1/1 remove", "x 2/2 remove new_segment trim", ""},
		"the capture shows the error":    {"a 1/1", "x 2/1 remove", ""},
		"older fixture":                  {"a 2/2 new_segment restart", "x 1/1", ""},
		"one document is older":          {"a 2/1 restart", "x 1/2", ""},
		"variant with the same versions": {"a 1/1", "x 1/1 edit", ""},
		"the newest earlier file counts": {"a 2/2; b 1/1; c 9/9 edit", "x 3/3 edit", "<a>"},
		"edit was accepted since":        {"a 2/2 edit; b 1/1", "x 3/3 edit", ""},
		"this state was accepted":        {"a 2/2 edit; b 1/1", "x 2/2 edit", ""},
		"another state has its versions": {"a 2/2; b 1/1", "x 2/2 edit", "<b>"},
		"the file has no versions":       {"a 0/0", "x 1/1 edit", "<a>"},
		"a version is unknown":           {"a 1/1", "x 2/0 edit", "<a>"},
		"another cluster":                {"a 1/1 " + other, "x 2/2 edit", ""},
		"another cluster is newer":       {"a 1/1; b 2/2 edit " + other, "x 3/3 edit", "<a>"},
		"the cluster has another name":   {"a 1/1 name=d", "x 2/2 edit", "<a>"},
		"no fingerprint":                 {"a 1/1 fingerprint=", "x 2/2 edit fingerprint=", ""},
		"redacted fingerprint":           {"a 1/1 fingerprint=[id]", "x 2/2 edit fingerprint=[id]", "<a>"},
		"redacted, of another cluster":   {"a 1/1 fingerprint=[id] name=d", "x 2/2 edit fingerprint=[id]", ""},
		"another dated series":           {"a-2026-01-01 1/1", "x-2026-01-02 2/2 edit", "<a-2026-01-01>"},
		"a later day, after a restore":   {"x-2026-01-02 1/1", "x-2026-01-01 2/2 edit", ""},
	} {
		t.Run(name, func(t *testing.T) {
			filled, empty := golden.Store{Dir: t.TempDir()}, golden.Store{Dir: t.TempDir()}
			queued := empty.NewBatch()
			for description := range strings.SplitSeq(test.files, ";") {
				file := describedReport(t, description)
				if err := filled.Write(file); err != nil {
					t.Fatal(err)
				}
				queued.Add(empty.Compare(file, nil).Difference)
			}
			current := describedReport(t, test.current)
			queued.Add(empty.Compare(current, nil).Difference)
			for where, got := range map[string]string{
				"stored": reasonsSincePredecessor(filled, filled.NewBatch(), current),
				"queued": reasonsSincePredecessor(empty, queued, current),
			} {
				if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
					t.Errorf("with %s files, the reasons are %q, want %q", where, got, test.want)
				}
			}
		})
	}
}

// Two copies of one edited export must not vouch for each other.
func TestCompareWithPredecessor_FirstOfEqualReportsNeedsConsent(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	batch := store.NewBatch()
	reports := []*golden.Golden{describedReport(t, "a 2/2 edit"), describedReport(t, "b 2/2 edit"), describedReport(t, "c 1/1")}
	for _, report := range reports {
		batch.Add(store.Compare(report, nil).Difference)
	}
	for i, report := range reports {
		if got := reasonsSincePredecessor(store, batch, report); (got != "") != (i == 0) {
			t.Errorf("the reasons for %s are %q, want some only for a", report.Capture, got)
		}
	}
}

// The files are deleted after the first comparison, so a later one cannot read them again.
func TestCompareWithPredecessor_ReadsEachFileOnce(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	if err := store.Write(describedReport(t, "a 1/1")); err != nil {
		t.Fatal(err)
	}
	batch := store.NewBatch()
	for _, description := range []string{"x 2/2 edit", "y 3/3 edit"} {
		if got := reasonsSincePredecessor(store, batch, describedReport(t, description)); !strings.Contains(got, "<a>") {
			t.Errorf("the reasons for %s are %q, want the file a in them", description, got)
		}
		if err := os.RemoveAll(store.Dir); err != nil {
			t.Fatal(err)
		}
	}
}

// Each sample has the error about the removed N4, which the current report no longer has, because N4
// is registered again. The same capture under a new name needs no consent for that error here.
func TestCompareWithPredecessor_UsesFileOfEveryVersion(t *testing.T) {
	same, returned := removalReport(t, "4-tombstone"), removalReport(t, "0-before")
	same.Versions.Logs++
	returned.Versions = same.Versions
	for version := 1; version <= golden.FileVersion; version++ {
		store := golden.Store{Dir: t.TempDir()}
		writeFile(t, store.Path("old"), readVersion(t, version))
		if got := reasonsSincePredecessor(store, store.NewBatch(), same); got != "" {
			t.Errorf("version %d: the reasons for the same capture are %q, want none", version, got)
		}
		if got := reasonsSincePredecessor(store, store.NewBatch(), returned); !strings.Contains(got, "<old>") {
			t.Errorf("version %d: the reasons are %q, want the file in them", version, got)
		}
	}
}

func TestCompareWithPredecessor_UnreadableFileNeedsConsent(t *testing.T) {
	for name, content := range map[string][]byte{
		"empty": nil, "cut off": readVersion(t, 9)[:500], "merge conflict": []byte("<<<<<<< HEAD\n"),
		"later version": []byte(`{"golden_version": 99}`),
		"no facts":      testpath.ReadFile(t, "testdata/versions/1-no-facts.json"), // readable, of an unknown cluster
	} {
		store := golden.Store{Dir: t.TempDir()}
		writeFile(t, store.Path("a"), content)
		got := reasonsSincePredecessor(store, store.NewBatch(), describedReport(t, "x 1/1"))
		if want := name != "no facts"; strings.Contains(got, "<a> cannot be read") != want {
			t.Errorf("%s: the reasons are %q, want the file in them: %t", name, got, want)
		}
	}
}
