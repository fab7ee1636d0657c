//go:build live

package livecluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// holdBack starves the replica of partition on node id of CPU time, until release is called. The
// rest of the node keeps its speed, because Restate 1.8.1 runs each replica in a thread of its own.
func (c *Cluster) holdBack(id, partition int) (release func()) {
	c.t.Helper()
	thread, err := findThread(c.node(id).process().Pid, fmt.Sprint("rt:pp-", partition))
	if err == nil {
		err = suspendBriefly(thread)
	}
	if err != nil {
		c.t.Fatalf("cannot hold back N%d: %v", id, err)
	}
	var holding sync.WaitGroup
	ctx, cancel := context.WithCancel(c.t.Context())
	holding.Go(func() {
		for ctx.Err() == nil && suspendBriefly(thread) == nil {
			time.Sleep(time.Millisecond) // lets the thread release the locks that it shares with others
		}
	})
	release = func() {
		cancel()
		holding.Wait()
	}
	c.t.Cleanup(release)
	return release
}

// suspendBriefly stops one thread of a child process for 800 ms.
func suspendBriefly(thread int) error {
	runtime.LockOSThread() // all requests must come from the thread that attached
	defer runtime.UnlockOSThread()
	if err := unix.PtraceSeize(thread); err != nil {
		return err
	}
	interruptErr := unix.PtraceInterrupt(thread)
	_, waitErr := unix.Wait4(thread, nil, unix.WALL, nil)
	time.Sleep(800 * time.Millisecond)
	return errors.Join(interruptErr, waitErr, unix.PtraceDetach(thread))
}

// findThread returns the id of the first thread of process pid that has the given name.
func findThread(pid int, name string) (int, error) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/comm", pid)) // the pattern is valid
	for _, file := range files {
		if text, err := os.ReadFile(file); err == nil && strings.TrimSpace(string(text)) == name {
			return strconv.Atoi(filepath.Base(filepath.Dir(file)))
		}
	}
	return 0, fmt.Errorf("process %d has no thread %s", pid, name)
}
