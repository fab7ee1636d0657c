//go:build live && unix

package livecluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// This file has the workload of the upgrade tests. It leaves state, a promise, a retained
// invocation and an unfinished invocation on a single node, and verifies them on another release:
// first with the partition store as it is, and then with a new replica that replays the log.

// Activities are kinds of work that write log records of their own. A history lists an activity
// like an option, and measures it apart from the others, because its limit would hide theirs.
const (
	activityPrefix = "work:"
	settingRules   = activityPrefix + "concurrency-rules"
	callingScopes  = activityPrefix + "scopes"
	editingState   = activityPrefix + "state-changes"
)

func isActivity(option string) bool { return strings.HasPrefix(option, activityPrefix) }

// workloadManifest describes the services of the workload. Servers choose the newest protocol
// version that they have enabled.
const workloadManifest = `{"protocolMode": "REQUEST_RESPONSE", "minProtocolVersion": 5, "maxProtocolVersion": 7, "services": [
	{"name": "Plain", "ty": "SERVICE", "handlers": [{"name": "phase"}]},
	{"name": "Object", "ty": "VIRTUAL_OBJECT", "handlers": [{"name": "store", "ty": "EXCLUSIVE"}, {"name": "wait", "ty": "EXCLUSIVE"}]},
	{"name": "Flow", "ty": "WORKFLOW", "handlers": [{"name": "run", "ty": "WORKFLOW"}]}]}`

// Message types of Restate's service protocol, version 5 and later.
const (
	errorMessage           = 0x0002
	endMessage             = 0x0003
	outputCommand          = 0x0401
	setStateCommand        = 0x0403
	completePromiseCommand = 0x040b
	oneWayCallCommand      = 0x040e
)

// A phase is the part of a trial that a server is started for. The server sends it to the service
// in a request header, so the service needs no state and a data directory can be copied.
type phase string

const (
	working   phase = "working"
	verifying phase = "verifying"
)

// protoField encodes a length-delimited protobuf field of fewer than 128 bytes.
func protoField(number byte, value string) string {
	return string([]byte{number<<3 | 2, byte(len(value))}) + value
}

// protocolMessage frames body as a message of the service protocol.
func protocolMessage(kind uint16, body string) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(kind)<<48|uint64(len(body)))) + body
}

// journalHas reports whether the messages of a request include one of the given type.
func journalHas(request []byte, kind uint16) bool {
	for len(request) >= 8 {
		if binary.BigEndian.Uint16(request) == kind {
			return true
		}
		request = request[min(len(request), 8+int(binary.BigEndian.Uint32(request[4:]))):]
	}
	return false
}

// serveWorkload implements the handlers of workloadManifest. Each returns the phase in which it
// ran. The handler wait fails until the phase is verifying, and then returns "resumed" if its
// journal has survived.
func serveWorkload(w http.ResponseWriter, r *http.Request) {
	request, _ := io.ReadAll(r.Body)
	if path.Base(r.URL.Path) == "discover" {
		w.Header().Set("Content-Type", "application/vnd.restate.endpointmanifest.v1+json")
		_, _ = io.WriteString(w, workloadManifest)
		return
	}
	w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
	send := func(kind uint16, body string) {
		if !journalHas(request, kind) {
			_, _ = io.WriteString(w, protocolMessage(kind, body))
		}
	}
	result, value := r.Header.Get("X-Phase"), protoField(1, "1")
	switch path.Base(r.URL.Path) {
	case "store":
		send(setStateCommand, protoField(1, "stored")+protoField(3, value))
	case "run":
		// completion id 1
		send(completePromiseCommand, protoField(1, "promise")+protoField(2, value)+"\x58\x01")
	case "wait":
		send(setStateCommand, protoField(1, "waiting")+protoField(3, value))
		if phase(result) != verifying {
			// code 500, retry after 3 s
			send(errorMessage, "\x08\xf4\x03"+protoField(2, "not yet")+"\x40\xb8\x17")
			return
		}
		if journalHas(request, setStateCommand) {
			result = "resumed"
		}
	}
	send(outputCommand, protoField(14, protoField(1, `"`+result+`"`)))
	send(endMessage, "")
}

// A workload drives a single-node cluster through several releases.
type workload struct {
	*Cluster
	serviceURL string
	// keys has one key for each call of work whose results are in the data directory.
	keys []string
	// stateKeys are the keys of the objects whose state an activity has written.
	stateKeys []string
	// logStart is the size of the server log when the server was last started.
	logStart int
}

