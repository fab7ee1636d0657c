package commands

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

func TestWorstExitCode(t *testing.T) {
	tests := []struct {
		codes []exitCode
		want  exitCode
	}{
		{nil, exitOK},
		{[]exitCode{exitOK, exitOK}, exitOK},
		{[]exitCode{exitFindings, exitOK}, exitFindings},
		{[]exitCode{exitFindings, exitUnreadable}, exitUnreadable},
		{[]exitCode{exitUnknown, exitOK}, exitUnknown},
		{[]exitCode{exitUnknown, exitFindings}, exitFindings},
		{[]exitCode{exitUnreadable, exitUsage, exitFindings}, exitUsage},
		{[]exitCode{exitUsage, exitCrashed, exitUnreadable, exitFindings, exitOK}, exitCrashed},
	}
	for _, test := range tests {
		if got := worstExitCode(test.codes...); got != test.want {
			t.Errorf("worst of %v is %d, want %d", test.codes, got, test.want)
		}
	}
}

func TestExitCodeFor_Findings(t *testing.T) {
	outcome := func(state analyze.RuleState) analyze.RuleResult { return analyze.RuleResult{Rule: "r", State: state} }
	tests := []struct {
		name            string
		failOn          lint.Severity
		requireComplete bool
		// highest unsuppressed severity; a suppressed error is always present
		worst  lint.Severity
		states []analyze.RuleState
		want   exitCode
	}{
		{"nothing", lint.Note, true, 0, []analyze.RuleState{analyze.Passed, analyze.NotApplicable, analyze.Suppressed}, exitOK},
		{"below the threshold", lint.Error, false, lint.Warning, nil, exitOK},
		{"at the threshold", lint.Warning, false, lint.Warning, nil, exitFindings},
		{"above the threshold", lint.Note, false, lint.Error, nil, exitFindings},
		{"never", severityNever, false, lint.Error, nil, exitOK},
		{"undecided", lint.Error, false, 0, []analyze.RuleState{analyze.Undecided}, exitOK},
		{"undecided where all is required", lint.Error, true, 0, []analyze.RuleState{analyze.Undecided}, exitUnknown},
		{"an error outranks undecided rules", lint.Error, true, lint.Error, []analyze.RuleState{analyze.Undecided}, exitFindings},
		{"crashed", severityNever, true, lint.Error, []analyze.RuleState{analyze.Undecided, analyze.Crashed}, exitCrashed},
	}
	for _, test := range tests {
		result := &diagnosis.Result{
			Health: &health.Status{},
			Result: analyze.Result{Findings: []lint.Finding{{Severity: lint.Error, Suppressed: &lint.Suppression{}}}},
		}
		if test.worst > 0 {
			result.Findings = append(result.Findings, lint.Finding{Severity: test.worst})
		}
		for _, state := range test.states {
			result.RuleResults = append(result.RuleResults, outcome(state))
		}
		criteria := analyze.Criteria{FailOn: test.failOn, RequireComplete: test.requireComplete}
		result.Decide(diagnosis.Criteria{Criteria: criteria})
		if got := exitCodeOf(result.Outcome); got != test.want {
			t.Errorf("%s: exit code %d, want %d", test.name, got, test.want)
		}
	}
}

