package commands

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
)

// Captures that are read side by side are reported as if one were read after the other, whatever is wrong with some of them. No more are
// ahead than there are cores.
func TestReadingSideBySideLooksLikeOneAfterTheOther(t *testing.T) {
	var captures []load.Capture
	for i := range 60 {
		c := load.Capture{Name: fmt.Sprint("c", i), FS: fstest.MapFS{"x.json": {Data: []byte(`{"version":1,"cluster_name":"c","nodes":[]}`)}}, Files: []string{"x.json"}}
		switch i % 5 {
		case 1:
			c.FS = fstest.MapFS{"x.json": {Data: []byte("{")}}
		case 3:
			c.FS = panickingFS{}
		}
		captures = append(captures, c)
	}
	env, _, want := buffers()
	for _, capture := range captures {
		alone := newCall(env)
		alone.inputs = []load.Capture{capture}
		for _, read := range readAll(alone, func(load.Capture, *snapshots.Snapshot) (int, error) { return 0, nil }) {
			fmt.Fprintln(want, capture.Name, read.failure, read.err)
		}
	}
	for _, cores := range []int{1, 2, 7} {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cores))
		env, _, got := buffers()
		var begun atomic.Int64
		c, used := newCall(env), 0
		c.inputs = captures
		for capture, read := range readAll(c, func(capture load.Capture, _ *snapshots.Snapshot) (string, error) {
			begun.Add(1)
			time.Sleep(time.Duration(rand.IntN(1000)) * time.Microsecond)
			return capture.Name, nil
		}) {
			if used++; int(begun.Load()) > used+cores {
				t.Errorf("%d captures were begun with %d cores, and %d used", begun.Load(), cores, used)
			}
			if read.failure == nil && read.made != capture.Name {
				t.Errorf("%s came of %s", read.made, capture.Name)
			}
			fmt.Fprintln(got, capture.Name, read.failure, read.err)
		}
		if got.String() != want.String() {
			t.Errorf("%d cores: got\n%s\nwant\n%s", cores, got, want)
		}
	}
}

// Whoever stops in the middle leaves nothing behind.
func TestReadingSideBySideEndsWithItsUser(t *testing.T) {
	before := runtime.NumGoroutine()
	env, _, _ := buffers()
	c := newCall(env)
	c.inputs = make([]load.Capture, 20)
	for range readAll(c, func(load.Capture, *snapshots.Snapshot) (int, error) { return 0, nil }) {
		break
	}
	for deadline := time.Now().Add(10 * time.Second); runtime.NumGoroutine() > before; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d goroutines became %d", before, runtime.NumGoroutine())
		}
	}
}
