//go:build live && unix

package livecluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// A rollingChange moves the nodes of a cluster between releases, and keeps track of the writes that
// the cluster has acknowledged.
type rollingChange struct {
	*Cluster
	settings     string // of every node
	attempts     int
	acknowledged []string // keys of objects with state
}

// write stores the state of one more object, through the ingress of node id.
func (r *rollingChange) write(id int) bool {
	r.attempts++
	key := fmt.Sprint("key-", r.attempts)
	err := post(r.node(id).host, r.node(id).ingress, "/Object/"+key+"/store", []byte("{}"))
	if err == nil {
		r.acknowledged = append(r.acknowledged, key)
	}
	return err == nil
}

// whileWriting runs change, and meanwhile writes through node id.
func (r *rollingChange) whileWriting(id int, change func()) {
	ctx, stop := context.WithCancel(r.t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			r.write(id)
		}
	}()
	defer func() { stop(); <-stopped }()
	change()
}

// assertWritesKept fails the test unless the table state has every acknowledged write.
func (r *rollingChange) assertWritesKept() {
	r.t.Helper()
	r.Eventually("find all acknowledged writes", func() error {
		request, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost,
			fmt.Sprintf("http://%s:%d/query", r.node(1).host, r.node(1).admin),
			strings.NewReader(`{"query": "SELECT service_key FROM state"}`))
		if err != nil {
			return err
		}
		request.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json"}}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		rows, err := io.ReadAll(response.Body)
		isKept := func(key string) bool { return strings.Contains(string(rows), `"`+key+`"`) }
		if lost := slices.DeleteFunc(slices.Clone(r.acknowledged), isKept); err == nil && len(lost) > 0 {
			err = fmt.Errorf("%d of %d are missing, such as %s: %.200s", len(lost), len(r.acknowledged), lost[0], rows)
		}
		return err
	})
}

// trim creates snapshots and trims the logs. It does so twice, because a first trim may do nothing.
func (r *rollingChange) trim() {
	for range 2 {
		r.Eventually("create snapshots", func() error {
			output, err := r.try("snapshots", "create", "--trim-log")
			if err == nil && strings.Count(output, "Snapshot created") != partitions {
				err = fmt.Errorf("restatectl prints %s", output)
			}
			return err
		})
	}
}

// falseAlarms returns the errors and warnings of check, other than the warning of mixed releases.
func falseAlarms(capture []byte) (alarms []string) {
	for line := range strings.Lines(runLint(capture, "check", "--format", "ndjson", "-")) {
		var f struct{ Rule, Severity, Title, Fingerprint string }
		_ = json.Unmarshal([]byte(line), &f) // only findings have a fingerprint
		if f.Fingerprint != "" && (f.Severity == "error" || f.Severity == "warning" && f.Rule != "version-skew") {
			alarms = append(alarms, f.Rule+": "+f.Title)
		}
	}
	return alarms
}

// ask runs the upgrade command with arguments, and ends the test unless it answers verdict and
// check raises no alarm. It captures up to three times, because a cluster settles after a restart.
func (r *rollingChange) ask(verdict string, arguments ...string) gateAnswer {
	r.t.Helper()
	for attempt := 1; ; attempt++ {
		capture := r.Capture("sh")
		var answer gateAnswer
		output := runLint(capture, slices.Concat([]string{"upgrade", "--format", "json"}, arguments, []string{"-"})...)
		if err := json.Unmarshal([]byte(output), &answer); err != nil {
			r.t.Fatalf("%v: %s", err, output)
		}
		alarms := falseAlarms(capture)
		r.t.Logf("upgrade %s: %s; remaining: %v; blockers: %v; alarms: %q",
			arguments, answer.Verdict, answer.Remaining, answer.Blockers, alarms)
		if answer.Verdict == verdict && len(alarms) == 0 {
			return answer
		}
		if attempt == 3 {
			r.t.Fatalf("want %s and no alarm:\n%s\n%s", verdict,
				runLint(capture, slices.Concat([]string{"upgrade"}, arguments, []string{"-"})...), runLint(capture, "check", "--all", "-"))
		}
		time.Sleep(20 * time.Second)
	}
}

// moveNext restarts the node that answer names next with release, and without its partition stores.
// Its new replicas have to become active from a snapshot and the log.
func (r *rollingChange) moveNext(answer gateAnswer, release string) {
	r.t.Helper()
	id := int(answer.Remaining[0].ID)
	r.node(id).settings = r.settings
	if answer.requiresVqueues() {
		r.node(id).settings += "\n" + vqueuesOption + " = true"
	}
	r.whileWriting(id%len(r.nodes)+1, func() {
		r.Stop(id)
		r.WipePartitionStores(id)
		r.server = installBinary(r.t, "restate-server", release)
		r.configure(id)
		r.Restart(id)
		r.WaitHealthy()
	})
	r.Eventually("write through the restarted node", func() error {
		if !r.write(id) {
			return fmt.Errorf("N%d does not acknowledge a write", id)
		}
		return nil
	})
	r.assertWritesKept()
}

// moveAll asks the gate before every node, and moves the nodes to release in the gate's order.
func (r *rollingChange) moveAll(direction, release string) {
	r.t.Helper()
	for answer := r.ask("go", direction, release); len(answer.Remaining) > 0; answer = r.ask("go", direction, release) {
		if answer.Alternative != nil && answer.Alternative.Verdict != "go" {
			r.t.Errorf("halfway to %s, the opposite direction is %+v", release, answer.Alternative)
		}
		r.moveNext(answer, release)
	}
}

// TestRollingUpgradeAndBack takes three nodes with snapshots and trims from 1.6.2 to 1.8.1, and
// back as far as the gate allows. Before every node the gate must say go, and check must raise no
// alarm. After every node its new replicas must be active, and no acknowledged write may be lost.
func TestRollingUpgradeAndBack(t *testing.T) {
	skipIfShort(t)
	settings := newBucket(t, "127.0.0.1").settings() + "\nworker.snapshots.snapshot-interval-num-records = 100000\n"
	r := &rollingChange{Cluster: Start(t, "1.6.2", 3, settings), settings: settings}
	service := listen(t, r.node(1).host, http.HandlerFunc(serveWorkload))
	r.Eventually("register the service", func() error {
		return post(r.node(1).host, r.node(1).admin, "/deployments", fmt.Appendf(nil, `{"uri": %q, "use_http_11": true}`, service.URL))
	})
	r.whileWriting(1, func() { time.Sleep(5 * time.Second) })
	r.trim()
	r.moveAll("--to", "1.7.12")

	// A concurrency rule prevents a rollback until the logs are trimmed past it.
	r.SetRule()
	r.ask("unknown", "--rollback-to", "1.6.2", "--uses", "none")
	r.trim()
	r.moveNext(r.ask("go", "--rollback-to", "1.6.2", "--uses", "rules-trimmed"), "1.6.2")
	r.moveNext(r.ask("go", "--to", "1.7.12"), "1.7.12")

	r.moveAll("--to", "1.8.1")
	r.trim()
	r.moveAll("--rollback-to", "1.7.12")
	r.ask("no-go", "--rollback-to", "1.6.2")
	t.Logf("%d of %d writes were acknowledged, and none of them is lost", len(r.acknowledged), r.attempts)
}
