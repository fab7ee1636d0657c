package commands

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/golden"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
)

// writeVersion writes an export of one cluster to dir, with the given version of its log metadata.
// Different seeds give the same segments different nodesets.
func writeVersion(t *testing.T, dir string, version int, seed uint64) {
	t.Helper()
	c := testcluster.Cluster{Nodes: 5, Seed: seed}
	logs := bytes.Replace(c.LogsConfig(), []byte(`"version": 7`), fmt.Append(nil, `"version": `, version), 1)
	mustSucceed(t, errors.Join(os.MkdirAll(dir, 0o700),
		os.WriteFile(dir+"/"+nodesFile, c.NodesConfig(), 0o600), os.WriteFile(dir+"/"+logsFile, logs, 0o600)))
}

// A triggerWriter calls change before it takes a text that contains trigger.
type triggerWriter struct {
	strings.Builder
	trigger string
	change  func()
}

func (w *triggerWriter) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte(w.trigger)) {
		w.change()
	}
	return w.Builder.Write(text)
}

// The capture new has an edited nodeset, which only its predecessor shows. The notice about the unused
// suppression is printed between the two checks of that capture.
func TestGolden_CaptureThatChangesBetweenChecksIsNotAccepted(t *testing.T) {
	const capture, config = "captures/new", "version: 1\nsuppressions: [{rule: nodeset-unknown-node, reason: unused}]\n"
	for name, change := range map[string]func(*testing.T){
		"unchanged":                  nil,
		"edit undone, same versions": func(t *testing.T) { writeVersion(t, capture, 8, 1) },
		"only the version rises":     func(t *testing.T) { writeVersion(t, capture, 9, 2) },
		"cut off":                    func(t *testing.T) { mustSucceed(t, os.Truncate(capture+"/"+logsFile, 500)) },
		"one document is deleted":    func(t *testing.T) { mustSucceed(t, os.Remove(capture+"/"+logsFile)) },
		"deleted":                    func(t *testing.T) { mustSucceed(t, os.RemoveAll(capture)) },
		"another run accepts it":     func(t *testing.T) { mustExit(t, "golden accept --allow-new-errors "+capture, 0) },
	} {
		for _, command := range []string{"accept --allow-new-errors", "review"} {
			t.Run(name+"/"+command, func(t *testing.T) {
				t.Chdir(t.TempDir())
				writeVersion(t, "captures/old", 7, 1)
				mustExit(t, "golden accept captures/old", 0)
				writeVersion(t, capture, 8, 2)
				mustSucceed(t, os.WriteFile("config.yaml", []byte(config), 0o600))
				var out strings.Builder
				var filesAtChange map[string]string
				errOut := &triggerWriter{trigger: "config.yaml", change: func() {
					if change != nil {
						change(t)
					}
					filesAtChange = readGoldens(t)
				}}
				code := Run(strings.Fields("golden "+command+" --config config.yaml captures"), Environment{
					Stdin: strings.NewReader("a\n"), Stdout: &out, Stderr: errOut, Getenv: func(string) string { return "" },
				})
				type result struct {
					Code                           int
					SaysChanged, Writes, ShowsEdit bool
				}
				want := result{Code: 3, SaysChanged: true}
				if change == nil {
					want = result{Writes: true, ShowsEdit: true}
				}
				got := result{
					code, strings.Contains(errOut.String(), capture+": "+golden.ErrChanged.Error()),
					!cmp.Equal(filesAtChange, readGoldens(t)), strings.Contains(out.String(), "Compared with goldens"),
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("mismatch (-want +got):\n%s\n%s%s", diff, out.String(), errOut.String())
				}
			})
		}
	}
}

// A stream can be read only once, but the comparison with a predecessor checks its capture twice.
func TestGoldenAccept_ComparesStreamsWithPredecessor(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a pipe has no path")
	}
	t.Chdir(t.TempDir())
	writeVersion(t, "old", 7, 1)
	writeVersion(t, "new", 8, 2)
	mustExit(t, "golden accept old", 0)
	pipe := func(content []byte) string {
		r, w, err := os.Pipe()
		mustSucceed(t, err)
		t.Cleanup(func() { _ = r.Close() })
		go func() { _, _ = io.Copy(w, bytes.NewReader(content)); _ = w.Close() }() // the command reports a lost part
		return fmt.Sprint("/dev/fd/", r.Fd())
	}
	nodes, logs := testpath.ReadFile(t, "new/"+nodesFile), testpath.ReadFile(t, "new/"+logsFile)
	for name, arguments := range map[string]string{
		"two pipes":                 pipe(nodes) + " " + pipe(logs),
		"a file and a pipe":         "new/" + nodesFile + " " + pipe(logs),
		"a file and standard input": "new/" + nodesFile + " -",
		"configuration in a pipe":   "new --config " + pipe([]byte("version: 1\n")),
	} {
		var out strings.Builder
		code := Run(strings.Fields("golden accept "+arguments), Environment{
			Stdin: bytes.NewReader(logs), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
		})
		if code != 1 {
			t.Errorf("%s: exit code %d, want 1:\n%s", name, code, out.String())
		}
		if !strings.Contains(out.String(), "(compared with goldens/old.golden.json)") {
			t.Errorf("%s: the refusal does not name the predecessor:\n%s", name, out.String())
		}
	}
}
