package commands

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
)

// mustSucceed fails the test if one of errs is not nil.
func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// packTo writes a tar archive that has the export in each of folders.
func (d twoDocuments) packTo(t *testing.T, file string, folders ...string) {
	t.Helper()
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	for _, folder := range folders {
		for _, name := range slices.Sorted(maps.Keys(d)) {
			header := &tar.Header{Name: folder + name, Size: int64(len(d[name])), Mode: 0o600}
			mustSucceed(t, archive.WriteHeader(header))
			_, err := archive.Write([]byte(d[name]))
			mustSucceed(t, err)
		}
	}
	mustSucceed(t, archive.Close(), os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content.Bytes(), 0o600))
}

// The checkout has captures/prod, captures/eu/test and a series in captures/daily. It is renamed
// after the reports were accepted.
func TestGolden_EveryPathFindsFilesOfEveryOtherPath(t *testing.T) {
	healthy, removed, other := readExports(t)
	const day = "captures/daily/2026-12-01"
	waysToAccept := map[string][]string{
		"no argument":   {""},
		"directory":     {"captures"},
		"pattern":       {"captures/..."},
		"each capture":  {"captures/prod captures/eu/test " + day},
		"one at a time": {day, "captures/eu/test", "captures/prod/" + nodesFile + " captures/prod/" + logsFile},
		"growing":       {"captures/prod", "captures/eu", day},
	}
	searches := []string{"", ".", "captures", "./captures/", "captures/...", "../renamed/captures"}
	waysToName := []string{
		"captures/prod", "./captures/eu/test/", "captures/eu", "captures/daily", day,
		"captures/prod/" + nodesFile + " captures/prod/" + logsFile,
	}
	for name, arguments := range waysToAccept {
		t.Run(name, func(t *testing.T) {
			parent := t.TempDir()
			t.Chdir(parent)
			healthy.writeTo(t, "first/captures/prod")
			other.writeTo(t, "first/captures/eu/test")
			other.writeTo(t, "first/"+day)
			t.Chdir("first")
			for _, paths := range arguments {
				mustExit(t, "golden accept "+paths, 0)
			}
			for _, paths := range slices.Concat(searches[:len(searches)-1], waysToName) {
				mustNotWrite(t, "golden accept --prune "+paths, 0)
			}
			t.Chdir(parent)
			mustSucceed(t, os.Rename("first", "renamed"))
			t.Chdir(filepath.Join(parent, "renamed"))

			checkAll := func(ways []string, code int, wantText string) {
				t.Helper()
				for _, paths := range ways {
					if out := mustExit(t, "golden check "+paths, code); !strings.Contains(out, wantText) {
						t.Errorf("golden check %s does not print %q:\n%s", paths, wantText, out)
					}
				}
			}
			checkAll(slices.Concat(searches, waysToName), 0, "match")
			t.Chdir(filepath.Join(parent, "renamed", "captures"))
			checkAll([]string{"--dir ../goldens", "--dir ../goldens prod", "--dir ../goldens eu"}, 0, "match")
			t.Chdir(filepath.Join(parent, "renamed"))

			removed.writeTo(t, "captures/prod")
			checkAll(append(searches, "captures/prod"), 1, "nodeset-removed-node")
			healthy.writeTo(t, "captures/prod")

			mustSucceed(t, os.Mkdir("captures/daily/2026-12-02", 0o700))
			checkAll(append(searches, "captures/daily"), 3, "2026-12-02: not checked")
			mustSucceed(t, os.Remove("captures/daily/2026-12-02"))

			twoDocuments{}.writeTo(t, "captures/eu/test")
			checkAll(searches, 3, "test: not checked")
			mustNotWrite(t, "golden accept --prune captures", 3)

			mustSucceed(t, os.RemoveAll("captures/eu"))
			checkAll(searches, 1, "test.golden.json: the capture")

			mustSucceed(t, os.Mkdir("captures/eu", 0o700))
			checkAll(searches, 1, "test.golden.json: the capture of this golden file no longer exists")
			mustExit(t, "golden accept --prune captures", 0)
			if got := slices.Collect(maps.Keys(readGoldens(t))); len(got) != 2 {
				t.Errorf("--prune leaves the golden files %q, want those of prod and of the series", got)
			}
			checkAll(searches, 0, "2 captures match")
		})
	}
}

// A search leaves the later archives of a directory unopened at first.
func TestGolden_ArchivesFindTheirFilesThroughEveryPath(t *testing.T) {
	healthy, _, _ := readExports(t)
	ways := []string{
		"", "captures", "captures/a.tar captures/b.tar captures/c.tar captures/two.tar/...",
		"captures/a.tar captures/b.tar captures/c.tar captures/two.tar/eu captures/two.tar/us",
	}
	for _, accepted := range ways {
		t.Run(accepted, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, name := range []string{"a", "b", "c"} {
				healthy.packTo(t, "captures/"+name+".tar", "")
			}
			healthy.packTo(t, "captures/two.tar", "eu/", "us/")
			mustExit(t, "golden accept "+accepted, 0)
			for _, paths := range ways {
				mustNotWrite(t, "golden accept --prune "+paths, 0)
			}
			healthy.packTo(t, "captures/two.tar", "eu/", "asia/")
			mustSucceed(t, os.Remove("captures/c.tar"))
			for _, paths := range ways[:2] {
				out := mustExit(t, "golden check "+paths, 1)
				for _, name := range []string{"c.tar", "us"} {
					if want := name + ".golden.json: the capture"; !strings.Contains(out, want) {
						t.Errorf("golden check %s does not print %q:\n%s", paths, want, out)
					}
				}
			}
		})
	}
}

