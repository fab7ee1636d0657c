package commands

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/report"
	"restate-lint/golden/linter"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// withConfigFlags appends --config and --no-config to flags.
func withConfigFlags(flags ...cli.Flag) []cli.Flag {
	validate := func(c *cli.Context, path string) error {
		if c.Bool("no-config") {
			return usageErrorf("--config and --no-config cannot be combined")
		} else if path == "" {
			return usageErrorf("--config: the file name is empty")
		}
		return nil
	}
	return append(flags,
		&cli.StringFlag{Name: "config", Usage: "use `FILE`, not the nearest " + config.FileName, Action: validate},
		boolFlag("no-config",
			"ignore configuration files; an untrusted capture can contain a file that hides findings"),
	)
}

// A commandLinter is the linter of a command, with the captures for which it is configured.
type commandLinter struct {
	*linter.Linter
	inv      *invocation
	captures []load.CaptureRef
	// bundledNotices warn about configuration files that are inside a capture's directory.
	bundledNotices []analyze.ConfigNotice
}

// newLinter returns a linter that follows the command-line flags, and has loaded the configuration
// for each of the given captures.
func (inv *invocation) newLinter(captures []load.CaptureRef) (*commandLinter, error) {
	l := &linter.Linter{SelectRules: inv.selectedRules, DeferPositions: true}
	return &commandLinter{Linter: l, inv: inv, captures: captures}, inv.configureAll(l, captures)
}

// configureAll applies --config and --no-config to l, and loads the configuration for each of the
// captures.
//
// If any configuration files are invalid, it returns an error that lists the mistakes in all of them.
// Otherwise it returns the first error that occurred in selecting the rules, or nil.
func (inv *invocation) configureAll(l *linter.Linter, captures []load.CaptureRef) error {
	l.Configs = config.Resolver{Path: inv.String("config"), IgnoreFiles: inv.Bool("no-config")}
	var errs *multierror.Error
	var selectionErr error
	isReported := make(map[string]bool) // by the path of an invalid file
	for _, capture := range captures {
		cfg, err := l.Configure(capture)
		switch {
		case cfg.File != nil:
			selectionErr = cmp.Or(selectionErr, err)
		case cfg.Path == "" || !isReported[cfg.Path]:
			isReported[cfg.Path] = true
			inv.recordConfigErrors(err)
			errs = multierror.Append(errs, usageErrorf("%s", err.Error())) // one line for each mistake
		}
	}
	if errs != nil {
		return errs
	}
	inv.recordConfigErrors(selectionErr)
	return selectionErr
}

// recordConfigErrors adds each error in err, which may be nil, to inv.configErrors.
func (inv *invocation) recordConfigErrors(err error) {
	for _, err := range splitErrors(err) {
		recorded := report.ConfigError{Message: escape.Sanitize(err.Error())}
		if m, ok := errors.AsType[*config.Mistake](err); ok {
			file := text.Untrusted(filepath.ToSlash(m.File))
			recorded.Pos = text.Position{File: file, Line: int64(m.Line), Column: int64(m.Column)}
		}
		if !slices.Contains(inv.configErrors, recorded) { // both sides of a diff may use one file
			inv.configErrors = append(inv.configErrors, recorded)
		}
	}
}

// asConfigErrors records each error in err, which may be nil, for the report, and returns them as
// usage errors.
func (inv *invocation) asConfigErrors(err error) error {
	inv.recordConfigErrors(err)
	return usageErrors("", err)
}

// reportBundledConfigs prints a warning for each configuration file inside a capture's directory.
func (l *commandLinter) reportBundledConfigs() {
	for _, capture := range l.captures {
		cfg := l.ConfigOf(capture.Name)
		if notice := l.Configs.BundledNotice(cfg.Resolution, capture, "Use --no-config"); notice != nil {
			l.bundledNotices = append(l.bundledNotices, *notice)
			l.inv.printError("%s: %s", displayName(cfg.File.Name), escape.Sanitize(notice.Message))
		}
	}
}

// treatsAlike reports whether the same configuration applies to the captures a and b.
func (l *commandLinter) treatsAlike(a, b load.CaptureRef) bool {
	cfg := l.ConfigOf(a.Name)
	return cfg.File == l.ConfigOf(b.Name).File && cfg.Suppressor.TreatsAlike(a.Name, b.Name) &&
		cfg.IsRebuilt(a.Name) == cfg.IsRebuilt(b.Name)
}

// reportRemarks prints a warning for each unused or expired suppression, and returns all remarks
// about configuration files, sorted. Call it after all captures have been checked.
func (l *commandLinter) reportRemarks() []analyze.ConfigNotice {
	remarks := slices.Clone(l.bundledNotices)
	isReported := make(map[*config.File]bool)
	for _, capture := range l.captures {
		cfg := l.ConfigOf(capture.Name)
		if isReported[cfg.File] {
			continue
		}
		isReported[cfg.File] = true
		for _, remark := range cfg.Suppressor.Remarks() {
			remarks = append(remarks, remark)
			remark.File = cfg.File.Name // print the file's path, not only its base name
			l.inv.printError("%s", escape.Sanitize(remark.String()))
		}
	}
	return analyze.SortConfigNotices(remarks)
}
