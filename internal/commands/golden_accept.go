package commands

import (
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/rules/spelling"
	"restate-lint/snapshots/text"
)

func goldenAcceptCommand() commandSpec {
	flags := goldenFlags("accept", "accept the pending reports in `DIR`: all, or those that you name",
		newListFlag("key", "accept only the differences `KEY,...`, including new errors: rule ids, fingerprints, or \"cluster\""),
		boolFlag("force", "write in CI, too"),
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
// changes, but leaves a golden untouched if its report has a new error finding.
func runGoldenAccept(run *goldenRun) error {
	keys := run.StringSlice("key")
	if err := validateKeys(keys, run.verdicts); err != nil {
		return err
	}
	for _, verdict := range run.verdicts {
		if verdict.Difference == nil {
			run.reportVerdict(verdict)
			continue
		}
		if errorRules := rulesWithNewErrors(verdict); len(keys) == 0 && len(errorRules) > 0 {
			run.print(formatChanges(run.textStyle(), verdict))
			run.raiseExitCode(exitFindings)
			run.printError("%s: nothing written: a new error is accepted only if you name its rule: --key %s",
				displayName(verdict.Capture), strings.Join(errorRules, " --key "))
			continue
		}
		wrote := run.updateGolden(verdict, func(key string) bool { return len(keys) == 0 || isSelectedByKeys(keys, key, verdict) })
		if verdict.State == golden.Matching && wrote == "" {
			run.print(displayName(verdict.Capture) + ": as accepted, nothing written\n")
		} else {
			run.print(formatChanges(run.textStyle(), verdict) + wrote)
		}
	}
	return nil
}

// rulesWithNewErrors returns the sorted rule ids of the problems (root causes with their effects)
// that contain an error finding that the golden does not have.
func rulesWithNewErrors(verdict *golden.Verdict) (ids []string) {
	var current analyze.Result
	isNew := make(map[string]bool)
	for _, c := range verdict.Findings {
		if c.Kind != statediff.FindingResolved && c.Kind != statediff.FindingUndecided {
			current.Findings = append(current.Findings, *c.Finding)
			isNew[c.Fingerprint] = verdict.IsNewError(c)
		}
	}
	for _, problem := range current.Problems() {
		if slices.ContainsFunc(problem.Findings(), func(f *lint.Finding) bool { return isNew[f.Fingerprint] }) {
			ids = append(ids, problem.Rule())
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// isSelectedByKeys reports whether keys, the values of --key, select the change with the given key:
// by its fingerprint or rule id, or by those of one of its causes. A cause and its effects are
// accepted together.
func isSelectedByKeys(keys []string, key string, verdict *golden.Verdict) bool {
	findings := slices.Concat(verdict.Current.Findings, verdict.Accepted.Findings)
	for queue := []string{key}; len(queue) > 0; queue = queue[1:] {
		i := slices.IndexFunc(findings, func(f lint.Finding) bool { return f.Fingerprint == queue[0] })
		if slices.Contains(keys, queue[0]) || i >= 0 && slices.Contains(keys, findings[i].Rule) {
			return true
		} else if i >= 0 {
			queue = append(queue, findings[i].CausedBy...)
			// visit each finding once: causes may form a cycle
			findings = slices.Delete(findings, i, i+1)
		}
	}
	return false
}

// validateKeys returns a usage error for each --key value that matches no change in verdicts.
func validateKeys(keys []string, verdicts []*golden.Verdict) error {
	validKeys := []string{golden.ClusterKey}
	for _, verdict := range verdicts {
		if verdict.Difference != nil {
			for _, c := range verdict.Findings {
				validKeys = append(validKeys, c.Finding.Rule, c.Fingerprint)
			}
		}
	}
	var errs *multierror.Error
	for _, key := range keys {
		if !slices.Contains(validKeys, key) {
			errs = multierror.Append(errs, usageErrorf("--key: no difference is called %q%s",
				text.Untrusted(key), spelling.DidYouMean(key, validKeys)))
		}
	}
	return errs.ErrorOrNil()
}
