package commands_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
)

// TestOperations_MatchGroundTruth checks the statements in ../testing/testdata/maintenance/truth.txt against
// the captures in captures.tar.zst. A line "== name" selects a capture, and each line after it is
// one statement:
//
//	unavailable: 1 3              exactly these partitions are unavailable, or "none"
//	without N2, unavailable: 1    the same, as predicted by whatif
//	responded: 0                  these partitions are not reported as unavailable
//	did not respond: 1 2          these partitions are not reported as available
//	fault tolerant: true          whether the report promises that any one node can be lost
//	service: available            the accepted values, like data and exit
//	rule: trim-gap                the rule reports a finding; "no rule" is the opposite
//	says: pattern                 the text report matches; "never" is the opposite
//	first step: pattern           the first remediation step matches
//	run: whatif --without N3      the command for the following exit, says and never; default: check
//
// The statements in pending.txt are known to be false, and must be deleted there once they hold.
func TestOperations_MatchGroundTruth(t *testing.T) {
	root := testcapture.Extract(t, "../testing/testdata/maintenance/captures.tar.zst")
	pending := readStatementLines(t, "../testing/testdata/maintenance/pending.txt")
	var captures [][]string
	for _, line := range readStatementLines(t, "../testing/testdata/maintenance/truth.txt") {
		if name, ok := strings.CutPrefix(line, "== "); ok {
			captures = append(captures, []string{name})
		} else {
			captures[len(captures)-1] = append(captures[len(captures)-1], line)
		}
	}
	for _, lines := range captures {
		t.Run(lines[0], func(t *testing.T) {
			capture := newOperationCapture(t, filepath.Join(root, lines[0]))
			for _, statement := range lines[1:] {
				id := lines[0] + ": " + statement
				switch holds, isPending := capture.holds(t, statement), slices.Contains(pending, id); {
				case holds && isPending:
					t.Errorf("holds now; delete it from pending.txt: %s", id)
				case !holds && !isPending:
					t.Errorf("does not hold: %s\n%s", id, capture.output)
				}
			}
		})
	}
}

// A "never" pattern that no longer fits the wording would pass without checking anything. Each
// alternative of each pattern must match a report on one of the captures, or the expected output of
// another test.
func TestOperations_NeverPatternsCanMatch(t *testing.T) {
	if testing.Short() {
		t.Skip("searches all reports for each pattern")
	}
	statements := readStatementLines(t, "../testing/testdata/maintenance/truth.txt")
	root := testcapture.Extract(t, "../testing/testdata/maintenance/captures.tar.zst")
	var outputs []string
	for _, statement := range statements {
		if name, ok := strings.CutPrefix(statement, "== "); ok {
			for _, command := range []string{"check", "whatif"} {
				_, stdout, _ := runCLI(t, nil, command, filepath.Join(root, name))
				outputs = append(outputs, strings.Fields(stdout)...)
			}
		}
	}
	for _, glob := range []string{"../../analyze/*/testdata/golden/*.txt", "../../rules/testdata/golden/*.txt", "testdata/script/*.txtar"} {
		paths, _ := filepath.Glob(glob) // the patterns are valid
		for _, path := range paths {
			content, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(string(content)) {
				if !strings.HasPrefix(line, "! ") { // a script forbids that text too
					outputs = append(outputs, strings.Fields(line)...)
				}
			}
		}
	}
	printed := strings.Join(outputs, " ")
	for _, statement := range statements {
		if pattern, ok := strings.CutPrefix(statement, "never: "); ok {
			for _, alternative := range testcapture.UnmatchedAlternatives(pattern, printed) {
				t.Errorf("no expected output matches %q", alternative)
			}
		}
	}
}

// readStatementLines returns the lines of a file, without blank lines and comments.
func readStatementLines(t *testing.T, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// An operationCapture is a capture with its JSON report and the result of the last command.
type operationCapture struct {
	path     string
	report   operationReport
	exitCode int
	output   string
}

// An operationReport is the part of the JSON report of check that statements refer to.
type operationReport struct {
	Health   remediation.Diagnosis
	Findings []struct{ Rule string }
}

func newOperationCapture(t *testing.T, path string) *operationCapture {
	c := &operationCapture{path: path}
	var all struct{ Captures [1]operationReport }
	c.decode(t, &all, "check")
	c.report = all.Captures[0]
	c.exitCode, c.output, _ = runCLI(t, nil, "check", path)
	return c
}

// decode runs a command on the capture and decodes its JSON output into result.
func (c *operationCapture) decode(t *testing.T, result any, arguments ...string) {
	t.Helper()
	_, stdout, stderr := runCLI(t, nil, append(arguments, "--format", "json", c.path)...)
	if err := json.Unmarshal([]byte(stdout), result); err != nil {
		t.Fatalf("%v: %v: %s", arguments, err, stderr)
	}
}

// holds evaluates one statement of truth.txt.
func (c *operationCapture) holds(t *testing.T, statement string) bool {
	kind, want, _ := strings.Cut(statement, ": ")
	status := &c.report.Health
	isAccepted := func(value any) bool { return slices.Contains(strings.Fields(want), fmt.Sprint(value)) }
	matches := func(text string) bool {
		return regexp.MustCompile(want).MatchString(strings.Join(strings.Fields(text), " "))
	}
	anyListedIs := func(states ...health.State) bool {
		for id := range cluster.PartitionID(status.Partitions.Total) {
			if isAccepted(id) && slices.Contains(states, status.Partitions.State(id)) {
				return true
			}
		}
		return false
	}
	if nodes, ok := strings.CutPrefix(strings.TrimSuffix(kind, ", unavailable"), "without "); ok {
		var prediction struct{ After remediation.Diagnosis }
		c.decode(t, &prediction, "whatif", "--without", nodes)
		return formatPartitions(prediction.After.Partitions.Unavailable) == want && len(prediction.After.Partitions.Unknown) == 0
	}
	switch kind {
	case "run":
		c.exitCode, c.output, _ = runCLI(t, nil, append(strings.Fields(want), c.path)...)
		return c.output != ""
	case "unavailable":
		return formatPartitions(status.Partitions.Unavailable) == want
	case "responded":
		return !anyListedIs(health.Unavailable)
	case "did not respond":
		return !anyListedIs(health.Available, health.NoRedundancy)
	case "fault tolerant":
		p, l := status.Partitions, status.Logs
		return isAccepted(status.Metadata.State == health.Available &&
			len(slices.Concat(p.Unavailable, p.NoRedundancy, p.Unknown))+len(slices.Concat(l.Unavailable, l.NoRedundancy, l.Unknown)) == 0)
	case "service":
		return isAccepted(status.Service)
	case "data":
		return isAccepted(status.Data)
	case "exit":
		return isAccepted(c.exitCode)
	case "rule", "no rule":
		return slices.Contains(c.report.Findings, struct{ Rule string }{want}) == (kind == "rule")
	case "says", "never":
		return matches(c.output) == (kind == "says")
	case "first step":
		return len(status.Steps) > 0 && matches(status.Steps[0].Do.String()+" "+status.Steps[0].Command.String())
	}
	t.Fatalf("unknown statement %q", statement)
	return false
}

func formatPartitions(ids []cluster.PartitionID) string {
	if len(ids) == 0 {
		return "none"
	}
	return strings.Trim(fmt.Sprint(ids), "[]")
}
