package commands_test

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
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/commands"
	"restate-lint/snapshots/load"
)

// The documented exit codes of the process, restated so that a change fails the tests.
const (
	exitOK         = 0
	exitFindings   = 1
	exitUsage      = 2
	exitUnreadable = 3
	exitCrashed    = 4
)

func TestWorstExitCode(t *testing.T) {
	tests := []struct {
		codes []commands.ExitCode
		want  commands.ExitCode
	}{
		{nil, exitOK},
		{[]commands.ExitCode{exitOK, exitOK}, exitOK},
		{[]commands.ExitCode{exitFindings, exitOK}, exitFindings},
		{[]commands.ExitCode{exitFindings, exitUnreadable}, exitUnreadable},
		{[]commands.ExitCode{commands.ExitUnknown, exitOK}, commands.ExitUnknown},
		{[]commands.ExitCode{commands.ExitUnknown, exitFindings}, exitFindings},
		{[]commands.ExitCode{exitUnreadable, exitUsage, exitFindings}, exitUsage},
		{[]commands.ExitCode{exitUsage, exitCrashed, exitUnreadable, exitFindings, exitOK}, exitCrashed},
	}
	for _, test := range tests {
		if got := commands.WorstExitCode(test.codes...); got != test.want {
			t.Errorf("worst of %v is %d, want %d", test.codes, got, test.want)
		}
	}
}

func TestExitCodeFor_Findings(t *testing.T) {
	outcome := func(state analyze.OutcomeState) analyze.Outcome { return analyze.Outcome{Rule: "r", State: state} }
	tests := []struct {
		name            string
		failOn          lint.Severity
		requireComplete bool
		// highest unsuppressed severity; a suppressed error is always present
		worst  lint.Severity
		states []analyze.OutcomeState
		want   commands.ExitCode
	}{
		{"nothing", lint.Note, true, 0, []analyze.OutcomeState{analyze.Passed, analyze.NotApplicable, analyze.Suppressed}, exitOK},
		{"below the threshold", lint.Error, false, lint.Warning, nil, exitOK},
		{"at the threshold", lint.Warning, false, lint.Warning, nil, exitFindings},
		{"above the threshold", lint.Note, false, lint.Error, nil, exitFindings},
		{"never", commands.SeverityNever, false, lint.Error, nil, exitOK},
		{"undecided", lint.Error, false, 0, []analyze.OutcomeState{analyze.Undecided}, exitOK},
		{"undecided where all is required", lint.Error, true, 0, []analyze.OutcomeState{analyze.Undecided}, commands.ExitUnknown},
		{"an error outranks undecided rules", lint.Error, true, lint.Error, []analyze.OutcomeState{analyze.Undecided}, exitFindings},
		{"crashed", commands.SeverityNever, true, lint.Error, []analyze.OutcomeState{analyze.Undecided, analyze.Crashed}, exitCrashed},
	}
	for _, test := range tests {
		result := &analyze.Result{
			Health:   &remediation.Diagnosis{},
			Findings: []lint.Finding{{Severity: lint.Error, Suppressed: &lint.Suppression{}}},
		}
		if test.worst > 0 {
			result.Findings = append(result.Findings, lint.Finding{Severity: test.worst})
		}
		for _, state := range test.states {
			result.Outcomes = append(result.Outcomes, outcome(state))
		}
		if got := (commands.Thresholds{FailOn: test.failOn, RequireComplete: test.requireComplete}).ExitCodeFor(result); got != test.want {
			t.Errorf("%s: exit code %d, want %d", test.name, got, test.want)
		}
	}
}

func TestExitCodeFor_ClusterHealth(t *testing.T) {
	for _, test := range []struct {
		service health.Service
		data    health.Data
		t       commands.Thresholds
		want    commands.ExitCode
	}{
		{health.ServiceAvailable, health.Lost, commands.Thresholds{FailOn: lint.Error, RequireComplete: true}, exitOK},
		{health.Degraded, health.Safe, commands.Thresholds{FailOn: lint.Note, RequireComplete: true}, exitOK},
		{health.Outage, health.Safe, commands.Thresholds{FailOn: lint.Error}, exitFindings},
		{health.Outage, health.Safe, commands.Thresholds{FailOn: commands.SeverityNever}, exitOK},
		{health.ServiceUnknown, health.Safe, commands.Thresholds{FailOn: lint.Error}, exitOK},
		{health.ServiceUnknown, health.Safe, commands.Thresholds{FailOn: commands.SeverityNever, RequireComplete: true},
			commands.ExitUnknown},
		{health.Outage, health.DataUnknown, commands.Thresholds{FailOn: lint.Error, RequireComplete: true}, exitFindings},
	} {
		result := &analyze.Result{Health: &remediation.Diagnosis{Status: health.Status{Service: test.service, Data: test.data}}}
		if got := test.t.ExitCodeFor(result); got != test.want {
			t.Errorf("%s, data %s: exit code %d, want %d", test.service, test.data, got, test.want)
		}
	}
}

// bufferedEnvironment returns an Environment that collects standard output and standard error in
// buffers.
func bufferedEnvironment() (env commands.Environment, stdout, stderr *bytes.Buffer) {
	stdout, stderr = &bytes.Buffer{}, &bytes.Buffer{}
	return commands.Environment{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr, Getenv: func(string) string {
		return ""
	}}, stdout, stderr
}

type panickingFS struct{}

func (panickingFS) Open(string) (fs.File, error) { panic("a bad \x1b day") }

func TestProcessCaptures_IsolatesPanics(t *testing.T) {
	var log strings.Builder
	captures, read := slices.Repeat([]load.Capture{{Name: "bad", FS: panickingFS{}, Files: []string{"f"}}}, 2), 0
	for range commands.ProcessCaptures(captures, reportTo(&log), ignoreCapture) {
		read++
	}
	want := strings.Repeat(`exit code 4: bad: internal error, please report it: a bad \x1b day`+"\n", 2)
	if read != 2 || log.String() != want {
		t.Errorf("got %d captures and %q, want 2 and %q", read, &log, want)
	}
}

type fullDiskWriter struct{}

func (fullDiskWriter) Write([]byte) (int, error) { return 0, errors.New("no space left on device") }

func TestRun_ReportsStdoutWriteError(t *testing.T) {
	capture := filepath.FromSlash("../../snapshots/testdata/captures/removed-node-1.7.12/4-tombstone")
	for _, arguments := range [][]string{
		{"check", capture}, {"check", "--format", "json", capture}, {"describe", capture}, {"rules"},
		{"explain", "--all"}, {"--version"}, {"--help"},
	} {
		env, _, stderr := bufferedEnvironment()
		env.Stdout = fullDiskWriter{}
		if code := commands.Run(arguments, env); code != exitUnreadable ||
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
	capture := filepath.FromSlash("../../snapshots/testdata/captures/removed-node-1.7.12/4-tombstone")
	if code := commands.Run([]string{"check", capture}, env); code != 1 {
		t.Errorf("exit code %d", code)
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
		words := strings.Split(line, "\x00")
		arranged, _, err := commands.ReorderArgs(commands.CommandTree(), words)
		if err == nil { // an arbitrary valid command line could write files, so it is not run
			if arranged == nil {
				t.Errorf("%q: neither a call nor an error", line)
			}
		} else if code, stdout, _ := runBuffered(words); code != exitUsage || stdout != "" {
			t.Errorf("%q: %v: exit code %d, output %q", line, err, code, stdout)
		}
	})
}
