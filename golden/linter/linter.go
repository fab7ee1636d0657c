package linter

import (
	"sync"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/golden"
	"restate-lint/rules/config"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// A Linter checks captures, which it tells apart by their names. The zero value behaves like
// "restate-lint check" without flags. Its methods may be called concurrently.
type Linter struct {
	// Configs selects the configuration file of each capture. After the last capture, it has the
	// remarks on unused and expired suppressions.
	Configs config.Resolver
	// SelectRules returns the rules to run under a configuration file. Nil means File.EnabledRules.
	SelectRules func(*config.File) ([]*lint.Rule, error)
	// Criteria say what a capture must meet in order to pass.
	Criteria diagnosis.Criteria
	// Target and DeferPositions are as in analyze.Options.
	Target         cluster.Release
	DeferPositions bool
	// Read replaces load.Read unless it is nil, for example by load.StoreCache.Read.
	Read func(load.CaptureRef) (*evidence.Capture, error)

	mu      sync.Mutex
	configs map[string]Config // by the name of the capture
	rules   map[*config.File][]*lint.Rule
}

// LintCapture reads one capture, runs the rules on it, and decides whether it passes. The error is
// a *ReadError, or else one of Configure. A capture that is only partly readable is no error: its
// outcome is "not checked".
func (l *Linter) LintCapture(input load.CaptureRef) (result *diagnosis.Result, err error) {
	cfg, err := l.Configure(input)
	if err != nil {
		return nil, err
	}
	// Also after an error or a panic, so that no suppression of this capture is called unused.
	defer func() { cfg.Suppressor.RecordResult(input.Name, result) }()

	capture, err := l.loadCapture(input)
	if err != nil {
		return nil, err
	}

	// Suppressions apply between the rules and the plan, which has no steps for what they hide.
	options := cfg.Suppressor.OptionsFor(input.Name)
	options.DeferPositions = l.DeferPositions
	checker := diagnosis.NewChecker(capture, cfg.Rules, options)
	return checker.DiagnoseAndDecide(l.Target, l.Criteria), nil
}

// CompareWithGolden compares result, which l.LintCapture has returned, with the golden file of its
// capture in store. redactions are those of Store.ReadRedactions, and may be nil. The comparison
// is never nil. An error means that the source positions of the changes could not be read.
func (l *Linter) CompareWithGolden(
	result *diagnosis.Result, store golden.Store, redactions golden.Redactions,
) (*golden.Comparison, error) {
	name := string(result.Name)
	cfg := l.ConfigOf(name)
	return store.CompareResult(&result.Result, redactions, golden.Config{
		Reconfigure: cfg.Suppressor.Apply,
		IsRebuilt:   cfg.IsRebuilt(name),
		Prohibition: result.Verdict.Forbidden(),
	})
}

// A ReadError reports that a capture has nothing that could be checked. It has both results of
// load.Read.
type ReadError struct {
	Content *evidence.Capture
	Err     error
}

func (e *ReadError) Error() string { return e.Err.Error() }
func (e *ReadError) Unwrap() error { return e.Err }

func (l *Linter) loadCapture(input load.CaptureRef) (*evidence.Capture, error) {
	read := l.Read
	if read == nil {
		read = load.Read
	}
	capture, err := read(input)
	if err != nil {
		return nil, &ReadError{capture, err}
	}
	return capture, nil
}