// A search names a compressed file without its extension, and an argument with it.
func TestGolden_CompressedDumpsFindTheirFilesThroughEveryPath(t *testing.T) {
	var content bytes.Buffer
	compressor := gzip.NewWriter(&content)
	_, err := compressor.Write(testdump.Dump{}.FromCapture(os.DirFS(testpath.Captures("exports/healthy-3node-1.7.12"))))
	mustSucceed(t, err, compressor.Close())
	ways := []string{"", "captures", "captures/a.json.gz captures/b.json.gz"}
	for _, accepted := range ways {
		t.Run(accepted, func(t *testing.T) {
			t.Chdir(t.TempDir())
			twoDocuments{"a.json.gz": content.String(), "b.json.gz": content.String()}.writeTo(t, "captures")
			mustExit(t, "golden accept "+accepted, 0)
			for _, paths := range ways {
				mustNotWrite(t, "golden accept --prune "+paths, 0)
			}
		})
	}
}

// A search does not return a server configuration beside captures, so it must not miss one.
func TestGolden_SearchLeavesFileOfServerConfigurationAlone(t *testing.T) {
	healthy, _, _ := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "captures/prod")
	twoDocuments{"restate.toml": `roles = ["worker", "admin"]`}.writeTo(t, "deploy")
	mustExit(t, "golden accept captures deploy/restate.toml", 0)
	mustExit(t, "golden check", 0)
	mustNotWrite(t, "golden accept --prune", 0)
}

func TestGoldenAccept_KeepsFileOfAnotherClusterWithSameName(t *testing.T) {
	healthy, _, other := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "north/prod")
	other.writeTo(t, "south/prod")
	mustExit(t, "golden accept north/prod", 0)
	mustNotWrite(t, "golden accept --allow-new-errors south/prod", 2)
	out := mustExit(t, "golden check south/prod", 1)
	if want := "belongs to north/prod"; !strings.Contains(out, want) {
		t.Errorf("the output of golden check lacks %q:\n%s", want, out)
	}
	if suggestedAccept.MatchString(out) {
		t.Errorf("golden check suggests golden accept, want no such suggestion:\n%s", out)
	}
	mustExit(t, "golden accept north/prod south/prod", 0)
	for _, paths := range []string{"north/prod", "south/prod", "north", "south", ""} {
		mustNotWrite(t, "golden accept --prune "+paths, 0)
	}
}

func TestGolden_CopyDoesNotStandInForMovedCaptures(t *testing.T) {
	healthy, _, _ := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "captures/prod")
	mustExit(t, "golden accept captures", 0)
	mustSucceed(t, os.Mkdir("backup", 0o700), os.Rename("captures", "backup/captures"))
	if out, want := mustExit(t, "golden check", 1), "If that is backup/captures, pass"; !strings.Contains(out, want) {
		t.Errorf("the output of golden check lacks %q:\n%s", want, out)
	}
	mustNotWrite(t, "golden accept --prune", 2)
	mustExit(t, "golden check . backup/captures", 0)
}

func TestGoldenAccept_NeverPrunesFileOfAnotherDirectory(t *testing.T) {
	healthy, _, other := readExports(t)
	far := filepath.Join(t.TempDir(), "far", "staging")
	for name, staging := range map[string]string{"beside": "staging", "hidden": ".staging", "far away": far} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			healthy.writeTo(t, "captures/prod")
			other.writeTo(t, staging+"/test")
			mustExit(t, "golden accept captures "+staging, 0)
			for _, paths := range []string{"", "captures", staging} {
				mustNotWrite(t, "golden accept --prune "+paths, 0)
			}
			want := 0
			if staging == far { // it cannot be told from a subdirectory of captures that was deleted
				want = 1
			}
			mustExit(t, "golden check captures", want)
		})
	}
}

func TestGoldenCheck_NoticesDeletedSubdirectoryThatWasAcceptedFirst(t *testing.T) {
	healthy, _, other := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "captures/prod")
	other.writeTo(t, "captures/eu/test")
	mustExit(t, "golden accept captures/eu/test", 0)
	mustExit(t, "golden accept captures", 0)
	mustSucceed(t, os.RemoveAll("captures/eu"))
	mustExit(t, "golden check captures", 1)
}

func TestGoldenAccept_NeverPrunesFileOfDirectoryWithSameName(t *testing.T) {
	healthy, _, other := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "eu/captures/prod")
	other.writeTo(t, "us/captures/test")
	mustExit(t, "golden accept eu/captures us/captures", 0)
	mustNotWrite(t, "golden accept --prune eu/captures", 0)
}

// Another cluster under an accepted name does not show that its directory was merely renamed.
func TestGoldenAccept_OtherClusterPrunesNoFileOfDistantDirectory(t *testing.T) {
	healthy, _, other := readExports(t)
	far := filepath.Join(t.TempDir(), "far", "eu")
	t.Chdir(t.TempDir())
	healthy.writeTo(t, far+"/prod")
	healthy.writeTo(t, far+"/test")
	other.writeTo(t, "us/prod")
	mustExit(t, "golden accept "+far, 0)
	mustExit(t, "golden accept --allow-new-errors --prune us", 0)
	mustExit(t, "golden check "+far+"/test", 0)
}
