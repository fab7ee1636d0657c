//go:build live && unix

package livecluster

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"restate-lint/internal/testing/recording"
)

// remindersManifest describes a service whose handler schedule sends a delayed call to remind.
const remindersManifest = `{"protocolMode": "REQUEST_RESPONSE", "minProtocolVersion": 5, "maxProtocolVersion": 5, "services": [
	{"name": "Reminders", "ty": "SERVICE", "handlers": [{"name": "schedule"}, {"name": "remind"}]}]}`

// longestDelay is longer than the usual upgrade, so that some calls wait through the migration.
const longestDelay = 150 * time.Second

// reminders implements remindersManifest. The input of both handlers is a text such as "delay=3s".
type reminders struct {
	mutex     sync.Mutex
	delivered map[string]bool // by input
}

var delayPattern = regexp.MustCompile(`delay=([0-9ms.]+s)`)

func (s *reminders) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request, _ := io.ReadAll(r.Body)
	if path.Base(r.URL.Path) == "discover" {
		w.Header().Set("Content-Type", "application/vnd.restate.endpointmanifest.v1+json")
		_, _ = io.WriteString(w, remindersManifest)
		return
	}
	w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
	input := string(delayPattern.Find(request))
	if path.Base(r.URL.Path) == "remind" {
		s.mutex.Lock()
		s.delivered[input] = true
		s.mutex.Unlock()
	} else if !journalHas(request, oneWayCallCommand) {
		delay, _ := time.ParseDuration(strings.TrimPrefix(input, "delay="))
		due := binary.AppendUvarint([]byte{4 << 3}, uint64(time.Now().Add(delay).UnixMilli()))
		const completionID = "\x50\x01"
		_, _ = io.WriteString(w, protocolMessage(oneWayCallCommand,
			protoField(1, "Reminders")+protoField(2, "remind")+protoField(3, `"`+input+`"`)+string(due)+completionID))
	}
	_, _ = io.WriteString(w, greeting)
}

// upgradeWithDelayedCalls upgrades a cluster from 1.7.12 to 1.8.1 whose service sends delayed calls.
// The operator stops them for the migration, as the report says. Those that already wait, and those
// that are sent afterwards, must all arrive, and no server may panic.
func (op *operator) upgradeWithDelayedCalls() {
	service := &reminders{delivered: make(map[string]bool)}
	first := op.node(1)
	body, _ := json.Marshal(map[string]any{"uri": listen(op.t, op.network.host(gateway), service).URL, "use_http_11": true})
	op.Eventually("register the service", func() error { return post(first.host, first.admin, "/deployments", body) })
	sent := 0
	schedule := func(from, to, step time.Duration) {
		for delay := from; delay <= to; delay += step {
			op.Eventually("send a delayed call", func() error {
				return post(first.host, first.ingress, "/Reminders/schedule", fmt.Appendf(nil, `"delay=%v"`, delay))
			})
			sent++
		}
	}
	schedule(time.Second, longestDelay, time.Second)

	refusal := op.askUpgrade(recording.NotClear, "--to", "1.8.1")
	op.logf("%s", refusal.text)
	query := regexp.MustCompile(`restate sql "(.*scheduled.*)"`).FindStringSubmatch(refusal.text)
	if refusal.Verdict != "unknown" || query == nil {
		productFault("want the answer UNKNOWN, with a query for delayed calls:\n%s", refusal.text)
	}
	rows := op.queryInvocations(query[1])
	if !strings.Contains(rows, "remind") || strings.Contains(rows, `"schedule"`) {
		productFault("want only the handler remind in the result of the query: %s", rows)
	}
	lastSent := regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+`).FindString
	time.Sleep(3 * time.Second) // some calls fall due
	if later := op.queryInvocations(query[1]); lastSent(later) != lastSent(rows) {
		productFault("want the time to stand still without a sender: first %s, then %s", rows, later)
	}
	const oneMore = time.Minute + time.Second/4 // which is due before the last of the others
	schedule(oneMore, oneMore, time.Second)
	op.Eventually("see the time of the query advance", func() error {
		later := op.queryInvocations(query[1])
		op.logf("first %s, then %s", rows, later)
		if lastSent(later) <= lastSent(rows) {
			return fmt.Errorf("first %s, then %s", rows, later)
		}
		return nil
	})

	answer := op.askUpgrade(recording.Clear, "--to", "1.8.1", noDelayedCalls)
	op.server = installBinary(op.t, "restate-server", "1.8.1")
	op.ledger.watch(func() { op.restartRemaining(answer) })
	op.awaitMigration()
	schedule(500*time.Millisecond, 20*time.Second, time.Second)

	op.within(longestDelay+waitTimeout, "see all delayed calls arrive", func() error {
		service.mutex.Lock()
		defer service.mutex.Unlock()
		if len(service.delivered) != sent {
			return fmt.Errorf("%d of %d have arrived", len(service.delivered), sent)
		}
		return nil
	})
	staysHealthy(op)
	for _, id := range op.nodeIDs() {
		if log, err := os.ReadFile(op.Log(id)); err != nil || strings.Contains(string(log), "panicked") {
			productFault("want no panic in %s: %v", op.Log(id), err)
		}
	}
}

// queryInvocations runs a query as `restate sql` does, through the admin API, and returns its JSON.
func (op *operator) queryInvocations(query string) string {
	body, _ := json.Marshal(map[string]string{"query": query})
	request, err := http.NewRequestWithContext(op.t.Context(), http.MethodPost, op.adminURL()+"/query", strings.NewReader(string(body)))
	if err != nil {
		op.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Accept", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		op.t.Fatal(err)
	}
	defer response.Body.Close()
	rows, _ := io.ReadAll(response.Body)
	return string(rows)
}
