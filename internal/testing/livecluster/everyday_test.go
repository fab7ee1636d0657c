//go:build live && unix

package livecluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/testing/recording"
)

// extract returns the first group of pattern in a file of the repository.
func extract(t testing.TB, file, pattern string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s does not match %q", file, pattern)
	}
	return string(match[1])
}

// restartThroughGate runs the loop of the guide, which must restart the nodes want.
func (op *operator) restartThroughGate(want []int) {
	began := time.Now()
	restarted, err := op.runRestartLoop(extract(op.t, "docs/guides/restarting-nodes.md", "(?s)```shell\n(.*?)```"))
	if err != nil {
		op.timedOut(began, fmt.Errorf("the loop failed after it restarted %v: %w", restarted, err))
	}
	if !slices.Equal(restarted, want) {
		productFault("the loop restarted %v", restarted)
	}
}

// runRestartLoop runs the guide's script on the three nodes, and returns those that it restarted.
// The script's restart command asks the test for each restart, and waits for its reply. Each yes is
// compared with the test's own queries, from before the capture and from after the answer.
func (op *operator) runRestartLoop(script string) (restarted []int, err error) {
	const restart = `restart() { echo "restart $1"; read -r _; }` + "\n"
	ctx, cancel := context.WithTimeout(op.t.Context(), 10*time.Minute)
	defer cancel()
	script = strings.NewReplacer("restate-0 restate-1 restate-2", "n1 n2 n3", "| sh |", "| sh | tee gate.tar |",
		"restate-lint capture", "echo capture; read -r _; restate-lint capture").Replace(script)
	shell := exec.CommandContext(ctx, "sh", "-c", restart+script)
	shell.Dir, shell.Env = op.dir, op.environment()
	replies, err := shell.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := shell.StdoutPipe()
	if err != nil {
		return nil, err
	}
	shell.Stderr = shell.Stdout
	if err := shell.Start(); err != nil {
		return nil, err
	}
	var beforeCapture []replicaStatus
	for lines := bufio.NewScanner(output); lines.Scan(); {
		op.logf("%s", lines.Text())
		if lines.Text() == "capture" {
			if op.beforeGateCapture != nil {
				op.beforeGateCapture()
			}
			beforeCapture = op.replicaStatuses()
			_, _ = fmt.Fprintln(replies)
		}
		var id int
		if _, err := fmt.Sscanf(lines.Text(), "restart n%d", &id); err == nil {
			op.requireSpares(id, beforeCapture)
			op.judgeGate(id, recording.Clear)
			op.Stop(id)
			op.Restart(id)
			restarted = append(restarted, id)
			_, _ = fmt.Fprintln(replies) // Wait reports a shell that has exited
		}
	}
	return restarted, shell.Wait()
}

// judgeGate records the last capture of runRestartLoop, on which the stop of node id must get want.
func (op *operator) judgeGate(id int, want recording.Verdict) {
	capture, err := os.ReadFile(filepath.Join(op.dir, "gate.tar"))
	if err != nil {
		op.t.Fatal(err)
	}
	op.judge(&recording.Entry{
		Question: []string{"whatif", "--without", fmt.Sprint("n", id)}, Capture: capture,
		Expected: recording.Expectation{Verdict: want},
	})
}

// The script of the CronJob pushes the gauges of a healthy cluster, and of one that does not respond.
func TestCronJob_PushesGauges(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		skipMissing(t, "curl is not installed")
	}
	op := &operator{Cluster: Start(t, "1.8.1", 1, "")}
	op.installRestateLint()
	pushed := make(chan string, 1)
	gateway := listen(t, "127.0.0.1", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		pushed <- r.Method + " " + string(body)
	}))
	script := fmt.Sprintf("export TMPDIR=%q NODE_ADDRESS=%s PUSH_URL=%s\n", t.TempDir(), op.node(1).address(), gateway.URL) +
		extract(t, "docs/monitoring/cronjob.yaml", `(?s)- \|\n(.*?exit \$status)`)
	for _, state := range []string{"available", "unknown"} { // other nodes may work, for all that the job knows
		stdout, stderr, err := op.run(script)
		if wantErr := state != "available"; (err != nil) != wantErr {
			t.Fatalf("%s: the job ended with the error %v, want an error: %t\n%s%s", state, err, wantErr, stdout, stderr)
		}
		if len(pushed) == 0 {
			t.Fatalf("%s: the job pushed nothing, want metrics\n%s%s", state, stdout, stderr)
		}
		method, body, _ := strings.Cut(<-pushed, " ")
		if method != http.MethodPut {
			t.Errorf("%s: the job pushed with %s, want PUT", state, method)
		}
		// The alert for an outage also fires on an unknown service beside an incomplete check.
		complete := map[string]string{"available": "1", "unknown": "0"}[state]
		for _, want := range []string{`_service\{.*state="` + state + `".*\} 1`, `_complete(\{.*\})? ` + complete} {
			if !regexp.MustCompile("(?m)^restate_lint" + want).MatchString(body) {
				t.Errorf("the pushed metrics lack %q:\n%s", want, body)
			}
		}
		op.Kill(1)
	}
}
