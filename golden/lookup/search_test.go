package lookup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/golden"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/load"
)

// The only capture of the repository is pkg/testdata/prod, and the directory other is empty.
func TestFind_ComparesCaptureInTestdata(t *testing.T) {
	const prod = "pkg/testdata/prod"
	example, err := filepath.Abs(testpath.Module("snapshots/examples/minimal"))
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		paths        []string
		stored       string
		wantCaptures []string
		wantUnusable bool
	}{
		"a search":                         {[]string{"./..."}, prod, []string{prod}, false},
		"the working directory":            {[]string{"."}, prod, []string{prod}, false},
		"the parent of testdata":           {[]string{"pkg"}, prod, []string{prod}, false},
		"the capture has no golden file":   {[]string{"."}, "elsewhere", nil, true},
		"the file has lost its capture":    {[]string{"."}, "pkg/testdata/gone", nil, true},
		"another searched path is empty":   {[]string{"pkg/...", "other/..."}, prod, []string{prod}, true},
		"another path does not exist":      {[]string{"pkg/...", "absent"}, prod, []string{prod}, true},
		"the search does not include them": {[]string{"other/..."}, prod, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.CopyFS(filepath.FromSlash(prod), os.DirFS(example)); err != nil {
				t.Fatal(err)
			}
			if err := os.Mkdir("other", 0o700); err != nil {
				t.Fatal(err)
			}
			store := golden.Store{Dir: golden.DefaultDir}
			if err := store.Write(reportsOf(map[string]string{test.stored: "demo"})[0]); err != nil {
				t.Fatal(err)
			}
			search, err := Mirror{Store: store}.Find(load.Loader{}, test.paths)
			if err != nil {
				t.Fatal(err)
			}
			names := lists.Map(search.Captures, func(c load.CaptureRef) string { return c.Name })
			if diff := cmp.Diff(test.wantCaptures, names, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("Captures mismatch (-want +got):\n%s", diff)
			}
			if got := search.Unusable != nil; got != test.wantUnusable {
				t.Errorf("Unusable = %v, want an error: %t", search.Unusable, test.wantUnusable)
			}
		})
	}
}
