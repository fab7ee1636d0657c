package load_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	multierror "github.com/hashicorp/go-multierror"

	"restate-lint/snapshots/load"
)

func TestCollect_FindsLogsAfterLeadingNoise(t *testing.T) {
	const (
		message = "2026-12-22T07:19:38.364189Z  INFO restate_node: My Node ID is N1:1 node_name=n1 cluster_name=c\n"
		sidecar = "[2026-12-22 07:19:38.364][1][info] all dependencies initialized. starting workers\n"
	)
	utf16 := "\xff\xfe"
	for _, c := range message {
		utf16 += string(c) + "\x00"
	}
	chdirToTempTree(t, map[string]string{
		"logs/emptied.log": strings.Repeat("\x00", 200_000) + message,
		"logs/mixed.log":   strings.Repeat(sidecar, 2000) + strings.Replace(message, "N1", "N2", 1),
		"logs/late.log":    strings.Repeat(sidecar, 20_000) + message, "logs/sidecar.log": sidecar, "logs/notes.txt": "restate_node",
		"logs/powershell.txt": utf16, "logs/db/000004.log": "\x01\x02\x00\x03",
		"logs/db/000005.log": "a value with a tar header: " + strings.Repeat("0", 28) + "\x00ustar\x00",
	})
	logs, _, err := load.Loader{}.Collect("logs")
	var names []string
	for _, log := range logs {
		names = append(names, string(log.Source.Name))
	}
	if !slices.Equal(names, []string{"emptied.log", "mixed.log"}) {
		t.Errorf("read %q, want %q", names, []string{"emptied.log", "mixed.log"})
	}
	want := []string{
		"logs/late.log: skipped: contains no Restate server messages",
		"logs/powershell.txt: encoded as UTF-16, as PowerShell writes by default: save the file as UTF-8",
		"logs/sidecar.log: skipped: contains no Restate server messages",
	}
	var readErrors *multierror.Error
	if !errors.As(err, &readErrors) || !slices.Equal(strings.Split(readErrors.Error(), "\n"), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestCollect_ReadsTheLogsOfReleasedCapturesOnce(t *testing.T) {
	const message = "2026-12-22T07:19:38.364189Z  INFO restate_node: My Node ID is N1:1 node_name=n1 cluster_name=c\n"
	files := make(map[string]string)
	for i, capture := range []string{"all/a", "all/b", "all/c/d"} {
		files[capture+"/nodes_config.json"] = "{}"
		files[capture+"/logs/n1.log"] = strings.Replace(message, "N1", fmt.Sprint("N", i+1), 1)
	}
	chdirToTempTree(t, files)
	logs, captures, err := load.Loader{}.Collect("all")
	if len(logs) != 3 || len(captures) != 3 || err != nil {
		t.Errorf("got %d logs, %d captures and %v", len(logs), len(captures), err)
	}
}

func TestRepeatDetector_ComparesNamesAndContents(t *testing.T) {
	chdirToTempTree(t, map[string]string{
		"2026-12-01/nodes_config.json": "1", "2026-12-02/nodes_config.json": "1",
		"2026-12-03/nodes_config.json": "2", "2026-12-04/bifrost_config.json": "2",
	})
	captures, err := load.Find("./...")
	if err != nil || len(captures) != 4 {
		t.Fatal(captures, err)
	}
	var detector load.RepeatDetector
	for _, capture := range captures {
		if got := detector.IsRepeat(capture); got != (capture.Name == "2026-12-02") {
			t.Errorf("%s: %v", capture.Name, got)
		}
	}
}

func TestLoader_JoinsCopiesOfALog(t *testing.T) {
	const log = "2026-12-22T07:19:38.364189Z  INFO restate_node: My Node ID is N1:1 node_name=n1 cluster_name=c\n"
	chdirToTempTree(t, map[string]string{
		"c/nodes_config.json": smallNodes, "c/logs/during.log": log, "c/logs/after.log": log,
	})
	t.Run("files and standard input", func(t *testing.T) {
		logs, _, err := load.Loader{Stdin: strings.NewReader(log)}.Collect("c", "-")
		if err != nil {
			t.Fatal(err)
		}
		if len(logs) != 1 {
			t.Errorf("Collect() returned %d logs, want 1", len(logs))
		}
	})
	t.Run("in one capture", func(t *testing.T) {
		capture, err := load.Open("c")
		if err != nil {
			t.Fatal(err)
		}
		if got := len(capture.ServerLogs); got != 1 {
			t.Errorf("Open() returned %d logs, want 1", got)
		}
	})
}
