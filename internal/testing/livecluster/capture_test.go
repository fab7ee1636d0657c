//go:build live && unix

package livecluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// timedCapture captures the cluster, and returns the capture and the elapsed time.
func timedCapture(t *testing.T, c *Cluster) (*evidence.Capture, time.Duration) {
	t.Helper()
	start := time.Now()
	archive := c.Capture("sh")
	took := time.Since(start)
	found, err := load.Loader{Stdin: bytes.NewReader(archive)}.Find("-")
	if err != nil {
		t.Fatal(err)
	}
	if len(found) != 1 {
		t.Fatalf("the archive has %d captures, want 1", len(found))
	}
	s, err := load.Read(found[0])
	if err != nil {
		t.Fatal(err)
	}
	return s, took
}

// requestTimeout is the capture script's timeout for one request.
const requestTimeout = 3 * time.Second

// A hung node accepts connections but never responds. The script must time out on it once, and not
// on every request.
func TestCapture_TimesOutOnceOnHungNodes(t *testing.T) {
	c := Start(t, "1.8.1", 3, "")
	healthy, usual := timedCapture(t, c)
	for id := cluster.NodeID(1); id <= 3; id++ {
		if views := viewsBy(healthy, id); len(views) < 3 {
			t.Errorf("%v has the views %v, want at least 3", id, views)
		}
		if healthy.Observations.Uptime(id) == 0 {
			t.Errorf("Uptime(%v) = 0, want the time since its start", id)
		}
		if healthy.Observations.RestartedDuringCapture(id) {
			t.Errorf("RestartedDuringCapture(%v) = true, want false", id)
		}
	}
	c.Freeze(2)
	c.Freeze(3)
	c.Eventually("see N1 alone", func() error {
		if output, _ := c.try("sql", "--json", "SELECT state FROM nodes"); strings.Count(output, "dead") < 2 {
			return errors.New(output)
		}
		return nil
	})
	s, took := timedCapture(t, c)
	if limit := 5*usual + 4*requestTimeout; took > limit { // the script makes about twenty requests
		t.Errorf("the capture took %v, want at most %v (%v while all nodes responded)", took, limit, usual)
	}
	if s.Record.Node != 1 {
		t.Errorf("the capture was made through %v, want N1", s.Record.Node)
	}
	if !s.Record.MetadataStoreUnresponsive() {
		t.Error("MetadataStoreUnresponsive() = false while two of three nodes hang, want true")
	}
	if views := viewsBy(s, 1); len(views) < 3 {
		t.Errorf("N1 has the views %v, want at least 3", views)
	}
	if views := viewsBy(s, 2); len(views) > 0 {
		t.Errorf("the hung N2 has the views %v, want none", views)
	}
	for _, id := range []cluster.NodeID{2, 3} {
		hangs := false
		for _, observation := range s.Observations {
			hangs = hangs || observation.Target.ID == id && observation.Reason == evidence.TimedOut
		}
		if !hangs {
			t.Errorf("the observations are %+v, want a timeout of %v", s.Observations, id)
		}
	}
}

// viewsBy returns the node states that one observer reported.
func viewsBy(s *evidence.Capture, by cluster.NodeID) (states []evidence.NodeState) {
	for _, observation := range s.Observations {
		if observation.Observer == by {
			states = append(states, observation.State)
		}
	}
	return states
}

// Two clusters have the same name, and both have an N1 with the name n1.
func TestCapture_DoesNotMixClusters(t *testing.T) {
	own, other := Start(t, "1.8.1", 3, ""), Start(t, "1.7.12", 1, "")
	unprovisioned := newCluster(nil, t, "1.8.1", 1)
	unprovisioned.Add("")
	unprovisioned.Eventually("see the server listen", func() error {
		connection, err := net.Dial("tcp", hostPort(unprovisioned.node(1)))
		if err != nil {
			return err
		}
		return connection.Close()
	})
	down := &node{host: "127.0.0.1", port: freePort(t)}

	capture := func(t *testing.T, nodes ...*node) []byte {
		archive, err := own.runScript("sh", os.Getenv("PATH"), (&Cluster{t: t, nodes: nodes}).captureScript())
		if err != nil {
			t.Fatal(err)
		}
		return archive
	}
	t.Run("addresses of both", func(t *testing.T) {
		wantSeveralClusters(t, capture(t, own.node(1), own.node(2), other.node(1)))
	})
	t.Run("both behind a balancer", func(t *testing.T) {
		wantSeveralClusters(t, capture(t, startBalancer(t, own.node(1), other.node(1))))
	})
	t.Run("one behind a balancer", func(t *testing.T) {
		wantService(t, capture(t, startBalancer(t, own.nodes...)), health.ServiceAvailable)
	})
	t.Run("a server is down and one is not provisioned", func(t *testing.T) {
		wantService(t, capture(t, down, unprovisioned.node(1), own.node(1)), health.ServiceAvailable)
	})

	own.Stop(3)
	other.node(1).port = own.node(3).port
	other.reconfigure(1)
	other.WaitHealthy()
	own.settle()
	t.Run("a foreign node has a registered address", func(t *testing.T) {
		answer := wantService(t, capture(t, own.node(1)), health.Degraded)
		if got, want := answer.Steps[0].Action, actions.SetAsideOtherCluster; got != want {
			t.Errorf("the first step is %s, want %s", got, want)
		}
	})
	t.Run("that address is given too", func(t *testing.T) {
		wantService(t, capture(t, own.node(3), own.node(1), own.node(2)), health.Degraded)
	})
}

// wantService checks archive, and returns the answer.
func wantService(t *testing.T, archive []byte, want health.Service) *recording.Answer {
	t.Helper()
	answer, err := recording.Ask(archive, check...)
	if err != nil {
		t.Fatal(err)
	}
	if got := answer.Health.Service; got != want {
		t.Fatalf("check reports the service as %v, want %v: %v", got, want, answer)
	}
	return answer
}

func wantSeveralClusters(t *testing.T, archive []byte) {
	t.Helper()
	answer := wantService(t, archive, health.ServiceUnknown)
	if got, want := answer.Health.Conditions[0].Cause, health.Cause(evidence.SeveralClusters); got != want {
		t.Errorf("the first condition has the cause %q, want %q", got, want)
	}
	got := lists.Map(answer.Steps, func(step recording.Step) actions.Kind { return step.Action })
	if want := []actions.Kind{actions.CaptureOneCluster}; !slices.Equal(got, want) {
		t.Errorf("the steps are %v, want %v", got, want)
	}
}

func hostPort(n *node) string { return net.JoinHostPort(n.host, fmt.Sprint(n.port)) }

// startBalancer returns an address that passes each TCP connection to the next of backends.
func startBalancer(t *testing.T, backends ...*node) *node {
	front := &node{host: "127.0.0.1", port: freePort(t)}
	listener, err := net.Listen("tcp", hostPort(front))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		to.Close()
	}
	go func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", hostPort(backends[turn%len(backends)]))
			if err != nil {
				client.Close()
				continue
			}
			go forward(server, client)
			go forward(client, server)
		}
	}()
	return front
}
