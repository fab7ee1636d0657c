package commands_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testpath"
)

// packedAs returns an archive of the directory dir, in the format that the extension of name implies.
func packedAs(t *testing.T, name, dir string) []byte {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := packArchive(name, dir+"/."); err != nil {
		t.Fatal(err)
	}
	return testpath.ReadFile(t, name)
}

// plainTar returns an uncompressed tar archive of source, which is a directory or a .tar.gz file.
func plainTar(t *testing.T, source string) []byte {
	t.Helper()
	if !strings.HasSuffix(source, ".gz") {
		return packedAs(t, "whole.tar", source)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(testpath.ReadFile(t, source)))
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// truncations returns copies of the tar archive whole that end at different places, by file name.
func truncations(whole []byte) map[string][]byte {
	var start, size int // of the content of the last member that is not empty
	position := bytes.NewReader(whole)
	for members := tar.NewReader(position); ; {
		header, err := members.Next()
		if err != nil {
			break
		} else if header.Size > 0 {
			start, size = len(whole)-position.Len(), int(header.Size)
		}
	}
	gzipped := func(content []byte) []byte {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(content)
		_ = w.Close()
		return packed.Bytes()
	}
	dropTrailer := func(packed []byte) []byte { return packed[:len(packed)-2] }
	return map[string][]byte{
		"in-member.tar":      whole[:start+size/2],
		"in-padding.tar":     whole[:start+size+1],
		"after-member.tgz":   gzipped(whole[:(start+size+511)/512*512]),
		"in-trailer.tar.gz":  dropTrailer(gzipped(whole)),
		"in-trailer.tar.zst": dropTrailer(zstd.EncodeTo(nil, whole)),
	}
}

// truncationFirst matches text that names the truncation after at most a report's header.
var truncationFirst = regexp.MustCompile(`\A(.*\n){0,3}.*archive (is truncated|has no central directory: it is truncated)`)

var changeOfCluster = regexp.MustCompile(`Run: .*(remove-node|set-storage-state|logs reconfigure|--trim-log)`)

func TestTruncatedArchive_EveryCommandSaysSoFirst(t *testing.T) {
	healthy := testpath.Module("snapshots/examples/healthy.tar.gz")
	commands := []string{
		"check @", "check -", "check @/...", "check @/absent", "describe @", "diff @ @", "timeline ./@", "timeline -",
		"whatif --without N1 @", "removable N1 @", "upgrade --to 1.8.1 @", "golden check @", "golden accept @",
		"redact -o - @",
	}
	for i, source := range []string{
		testpath.Module("snapshots/examples/removed-node/before"), testpath.Module("snapshots/examples/history"),
		testpath.Captures("stores/healthy-3node-1.7.12"), testpath.Module("snapshots/examples/etcd.tar.gz"),
		testpath.Module("snapshots/examples/server-logs.tar.gz"), healthy,
	} {
		t.Run(filepath.Base(source), func(t *testing.T) {
			archives := truncations(plainTar(t, source))
			if i == 0 {
				whole := packedAs(t, "whole.zip", source)
				archives["in-directory.zip"] = whole[:len(whole)-10]
			}
			t.Chdir(t.TempDir())
			for name, content := range archives {
				if err := os.WriteFile(name, content, 0o600); err != nil {
					t.Fatal(err)
				}
				if i > 0 && name != "in-member.tar" && name != "after-member.tgz" {
					continue // the place of the cut and the content are independent
				}
				for _, command := range commands {
					arguments := strings.Fields(strings.ReplaceAll(command, "@", name))
					code, stdout, stderr := runCLI(t, bytes.NewReader(content), arguments...)
					if strings.HasPrefix(command, "redact") || stdout == "" {
						stdout = stderr
					}
					isStated := truncationFirst.MatchString(stdout) ||
						strings.HasPrefix(command, "golden") && truncationFirst.MatchString(stderr)
					if code != 3 || !isStated {
						t.Errorf("%v exits with %d, want 3 and the truncation first:\n%.600s\n%s", arguments, code, stdout, stderr)
					}
					if strings.Contains(stdout, " 1. ") && !strings.Contains(stdout, " 1. Get a whole copy of ") {
						t.Errorf("%v begins with another step:\n%s", arguments, stdout)
					}
					if changeOfCluster.MatchString(stdout) {
						t.Errorf("%v changes the cluster on a part of the evidence:\n%s", arguments, stdout)
					}
					if arguments[0] == "timeline" && strings.Count(stderr, "\n") != 1 {
						t.Errorf("%v prints %q, want one error for one archive", arguments, stderr)
					}
				}
			}
			if _, err := os.Stat("goldens"); err == nil {
				t.Error("golden accept wrote a file")
			}
		})
	}
}

func TestTruncatedArchive_EveryFormatKeepsFindingsAndProhibitions(t *testing.T) {
	for example, want := range map[string]struct{ finding, prohibition string }{
		"healthy.tar.gz":      {},
		"outage.tar.gz":       {"N2", "restatectl provision"},
		"unsafe-start.tar.gz": {"N4", "Do not start or restart any node"},
		"removed-and-unknown": {"N4", "Do not remove any log server"},
	} {
		t.Run(example, func(t *testing.T) {
			whole := plainTar(t, testpath.Module("snapshots/examples/"+example))
			content := truncations(whole)["in-member.tar"]
			if example == "healthy.tar.gz" { // in the output of a query
				content = whole[:bytes.Index(whole, []byte("sql-loglet_workers.json"))+5000]
			}
			t.Chdir(t.TempDir())
			arguments := []string{"check", "-"}
			for _, f := range format.Formats() {
				arguments = append(arguments, "--format", f.Name+"="+f.Name)
			}
			if code, _, stderr := runCLI(t, bytes.NewReader(content), arguments...); code != 3 {
				t.Fatalf("check exits with %d, want 3: %s", code, stderr)
			}
			for _, f := range format.Formats() {
				output := strings.Join(strings.Fields(readFile(t, f.Name)), " ")
				phrases := []string{"the archive is truncated", want.finding, want.prohibition}
				if f.Name == "prometheus" { // which has no text
					phrases = []string{`state="not-checked"} 1`}
				}
				for _, phrase := range phrases {
					if !strings.Contains(output, phrase) {
						t.Errorf("the format %s lacks %q", f.Name, phrase)
					}
				}
				if strings.Contains(output, "Repeat the query") || strings.Contains(output, "Export the file again") {
					t.Errorf("the format %s asks the cluster for what the archive lost", f.Name)
				}
			}
			var report struct {
				Captures []struct {
					Verdict struct{ Text string }
					Plan    []struct{ Action string }
				}
			}
			if err := json.Unmarshal([]byte(readFile(t, "json")), &report); err != nil {
				t.Fatal(err)
			}
			got := report.Captures[0]
			if first, _, _ := strings.Cut(got.Verdict.Text, "."); !strings.HasSuffix(first, "the archive is truncated") {
				t.Errorf("the verdict is %q, want the truncation first", got.Verdict.Text)
			}
			if len(got.Plan) == 0 || got.Plan[0].Action != "recapture" {
				t.Errorf("the plan is %v, want it to begin with recapture", got.Plan)
			}
		})
	}
}

func TestTruncatedArchive_RedactedCopyNeverPasses(t *testing.T) {
	whole := plainTar(t, testpath.Module("snapshots/examples/healthy.tar.gz"))
	content := truncations(whole)["after-member.tgz"]
	t.Chdir(t.TempDir())
	code, _, stderr := runCLI(t, bytes.NewReader(content), "redact", "-o", "copy.tar", "-")
	if code != 3 || !strings.Contains(stderr, "wrote a copy") {
		t.Fatalf("redact exits with %d and prints %q, want 3 and that it wrote a copy", code, stderr)
	}
	for _, command := range []string{
		"check", "describe", "diff -", "timeline -", "whatif --without N1", "removable N1", "upgrade --to 1.8.1",
	} {
		arguments := append(strings.Fields(command), "copy.tar")
		if code, stdout, _ := runCLI(t, bytes.NewReader(whole), arguments...); code != 3 || !truncationFirst.MatchString(stdout) {
			t.Errorf("%v exits with %d, want 3 and the truncation first:\n%.600s", arguments, code, stdout)
		}
	}
}

func TestTruncatedArchive_FailsRedactionOfSeries(t *testing.T) {
	export := testpath.Module("snapshots/examples/removed-node/before")
	for _, name := range []string{"b.zip", "b.tar.gz"} {
		dir, whole := t.TempDir(), packedAs(t, name, export)
		if err := os.CopyFS(filepath.Join(dir, "a"), os.DirFS(export)); err != nil {
			t.Fatal(err)
		} else if err := os.WriteFile(filepath.Join(dir, name), whole[:len(whole)-10], 0o600); err != nil {
			t.Fatal(err)
		}
		if code, _, stderr := runCLI(t, nil, "redact", "-o", "-", dir+"/..."); code != 3 {
			t.Errorf("redact exits with %d beside a truncated %s, want 3: %s", code, name, stderr)
		}
	}
}

func TestTruncatedArchive_DamagedExportIsJudgedAsInWholeArchive(t *testing.T) {
	whole := plainTar(t, testpath.Module("snapshots/examples/removed-node/before"))
	name := regexp.MustCompile(`"name": *("[^"]*")`).FindSubmatchIndex(whole)
	copy(whole[name[2]:name[3]], bytes.Repeat([]byte(" "), name[3]-name[2]))
	whole[name[2]] = '7'
	for _, content := range [][]byte{whole, truncations(whole)["after-member.tgz"]} {
		_, stdout, _ := runCLI(t, bytes.NewReader(content), "check", "-")
		if !strings.Contains(stdout, "Correct the file") || strings.Contains(stdout, "[metadata-corrupt]") {
			t.Errorf("check prints\n%s\nwant a mistake in the file, and no finding about the cluster", stdout)
		}
	}
}
