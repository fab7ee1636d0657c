//go:build live && unix

package livecluster

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// A scenario has one of three outcomes: it passes, or ends with an error that wraps one of these.
var (
	// errProductFault means that restate-lint gave a wrong answer or a bad step.
	errProductFault = errors.New("product fault")
	// errNotRun means that the set-up, the harness or the machine failed. It says nothing about
	// restate-lint.
	errNotRun = errors.New("not run")
)

// An abort is the panic value that ends an attempt.
type abort struct{ err error }

// productFault ends the current attempt with errProductFault.
func productFault(format string, arguments ...any) {
	panic(abort{fmt.Errorf("%w: %w", errProductFault, fmt.Errorf(format, arguments...))})
}

// An attempt is one run of a scenario. Its Fatal and Fatalf end it with errNotRun, instead of
// failing the test. Its cleanups run when it ends, so that only one cluster runs at a time.
type attempt struct {
	testing.TB
	err      error
	cleanups []func()
}

func (a *attempt) Cleanup(f func())       { a.cleanups = append(a.cleanups, f) }
func (a *attempt) Failed() bool           { return a.err != nil }
func (a *attempt) Fatal(arguments ...any) { a.Fatalf("%s", fmt.Sprint(arguments...)) }

func (a *attempt) Fatalf(format string, arguments ...any) {
	panic(abort{fmt.Errorf("%w: %s", errNotRun, fmt.Sprintf(format, arguments...))})
}

// attemptOnce calls run with an attempt, and returns its outcome. A panic is a product fault,
// because restate-lint runs in this process.
func attemptOnce(t testing.TB, run func(testing.TB)) (err error) {
	a := &attempt{TB: t}
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case abort:
			err = cause.err
		default:
			err = fmt.Errorf("%w: panic: %v\n%s", errProductFault, cause, debug.Stack())
		}
		a.err = err
		for _, cleanup := range slices.Backward(a.cleanups) {
			cleanup()
		}
	}()
	run(a)
	return nil
}

// outcomeOf is like attemptOnce, but makes a second attempt if the first was not run.
func outcomeOf(t testing.TB, run func(testing.TB)) error {
	err := attemptOnce(t, run)
	if errors.Is(err, errNotRun) {
		t.Logf("repeating once: %v", err)
		return attemptOnce(t, run)
	}
	return err
}

// waitTimeout limits every wait for the cluster. It exceeds the longest backoff of a sequencer, 75 s.
const waitTimeout = 2 * time.Minute

// Eventually retries try until it succeeds. After waitTimeout, it calls timedOut.
func (c *Cluster) Eventually(what string, try func() error) {
	c.t.Helper()
	c.within(waitTimeout, what, try)
}

// within is like Eventually, with another timeout. Only a control request in the second half of the
// wait excuses a timeout, because the wait may begin with the start of all nodes.
func (c *Cluster) within(timeout time.Duration, what string, try func() error) {
	c.t.Helper()
	halfway := time.Now().Add(timeout / 2)
	if err := retry(timeout, func() error {
		err := try()
		if err != nil && time.Now().After(halfway) {
			c.sendControlRequest(c.running())
		}
		return err
	}); err != nil {
		c.timedOut(halfway, fmt.Errorf("cannot %s: %w", what, err))
	}
}

// timedOut ends the run with err. That is a product fault, unless the cluster is still being set
// up, or a control request was slow after since.
func (c *Cluster) timedOut(since time.Time, err error) {
	c.t.Helper()
	switch {
	case !c.isSetUp:
		c.t.Fatal(err)
	case c.wasSlow(since):
		c.t.Fatalf("a control request was slow too: %v", err)
	}
	productFault("%w", err)
}

// controlTimeout is the time after which a control request, which needs about 1 ms, is slow.
const controlTimeout = time.Second

// sendControlRequest asks nodes for a page that needs no partition and no quorum. If one times out,
// the machine is too busy. It is safe for concurrent use.
func (c *Cluster) sendControlRequest(nodes []*node) {
	for _, n := range nodes {
		response, err := (&http.Client{Timeout: controlTimeout}).Get(n.address() + "health")
		if err == nil {
			response.Body.Close()
		} else if os.IsTimeout(err) {
			c.slowAt.Store(time.Now().UnixNano())
			return
		}
	}
}

