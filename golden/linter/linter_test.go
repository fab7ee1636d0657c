package linter_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/golden/linter"
	"restate-lint/rules/config"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

const suppressAll = "version: 1\nsuppressions:\n- {rule: nodeset-removed-node, entity: '**', reason: known}\n"

// configuredWith returns a linter whose configuration file has the given content.
func configuredWith(t *testing.T, content string) *linter.Linter {
	t.Helper()
	file := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return &linter.Linter{Configs: config.Resolver{Path: file}}
}

// removedNode returns a capture whose only error is nodeset-removed-node.
func removedNode(t *testing.T) load.CaptureRef {
	t.Helper()
	input, err := load.Loader{}.FindOne(exported)
	if err != nil {
		t.Fatal(err)
	}
	return input
}

func TestLintCapture_DecidesByConfigurationAndCriteria(t *testing.T) {
	const lowered = "version: 1\nrules:\n  nodeset-removed-node: {severity: warning}\n"
	for name, test := range map[string]struct {
		config string
		failOn lint.Severity
		want   outcome.State
	}{
		"error":                    {"version: 1\n", lint.Error, outcome.Failed},
		"suppressed error":         {suppressAll, lint.Error, outcome.Passed},
		"warning":                  {lowered, lint.Error, outcome.Passed},
		"warning at the threshold": {lowered, lint.Warning, outcome.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			l := configuredWith(t, test.config)
			l.Criteria.FailOn = test.failOn
			result, err := l.LintCapture(removedNode(t))
			if err != nil {
				t.Fatal(err)
			}
			if result.Outcome.State != test.want {
				t.Errorf("Outcome = %+v, want %v", result.Outcome, test.want)
			}
			if result.Criteria != l.Criteria.Criteria {
				t.Errorf("Criteria = %+v, want %+v", result.Criteria, l.Criteria.Criteria)
			}
		})
	}
}

func TestLintCapture_InvalidConfigurationIsNoReadError(t *testing.T) {
	_, err := configuredWith(t, "version: 1\nunknown: 1\n").LintCapture(removedNode(t))
	if _, isReadError := errors.AsType[*linter.ReadError](err); err == nil || isReadError {
		t.Errorf("LintCapture() = %#v, want an error of the configuration", err)
	}
}

// The suppression matches nothing in the first capture, but may be meant for the second.
func TestLintCapture_UncheckedCaptureLeavesNoSuppressionUnused(t *testing.T) {
	for name, test := range map[string]struct {
		read        func(load.CaptureRef) (*evidence.Capture, error)
		wantRemarks int
	}{
		"no second capture": {nil, 1},
		"unreadable":        {load.Read, 0},
		"panic":             {func(load.CaptureRef) (*evidence.Capture, error) { panic("reading") }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := configuredWith(t, suppressAll)
			healthy, err := load.Loader{}.FindOne(exported + "/../before")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := l.LintCapture(healthy); err != nil {
				t.Fatal(err)
			}
			if l.Read = test.read; l.Read != nil {
				func() {
					defer func() { _ = recover() }()
					_, _ = l.LintCapture(load.CaptureRef{Name: "empty", FS: fstest.MapFS{}})
				}()
			}
			if got := l.Configs.Remarks(); len(got) != test.wantRemarks {
				t.Errorf("Remarks() = %v, want %d", got, test.wantRemarks)
			}
		})
	}
}

// Suppressions are looked up by name, so the second capture could pass by those of the first.
func TestConfigure_RefusesSecondCaptureOfOneName(t *testing.T) {
	dir := t.TempDir()
	archive := filepath.Join(dir, "all.zip")
	first := load.CaptureRef{Name: "prod", Path: archive, FullName: archive + "/eu/prod"}
	for name, test := range map[string]struct {
		second    load.CaptureRef
		wantError bool
	}{
		"the same capture":       {first, false},
		"another directory":      {load.CaptureRef{Name: "prod", Path: dir, FullName: first.FullName}, true},
		"in the same archive":    {load.CaptureRef{Name: "prod", Path: archive, FullName: archive + "/us/prod"}, true},
		"under a different name": {load.CaptureRef{Name: "us/prod", Path: archive, FullName: archive + "/us/prod"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := configuredWith(t, suppressAll)
			if _, err := l.Configure(first); err != nil {
				t.Fatal(err)
			}
			if _, err := l.Configure(test.second); (err != nil) != test.wantError {
				t.Errorf("Configure() = %v, want an error: %t", err, test.wantError)
			}
		})
	}
}
