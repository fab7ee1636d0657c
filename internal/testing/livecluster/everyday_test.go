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
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"restate-lint/snapshots/cluster"
)

// extract returns the first group of pattern in a file of the repository.
func extract(t *testing.T, file, pattern string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + file)
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s does not match %q: %v", file, pattern, err)
	}
	return string(match[1])
}

// The README's loop restarts every node of a cluster under load, beginning just after N3 has
// returned from missing a burst of requests. No request may fail, and no write may be lost.
func TestReadme_RollingRestart(t *testing.T) {
	op := &operator{Cluster: Start(t, "1.8.1", 3, "")}
	op.installRestateLint()
	op.Serve()
	l := newLedger(t, op.Cluster)
	op.Stop(3)
	l.send(1)
	if failed := op.Load(4000); len(failed) > 0 {
		t.Fatalf("no response for %d requests of the burst", len(failed))
	}
	op.Restart(3)

	stopClient := l.sendContinuously()
	restarted, err := op.runRestartLoop(extract(t, "README.md", "(?s)```shell\n(.*?)```"))
	slowest := stopClient()
	if err != nil || len(restarted) != 3 {
		t.Errorf("the loop restarted %v, and ended with the error %v", restarted, err)
	}
	t.Logf("%d requests for each partition; the slowest took %v", l.sent, slowest)
	for id := range l.keys {
		if lost := l.lost(cluster.PartitionID(id)); lost > 0 {
			t.Errorf("partition %d lost %d writes", id, lost)
		}
	}
}

// sendContinuously sends a request to each partition four times a second, until stop is called. A
// request fails the test if it gets no response within 10 s from two ingresses in turn. stop returns
// the longest time that a request took.
func (l *ledger) sendContinuously() (stop func() time.Duration) {
	var client sync.WaitGroup
	var slowest time.Duration
	ctx, cancel := context.WithCancel(l.Context())
	client.Go(func() {
		for ; ctx.Err() == nil; l.sent++ {
			var round sync.WaitGroup
			began := time.Now()
			for id, keys := range l.keys {
				round.Go(func() {
					first, err := l.sent+int(id), error(nil)
					for _, n := range []*node{l.nodes[first%len(l.nodes)], l.nodes[(first+1)%len(l.nodes)]} {
						if _, err = l.invoke(n, keys[0], "idempotency-key", fmt.Sprint(l.sent)); err == nil {
							return
						}
					}
					l.Errorf("request %d for partition %d failed: %v", l.sent, id, err)
				})
			}
			round.Wait()
			slowest = max(slowest, time.Since(began))
			time.Sleep(250 * time.Millisecond)
		}
	})
	return func() time.Duration {
		cancel()
		client.Wait()
		return slowest
	}
}

// runRestartLoop runs the README's script on the three nodes, and returns those that it restarted.
// The script's restart command asks the test for each restart, and waits for its reply.
func (op *operator) runRestartLoop(script string) (restarted []int, err error) {
	const restart = `restart() { echo "restart $1"; read -r _; }` + "\n"
	ctx, cancel := context.WithTimeout(op.t.Context(), 10*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", restart+strings.Replace(script, "restate-0 restate-1 restate-2", "n1 n2 n3", 1))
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
	for lines := bufio.NewScanner(output); lines.Scan(); {
		op.t.Log(lines.Text())
		var id int
		if _, err := fmt.Sscanf(lines.Text(), "restart n%d", &id); err == nil {
			op.Stop(id)
			op.Restart(id)
			restarted = append(restarted, id)
			_, _ = fmt.Fprintln(replies) // Wait reports a shell that has exited
		}
	}
	return restarted, shell.Wait()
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
	for _, state := range []string{"available", "outage"} {
		stdout, stderr, err := op.run(script)
		if (err == nil) != (state == "available") || len(pushed) == 0 {
			t.Fatalf("%s: %v\n%s%s", state, err, stdout, stderr)
		}
		if request := <-pushed; !strings.HasPrefix(request, "PUT ") || !strings.Contains(request, `state="`+state+`"} 1`) {
			t.Errorf("want the state %s:\n%s", state, request)
		}
		op.Kill(1)
	}
}
