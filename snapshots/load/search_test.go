package load_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/load"
)

const lfsPointer = "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a214614ab2935c943f9e0ff69d22eadbb8f32b1258daaa5e2ca24d17e2393\nsize 12345\n"

func symlink(t *testing.T, target, name string) {
	t.Helper()
	if err := os.Symlink(target, name); err != nil {
		t.Skip(err)
	}
}

func TestFind_ReportsWhatMayBeCaptureButIsUnreadable(t *testing.T) {
	const xz = "\xfd7zXZ\x00"
	nested := makeArchive(t, ".zip", map[string]string{"n": smallNodes})
	for range 2 {
		nested = makeArchive(t, ".zip", map[string]string{"inner.zip": nested})
	}
	for _, c := range []struct{ name, content, reason string }{
		{"restate-status-prod.json.zst", lfsPointer, "Git LFS pointer"},
		{"prod", lfsPointer, "Git LFS pointer"},
		{"prod.json", lfsPointer, "Git LFS pointer"},
		{"prod.tar.gz", lfsPointer, "Git LFS pointer"},
		{"CURRENT", lfsPointer, "Git LFS pointer"},
		{"prod.zip", makeArchive(t, ".zip", map[string]string{"snapshot.db": lfsPointer}), "Git LFS pointer"},
		{"prod.tar.xz", xz, "xz"},
		{"prod.tar", "", "empty or damaged"},
		{"prod.json.zst", "", "empty or damaged"},
		{"restate-status-prod.json", "", "empty"},
		{"prod.gz", makeArchive(t, ".gz", map[string]string{"": smallNodes})[:12], "truncated"},
		{"prod.tar", makeArchive(t, ".tar", map[string]string{"a": strings.Repeat("x", 999), "n": smallNodes})[:900], "truncated"},
		{"prod.zip", nested, "archive"},
		{"n1.log.1.xz", xz, ""},
		{"empty.json", "", ""},
	} {
		for _, dir := range []string{"c", "c/eu/west", "c/staging", "c/staging/old"} {
			name := path.Join(dir, c.name)
			t.Run(name, func(t *testing.T) {
				chdirToTempTree(t, map[string]string{"c/staging/n": smallNodes, name: c.content})
				captures, err := load.Find("c/...")
				if len(captures) != 1 || captures[0].Name != "staging" {
					t.Errorf("found %s", formatCaptures(captures))
				}
				if (err != nil) != (c.reason != "") ||
					err != nil && !(strings.HasPrefix(err.Error(), strings.TrimSuffix(name, ".gz")) && strings.Contains(err.Error(), c.reason)) {
					t.Errorf("the error is %v, want %q", err, c.reason)
				}
			})
		}
	}
}

func TestRead_LFSPointerInCaptureIsGap(t *testing.T) {
	for name, isUnreadable := range map[string]bool{
		"bifrost_config.json": true, "logs.json": true, "etcd/snapshot.db": true, "old.tar": false, "notes/diagram.png": false,
	} {
		chdirToTempTree(t, map[string]string{"c/n": smallNodes, "c/" + name: lfsPointer})
		s, err := load.Open("c")
		if err != nil {
			t.Fatal(err)
		}
		var got []bool
		for _, gap := range s.Gaps {
			if string(gap.Source) == name && gap.Reason == load.ErrLFSPointer.Error() {
				got = append(got, gap.IsUnreadable())
			}
		}
		if !slices.Equal(got, []bool{isUnreadable}) {
			t.Errorf("%s: gaps %+v", name, s.Gaps)
		}
	}
}

