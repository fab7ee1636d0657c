package redact

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

func TestCapturePaths_KeepOnlyDatesSeriesAndOrder(t *testing.T) {
	got := capturePaths([]string{
		"before", "prod-2026-12-01", "prod-2026-12-02.tar.gz", "prod-2026-12-02", "2026-12-01T10Z/test", "prod-2026-12-03", "",
	})
	want := []string{
		"1-capture", "2-capture-20261201", "2-capture-20261202", "3-capture-20261202", "4-capture-20261201T10Z",
		"2-capture-20261203", "5-capture",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("capturePaths() mismatch (-want +got):\n%s", diff)
	}
}

func TestLogPaths_KeepOnlyDatesServersAndFolders(t *testing.T) {
	var files []load.LogFile
	for _, name := range []string{"a/n1.log", "a/n1.log-20261230", "a/n2.log", "b/2026-12-31/n1.log", "a/n2.log"} {
		files = append(files, load.LogFile{Folder: "/home/acme", Name: name})
	}
	want := []string{
		"logs/folder2/server1.1.log", "logs/folder2/server1.2-20261230.log", "logs/folder2/server2.3.log",
		"logs/folder3/folder1-20261231/server1.1.log", "logs/folder2/server2.3.log.1",
	}
	if diff := cmp.Diff(want, logPaths(files)); diff != "" {
		t.Errorf("logPaths() mismatch (-want +got):\n%s", diff)
	}
}

// Allocations stand in for time. Each capture of a year costs as much as the first ones, and leaves
// little more in memory than its name.
func TestSeries_WorkIsProportionalAndMemoryIsFlat(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	export := os.DirFS(testpath.Module("snapshots/examples/removed-node/after"))
	days, span := sweep.Size(100, 365), sweep.Size(20, 50)
	captures := make([]load.CaptureRef, days)
	for i := range captures {
		files := []string{"bifrost_config.json", "nodes_config.json"}
		captures[i] = load.CaptureRef{Name: fmt.Sprint("day", i), FS: export, Files: files}
	}
	after := map[int]*runtime.MemStats{10: {}, 10 + span: {}, days - span: {}, days: {}}
	_, err := NewSeries("test").Write(io.Discard, captures, nil, func(done int) {
		if stats := after[done]; stats != nil {
			runtime.GC()
			runtime.GC() // which empties the pools
			runtime.ReadMemStats(stats)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	first, last := after[10+span].Mallocs-after[10].Mallocs, after[days].Mallocs-after[days-span].Mallocs
	if last > first*6/5 {
		t.Errorf("the last %d captures take %d allocations, want about %d as the first", span, last, first)
	}
	if growth := (int64(after[days].HeapAlloc) - int64(after[10].HeapAlloc)) / int64(days-10); growth > 2<<10 {
		t.Errorf("each capture leaves %d bytes in memory, want at most 2 KiB", growth)
	}
}
