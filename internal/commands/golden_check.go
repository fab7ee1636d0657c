package commands

import (
	"io"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

func goldenCheckCommand() commandSpec {
	formats := slices.DeleteFunc(format.Formats(), func(f format.Format) bool {
		return f.Name != "text" && f.Name != "json" && format.GoldenResultFormats[f.Name] == nil
	})
	flags := goldenFlags("compare", "save the reports that differ in `DIR`", formatFlags(formats, allFlag())...)
	return commandSpec{name: "check", argsUsage: "[CAPTURE...]", flags: flags, run: goldenAction(false, runGoldenCheck)}
}

// runGoldenCheck prints how each report compares with its golden.
func runGoldenCheck(run *goldenRun) error {
	if err := run.openOutputs(format.Options{Text: run.textStyle()}); err != nil {
		return err
	}
	var differing []*golden.Comparison
	var listed []format.GoldenResult
	for _, v := range run.comparisons {
		run.reportComparison(v)
		entry := format.GoldenResult{Capture: v.Capture, Problem: v.Problem}
		if v.State != golden.Matching && v.Difference != nil {
			entry.Problem, entry.Difference = v.Summary(), v.Difference.Difference
			differing = append(differing, v)
		}
		listed = append(listed, entry)
	}
	if run.pending != nil {
		run.updatePending()
	}
	orphaned, _ := run.orphanedGoldens()
	run.raiseExitCodeIf(len(orphaned) > 0, exitFindings)
	for _, name := range orphaned {
		listed = append(listed, format.GoldenResult{Capture: name, Problem: orphanProblem})
	}
	summary := golden.CountComparisons(run.comparisons).String()
	if len(orphaned) > 0 {
		summary += "; " + wording.CountWithVerb(len(orphaned), "golden file", "has no capture", "have no capture")
	}
	run.printSummaryIfRedirected(func() string { return summary })
	for _, o := range run.outputs {
		if write := format.GoldenResultFormats[o.format.Name]; write != nil {
			run.reportIOError(write(o.options.Text, o.writer, listed))
		} else if o.format.Name == "json" {
			run.reportIOError(writeGoldenJSON(o.writer, run.comparisons, orphaned, run.remarks))
		} else if len(differing) == 0 {
			o.writer.print(summary + "\n")
		} else {
			o.writer.print(formatChanges(o.options.Text, differing...) + "\n" + summary + "\n")
		}
	}
	// no hints if the only output is JSON
	if len(run.outputs) > 1 || run.outputs[0].format.Name != "json" {
		printNextSteps(run, differing, orphaned)
	}
	return nil
}

// updatePending saves the mismatching reports in the pending store, and removes those that now match.
// A matching report is saved too if a pending one may become its baseline: see pinBaselines.
func (run *goldenRun) updatePending() {
	for _, v := range run.comparisons {
		if v.State == golden.Matching {
			run.reportIOError(run.pending.Remove(v.Capture))
		} else if v.CanAccept() {
			run.reportIOError(run.pending.Write(v.Current))
		}
	}
	saved := run.pending.WithCachedBaselines()
	for _, v := range run.comparisons {
		if v.State == golden.Matching && run.baselines.BaselineName(v.Capture) != v.Capture && saved.BaselineName(v.Capture) != v.Capture {
			run.reportIOError(run.pending.Write(v.Current))
		}
	}
}

// printNextSteps lists orphaned goldens on standard error, and suggests the command that resolves
// the remaining mismatches.
func printNextSteps(run *goldenRun, differing []*golden.Comparison, orphaned []string) {
	run.reportOrphans(orphaned)
	differing = slices.DeleteFunc(differing, func(v *golden.Comparison) bool { return !v.CanAccept() })
	var incomplete []*golden.Comparison
	for _, v := range run.comparisons {
		switch {
		case v.State != golden.Matching:
		case v.Outdated != "":
			run.printError("%s: the golden file is out of date (%s). To update it, run: %s",
				displayName(v.Capture), v.Outdated, suggestedGoldenCommand(run, "accept"))
		case len(v.AddedFacts) > 0:
			incomplete = append(incomplete, v)
		}
	}
	switch {
	case golden.CountComparisons(differing)[golden.Different] > 0:
		flags := []string{"pending", "only"}
		if slices.ContainsFunc(differing, (*golden.Comparison).IsDiscontinuous) {
			flags = []string{"pending"} // --only would accept a part of another cluster
		}
		// golden review needs standard input for its prompts
		if run.pending != nil || countStdinArguments(run.Args().Slice()) == 0 {
			run.printError("to review the differences, run: %s", suggestedGoldenCommand(run, "review", flags...))
		}
		run.printError("to accept all differences, run: %s", suggestedGoldenCommand(run, acceptCommandFor(differing...), flags...))
	// also covers goldens with merge conflict markers
	case golden.CountComparisons(run.comparisons)[golden.Missing]+len(differing) > 0:
		run.printError("to accept the current reports, run: %s", suggestedGoldenCommand(run, "accept", "pending"))
	case len(incomplete) > 0:
		run.printError("%s facts that are now reported, such as %q. To add the facts, run: %s",
			wording.CountWithVerb(len(incomplete), "golden file", "lacks", "lack"),
			escape.Sanitize(incomplete[len(incomplete)-1].AddedFacts[0]), suggestedGoldenCommand(run, "accept"))
	}
}

// acceptCommandFor returns the golden subcommand, with its flags, that accepts all changes in
// comparisons.
func acceptCommandFor(comparisons ...*golden.Comparison) string {
	if slices.ContainsFunc(comparisons, func(v *golden.Comparison) bool { return slices.ContainsFunc(v.Findings, v.IsNewError) }) {
		return "accept --allow-new-errors"
	}
	return "accept"
}

// suggestedGoldenCommand returns a shell command line that runs another golden subcommand on the
// same reports. It repeats --dir, --config, --no-config and the named flags if they are set.
func suggestedGoldenCommand(run *goldenRun, command string, flags ...string) string {
	arguments := run.Args().Slice()
	if run.pending != nil && !run.fromPending && slices.Contains(flags, "pending") {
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

// writeGoldenJSON writes the JSON output of "golden check" to w: the comparisons, the names of orphaned
// goldens, the remarks about configuration files, and the counts by state.
func writeGoldenJSON(w io.Writer, comparisons []*golden.Comparison, orphaned []string, remarks []analyze.ConfigNotice) error {
	type capture struct {
		*golden.Comparison
		Findings []report.Change `json:"findings,omitzero"`
	}
	captures := make([]capture, len(comparisons))
	for i, v := range comparisons {
		if captures[i].Comparison = v; v.Difference != nil {
			captures[i].Findings = statediff.ChangesJSON(v.Findings)
		}
	}
	return escape.EncodeJSON(w, struct {
		SchemaVersion int                     `json:"schema_version"`
		Captures      []capture               `json:"captures"`
		Orphaned      []string                `json:"orphaned"`
		Remarks       []analyze.ConfigNotice  `json:"config_notices,omitempty"`
		Summary       golden.ComparisonCounts `json:"summary"`
	}{analyze.SchemaVersion, captures, append([]string{}, orphaned...), remarks, golden.CountComparisons(comparisons)})
}
