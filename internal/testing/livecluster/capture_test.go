//go:build live && unix

package livecluster

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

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
	if err != nil || len(found) != 1 {
		t.Fatalf("%d captures: %v", len(found), err)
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
		if views := viewsBy(healthy, id); len(views) < 3 || healthy.Observations.Uptime(id) == 0 ||
			healthy.Observations.RestartedDuringCapture(id) {
			t.Errorf("%v saw %v, and runs for %v", id, views, healthy.Observations.Uptime(id))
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
	if took > 5*usual+4*requestTimeout { // the script makes about twenty requests
		t.Errorf("it took %v, and %v while all nodes answered", took, usual)
	}
	if s.Record.Node != 1 || !s.Record.MetadataStoreUnresponsive() || len(viewsBy(s, 1)) < 3 || len(viewsBy(s, 2)) > 0 {
		t.Errorf("%v answered; N1 saw %v, N2 %v", s.Record.Node, viewsBy(s, 1), viewsBy(s, 2))
	}
	for _, id := range []cluster.NodeID{2, 3} {
		hangs := false
		for _, observation := range s.Observations {
			hangs = hangs || observation.Target.ID == id && observation.Reason == evidence.TimedOut
		}
		if !hangs {
			t.Errorf("nothing says that %v hangs: %+v", id, s.Observations)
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
