package commands

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/spelling"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text"
)

func goldenAcceptCommand() commandSpec {
	flags := goldenFlags("accept", "accept the pending reports in `DIR`: all of them, or only each NAME",
		newListFlag("key", "accept only the differences `KEY,...`, including new errors: rule ids, fingerprints, or \"cluster\""),
		boolFlag("allow-new-errors", "accept all differences, including new errors"),
		boolFlag("prune", "with DIR/..., delete the golden files whose captures no longer exist"),
		boolFlag("force", "write golden files even in CI"),
		allFlag(), quietFlag(), colorFlag(),
	)
	return commandSpec{
		name:      "accept",
		argsUsage: "CAPTURE... | --pending DIR [NAME...]",
		flags:     flags,
		run:       goldenAction(true, runGoldenAccept),
	}
}

// runGoldenAccept writes the changes selected by --key to the goldens. Without --key it accepts all
// changes, but leaves a golden untouched if its report has a new error finding, unless
// --allow-new-errors is set. It reports every change that it leaves unaccepted.
func runGoldenAccept(run *goldenRun) error {
	keys := run.StringSlice("key")
	if len(keys) > 0 && run.Bool("allow-new-errors") {
		return usageErrorf("--key and --allow-new-errors cannot be combined")
	} else if err := validateKeys(keys, run.comparisons); err != nil {
		return err
	}
	var unaccepted []*golden.Comparison
	for _, comparison := range run.comparisons {
		if !comparison.CanAccept() {
			run.reportRefusal(comparison)
		} else if rest := acceptReport(run, comparison, keys); rest != nil {
			unaccepted = append(unaccepted, rest)
		}
	}
	if len(unaccepted) > 0 {
		command := suggestedGoldenCommand(run, acceptCommandFor(unaccepted...), "pending")
		run.printError("to accept all remaining differences, run: %s", command)
	}
	run.pinBaselines()
	pruneOrphans(run)
	return nil
}

// acceptReport updates the golden of one capture with the changes that keys select, or with all if
// keys is empty. It returns a comparison with the changes that remain unaccepted, or nil if none do.
func acceptReport(run *goldenRun, comparison *golden.Comparison, keys []string) *golden.Comparison {
	name := displayName(comparison.Capture)
	if errorRules := rulesWithNewErrors(comparison); len(errorRules) > 0 && len(keys) == 0 && !run.Bool("allow-new-errors") {
		run.print(formatChanges(run.textStyle(), comparison))
		run.raiseExitCode(exitFindings)
		run.printError("%s: not accepted, because the report has new errors: %s", name, strings.Join(errorRules, ", "))
		return comparison
	}
	selected := selectChanges(keys, comparison)
	isAccepted := func(key string) bool { return len(keys) == 0 || selected[key] }
	next := comparison.Accept(isAccepted)
	rest := &golden.Comparison{Capture: comparison.Capture, Difference: golden.Compare(next, comparison.Current)}
	switch wrote := run.updateGolden(comparison, next); {
	case comparison.State != golden.Matching || wrote != "":
		run.print(formatChanges(run.textStyle(), comparison) + wrote)
	case !rest.HasChanges():
		run.print(name + ": matches its golden file, nothing written\n")
	}
	if !rest.HasChanges() {
		return nil
	}
	run.raiseExitCodeIf(len(keys) == 0 && rest.IsDiscontinuous() || slices.ContainsFunc(comparison.Findings, func(c statediff.FindingChange) bool {
		return comparison.IsNewError(c) && !isAccepted(c.Key())
	}), exitFindings)
	run.printError("%s: left unaccepted: %s", name, describeUnaccepted(rest.Difference))
	return rest
}

