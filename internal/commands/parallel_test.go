package commands_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"restate-lint/internal/commands"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
)

// reportTo returns a report callback for ProcessCaptures that writes one line to w for each call.
func reportTo(w io.Writer) func(commands.ExitCode, string) {
	return func(code commands.ExitCode, message string) { fmt.Fprintf(w, "exit code %d: %s\n", code, message) }
}

func ignoreCapture(load.Capture, *snapshots.Snapshot) (int, error) { return 0, nil }

// Concurrent processing must give the same output as sequential processing, including for
// unreadable and panicking captures, and must run ahead by at most one capture per core.
func TestProcessCaptures_PreservesInputOrder(t *testing.T) {
	var captures []load.Capture
	for i := range 60 {
		c := load.Capture{
			Name:  fmt.Sprint("c", i),
			FS:    fstest.MapFS{"x.json": {Data: []byte(`{"version":1,"cluster_name":"c","nodes":[]}`)}},
			Files: []string{"x.json"},
		}
		switch i % 5 {
		case 1:
			c.FS = fstest.MapFS{"x.json": {Data: []byte("{")}}
		case 3:
			c.FS = panickingFS{}
		}
		captures = append(captures, c)
	}
	want := new(strings.Builder)
	for _, capture := range captures {
		for _, read := range commands.ProcessCaptures([]load.Capture{capture}, reportTo(want), ignoreCapture) {
			fmt.Fprintln(want, capture.Name, read.Failure, read.Err)
		}
	}
	for _, cores := range []int{1, 2, 7} {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cores))
		got := new(strings.Builder)
		var started atomic.Int64
		used := 0
		process := func(capture load.Capture, _ *snapshots.Snapshot) (string, error) {
			started.Add(1)
			time.Sleep(time.Duration(rand.IntN(1000)) * time.Microsecond)
			return capture.Name, nil
		}
		for capture, read := range commands.ProcessCaptures(captures, reportTo(got), process) {
			if used++; int(started.Load()) > used+cores {
				t.Errorf("%d captures started on %d cores, but only %d consumed", started.Load(), cores, used)
			}
			if read.Failure == nil && read.Value != capture.Name {
				t.Errorf("got the result of %s for %s", read.Value, capture.Name)
			}
			fmt.Fprintln(got, capture.Name, read.Failure, read.Err)
		}
		if got.String() != want.String() {
			t.Errorf("%d cores: got\n%s\nwant\n%s", cores, got, want)
		}
	}
}

// Breaking out of the ProcessCaptures loop must not leak goroutines.
func TestProcessCaptures_StopsWorkersOnBreak(t *testing.T) {
	before := runtime.NumGoroutine()
	for range commands.ProcessCaptures(make([]load.Capture, 20), reportTo(io.Discard), ignoreCapture) {
		break
	}
	for deadline := time.Now().Add(10 * time.Second); runtime.NumGoroutine() > before; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d goroutines became %d", before, runtime.NumGoroutine())
		}
	}
}
