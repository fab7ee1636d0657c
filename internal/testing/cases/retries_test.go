package cases_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// timelineOfRetries returns the timeline of the real logs of replicas that retry for ten minutes,
// which exceeds the limit on messages. rewrite returns the files that replace one server's log.
func timelineOfRetries(t *testing.T, rewrite func(server, log string) map[string]string) answer {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	dir := t.TempDir()
	for file, log := range readFilesBelow(t, testcapture.Unpack(t, testpath.Captures("server-logs/retries/crash.tar.zst"))) {
		for name, content := range rewrite(strings.TrimSuffix(filepath.Base(file), ".log"), log) {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	return run("timeline", dir)
}

func TestTimeline_RetriesReadTheSameInEachLayout(t *testing.T) {
	t.Parallel()
	want := timelineOfRetries(t, func(server, log string) map[string]string {
		return map[string]string{server + ".log": log}
	})
	// In a reversed log in the "pretty" format, a failure may get the reason of its neighbor.
	withoutCounts := func(text string) string { return regexp.MustCompile(`[\d,]+ times`).ReplaceAllString(text, "") }
	level := regexp.MustCompile(`^(?:\S+Z +|\{"timestamp":"[^"]*","level":")([A-Z]+)`)
	for name, rewrite := range map[string]func(server, log string) map[string]string{
		"newest line first": func(server, log string) map[string]string {
			lines := slices.Collect(strings.Lines(log))
			slices.Reverse(lines)
			return map[string]string{server + ".log": strings.Join(lines, "")}
		},
		"standard error in its own file": func(server, log string) map[string]string {
			var stdout, stderr strings.Builder
			stream := &stdout
			for line := range strings.Lines(log) {
				if header := level.FindStringSubmatch(line); header != nil {
					stream = &stdout
					if header[1] == "WARN" || header[1] == "ERROR" {
						stream = &stderr
					}
				}
				stream.WriteString(line)
			}
			return map[string]string{server + ".stdout.log": stdout.String(), server + ".stderr.log": stderr.String()}
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := timelineOfRetries(t, rewrite)
			if diff := cmp.Diff(withoutCounts(want.text), withoutCounts(got.text)); diff != "" {
				t.Errorf("timeline mismatch (-plain +rewritten):\n%s", diff)
			}
		})
	}
}

// The lines of the recovery are made up: n3 starts each partition, and becomes its leader.
func TestTimeline_RetriesThatEndKeepBothEndsOfTheOutage(t *testing.T) {
	t.Parallel()
	got := timelineOfRetries(t, func(server, log string) map[string]string {
		const line = "2027-01-04T13:23:%s  INFO restate_worker: %s partition_id=%d\n"
		var recovery strings.Builder
		for id := 0; id < 24 && server == "n3"; id++ {
			fmt.Fprintf(&recovery, line, "47.000001Z", fmt.Sprintf("Partition %d started", id), id)
			fmt.Fprintf(&recovery, line, "48.000001Z", "Processor became leader of epoch e6", id)
		}
		fmt.Fprintf(&recovery, line, "59.000001Z", "An unknown message", 0)
		return map[string]string{server + ".log": log + recovery.String()}
	})
	want := testCase{
		Exit:  []int{0},
		Says:  []string{"13:14:00 n1, n3 crashed", "partitions 0-23 fail to start", "13:23:48"},
		Never: []string{"ongoing", "OUTAGE since", "Incomplete"},
	}
	if failures := want.failures(got); failures != nil {
		t.Errorf("%s\n\n%s", strings.Join(failures, "\n"), got.text)
	}
}

// The program keeps the unmasked text of failures in memory. Here that text has one secret within
// the quoted cause, and another in a field that no quote includes.
func TestOutputs_OmitUnmaskedTextOfFailures(t *testing.T) {
	t.Parallel()
	const (
		cause  = " with password SEKRET1! detail=SEKRET2"
		masked = "with password …"
	)
	for name, test := range map[string]struct{ capture, replace, with string }{
		"failed starts": {
			"retries/log-ends.tar.gz", `(no snapshot is available) for this partition!`, "$1" + cause,
		},
		"failed snapshots": {"secrets/denied.tar.gz", `403 Forbidden`, "$0" + cause},
	} {
		t.Run(name, func(t *testing.T) {
			capture := editedCopy(t, testpath.Captures("server-logs/"+test.capture),
				[]edit{{Files: "*.log", Replace: test.replace, With: test.with}})
			if report := run("check", "--all", "--steps", capture).text; !textMatches(report, masked) {
				t.Fatalf("the report lacks the masked quote %q:\n%s", masked, report)
			}
			dir := t.TempDir()
			commands := [][]string{
				{"timeline", "--all"},
				{"timeline", "--format=json"},
				{"describe", "--format=json"},
				{"upgrade", "--to=1.8", "--format=json"},
				{"removable", "N1", "--format=json"},
				{"whatif", "--without=N1", "--format=json"},
				{"golden", "accept", "--allow-new-errors", "--dir", filepath.Join(dir, "goldens")},
				{"redact", "-o", filepath.Join(dir, "redacted.tar")},
			}
			for _, f := range format.Formats() {
				commands = append(commands, []string{"check", "--all", "--steps", "--format=" + f.Name})
			}
			for _, args := range commands {
				got := run(append(args, capture)...)
				if got.exit == 2 || got.exit == 4 {
					t.Errorf("%v exits with %d, want a report:\n%s", args, got.exit, got.text)
				}
				if strings.Contains(got.text, "SEKRET") {
					t.Errorf("%v prints a secret:\n%s", args, got.text)
				}
			}
			written := readFilesBelow(t, dir)
			if len(written) < 2 {
				t.Errorf("the commands wrote %d files, want a golden file and a redacted capture", len(written))
			}
			for file, content := range written {
				if strings.Contains(content, "SEKRET") {
					t.Errorf("%s contains a secret", file)
				}
			}
		})
	}
}

// readFilesBelow returns the contents of all files in dir and its subdirectories, by path.
func readFilesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(file)
		files[file] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
