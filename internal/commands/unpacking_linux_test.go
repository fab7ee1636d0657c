package commands_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// bytesRead returns how much this process has read so far. Its callers must not run in parallel.
func bytesRead(t *testing.T) (count int) {
	t.Helper()
	const counters = "/proc/self/io"
	if _, err := os.Stat(counters); err != nil {
		t.Skip(err)
	}
	if _, err := fmt.Sscanf(string(testpath.ReadFile(t, counters)), "rchar: %d", &count); err != nil {
		t.Fatal(err)
	}
	return count
}

// paddingBytes is the size of a file that is never parsed, and outweighs the rest of its archive.
const paddingBytes = 2 << 20

// chdirToPaddedArchives changes to a directory whose subfolder "packed" has a tar.gz of each of the
// directories sources. top is the top-level folder in each archive.
func chdirToPaddedArchives(t *testing.T, top string, sources []string) {
	t.Helper()
	padding := make([]byte, paddingBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(padding) // cannot fail
	dir := t.TempDir()
	for i, source := range sources {
		content := t.TempDir()
		err := errors.Join(
			os.CopyFS(filepath.Join(content, top), os.DirFS(source)),
			os.WriteFile(filepath.Join(content, top, ".padding"), padding, 0o600),
			os.MkdirAll(dir+"/packed", 0o700),
			packArchive(fmt.Sprintf("%s/packed/n%d.tar.gz", dir, i+1), content+"/."),
		)
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
}

// The decision whether DIR is a capture, or stands for DIR/..., must not cost a pass of its own.
func TestRun_UnpacksDirectoryOfArchivesOnce(t *testing.T) {
	disks := testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster")
	export := testpath.Module("snapshots/examples/removed-node/before")
	for name, test := range map[string]struct {
		top     string
		sources []string
		want    int
	}{
		"data directories": {"data", []string{disks + "/n1", disks + "/n2", disks + "/n3"}, 3},
		// The search opens the first two, to learn that there are several captures.
		"exports": {"capture", []string{export, export, export, export, export}, 2 + 5},
	} {
		t.Run(name, func(t *testing.T) {
			chdirToPaddedArchives(t, test.top, test.sources)
			for _, command := range []string{"check packed", "golden check packed"} {
				before := bytesRead(t)
				_, _, stderr := runCLI(t, nil, strings.Fields(command)...)
				if got := (bytesRead(t) - before) / paddingBytes; got != test.want {
					t.Errorf("%s read %d archives, want %d\n%s", command, got, test.want, stderr)
				}
			}
		})
	}
}