func TestFind_FollowsLinkedDirectories(t *testing.T) {
	chdirToTempTree(t, map[string]string{
		"c/a/metadata/n": smallNodes, "c/b": "/", "c/eu": "/", "c/.store/n": smallNodes, "far/x/n": smallNodes,
	})
	for name, target := range map[string]string{
		"c/eu/prod": "../../far/x", "c/b/metadata": "../a/metadata", "c/shown": ".store",
		"c/latest": "a", "c/up": "..", "far/x/self": ".", "far/x/back": "../../c", // searched anyway
		"c/gone": "../nowhere",
	} {
		symlink(t, target, name)
	}
	captures, err := load.Find("c/...")
	if got, want := formatCaptures(captures), "a: metadata/n\nb: metadata/n\neu/prod: n\nshown: n"; got != want {
		t.Errorf("found\n%s\nwant\n%s", got, want)
	}
	if fmt.Sprint(err) != "c/gone: no such file or directory" {
		t.Errorf("the error is %v", err)
	}
}

// Each level has 50 links to the next, so there are 50^6 paths to the last.
func TestFind_BoundsWhatLinksReach(t *testing.T) {
	files := map[string]string{"c/a/n": smallNodes}
	for level := range 7 {
		files[fmt.Sprint(level)] = "/"
	}
	for i := range 500 {
		files[fmt.Sprint("6/.", i)] = ""
	}
	chdirToTempTree(t, files)
	symlink(t, "../0", "c/maze")
	for i := range 6 * 50 {
		symlink(t, fmt.Sprint("../", i/50+1), fmt.Sprint(i/50, "/", i))
	}
	if captures, err := load.Find("c/..."); len(captures) != 1 || fmt.Sprint(err) != "c/maze: "+load.ErrLinkTooLarge.Error() {
		t.Errorf("found %s, %v", formatCaptures(captures), err)
	}
}

func TestFind_ArchiveHasSameFilesAtAnyDepth(t *testing.T) {
	database := string(etcdSnapshot(t))
	for _, member := range []string{"snapshot.db", "m1/member/snap/db", "top/m1/member/snap/db", "a/b/c/snapshot.db"} {
		archive := makeArchive(t, ".tar.gz", map[string]string{member: database})
		for _, name := range []string{"prod.tgz", "eu/prod.tgz", "eu/west/1/prod.tgz"} {
			chdirToTempTree(t, map[string]string{"c/" + name: archive})
			want, _ := load.Find("c/" + name)
			got, err := load.Find("c/...")
			if err != nil || len(got) != 1 || len(want) != 1 || got[0].Name != name || !slices.Equal(got[0].Files, want[0].Files) {
				t.Fatalf("%s in %s: found %s, %v; want %s", member, name, formatCaptures(got), err, formatCaptures(want))
			}
			if s, err := load.Read(got[0]); err != nil || s.Nodes == nil {
				t.Errorf("%s in %s: %v", member, name, err)
			}
		}
	}
}

// A countingFS counts how often each file is opened.
type countingFS struct {
	fstest.MapFS
	opens map[string]int
}

func (c countingFS) Open(name string) (fs.File, error) {
	c.opens[name]++
	return c.MapFS.Open(name)
}

// The search opens a file once, and only if its path does not decide where it belongs. It does not
// look into a large unrelated folder.
func TestSearch_OpensEachFileAtMostOnce(t *testing.T) {
	fsys := countingFS{fstest.MapFS{}, make(map[string]int)}
	for _, name := range []string{"metadata/nodes_config.json", "sql/x.json", "notes.txt", "a/b/c/notes.txt"} {
		fsys.MapFS[name] = &fstest.MapFile{Data: []byte("text")}
	}
	for i := range load.MaxUnrelatedEntries {
		fsys.MapFS[fmt.Sprint("vendor/", i)] = &fstest.MapFile{}
	}
	found, err := load.Loader{}.FindInFS(fsys)
	if err != nil {
		t.Fatal(err)
	}
	if want := map[string]int{"notes.txt": 1, "a/b/c/notes.txt": 1}; !maps.Equal(fsys.opens, want) {
		t.Errorf("opened %v, want %v", fsys.opens, want)
	}
	if skipped := found[0].Gaps(); len(skipped) != 1 || skipped[0].Source != "vendor" {
		t.Errorf("skipped %v", skipped)
	}
}