// wasSlow reports whether a control request was slow after since.
func (c *Cluster) wasSlow(since time.Time) bool { return c.slowAt.Load() > since.UnixNano() }

// keepEvidenceIfFailed copies the captures, server logs and configuration files of a run that did
// not pass. They go into a new directory below EVIDENCE, or else below the temporary directory.
func (c *Cluster) keepEvidenceIfFailed() {
	if !c.t.Failed() {
		return
	}
	root := cmp.Or(os.Getenv("EVIDENCE"), filepath.Join(os.TempDir(), "restate-lint-evidence"))
	dir := filepath.Join(root, c.t.Name(), time.Now().UTC().Format("20060102-150405.000"))
	files, err := os.ReadDir(c.dir)
	errs := []error{err, os.MkdirAll(dir, 0o755)}
	for _, file := range files {
		if file.Type().IsRegular() {
			content, err := os.ReadFile(filepath.Join(c.dir, file.Name()))
			errs = append(errs, err, os.WriteFile(filepath.Join(dir, file.Name()), content, 0o644))
		}
	}
	if err := errors.Join(errs...); err != nil {
		c.t.Errorf("cannot keep the evidence: %v", err)
	}
	c.t.Logf("the captures and server logs are in %s", dir)
}

func TestOutcomeOf_BlamesTimeouts(t *testing.T) {
	for _, test := range []struct {
		name               string
		isSetUp, isSlow    bool
		failures, attempts int
		want               error
	}{
		{"no timeout", true, false, 0, 1, nil},
		{"one failed set-up", false, false, 1, 2, nil},
		{"two failed set-ups", false, false, 2, 2, errNotRun},
		{"slow control request", true, true, 2, 2, errNotRun},
		{"fast control request", true, false, 1, 1, errProductFault},
	} {
		t.Run(test.name, func(t *testing.T) {
			server := listen(t, "127.0.0.1", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if test.isSlow {
					<-r.Context().Done()
				}
			}))
			nodes, attempts := []*node{{host: "127.0.0.1", port: server.Listener.Addr().(*net.TCPAddr).Port}}, 0
			err := outcomeOf(t, func(t testing.TB) {
				if attempts++; attempts <= test.failures {
					c := &Cluster{t: t, nodes: nodes, isSetUp: test.isSetUp}
					c.within(-time.Second, "succeed", func() error { return io.EOF })
				}
			})
			if !errors.Is(err, test.want) {
				t.Errorf("the outcome is %v, want %v", err, test.want)
			}
			if attempts != test.attempts {
				t.Errorf("the harness made %d attempts, want %d", attempts, test.attempts)
			}
		})
	}
}

// A harmful step must end a scenario as a product fault, and leave its evidence.
func TestScenario_FailsOnPlantedStep(t *testing.T) {
	for name, test := range map[string]struct {
		command string
		want    error
	}{
		"lost-write":      {"curl -fsS -X PATCH $RESTATE_ADMIN_URL/invocations/INVOCATION/purge", errLostWrite},
		"refused-command": {"restatectl nodes remove --nodes N1", errRefused},
	} {
		t.Run(name, func(t *testing.T) {
			evidence := t.TempDir()
			t.Setenv("EVIDENCE", evidence)
			_, err := scenario{nodes: 1, run: func(op *operator) {
				op.ask(check, recording.Expectation{})
				command := strings.Replace(test.command, "INVOCATION", op.ledger.acknowledged[0][0].invocation, 1)
				op.take(recording.Step{Action: actions.ManageServices, Command: command})
				op.repair(check, recording.Expectation{})
			}}.play(t)
			if errors.Is(err, errNotRun) {
				t.Skip(err)
			}
			if !errors.Is(err, errProductFault) {
				t.Errorf("the scenario ended with %v, want a product fault", err)
			}
			if !errors.Is(err, test.want) {
				t.Errorf("the scenario ended with %v, want the reason %q", err, test.want)
			}
			for _, file := range []string{"n1.log", "capture-01.tar", "recording.ndjson"} {
				if kept, _ := filepath.Glob(filepath.Join(evidence, t.Name(), "*", file)); len(kept) == 0 {
					t.Errorf("%s was not kept", file)
				}
			}
		})
	}
}
