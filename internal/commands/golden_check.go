package commands

import (
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/analyze/format"
	"restate-lint/golden"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/wording"
)

func goldenCheckCommand() commandSpec {
	formats := slices.DeleteFunc(format.Formats(), func(f format.Format) bool {
		return f.Name != "text" && f.Name != "json" && format.GoldenResultFormats[f.Name] == nil
	})
	flags := goldenFlags("compare", "write the reports that differ to `DIR`", formatFlags(formats, allFlag())...)
	return commandSpec{name: "check", argsUsage: "[CAPTURE...]", flags: flags, run: goldenAction(false, runGoldenCheck)}
}

// runGoldenCheck prints how each report compares with its golden. With --pending, it saves
// mismatching reports in the pending store and removes those that now match.
func runGoldenCheck(run *goldenRun) error {
	if err := run.openOutputs(format.Options{Text: run.textStyle()}); err != nil {
		return err
	}
	var differing []*golden.Verdict
	var listed []format.GoldenResult
	for _, v := range run.verdicts {
		run.reportVerdict(v)
		entry := format.GoldenResult{Capture: v.Capture, Problem: v.Problem}
		if v.State == golden.Matching && run.pending != nil {
			run.reportIOError(run.pending.Remove(v.Capture))
		} else if v.State != golden.Matching && v.Difference != nil {
			entry.Problem, entry.Difference = v.Summary(), v.Difference.Difference
			differing = append(differing, v)
			if run.pending != nil {
				run.reportIOError(run.pending.Write(v.Current))
			}
		}
		listed = append(listed, entry)
	}
	// A golden without a capture counts as orphaned only if a DIR/... argument was given and every
	// argument was searched without errors.
	var orphaned []string
	if run.allCapturesFound && slices.ContainsFunc(run.Args().Slice(), isRecursivePattern) {
		orphaned = run.orphanedGoldens()
	}
	counts := golden.CountVerdicts(run.verdicts)
	run.printSummaryIfRedirected(counts.String)
	for _, o := range run.outputs {
		if write := format.GoldenResultFormats[o.format.Name]; write != nil {
			run.reportIOError(write(o.options.Text, o.writer, listed))
		} else if o.format.Name == "json" {
			run.reportIOError(golden.WriteJSON(o.writer, run.verdicts, orphaned, run.remarks))
		} else if len(differing) == 0 {
			o.writer.print(counts.String() + "\n")
		} else {
			o.writer.print(formatChanges(o.options.Text, differing...) + "\n" + counts.String() + "\n")
		}
	}
	// no hints if the only output is JSON
	if len(run.outputs) > 1 || run.outputs[0].format.Name != "json" {
		printNextSteps(run, counts, differing, orphaned)
	}
	return nil
}

func isRecursivePattern(argument string) bool {
	return argument == "..." || strings.HasSuffix(filepath.ToSlash(argument), "/...")
}

// printNextSteps lists orphaned goldens on standard error, and suggests the command that resolves
// the remaining mismatches.
func printNextSteps(run *goldenRun, counts golden.VerdictCounts, differing []*golden.Verdict, orphaned []string) {
	for _, name := range orphaned {
		run.printError("%s: its capture was not found. If the capture is gone for good, delete the golden",
			displayName(run.store.Path(name)))
	}
	outdated := slices.DeleteFunc(slices.Clone(run.verdicts), func(v *golden.Verdict) bool {
		return v.Difference == nil || len(v.AddedFacts) == 0
	})
	switch {
	// golden review needs standard input for its prompts
	case counts[golden.Different] > 0 && run.pending == nil && countStdinArguments(run.Args().Slice()) > 0:
		run.printError("to accept the differences: %s%s", suggestedGoldenCommand(run, "accept", "only"), suggestedKeyFlags(differing))
	case counts[golden.Different] > 0:
		run.printError("to decide about the differences: %s", suggestedGoldenCommand(run, "review", "pending", "only"))
	// also covers goldens with merge conflict markers
	case counts[golden.Missing]+len(differing) > 0:
		run.printError("accept it first: %s", suggestedGoldenCommand(run, "accept", "pending"))
	case len(outdated) > 0:
		run.printError("%s what this version reports, such as %s. To add it: %s",
			wording.CountWithVerb(len(outdated), "golden", "lacks", "lack"),
			format.Sanitize(outdated[len(outdated)-1].AddedFacts[0]), suggestedGoldenCommand(run, "accept"))
	}
}

// suggestedKeyFlags returns the --key flags that accept all changes in verdicts. It returns "" if
// there is no new error finding, because only new errors require --key.
func suggestedKeyFlags(verdicts []*golden.Verdict) string {
	keys, hasNewError := []string{golden.ClusterKey}, false
	for _, v := range verdicts {
		for _, c := range v.Findings {
			keys, hasNewError = append(keys, c.Finding.Rule), hasNewError || v.IsNewError(c)
		}
	}
	if !hasNewError {
		return ""
	}
	slices.Sort(keys)
	return " --key " + strings.Join(slices.Compact(keys), " --key ")
}

// suggestedGoldenCommand returns a shell command line that runs another golden subcommand on the
// same reports. It repeats --dir, --config, --no-config and the named flags if they are set.
func suggestedGoldenCommand(run *goldenRun, command string, flags ...string) string {
	arguments := run.Args().Slice()
	if run.pending != nil && slices.Contains(flags, "pending") {
		arguments = nil
	}
	words := []string{Name, "golden", command}
	for _, flag := range append(flags, "dir", "config") {
		if run.IsSet(flag) {
			words = append(words, "--"+flag, wording.ShellQuotePath(run.String(flag)))
		}
	}
	if run.Bool("no-config") {
		words = append(words, "--no-config")
	}
	for _, argument := range arguments {
		words = append(words, load.QuoteArg(argument))
	}
	return strings.Join(words, " ")
}
