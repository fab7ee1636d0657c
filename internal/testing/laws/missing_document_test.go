package laws_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// A real export loses one of its two documents. Nothing else has changed, so no comparison with the
// whole export, in either order, may claim a change.
func TestComparisons_MissingDocumentIsNoChange(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	exports := realExports(t)
	if want := sweep.Size(50, 150); len(exports) < want {
		t.Errorf("found %d exports, want at least %d", len(exports), want)
	}
	for _, whole := range exports {
		for document := range whole.files {
			for damage, remainder := range map[string]*fstest.MapFile{"absent": nil, "null": {Data: []byte("null\n")}} {
				files := maps.Clone(whole.files)
				if files[document] = remainder; remainder == nil {
					delete(files, document)
				}
				capture, err := read(whole.name, files)
				if err != nil {
					t.Fatalf("%s: %s is %s: %v", whole.name, document, damage, err)
				}
				partial := &check(capture).Result
				for order, pair := range map[string][2]*analyze.Result{"later": {whole.result, partial}, "earlier": {partial, whole.result}} {
					if statediff.Compare(statediff.StateOf(pair[0]), statediff.StateOf(pair[1])).HasChanges() {
						t.Errorf("%s: %s is %s in the %s export, and diff finds a change", whole.name, document, damage, order)
					}
					if d := golden.CompareResults(pair[0], pair[1], nil); d.HasChanges() {
						t.Errorf("%s: %s is %s in the %s export, and golden check says: %s", whole.name, document, damage, order, d.Summary())
					}
				}
			}
		}
	}
}

// Without nodes_config, a full capture has its nodes from an SQL table, which omits the state of each
// role that a node lacks. No comparison may take that for a change of state.
func TestComparisons_OmittedStateIsNoChange(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"admin-and-ingress-node-down-after-split", "listed-node-lacks-the-metadata-role", "log-server-left-without-roles/two-left",
	} {
		dir := testcapture.Extract(t, testpath.Captures("layouts/"+name+".tar.gz"))
		whole := check(testcapture.FindAll(t, dir)[0])
		if err := os.Remove(filepath.Join(dir, "capture", "metadata", "nodes_config.json")); err != nil {
			t.Fatal(err)
		}
		stored, cached := statediff.StateOf(&whole.Result), statediff.StateOf(&check(testcapture.FindAll(t, dir)[0]).Result)
		for order, d := range map[string]*statediff.Difference{"later": statediff.Compare(stored, cached), "earlier": statediff.Compare(cached, stored)} {
			for _, event := range d.Events {
				if event.Kind == analyze.NodeEntity {
					t.Errorf("%s: the %s capture lacks nodes_config, and diff says: %s", name, order, event.Description)
				}
			}
			for _, fact := range d.NoLongerCaptured {
				if strings.HasPrefix(fact, string(analyze.NodeEntity)) { // an older golden file would no longer match
					t.Errorf("%s: the %s capture lacks nodes_config, and diff misses %q", name, order, fact)
				}
			}
		}
	}
}