// optionSettings returns the TOML lines that enable experimental options.
func optionSettings(p phase, options []string) string {
	lines := fmt.Sprintf("additional-request-headers = {x-phase = %q}\n", p)
	for _, option := range options {
		if isActivity(option) {
			continue
		}
		value := "true"
		if strings.HasSuffix(option, "num-retained") {
			value = "2"
		}
		lines += option + " = " + value + "\n"
	}
	return lines
}

// startWorkload provisions a node with one partition on release, and starts the services.
func startWorkload(t *testing.T, release string) *workload {
	t.Helper()
	w := &workload{Cluster: launch(t, release, 1, []string{optionSettings(working, nil)},
		"--num-partitions", "1", "--log-replication", "1", "--partition-replication", "1")}
	w.serviceURL = listen(t, w.node(1).host, http.HandlerFunc(serveWorkload)).URL
	return w
}

// restartOn starts the stopped node on release, with exactly the given experimental options.
func (w *workload) restartOn(release string, p phase, options ...string) {
	w.t.Helper()
	log, _ := os.ReadFile(w.Log(1))
	w.server, w.logStart = installBinary(w.t, "restate-server", release), len(log)
	w.node(1).settings = optionSettings(p, options)
	w.configure(1)
	w.Restart(1)
}

// save stops the node and copies its data directory. The returned function kills the node and
// restores the copy.
func (w *workload) save() (restore func()) {
	w.t.Helper()
	w.Stop(1)
	saved, keys, stateKeys := w.t.TempDir(), slices.Clone(w.keys), slices.Clone(w.stateKeys)
	if err := os.CopyFS(saved, os.DirFS(w.Dir(1))); err != nil {
		w.t.Fatal(err)
	}
	return func() {
		w.Kill(1)
		w.Wipe(1)
		w.keys, w.stateKeys = slices.Clone(keys), slices.Clone(stateKeys)
		if err := os.CopyFS(w.Dir(1), os.DirFS(saved)); err != nil {
			w.t.Fatal(err)
		}
	}
}

// An outcome is what happened when a release ran on a data directory: one of the constants, or
// "loses-" followed by what was lost.
type outcome string

const (
	works  outcome = "works"
	exits  outcome = "exits"  // the server exited
	stalls outcome = "stalls" // the partition processor failed, or never responded
	// replays and cannotReplay mean that the release works on the existing partition store, and
	// tell whether a new replica works too.
	replays      outcome = "replays"
	cannotReplay outcome = "cannot-replay"
)

// processorFailure matches the log messages of a partition processor that cannot run.
var processorFailure = regexp.MustCompile(`Partition processor (exited unexpectedly|start error)|unknown discriminant`)

// call posts body to a port of the node until the response has status 2xx, and returns the
// response. It gives up if the server exits or logs repeated failures of the partition processor,
// and after two minutes.
func (w *workload) call(port int, path, idempotencyKey, body string) (string, outcome) {
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
		if !w.hasProcess(1) {
			return "", exits
		}
		if log, _ := os.ReadFile(w.Log(1)); len(processorFailure.FindAll(log[w.logStart:], 2)) == 2 {
			break
		}
		if response, ok := w.callOnce(port, path, idempotencyKey, body); ok {
			return response, works
		}
	}
	return "", stalls
}

func (w *workload) callOnce(port int, path, idempotencyKey, body string) (response string, ok bool) {
	ctx, cancel := context.WithTimeout(w.t.Context(), 4*time.Second)
	defer cancel()
	url := fmt.Sprintf("http://%s:%d%s", w.node(1).host, port, path)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Accept", "application/json")
	if idempotencyKey != "" {
		request.Header.Set("Idempotency-Key", idempotencyKey)
	}
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", false
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	return string(text), err == nil && reply.StatusCode/100 == 2
}

// A probe is a request, and a text that the response must contain.
type probe struct {
	port                       int
	path, idempotencyKey, body string
	want                       string
	// subject is what has been lost if the response lacks want.
	subject string
}

func (w *workload) invocation(path, idempotencyKey, want, subject string) probe {
	return probe{w.node(1).ingress, path, idempotencyKey, "{}", want, subject}
}

// query returns a probe for a row with the given service key in an SQL table.
func (w *workload) query(table, key, subject string) probe {
	body := fmt.Sprintf(`{"query": "SELECT service_key FROM %s WHERE service_key = '%s'"}`, table, key)
	return probe{w.node(1).admin, "/query", "", body, key, subject}
}