// describeUnaccepted lists the changes in d with the values of --key that select them, as in "the
// cluster changes (--key cluster), 2 changed findings (--key node-dead)".
func describeUnaccepted(d *golden.Difference) string {
	var parts []string
	if len(d.Events)+len(d.NoLongerCaptured) > 0 {
		parts = append(parts, "the cluster changes (--key "+golden.ClusterKey+")")
	}
	countByRule := make(map[string]int)
	for _, c := range d.Findings {
		countByRule[c.Rule]++
	}
	for _, rule := range slices.Sorted(maps.Keys(countByRule)) {
		parts = append(parts, wording.Count(countByRule[rule], "changed finding")+" (--key "+rule+")")
	}
	return strings.Join(parts, ", ")
}

// pruneOrphans deletes the orphaned and superseded goldens if --prune is set. Otherwise it reports
// the orphaned ones.
func pruneOrphans(run *goldenRun) {
	orphaned, superseded := run.orphanedGoldens()
	if !run.Bool("prune") {
		run.reportOrphans(orphaned)
		return
	}
	for _, name := range slices.Concat(orphaned, superseded) {
		_, err := run.store.Read(name) // a file that is not a golden is kept
		if err == nil {
			err = run.store.Remove(name)
		}
		if run.reportIOError(err); err == nil {
			run.print("deleted " + displayName(run.store.Path(name)) + "\n")
		}
	}
}

// rulesWithNewErrors returns the sorted rule ids of the problems (root causes with their effects)
// that contain an error finding that the golden does not have.
func rulesWithNewErrors(comparison *golden.Comparison) (ids []string) {
	var current []lint.Finding
	isNew := make(map[string]bool)
	for _, c := range comparison.Findings {
		if c.Finding != nil {
			current = append(current, *c.Finding)
			isNew[c.Fingerprint] = isNew[c.Fingerprint] || comparison.IsNewError(c)
		} else if comparison.IsNewError(c) { // a pending report does not store causes
			ids = append(ids, c.Rule)
		}
	}
	for _, problem := range analyze.GroupProblems(current) {
		if slices.ContainsFunc(problem.Findings(), func(f *lint.Finding) bool { return isNew[f.Fingerprint] }) {
			ids = append(ids, problem.Rule())
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// selectChanges returns the keys of the comparison's changes that keys, the values of --key, select. A
// finding is selected by its fingerprint or rule id, or by those of one of its causes, so that a
// cause and its effects are accepted together.
func selectChanges(keys []string, comparison *golden.Comparison) map[string]bool {
	effects, queue := make(map[string][]string), slices.Clone(keys)
	for _, r := range comparison.Current.Findings {
		if r.Finding == nil {
			continue
		}
		for _, cause := range append([]string{r.Rule}, r.Finding.CausedBy...) {
			effects[cause] = append(effects[cause], r.Fingerprint)
		}
	}
	reached := make(map[string]bool)
	for ; len(queue) > 0; queue = queue[1:] {
		if !reached[queue[0]] {
			reached[queue[0]], queue = true, append(queue, effects[queue[0]]...)
		}
	}
	selected := map[string]bool{golden.ClusterKey: slices.Contains(keys, golden.ClusterKey)}
	for _, c := range comparison.Findings {
		selected[c.Key()] = reached[c.Fingerprint] || reached[c.Rule]
	}
	return selected
}

// validateKeys returns a usage error for each --key value that matches no change in comparisons.
func validateKeys(keys []string, comparisons []*golden.Comparison) error {
	validKeys := []string{golden.ClusterKey}
	for _, comparison := range comparisons {
		if comparison.Difference != nil {
			for _, c := range comparison.Findings {
				validKeys = append(validKeys, c.Rule, c.Fingerprint)
			}
		}
	}
	var errs *multierror.Error
	for _, key := range keys {
		if !slices.Contains(validKeys, key) {
			errs = multierror.Append(errs, usageErrorf("--key: %q matches no difference%s",
				text.Untrusted(key), spelling.DidYouMean(key, validKeys)))
		}
	}
	return errs.ErrorOrNil()
}
