package commands_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/testing/testpath"
)

// guideRestartLoop returns the lines of the guide's script for a rolling restart.
func guideRestartLoop(t *testing.T) []string {
	t.Helper()
	blocks := readmeCodeBlocks(t)
	i := slices.IndexFunc(blocks, func(b codeBlock) bool {
		return b.language == "shell" && strings.HasPrefix(b.pos, "docs/guides/restarting-nodes.md")
	})
	if i < 0 {
		t.Fatal("the guide shows no script")
	}
	return blocks[i].lines
}

func TestUpgrade_PrintsTheLoopOfTheGuide(t *testing.T) {
	_, stdout, _ := runCLI(t, nil, "upgrade", "--to", "1.8.2", "--format", "json", readyCapture)
	var report struct {
		Verdict upgrade.Readiness
		Loop    []string `json:"restart_loop"`
	}
	if err := json.Unmarshal([]byte(stdout), &report); err != nil {
		t.Fatal(err)
	}
	if report.Verdict != upgrade.VerdictGo {
		t.Errorf("upgrade has the verdict %s, want %s", report.Verdict, upgrade.VerdictGo)
	}
	// in the order of the node ids
	want := strings.Replace(strings.Join(guideRestartLoop(t), "\n"), "restate-1 restate-2", "restate-2 restate-1", 1)
	want = strings.Replace(want, "capture |", "capture --address http://restate-0.restate-cluster:5122/ |", 1)
	if diff := cmp.Diff(want, strings.Join(report.Loop, "\n")); diff != "" {
		t.Errorf("restart loop mismatch (-guide +upgrade):\n%s", diff)
	}
	_, text, _ := runCLI(t, nil, "upgrade", "--to", "1.8.2", "--all", readyCapture)
	if !strings.Contains(unindent(text), unindent(want)) {
		t.Errorf("upgrade --all prints\n%s\nwant it to contain\n%s", text, want)
	}
}

// The guide's loop runs on a sequence of real captures, of which the last one repeats.
func TestReadme_RestartLoopWaitsAndEnds(t *testing.T) {
	if testing.Short() {
		t.Skip("starts the program many times")
	}
	shell := testpath.RequireTool(t, "sh")
	state := func(name string) string { return testpath.Captures("restarts/" + name + "/capture.tar.gz") }
	// The shell functions stand in for the cluster. A capture takes the next line of the file
	// queue, and each wait takes 15 minutes.
	const prelude = `restart() { echo "$1" >>events; }
sleep() { echo wait >>events; now=$((now + 900)); }
date() { echo $((now)); }
restate_lint() {
  if [ "$1" != capture ]; then command restate-lint "$@"; return; fi
  echo "cat '$(head -n 1 queue)'"
  if [ "$(wc -l <queue)" -gt 1 ]; then tail -n +2 queue >rest; mv rest queue; fi
}
`
	script := prelude + strings.ReplaceAll(strings.Join(guideRestartLoop(t), "\n"), "restate-lint ", "restate_lint ")
	for _, test := range []struct {
		name, nodes, events string
		captures            []string
		refusal             string // empty if the script succeeds
	}{
		{
			name:  "waits",
			nodes: "restate-0 restate-1",
			captures: []string{
				readyCapture, state("node-down"), state("node-catching-up"),
				readyCapture, state("node-catching-up"), readyCapture,
			},
			events: "restate-0 wait wait restate-1 wait",
		},
		{
			name:     "ends although no region can be lost",
			nodes:    "N1 N2",
			captures: []string{state("two-regions")},
			events:   "N1 N2",
		},
		{
			name:     "gives up after an hour",
			nodes:    "restate-0 restate-1 restate-2",
			captures: []string{readyCapture, state("node-catching-up")},
			events:   "restate-0 wait wait wait wait",
			refusal:  "Nodes left to restart: restate-1 restate-2\n",
		},
		{
			name:     "stops if waiting cannot help",
			nodes:    "N1,N2",
			captures: []string{readyCapture},
			refusal:  "Waiting cannot help",
		},
		{
			name:     "stops at a mistyped name",
			nodes:    "restate0",
			captures: []string{readyCapture},
			refusal:  "known nodes: restate-0 (N1)",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir, queue := t.TempDir(), ""
			for _, capture := range test.captures {
				path, err := filepath.Abs(capture)
				if err != nil {
					t.Fatal(err)
				}
				queue += path + "\n"
			}
			if err := os.WriteFile(filepath.Join(dir, "queue"), []byte(queue), 0o600); err != nil {
				t.Fatal(err)
			}
			loop := exec.Command(shell, "-c", strings.Replace(script, "restate-0 restate-1 restate-2", test.nodes, 1))
			loop.Dir = dir
			output, err := loop.CombinedOutput()
			if wantsFailure := test.refusal != ""; (err != nil) != wantsFailure {
				t.Errorf("the loop ends with the error %v, want a failure: %t\n%s", err, wantsFailure, output)
			}
			if !strings.Contains(string(output), test.refusal) {
				t.Errorf("the output of the loop lacks %q:\n%s", test.refusal, output)
			}
			events, _ := os.ReadFile(filepath.Join(dir, "events")) // absent if nothing happened
			if got := strings.Join(strings.Fields(string(events)), " "); got != test.events {
				t.Errorf("the loop caused the events %q, want %q:\n%s", got, test.events, output)
			}
		})
	}
}
