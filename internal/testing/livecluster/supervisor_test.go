//go:build live && unix

package livecluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"
)

const (
	// restartDelay is the time after which the supervisor restarts a server: a kubelet's first backoff.
	restartDelay = 10 * time.Second
	// minUptime is the time after which a restarted server has left its crash loop.
	minUptime = 8 * time.Second
)

// A process is one run of a server.
type process struct {
	*os.Process
	started time.Time
	exited  chan struct{} // closed when the process has exited
	// restarts is the number of earlier processes of the same unit.
	restarts int
}

func (p *process) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// A unit is a server, from a start by the test until the test stops it. Under supervision it gets a
// new process whenever one exits, as it would from a kubelet or systemd.
type unit struct {
	start   func() (*exec.Cmd, error)
	current atomic.Pointer[process]
	// endSupervision returns once no further process can start. It is nil without supervision.
	endSupervision func()
}

// spawn starts the next process.
func (u *unit) spawn() error {
	command, err := u.start()
	if err != nil {
		return err
	}
	next := &process{Process: command.Process, started: time.Now(), exited: make(chan struct{})}
	if previous := u.current.Load(); previous != nil {
		next.restarts = previous.restarts + 1
	}
	u.current.Store(next)
	go func() {
		_ = command.Wait()
		close(next.exited)
	}()
	return nil
}

// supervise starts a new process, after delay, whenever the current one has exited.
func (u *unit) supervise(t testing.TB, delay time.Duration) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	u.endSupervision = func() {
		cancel()
		<-ended
	}
	go func() {
		defer close(ended)
		for {
			select {
			case <-ctx.Done():
				return
			case <-u.current.Load().exited:
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(delay):
			}
			if err := u.spawn(); err != nil {
				t.Errorf("the supervisor cannot restart a server: %v", err)
				return
			}
		}
	}()
}

func (u *unit) isSupervised() bool { return u.endSupervision != nil }

// stop ends the supervision, and sends a signal. The returned channel closes when the server has exited.
func (u *unit) stop(signal os.Signal) <-chan struct{} {
	if u.isSupervised() {
		u.endSupervision()
		u.endSupervision = nil
	}
	last := u.current.Load()
	_ = last.Signal(signal) // it may have exited
	return last.exited
}

// isUp reports whether the server has a process, other than the brief ones of a crash loop.
func (u *unit) isUp() bool {
	p := u.current.Load()
	return !p.hasExited() && (p.restarts == 0 || time.Since(p.started) > minUptime)
}

// expectExits lets the servers of the given nodes exit by themselves, without failing the scenario.
func (c *Cluster) expectExits(ids ...int) {
	for _, id := range ids {
		c.node(id).mayExit = true
	}
}

// verifyNoHiddenExit makes it a product fault if the supervisor has restarted a server whose exit the
// scenario does not expect. Otherwise a step that makes some starts fail would go unnoticed.
func (c *Cluster) verifyNoHiddenExit() {
	var exits []error
	for i, n := range c.nodes {
		if n.server == nil || n.mayExit {
			continue
		}
		if restarts := n.pastRestarts + n.process().restarts; restarts > 0 {
			exits = append(exits, fmt.Errorf("%w: N%d, %d times", errHiddenExit, i+1, restarts))
		}
	}
	if err := errors.Join(exits...); err != nil {
		productFault("%w", err)
	}
}

// errHiddenExit means that the supervisor has restarted a server, although the scenario expects no exit.
var errHiddenExit = errors.New("the supervisor had to restart a server")

// awaitRestarts waits until the supervisor has started each failing node once more, and that node has
// either exited again or stayed up. The operator is thus always slower than the supervisor.
func (op *operator) awaitRestarts() {
	began := time.Now()
	for i, n := range op.nodes {
		if !n.server.isSupervised() || n.server.isUp() {
			continue
		}
		op.Eventually(fmt.Sprintf("see N%d restart", i+1), func() error {
			p := n.process()
			hasFailedAgain := p.started.After(began) && p.hasExited()
			if !hasFailedAgain && !n.server.isUp() {
				return errors.New("its next start has no result yet")
			}
			return nil
		})
		op.logf("      the supervisor has restarted N%d (it stays up: %t)", i+1, n.server.isUp())
	}
}

func TestUnit_RestartsUntilStopped(t *testing.T) {
	u := &unit{start: func() (*exec.Cmd, error) {
		command := exec.Command("false")
		return command, command.Start()
	}}
	if err := u.spawn(); err != nil {
		t.Fatal(err)
	}
	u.supervise(t, 10*time.Millisecond)
	err := retry(time.Minute, func() error {
		if restarts := u.current.Load().restarts; restarts < 2 {
			return fmt.Errorf("got %d restarts, want at least 2", restarts)
		}
		return nil
	})
	<-u.stop(os.Kill)
	if err != nil {
		t.Fatal(err)
	}
	last := u.current.Load()
	time.Sleep(100 * time.Millisecond)
	if u.current.Load() != last {
		t.Error("the supervisor started a new process, want none after the stop")
	}
}

func TestVerifyNoHiddenExit_FailsUnlessExpected(t *testing.T) {
	for _, test := range []struct {
		name                   string
		restarts, pastRestarts int
		mayExit                bool
		want                   error
	}{
		{"no exit", 0, 0, false, nil},
		{"an exit of the present unit", 1, 0, false, errHiddenExit},
		{"an exit before the last planned restart", 0, 1, false, errHiddenExit},
		{"expected exits", 1, 1, true, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			n := &node{server: new(unit), pastRestarts: test.pastRestarts, mayExit: test.mayExit}
			n.server.current.Store(&process{restarts: test.restarts})
			err := attemptOnce(t, func(t testing.TB) { (&Cluster{t: t, nodes: []*node{n}}).verifyNoHiddenExit() })
			if !errors.Is(err, test.want) {
				t.Errorf("the outcome is %v, want %v", err, test.want)
			}
		})
	}
}