// send sends the probes in order, and stops at the first that fails.
func (w *workload) send(probes ...probe) outcome {
	for _, p := range probes {
		response, result := w.call(p.port, p.path, p.idempotencyKey, p.body)
		if result == works && !strings.Contains(response, p.want) {
			result = outcome("loses-" + p.subject)
		}
		if result != works {
			log, _ := os.ReadFile(w.Log(1))
			w.t.Logf("%s: %s %s\n%s", p.path, result, response, log[max(w.logStart, len(log)-1500):])
			return result
		}
	}
	return works
}

// await waits until the partition completes a new invocation.
func (w *workload) await() outcome { return w.send(w.invocation("/Plain/phase", "", "", "")) }

// work registers a deployment, which rewrites the schema registry, and adds one item of each kind
// to the partition.
func (w *workload) work() outcome {
	key := fmt.Sprint("key", len(w.keys))
	w.keys = append(w.keys, key)
	return w.send(
		probe{port: w.node(1).admin, path: "/deployments", body: fmt.Sprintf(`{"uri": "%s/%s", "use_http_11": true}`, w.serviceURL, key)},
		w.invocation("/Plain/phase", "", "", ""),
		w.invocation("/Object/wait-"+key+"/wait/send", key, "", ""),
		w.invocation("/Object/"+key+"/store", "", "", ""),
		w.invocation("/Flow/"+key+"/run/send", "", "", ""),
		w.invocation("/Plain/phase", key, string(working), "invocations"),
		w.invocation("/Plain/phase", "", "", ""),
	)
}

// verify checks that all earlier work is intact, and completes the unfinished invocations. The
// server must have been started for the phase verifying.
func (w *workload) verify() outcome {
	probes := []probe{w.invocation("/Plain/phase", "", "", "")}
	for _, key := range w.keys {
		probes = append(probes, w.query("state", key, "state"), w.query("sys_promise", key, "promises"),
			w.invocation("/Object/wait-"+key+"/wait", key, "resumed", "invocations"),
			w.invocation("/Plain/phase", key, string(working), "deduplication"))
	}
	for _, key := range w.stateKeys {
		probes = append(probes, w.query("state", key, "state"))
	}
	return w.send(probes...)
}

// verifyWithReplay starts the stopped node on release and verifies it. If that works, it deletes
// the partition store and verifies the new replica, which has to replay the whole log.
func (w *workload) verifyWithReplay(release string, options ...string) outcome {
	w.restartOn(release, verifying, options...)
	if result := w.verify(); result != works {
		return result
	}
	w.Stop(1)
	w.WipePartitionStores(1)
	w.restartOn(release, verifying, options...)
	if w.verify() != works {
		return cannotReplay
	}
	return replays
}

// perform does the work of an activity, and waits until the partition has applied it.
func (w *workload) perform(activity string) outcome {
	if activity == settingRules {
		w.SetRule()
		return w.await()
	}
	key := strings.TrimPrefix(activity, activityPrefix)
	w.stateKeys = append(w.stateKeys, key)
	request := w.invocation("/restate/scope/tenant/call/Object/"+key+"/store", "", "", "")
	if activity == editingState {
		request = probe{port: w.node(1).admin, path: "/services/Object/state", body: stateChange(key)}
	}
	if result := w.send(request); result != works {
		return result
	}
	w.Eventually("see the state of "+key, func() error {
		query := w.query("state", key, "")
		if response, _ := w.callOnce(query.port, query.path, "", query.body); !strings.Contains(response, key) {
			return fmt.Errorf("the response is %q", response)
		}
		return nil
	})
	return works
}

// stateChange returns the body of an admin request that sets the state of the object with key.
func stateChange(key string) string {
	return fmt.Sprintf(`{"object_key": %q, "new_state": {"edited": [49]}}`, key)
}

// SetRule sets a concurrency rule through the first running node, and waits until every replica has
// applied it.
func (c *Cluster) SetRule() {
	c.t.Helper()
	c.Eventually("set a concurrency rule", func() error {
		n := c.running()[0]
		return sendJSON(http.MethodPut, n.host, n.admin, "/limits/rules", []byte(`[{"pattern": "*", "limits": {"concurrency": 100}}]`))
	})
	c.Eventually("see the rule in every replica", func() error {
		const query = "SELECT count(*) > 0 AND count(*) = count(applied_rule_book_version) AS done FROM partition_state"
		got, err := c.try("sql", "--json", query)
		if err == nil && !strings.Contains(got, "true") {
			err = fmt.Errorf("the result is %s", got)
		}
		return err
	})
}
