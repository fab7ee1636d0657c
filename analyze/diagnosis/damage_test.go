package diagnosis_test

import (
	"io/fs"
	"os"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots/documents"
)

// Each predicate about damage answers its own question: any two of them disagree on some input.
func TestDamagePredicates_Decisions(t *testing.T) {
	const nodes, logs = "nodes_config.json", "bifrost_config.json"
	// The zero value is the answer for an intact export.
	type answers struct {
		DamagedTopology, Defect, Unparsed, DamagedFiles, HiddenNodesets, IncompleteIndex, PartlyCaptured bool
	}
	type edit struct{ file, pattern, with string }
	mistyped := edit{logs, `"version": \d+`, `"version": "x"`}
	for name, test := range map[string]struct {
		edits []edit
		want  answers
	}{
		"intact":           {},
		"a mistyped value": {[]edit{mistyped}, answers{DamagedTopology: true, Defect: true, DamagedFiles: true}},
		"the same from a later release": {[]edit{mistyped, {nodes, `"1\.7\.12"`, `"99.0.0"`}},
			answers{DamagedTopology: true, Unparsed: true, HiddenNodesets: true}},
		"segments of an unknown kind": {[]edit{{logs, `"kind": "replicated"`, `"kind": "tiered"`}},
			answers{DamagedTopology: true, HiddenNodesets: true, IncompleteIndex: true}},
		"an empty chain": {[]edit{{logs, `"logs": \[`, `"logs": [[9, {"chain": []}],`}},
			answers{DamagedTopology: true, Defect: true, DamagedFiles: true, HiddenNodesets: true, IncompleteIndex: true}},
		"the logs are cut off": {[]edit{{logs, `\}\s*$`, ""}}, answers{
			DamagedTopology: true, DamagedFiles: true, HiddenNodesets: true, IncompleteIndex: true, PartlyCaptured: true,
		}},
		"the export of the nodes failed": {[]edit{{nodes, `(?s).+`, ""}}, answers{DamagedFiles: true, HiddenNodesets: true}},
	} {
		t.Run(name, func(t *testing.T) {
			files := make(map[string]string)
			for _, file := range []string{nodes, logs} {
				content, err := fs.ReadFile(os.DirFS(testpath.Module("snapshots/examples/removed-node/after")), file)
				if err != nil {
					t.Fatal(err)
				}
				files[file] = string(content)
			}
			for _, e := range test.edits {
				files[e.file] = regexp.MustCompile(e.pattern).ReplaceAllString(files[e.file], e.with)
			}
			capture, err := testsnapshot.ReadFiles(files)
			if err != nil {
				t.Fatal(err)
			}
			got := answers{
				DamagedTopology: capture.HasDamagedTopology(),
				Defect:          capture.HasDefect(documents.BifrostConfig),
				Unparsed:        health.HasUnparsedTopology(capture),
				DamagedFiles:    capture.HasDamagedFiles(),
				HiddenNodesets:  !health.Assess(capture).ShowsAllNodesets(),
				IncompleteIndex: !noderefs.ForNodes(capture.Snapshot).IsComplete(),
				PartlyCaptured:  !capture.IsFullyCaptured(documents.BifrostConfig),
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("answers mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
