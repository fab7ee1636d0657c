package commands

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/rules/spelling"
	"restate-lint/snapshots/text"
)

func goldenAcceptCommand() command {
	flags := goldenFlags("accept", "accept the pending reports in `DIR`: all, or those that you name",
		&cli.StringSliceFlag{Name: "key", Usage: "accept what this `KEY` names, even a new error: a rule, a fingerprint, or \"cluster\""},
		toggle("force", "write in CI, too"),
		allFlag(),
	)
	return command{name: "accept", arguments: "CAPTURE... | --pending DIR [NAME...]", flags: flags, run: withVerdicts(true, accept)}
}

// accept accepts what is named, or all that need not be named.
func accept(run *goldenRun) error {
	keys := run.StringSlice("key")
	if err := known(keys, run.verdicts); err != nil {
		return err
	}
	for _, verdict := range run.verdicts {
		if verdict.Difference == nil {
			run.complainAbout(verdict)
			continue
		}
		if unnamed := withNewErrors(verdict); len(keys) == 0 && len(unnamed) > 0 {
			run.print(changes(run.text(), verdict))
			run.note(found)
			run.printError("%s: nothing written: a new error is accepted only if you name its rule: --key %s", shown(verdict.Capture), strings.Join(unnamed, " --key "))
			continue
		}
		wrote := run.write(verdict, func(key string) bool { return len(keys) == 0 || named(keys, key, verdict) })
		if verdict.State == golden.Accepted && wrote == "" {
			run.print(shown(verdict.Capture) + ": as accepted, nothing written\n")
		} else {
			run.print(changes(run.text(), verdict) + wrote)
		}
	}
	return nil
}

// withNewErrors are the rules of the problems that have errors which the golden does not have.
func withNewErrors(verdict *golden.Verdict) (ids []string) {
	var there analyze.Result
	isNew := make(map[string]bool)
	for _, c := range verdict.Findings {
		if c.Kind != statediff.Gone && c.Kind != statediff.Unseen {
			there.Findings = append(there.Findings, *c.Finding)
			isNew[c.Fingerprint] = verdict.IsNewError(c)
		}
	}
	for _, problem := range there.Problems() {
		if slices.ContainsFunc(problem.Findings(), func(f *lint.Finding) bool { return isNew[f.Fingerprint] }) {
			ids = append(ids, problem.Rule())
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// named reports whether somebody named a difference, by its fingerprint or its rule, or one of its causes: a problem is one decision.
func named(keys []string, key string, verdict *golden.Verdict) bool {
	findings := slices.Concat(verdict.Current.Findings, verdict.Accepted.Findings)
	for asked := []string{key}; len(asked) > 0; asked = asked[1:] {
		i := slices.IndexFunc(findings, func(f lint.Finding) bool { return f.Fingerprint == asked[0] })
		if slices.Contains(keys, asked[0]) || i >= 0 && slices.Contains(keys, findings[i].Rule) {
			return true
		} else if i >= 0 {
			asked = append(asked, findings[i].CausedBy...)
			findings = slices.Delete(findings, i, i+1) // causes may run in a circle
		}
	}
	return false
}

func known(keys []string, verdicts []*golden.Verdict) error {
	there := []string{golden.Cluster}
	for _, verdict := range verdicts {
		if verdict.Difference != nil {
			for _, c := range verdict.Findings {
				there = append(there, c.Finding.Rule, c.Fingerprint)
			}
		}
	}
	for _, key := range keys {
		if !slices.Contains(there, key) {
			return usagef("--key: no difference is called %q%s", text.Untrusted(key), spelling.DidYouMean(key, there))
		}
	}
	return nil
}
