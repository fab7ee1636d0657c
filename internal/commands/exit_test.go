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
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
)

func TestWorstExitCode(t *testing.T) {
	tests := []struct {
		codes []exitCode
		want  exitCode
	}{
		{nil, clean},
		{[]exitCode{clean, clean}, clean},
		{[]exitCode{found, clean}, found},
		{[]exitCode{found, unreadable}, unreadable},
		{[]exitCode{unreadable, wrongUsage, found}, wrongUsage},
		{[]exitCode{wrongUsage, crashed, unreadable, found, clean}, crashed},
	}
	for _, test := range tests {
		if got := worst(test.codes...); got != test.want {
			t.Errorf("worst of %v is %d, want %d", test.codes, got, test.want)
		}
	}
}

func TestJudge(t *testing.T) {
	outcome := func(state analyze.State) analyze.Outcome { return analyze.Outcome{Rule: "r", State: state} }
	tests := []struct {
		name            string
		failOn          lint.Severity
		requireComplete bool
		worst           lint.Severity // of what counts; something suppressed is worse
		states          []analyze.State
		want            exitCode
	}{
		{"nothing", lint.Note, true, 0, []analyze.State{analyze.Passed, analyze.NotApplicable, analyze.Suppressed}, clean},
		{"below the threshold", lint.Error, false, lint.Warning, nil, clean},
		{"at the threshold", lint.Warning, false, lint.Warning, nil, found},
		{"above the threshold", lint.Note, false, lint.Error, nil, found},
		{"never", never, false, lint.Error, nil, clean},
		{"undecided", lint.Error, false, 0, []analyze.State{analyze.Undecided}, clean},
		{"undecided where all is required", lint.Error, true, lint.Error, []analyze.State{analyze.Undecided}, unreadable},
		{"crashed", never, true, lint.Error, []analyze.State{analyze.Undecided, analyze.Crashed}, crashed},
	}
	for _, test := range tests {
		result := &analyze.Result{Condition: &health.Status{}, Findings: []lint.Finding{{Severity: lint.Error, Suppressed: &lint.Suppression{}}}}
		if test.worst > 0 {
			result.Findings = append(result.Findings, lint.Finding{Severity: test.worst})
		}
		for _, state := range test.states {
			result.Outcomes = append(result.Outcomes, outcome(state))
		}
		if got := (chosen{failOn: test.failOn, requireComplete: test.requireComplete}).judge(result); got != test.want {
			t.Errorf("%s: exit code %d, want %d", test.name, got, test.want)
		}
	}
}

func TestJudgeCondition(t *testing.T) {
	for _, test := range []struct {
		service health.Service
		data    health.Data
		t       chosen
		want    exitCode
	}{
		{health.Working, health.Lost, chosen{failOn: lint.Error, requireComplete: true}, clean},
		{health.Degraded, health.Safe, chosen{failOn: lint.Note, requireComplete: true}, clean},
		{health.Outage, health.Safe, chosen{failOn: lint.Error}, found},
		{health.Outage, health.Safe, chosen{failOn: never}, clean},
		{health.UndecidedService, health.Safe, chosen{failOn: lint.Error}, clean},
		{health.UndecidedService, health.Safe, chosen{failOn: never, requireComplete: true}, unreadable},
		{health.Outage, health.UndecidedData, chosen{failOn: lint.Error, requireComplete: true}, unreadable},
	} {
		result := &analyze.Result{Condition: &health.Status{Service: test.service, Data: test.data}}
		if got := test.t.judge(result); got != test.want {
			t.Errorf("%s, data %s: exit code %d, want %d", test.service, test.data, got, test.want)
		}
	}
}

// buffers is an environment whose output can be looked at.
func buffers() (env Environment, stdout, stderr *bytes.Buffer) {
	stdout, stderr = &bytes.Buffer{}, &bytes.Buffer{}
	return Environment{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr, Getenv: func(string) string { return "" }}, stdout, stderr
}

type panickingFS struct{}

func (panickingFS) Open(string) (fs.File, error) { panic("a bad \x1b day") }

func TestACrashOnOneCaptureIsReportedAndEndsThere(t *testing.T) {
	env, _, stderr := buffers()
	c, read := newCall(env), 0
	c.inputs = slices.Repeat([]load.Capture{{Name: "bad", FS: panickingFS{}, Files: []string{"f"}}}, 2)
	for range readAll(c, func(load.Capture, *snapshots.Snapshot) (int, error) { return 0, nil }) {
		read++
	}
	if c.code != crashed || read != 2 || !strings.Contains(stderr.String(), `bad: internal error, please report it: a bad \x1b day`) {
		t.Errorf("got code %d, %d captures, %q", c.code, read, stderr)
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space left on device") }

func TestOutputThatCannotBeWrittenIsAnError(t *testing.T) {
	capture := filepath.FromSlash("../../snapshots/testdata/captures/removed-node-1.7.12/4-tombstone")
	for _, arguments := range [][]string{
		{"check", capture}, {"check", "--format", "json", capture}, {"describe", capture}, {"rules"}, {"explain", "--all"}, {"--version"}, {"--help"},
	} {
		env, _, stderr := buffers()
		env.Stdout = fullDisk{}
		if code := Run(arguments, env); code != int(unreadable) || stderr.String() != "restate-lint: standard output: no space left on device\n" {
			t.Errorf("%q: exit code %d, %q", arguments, code, stderr)
		}
	}
}

func TestColoursNeedATerminal(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	env, _, _ := buffers()
	env.Stdout = file
	capture := filepath.FromSlash("../../snapshots/testdata/captures/removed-node-1.7.12/4-tombstone")
	if code := Run([]string{"check", capture}, env); code != 1 {
		t.Errorf("exit code %d", code)
	}
	text, err := os.ReadFile(file.Name())
	if err != nil || bytes.Contains(text, []byte("\x1b")) || len(text) == 0 {
		t.Errorf("%v: got %q", err, text)
	}
}

func FuzzArguments(f *testing.F) {
	for _, seed := range []string{"check\x00--format\x00json\x00nowhere", "help\x00check", "--", "-", "check\x00--\x00-x", "golden\x00check\x00--dir", "--version\x00x", "=\x00--=\x00-=x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		env, stdout, _ := buffers()
		c := newCall(env)
		arranged, err := reorderArgs(c.program(), strings.Split(line, "\x00"))
		if err != nil && c.conclude(err) != wrongUsage {
			t.Errorf("%q: %v", line, err)
		}
		if err == nil && arranged == nil || stdout.Len() > 0 {
			t.Errorf("%q: neither a call nor an error, or output", line)
		}
	})
}
