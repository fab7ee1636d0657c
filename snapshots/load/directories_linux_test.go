package load_test

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"restate-lint/snapshots/load"
)

// openFilesIn counts the files in dir that this process has open, including deleted ones.
func openFilesIn(t *testing.T, dir string) (count int) {
	t.Helper()
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		t.Fatal(err)
	}
	descriptors, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip(err)
	}
	for _, descriptor := range descriptors {
		if target, _ := os.Readlink("/proc/self/fd/" + descriptor.Name()); strings.HasPrefix(target, dir+"/") {
			count++
		}
	}
	return count
}

func TestExpand_KeepsOneTemporaryFileAndLeavesNone(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would close a leaked file

	large := noise(1 << 19) // needs a temporary file
	export := makeArchive(t, ".tar.gz", fileTree{"capture/nodes_config.json": smallNodes, "z.sst": large})
	unrelated := makeArchive(t, ".tar.gz", fileTree{"z.sst": large})
	chdirToTempTree(t, fileTree{
		"a/1.tgz": export, "b/1.tgz": export, "c/1.tgz": export,
		"many/1.tgz": export, "many/2.tgz": export, "many/3.tgz": export,
		"failed/1.tgz": export, "failed/export.json": "",
		"truncated/1.tgz": unrelated[:len(unrelated)-100],
	})
	for args, wantErr := range map[string]bool{
		"a b c": false, "a a": false, "many": false, "failed": true, "truncated": true,
	} {
		t.Run(args, func(t *testing.T) {
			temporary := t.TempDir()
			t.Setenv("TMPDIR", temporary)
			expanded := load.Loader{}.Expand(strings.Fields(args)...)
			if got := openFilesIn(t, temporary); got != 1 {
				t.Errorf("%d temporary files are open after Expand, want 1", got)
			}
			listed, err := expanded.List()
			if (err != nil) != wantErr {
				t.Errorf("List() error = %v, want an error: %t", err, wantErr)
			}
			readListed(t, listed)
			if got := openFilesIn(t, temporary); got != 0 {
				t.Errorf("%d temporary files are open at the end, want 0", got)
			}
		})
	}
}
