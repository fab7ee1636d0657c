//go:build live && unix

package livecluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
)

// The port opens right after the script's first recorded request has failed.
func TestCapture_StartsOverBehindLatePort(t *testing.T) {
	c := Start(t, "1.8.1", 3, "")
	c.settle()
	address := fmt.Sprint("127.0.0.1:", freePort(t))
	go func() {
		for ; t.Context().Err() == nil; time.Sleep(time.Millisecond) {
			if manifests, _ := filepath.Glob(filepath.Join(c.dir, "tmp.*", "requests")); len(manifests) > 0 {
				relayPort(t.Context(), address, fmt.Sprint("127.0.0.1:", c.node(1).port))
			}
		}
	}()
	script := strings.Replace(string(c.captureScript()), addresses(c.nodes), address, 1)
	capture, err := c.runScript("sh", os.Getenv("PATH"), []byte(script))
	if err != nil {
		t.Fatal(err)
	}
	if status := checkStatus(t, capture); status.FaultTolerance != health.ToleratesAnyNode {
		t.Errorf("the fault tolerance is %s, want %s: %s", status.FaultTolerance, health.ToleratesAnyNode, status.Summary())
	}
}

// relayPort passes the connections to the address from on to the address to, until ctx ends.
func relayPort(ctx context.Context, from, to string) {
	listener, err := net.Listen("tcp", from)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	pass := func(dst, src net.Conn) {
		_, _ = io.Copy(dst, src)
		dst.Close()
	}
	for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
		if server, err := net.Dial("tcp", to); err == nil {
			go pass(client, server)
			go pass(server, client)
		}
	}
}

// The log store of N2 lies on a frozen file system. That needs root on Linux, and a loop device.
func TestCapture_ShowsStalledLogServer(t *testing.T) {
	op := newOperator(Start(t, "1.8.1", 3, ""), "")
	const store = "n2/n2/log-store"
	op.Stop(2)
	if _, err := op.runChecked("mv " + store + " files && mkdir " + store +
		" && mkfs.ext4 -q -d files disk 1G && mount -o loop disk " + store); err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { _ = exec.Command("umount", "-l", filepath.Join(op.dir, store)).Run() })
	op.Restart(2)
	op.WaitHealthy()
	op.awaitPermission(1, permissionReader{})

	if _, err := op.runChecked("fsfreeze --freeze " + store); err != nil {
		t.Skip(err)
	}
	defer func() { _ = exec.Command("fsfreeze", "--unfreeze", filepath.Join(op.dir, store)).Run() }()
	op.writeRounds(1)
	entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear})
	if got := answer.Rules("warning"); !slices.Contains(got, "node-hanging") {
		t.Errorf("the warnings are %q, want node-hanging", got)
	}
	for node, want := range map[string]bool{"N1": false, "N2": true, "N3": false} {
		gate, err := recording.Ask(entry.Capture, "whatif", "--without", node)
		if err != nil {
			t.Fatal(err)
		}
		if gate.IsClear != want {
			t.Errorf("%s may stop: %t, want %t", node, gate.IsClear, want)
		}
	}
}

// docs/rolling-restart.sh must get through while clients append about 1,000 records per second.
// They offer 1,200, because a third of them fails during each restart.
func TestCapture_ShowsNoStallUnderHeavyTraffic(t *testing.T) {
	const clientCount, interval = 240, 200 * time.Millisecond
	op := newOperator(Start(t, "1.8.1", 3, ""), "")
	transport := http.DefaultTransport.(*http.Transport)
	transport.MaxIdleConns, transport.MaxIdleConnsPerHost = clientCount, clientCount // or most requests would open a connection
	var clients sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer clients.Wait()
	defer stop()
	for client := range clientCount {
		n, path := op.nodes[client%len(op.nodes)], "/Greeter/"+op.ledger.keys[client%partitions][0]+"/greet/send?delay=24h"
		clients.Go(func() {
			for ticks := time.Tick(interval); ctx.Err() == nil; <-ticks {
				_ = post(n.host, n.ingress, path, []byte(`"hello"`)) // fails while the node restarts
			}
		})
	}
	op.beforeGateCapture = func() {
		previous, err := os.ReadFile(filepath.Join(op.dir, "gate.tar"))
		if err != nil {
			return // this is the first capture
		}
		answer, err := recording.Ask(previous, check...)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(answer.JSON), `"`+string(health.FaultStalled)+`"`) {
			t.Errorf("a healthy log server is called stalled: %v", answer)
		}
	}
	began := time.Now()
	op.restartByScript("n1 n2 n3")
	var records uint64
	for _, replica := range op.replicaStatuses() {
		if replica.IsLeader {
			records += replica.Applied
		}
	}
	t.Logf("the restarts ended at %.0f records per second", float64(records)/time.Since(began).Seconds())
}
