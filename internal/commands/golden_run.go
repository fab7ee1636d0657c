package commands

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/page"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/spelling"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// goldenFlags appends the flags shared by all golden subcommands to own. verb begins the usage text
// of --only, and pending is the usage text of --pending.
func goldenFlags(verb, pending string, own ...cli.Flag) []cli.Flag {
	return withConfigFlags(append(own,
		&cli.StringFlag{
			Name:  "dir",
			Value: golden.DefaultDir,
			Usage: "keep the golden files in `DIR`, as DIR/NAME" + golden.FileSuffix + " for the capture NAME",
		},
		&cli.StringFlag{Name: "pending", Usage: pending},
		newEnumFlag("only", verb+" only new or more severe errors and warnings (new), "+
			"or only resolved or less severe findings (gone)", "all", string(golden.OnlyNew), string(golden.OnlyGone)),
	)...)
}

// A goldenRun holds the state of a golden subcommand: the stores, and the comparison for each report.
type goldenRun struct {
	*invocation
	store      golden.Store
	baselines  golden.Store // store as it is before the command writes to it
	redactions golden.Redactions
	pending    *golden.Store // nil without --pending
	// fromPending is true if reports are read from the pending store instead of being computed from
	// captures.
	fromPending      bool
	allCapturesFound bool // no argument failed to resolve
	comparisons      []*golden.Comparison
	remarks          []analyze.ConfigNotice
}

// goldenAction returns a command action that compares reports with their goldens and then calls
// step. If writesGoldens is true, the action refuses to run in CI without --force, and reads the
// reports from --pending if that is set.
func goldenAction(writesGoldens bool, step func(*goldenRun) error) func(*invocation) error {
	return func(c *invocation) error {
		run := &goldenRun{invocation: c, store: golden.Store{Dir: c.String("dir")}, fromPending: writesGoldens && c.IsSet("pending")}
		run.baselines = run.store.WithCachedBaselines()
		err := run.openStores()
		switch {
		case err != nil:
		case writesGoldens && golden.IsCI(c.Getenv) && !c.Bool("force"):
			err = usageErrorf("golden %s does not write golden files in CI. Use --force to write them anyway", c.Command.Name)
		case run.fromPending:
			err = run.comparePending()
		case writesGoldens:
			err = run.compareCaptures(&run.store)
		default:
			err = run.compareCaptures(run.pending)
		}
		if err != nil {
			return err
		}
		return step(run)
	}
}

func (run *goldenRun) openStores() (err error) {
	if info, err := os.Stat(run.store.Dir); run.store.Dir == "" || err == nil && !info.IsDir() {
		return usageErrorf("--dir: %q is not a directory", text.Untrusted(run.store.Dir))
	}
	if run.IsSet("pending") {
		run.pending = &golden.Store{Dir: run.String("pending"), Pending: true}
		if run.pending.Dir == "" {
			return usageErrorf("--pending: the directory name is empty")
		}
	}
	if run.redactions, err = run.store.ReadRedactions(); err != nil {
		return usageErrorf("%s", err.Error()) // the error may quote several lines of the file
	}
	_, err = run.store.List() // report an unreadable directory once, not for each capture
	return err
}

// comparePending compares the pending reports named by the arguments, or all pending reports, with
// their goldens.
func (run *goldenRun) comparePending() error {
	if !isDir(run.pending.Dir) {
		return errors.New(displayName(run.pending.Dir) + ": not a directory")
	}
	names, err := run.pending.List()
	if err != nil {
		return err
	}
	var errs *multierror.Error
	for _, name := range run.Args().Slice() {
		if !slices.Contains(names, name) {
			errs = multierror.Append(errs, usageErrorf("%s has no pending report for %q%s",
				displayName(run.pending.Dir), name, spelling.DidYouMean(name, names)))
		}
	}
	if err := errs.ErrorOrNil(); err != nil {
		return err
	}
	if run.Args().Present() {
		names = run.Args().Slice()
	}
	for _, name := range names {
		comparison := golden.UnreadableComparison(name, "the pending report cannot be read")
		current, err := run.pending.Read(name)
		if err == nil {
			comparison = run.compareWithGolden(current)
		}
		run.reportIOError(err)
		run.reportUnchecked(name, comparison.Unchecked)
		run.raiseExitCode(uncheckedExitCode(comparison.Unchecked))
		run.comparisons = append(run.comparisons, comparison)
	}
	return nil
}

