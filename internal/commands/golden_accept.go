package commands

import (
	"bytes"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/golden"
	"restate-lint/internal/spelling"
	"restate-lint/rules"
	"restate-lint/snapshots"
)

func goldenAcceptCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "accept",
		Usage:     "accept the reports of captures: write their goldens",
		ArgsUsage: "CAPTURE... | --pending DIR [NAME...]",
		Description: `Accepts every difference, but nothing at all of a capture with a new error. To accept an error, name its rule or its fingerprint:
--key RULE also accepts what the error causes. With --key, nothing else is accepted. "--key cluster" accepts what happened to the
cluster, and "--only gone" that problems are solved.

With --pending DIR, it accepts the reports that "golden check --pending DIR" left there, and removes them. The captures are not
needed.

Some texts must not be committed? The file ` + golden.RedactionsFile + ` beside the goldens replaces them. It has a list of redactions: a regular expression
to match, a placeholder such as "[node name]", and the reason.

Prints what changed, and what it wrote. A golden with merge-conflict markers is replaced. Other files that are no goldens are kept,
and so is a golden if a rule crashes on its capture. Nothing is ever written into a capture. The exit code is 1 if a new error was
not accepted.`,
		Flags: append([]cli.Flag{
			goldenDirFlag(),
			pendingFlag("accept the pending reports in `DIR`: all, or those that you name"),
			onlyFlag("accept only"),
			&cli.StringSliceFlag{Name: "key", Usage: "accept this rule or fingerprint, even a new error, or \"cluster\"; `KEY` may be repeated"},
			forceFlag(),
			&cli.BoolFlag{Name: "all", Usage: "print long lists as a whole"},
		}, configFlags()...),
		Action: goldenAction(env, (*goldenRun).mayWrite, (*goldenRun).takeToDecide, (*goldenRun).accept),
	}
}

// accept accepts what is named, or all that need not be named.
func (run *goldenRun) accept() error {
	verdicts, err := run.judge()
	if err != nil {
		return err
	}
	keys := run.c.StringSlice("key")
	if err := known(keys, verdicts); err != nil {
		return err
	}
	for _, verdict := range verdicts {
		if verdict.Difference == nil {
			run.complainAbout(verdict)
			continue
		}
		var unnamed []string
		if len(keys) == 0 {
			unnamed = withNewErrors(verdict)
		}
		wrote := ""
		if len(unnamed) == 0 {
			wrote = run.write(verdict, func(key string) bool { return len(keys) == 0 || named(keys, key, verdict.Current.Findings) })
		}
		text := run.changes(verdict) + wrote
		if verdict.State == golden.Accepted && wrote == "" {
			text = shown(verdict.Capture) + ": as accepted, nothing written\n"
		}
		if err := write(run.env.Stdout, []byte(text)); err != nil {
			return err
		}
		if len(unnamed) > 0 {
			run.fail(found)
			run.env.complain("%s: nothing written: a new error is accepted only if you name its rule: --key %s", shown(verdict.Capture), strings.Join(unnamed, " --key "))
		}
	}
	return run.end("")
}

// withNewErrors are the rules of the problems that have errors which the golden does not have.
func withNewErrors(verdict *golden.Verdict) (ids []string) {
	var there analyze.Result
	isNew := make(map[string]bool)
	for _, c := range verdict.Findings {
		if c.Kind != analyze.Gone && c.Kind != analyze.Unseen {
			there.Findings = append(there.Findings, *c.Finding)
			isNew[c.Fingerprint] = verdict.IsNewError(c)
		}
	}
	for _, problem := range there.Problems() {
		if slices.ContainsFunc(slices.Concat(problem.Causes, problem.Effects), func(f *rules.Finding) bool { return isNew[f.Fingerprint] }) {
			ids = append(ids, problem.Rule())
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// named reports whether somebody named a difference, by its fingerprint or its rule, or one of its causes: a problem is one decision.
func named(keys []string, key string, findings []rules.Finding) bool {
	asked, seen := []string{key}, make(map[string]bool)
	for len(asked) > 0 {
		key, asked = asked[0], asked[1:]
		rule, _, _ := strings.Cut(key, "@")
		if slices.Contains(keys, key) || slices.Contains(keys, rule) {
			return true
		}
		if i := slices.IndexFunc(findings, func(f rules.Finding) bool { return f.Fingerprint == key }); i >= 0 && !seen[key] {
			asked = append(asked, findings[i].CausedBy...)
		}
		seen[key] = true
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
			return usagef("--key: no difference is called %q%s", snapshots.Untrusted(key), spelling.DidYouMean(key, there))
		}
	}
	return nil
}

// write writes the golden with what is taken over, removes a pending report that is done with, and returns what to say.
func (run *goldenRun) write(verdict *golden.Verdict, take func(key string) bool) (text string) {
	next := verdict.Next(take)
	d := golden.Compare(verdict.Accepted, next)
	if d.Any() || len(d.Added) > 0 || verdict.Accepted.Capture == next.Capture && !bytes.Equal(verdict.Accepted.Encode(), next.Encode()) {
		if err := run.store.Write(next); err != nil {
			run.complain(err)
			return ""
		}
		text = "wrote " + shown(run.store.Path(next.Capture)) + "\n"
	}
	if run.from != nil && !golden.Compare(next, verdict.Current).Any() {
		run.complain(run.from.Remove(verdict.Capture))
	}
	return text
}
