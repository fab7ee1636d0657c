package cases_test

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/outcome"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/upgrade"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// wordPatterns match a state, a status or a kind, which is their only group.
var wordPatterns = []*regexp.Regexp{
	regexp.MustCompile(`"\w*(?:state|status|kind|mode|broken_reason|membership|ingress_read|provider)": ?"([\w-]+)"`),
	regexp.MustCompile(` (Member|Standby|Provisioning|offline) `),
	regexp.MustCompile(`"(worker|log-server|metadata-server)"`),
}

// Each of these captures fails, has data at risk, or stops a gate, because of a different word.
var capturesWithBadWords = []string{
	"restarts/node-catching-up/capture.tar.gz",
	"restarts/node-down/capture.tar.gz",
	"health/captures/storage-dataloss-1.7.12-3-data-loss-state.txtar",
	"health/captures/patched-faults-1.7.12-05-bifrost-log3-missing.txtar",
	"health/captures/impossible-replication-1.7.12-1-after-config-set.txtar",
	"health/gray/standby-metadata-server.txtar",
	"health/gray/last-ready-copy.txtar",
	"health/network/dead-and-drained-1.txtar",
	"health/progress/reads-time-out.txtar",
}

func TestUnknownWord_NeverImprovesAnAnswer(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	for _, name := range capturesWithBadWords {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := readFiles(t, testpath.Captures(name))
			before := goodAnswers(t, files)
			variants := withUnknownWords(files)
			if len(variants) == 0 {
				t.Fatal("no word was replaced")
			}
			for _, change := range sweep.Every(3, slices.Sorted(maps.Keys(variants))) {
				for question, isGood := range goodAnswers(t, variants[change]) {
					if isGood && !before[question] {
						t.Errorf("replacing %s makes this true: %s", change, question)
					}
				}
			}
		})
	}
}

// withUnknownWords returns two variants of a capture for each distinct word of each field, keyed by
// a description: one replaces only the first occurrence, and the other all.
func withUnknownWords(files fstest.MapFS) map[string]fstest.MapFS {
	variants := make(map[string]fstest.MapFS)
	replace := func(change, name string, start, end int) {
		if variants[change] == nil {
			variants[change] = maps.Clone(files)
		}
		data := slices.Clone(variants[change][name].Data)
		copy(data[start:end], strings.Repeat("z", end-start)) // the columns of a table stay aligned
		variants[change][name] = &fstest.MapFile{Data: data}
	}
	for name, file := range lists.SortedEntries(files) {
		for _, pattern := range wordPatterns {
			for _, match := range pattern.FindAllSubmatchIndex(file.Data, -1) {
				word := strings.ReplaceAll(string(file.Data[match[0]:match[1]]), " ", "")
				if variants["the first "+word] == nil {
					replace("the first "+word, name, match[2], match[3])
				}
				replace("every "+word, name, match[2], match[3])
			}
		}
	}
	return variants
}

// goodAnswers returns, for check and for each gate, whether the capture gets the reassuring answer.
func goodAnswers(t *testing.T, files fstest.MapFS) map[string]bool {
	t.Helper()
	capture, err := load.ReadFS("capture", files, slices.Sorted(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	result := diagnosis.Check(capture, rules.All(), analyze.Options{})
	answers := map[string]bool{
		"check passes":             result.Outcome.State == outcome.Passed,
		"data is safe":             result.Health.Data == health.Safe,
		"the cluster is available": result.Health.Service == health.ServiceAvailable,
		"any node may fail":        result.Health.FaultTolerance == health.ToleratesAnyNode,
		"a rule crashes":           result.Outcome.Cause == outcome.Crashed,
	}
	removals, err := removable.NewRemovalReport("", capture, rules.All(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, removal := range removals.Nodes {
		id := removal.Node
		answers[id.String()+" is removable"] = removal.Verdict == removable.RemovalSafe
		answers[id.String()+" may stop"] = result.MayStop(new(sim.Budget), id).Answer == health.Yes
	}
	gate, err := upgrade.Evaluate("", capture, rules.All(), upgrade.Request{
		To: cluster.NewestKnownRelease(), UsedFeatures: []string{upgrade.NoDelayedCalls},
	})
	answers["upgrade says go"] = err == nil && gate.Verdict == upgrade.VerdictGo
	return answers
}

// readFiles returns the files in a txtar or .tar.gz archive.
func readFiles(t *testing.T, archive string) fstest.MapFS {
	t.Helper()
	if strings.HasSuffix(archive, ".txtar") {
		archive = testcapture.Unpack(t, archive)
	}
	dir := os.DirFS(editedCopy(t, archive, nil))
	files := make(fstest.MapFS)
	err := fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(dir, name)
		files[name] = &fstest.MapFile{Data: data}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