// compareCaptures checks the captures named by the arguments and compares their reports with the
// goldens. outputStore is the store that the command will write to, or nil; its files must be
// outside the captures.
func (run *goldenRun) compareCaptures(outputStore *golden.Store) error {
	err := run.listArgumentCaptures()
	if err == nil && outputStore != nil {
		var paths []string
		for _, capture := range run.inputs {
			paths = append(paths, outputStore.Path(capture.Name))
		}
		err = checkOutsideCaptures(run.inputs, paths...)
	}
	if err != nil {
		return err
	}
	checker, err := run.newCaptureChecker(run.inputs, cluster.Release{})
	if err != nil {
		return err
	}
	type compared struct {
		comparison *golden.Comparison
		unchecked  *analyze.Unchecked
		crash      *analyze.Outcome // set instead of comparison if a rule panicked
	}
	var errs *multierror.Error
	for capture, outcome := range processCaptures(run.invocation, func(capture load.Capture, s *evidence.Capture) (compared, error) {
		result := checker.check(s)
		if i := slices.IndexFunc(result.Outcomes, func(o analyze.Outcome) bool { return o.State == analyze.Crashed }); i >= 0 {
			return compared{crash: &result.Outcomes[i]}, nil
		}
		current := golden.FromResult(&result.Result)
		current.Source = golden.SourceOf(capture)
		comparison := run.compareWithGolden(current)
		if comparison.Difference == nil {
			return compared{comparison: comparison, unchecked: current.Unchecked}, nil
		}
		comparison.Dir = localDir(capture)
		return compared{comparison: comparison, unchecked: current.Unchecked}, comparison.ResolvePositions()
	}) {
		comparison, crash := outcome.value.comparison, outcome.value.crash
		switch {
		case outcome.err != nil:
			errs = multierror.Append(errs, outcome.err)
		case outcome.failure != nil:
			checker.planFor(capture.Name).suppressor.MarkUnreadable(capture.Name)
			comparison = golden.UnreadableComparison(capture.Name, "the capture cannot be read")
		case crash != nil:
			comparison = golden.UnreadableComparison(capture.Name, "the rule "+crash.Rule+" crashed")
			run.raiseExitCode(exitCrashed)
			run.printError("%s: %s; please report it: %s", capture.Name, comparison.Problem, escape.Sanitize(crash.Crash))
		case comparison.State == golden.Matching && outputStore == nil:
			// nothing to write; release the memory for large fleets
			comparison.Accepted, comparison.Current = nil, nil
		}
		run.reportUnchecked(capture.Name, outcome.value.unchecked)
		run.raiseExitCode(uncheckedExitCode(comparison.Unchecked))
		run.comparisons = append(run.comparisons, comparison)
	}
	if err := errs.ErrorOrNil(); err != nil {
		return err
	}
	run.allCapturesFound, run.remarks = len(run.unusable) == 0, checker.reportRemarks()
	if run.exitCode != exitOK { // a redaction may be meant for a capture that could not be checked
		return nil
	}
	return usageErrors("", run.store.CheckRedactionsUsed(run.redactions, run.inputs))
}

func (run *goldenRun) compareWithGolden(current *golden.Golden) *golden.Comparison {
	return run.baselines.CompareRedacted(current, run.redactions, golden.ChangeFilter(run.String("only")))
}

// orphanedGoldens returns the result of golden.Store.Orphans, or nothing unless every argument was
// searched without errors.
func (run *goldenRun) orphanedGoldens() (orphans, superseded []string) {
	if !run.allCapturesFound {
		return nil, nil
	}
	return run.store.Orphans(run.Args().Slice(), run.inputs, run.comparisons)
}

// reportOrphans prints an error for each of the named orphaned goldens, followed by the command
// that deletes them.
func (run *goldenRun) reportOrphans(names []string) {
	for _, name := range names {
		run.printError("%s: %s", displayName(run.store.Path(name)), orphanProblem)
	}
	if len(names) > 0 {
		run.printError("to delete golden files without a capture, run: %s", suggestedGoldenCommand(run, "accept --prune"))
	}
}

const orphanProblem = "the capture of this golden file no longer exists"

// reportComparison raises the exit code if a checked capture does not match its golden, and prints an
// error if the golden is missing or unreadable.
func (run *goldenRun) reportComparison(comparison *golden.Comparison) {
	run.raiseExitCodeIf(!run.fromPending && (comparison.State == golden.Different || comparison.State == golden.Missing), exitFindings)
	if !run.fromPending && comparison.State == golden.Missing {
		run.printError("%s: no golden file %s", displayName(comparison.Capture), displayName(run.store.Path(comparison.Capture)))
	} else if comparison.State == golden.Unreadable {
		run.reportIOError(comparison.ReadErr)
	}
}

// reportRefusal reports a comparison whose report cannot be accepted.
func (run *goldenRun) reportRefusal(comparison *golden.Comparison) {
	if comparison.Unchecked == nil {
		run.reportComparison(comparison)
	} else {
		run.printError("%s: not accepted; no golden file was written", displayName(comparison.Capture))
	}
}

// formatChanges returns, for each comparison, a summary line followed by the list of changes.
func formatChanges(style page.Options, comparisons ...*golden.Comparison) string {
	var text strings.Builder
	for _, v := range comparisons {
		text.WriteString(displayName(v.Capture) + ": " + v.Summary() + "\n")
		if v.Accepted != nil {
			text.WriteString(style.Render(statediff.Printable(v.Difference.Difference)))
		}
	}
	return text.String()
}

// updateGolden writes next, the comparison's golden with the accepted changes, and removes the pending
// report if no changes remain. It returns a "wrote PATH" line, or "" if no file was written.
func (run *goldenRun) updateGolden(comparison *golden.Comparison, next *golden.Golden) (text string) {
	d := golden.Compare(comparison.Accepted, next)
	if d.HasChanges() || len(d.AddedFacts) > 0 ||
		comparison.Accepted.Capture == next.Capture && !bytes.Equal(comparison.Accepted.Encode(), next.Encode()) {
		if err := run.store.Write(next); err != nil {
			run.reportIOError(err)
			return ""
		}
		text = "wrote " + displayName(run.store.Path(next.Capture)) + "\n"
	}
	if run.fromPending && !golden.Compare(next, comparison.Current).HasChanges() {
		run.reportIOError(run.pending.Remove(comparison.Capture))
	}
	return text
}

// pinBaselines gives a dated capture a golden of its own if the command has changed the baseline that
// it was compared with, by accepting an earlier capture. Otherwise it would no longer match.
func (run *goldenRun) pinBaselines() {
	written := run.store.WithCachedBaselines()
	for _, v := range run.comparisons {
		name := written.BaselineName(v.Capture)
		if v.State != golden.Matching || name == v.Capture {
			continue
		}
		baseline, err := written.Read(name)
		if run.reportIOError(err); err == nil {
			run.print(run.updateGolden(&golden.Comparison{Capture: v.Capture, Difference: golden.Compare(baseline, v.Current)}, v.Unchanged()))
		}
	}
}