func TestExitCodeFor_ClusterHealth(t *testing.T) {
	for _, test := range []struct {
		service health.Service
		data    health.Data
		t       thresholds
		want    exitCode
	}{
		{health.ServiceAvailable, health.Lost, thresholds{failOn: lint.Error, requireComplete: true}, exitOK},
		{health.Degraded, health.Safe, thresholds{failOn: lint.Note, requireComplete: true}, exitOK},
		{health.Outage, health.Safe, thresholds{failOn: lint.Error}, exitFindings},
		{health.Outage, health.Safe, thresholds{failOn: severityNever}, exitOK},
		{health.ServiceUnknown, health.Safe, thresholds{failOn: lint.Error}, exitOK},
		{health.ServiceUnknown, health.Safe, thresholds{failOn: severityNever, requireComplete: true}, exitUnknown},
		{health.Outage, health.DataUnknown, thresholds{failOn: lint.Error, requireComplete: true}, exitFindings},
	} {
		result := &diagnosis.Result{Health: &health.Status{Service: test.service, Data: test.data}}
		criteria := analyze.Criteria{FailOn: test.t.failOn, RequireComplete: test.t.requireComplete}
		result.Decide(diagnosis.Criteria{Criteria: criteria})
		if got := exitCodeOf(result.Outcome); got != test.want {
			t.Errorf("%s, data %s: exit code %d, want %d", test.service, test.data, got, test.want)
		}
	}
}

// bufferedEnvironment returns an Environment that collects standard output and standard error in
// buffers.
func bufferedEnvironment() (env Environment, stdout, stderr *bytes.Buffer) {
	stdout, stderr = &bytes.Buffer{}, &bytes.Buffer{}
	return Environment{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr, Getenv: func(string) string {
		return ""
	}}, stdout, stderr
}

type panickingFS struct{}

func (panickingFS) Open(string) (fs.File, error) { panic("a bad \x1b day") }

func TestProcessCaptures_IsolatesPanics(t *testing.T) {
	env, _, stderr := bufferedEnvironment()
	c, read := newInvocation(env), 0
	c.inputs = slices.Repeat([]load.Capture{{Name: "bad", FS: panickingFS{}, Files: []string{"f"}}}, 2)
	for range processCaptures(c, idleReader) {
		read++
	}
	if c.exitCode != exitCrashed || read != 2 ||
		!strings.Contains(stderr.String(), `bad: internal error, please report it: a bad \x1b day`) {
		t.Errorf("got code %d, %d captures, %q", c.exitCode, read, stderr)
	}
}

type fullDiskWriter struct{}

func (fullDiskWriter) Write([]byte) (int, error) { return 0, errors.New("no space left on device") }

func TestRun_ReportsStdoutWriteError(t *testing.T) {
	capture := filepath.FromSlash(testpath.Captures("exports/removed-node-1.7.12/4-tombstone"))
	for _, arguments := range [][]string{
		{"check", capture}, {"check", "--format", "json", capture}, {"describe", capture}, {"rules"},
		{"explain", "--all"}, {"--version"}, {"--help"},
	} {
		env, _, stderr := bufferedEnvironment()
		env.Stdout = fullDiskWriter{}
		if code := Run(arguments, env); code != int(exitUnreadable) ||
			stderr.String() != "restate-lint: standard output: no space left on device\n" {
			t.Errorf("%q: exit code %d, %q", arguments, code, stderr)
		}
	}
}

func TestCheck_NoColorWithoutTerminal(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	env, _, _ := bufferedEnvironment()
	env.Stdout = file
	capture := filepath.FromSlash(testpath.Captures("exports/removed-node-1.7.12/4-tombstone"))
	if code := Run([]string{"check", capture}, env); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	text, err := os.ReadFile(file.Name())
	if err != nil || bytes.Contains(text, []byte("\x1b")) || len(text) == 0 {
		t.Errorf("%v: got %q", err, text)
	}
}

func FuzzArguments(f *testing.F) {
	for _, seed := range []string{"check\x00--format\x00json\x00nowhere", "help\x00check", "--", "-",
		"check\x00--\x00-x", "golden\x00check\x00--dir", "--version\x00x", "=\x00--=\x00-=x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		env, stdout, _ := bufferedEnvironment()
		c := newInvocation(env)
		arranged, err := c.reorderArgs(c.rootCommand(), strings.Split(line, "\x00"))
		if err != nil && c.finish(err) != exitUsage {
			t.Errorf("%q: %v", line, err)
		}
		if err == nil && arranged == nil || stdout.Len() > 0 {
			t.Errorf("%q: neither a call nor an error, or output", line)
		}
	})
}
