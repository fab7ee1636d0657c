package laws_test

import (
	"maps"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/sweep"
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
