package commands

import (
	"bytes"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/golden"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/reading"
)

func goldenCheckCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "check",
		Usage:     "say what happened since reports were accepted, and exit with 1 if they differ",
		ArgsUsage: "CAPTURE...",
		Description: `Says what happened to the cluster, then which findings differ. The layout and order of a capture do not matter, nor do the words of
a finding, and rules that find nothing. A capture without a golden counts as different. No golden is written.

An old cluster has findings on the first day. Accept its report once, and check with --only new. Then it fails only on new
and graver findings, and if the cluster got worse or less was captured.

With --pending DIR, each report that differs is left in DIR, as NAME` + golden.PendingSuffix + `. Decide about it later, with "golden review" or "golden
accept". That works on another machine too, without the captures. Reports that do not differ are removed from DIR.

You are told if a golden is left over, because its capture is gone. That does not fail.

Name the captures as you did when you accepted them: the names of the goldens depend on it. "captures/a" is "a", and "x/..." finds
"x/y/a" as "y/a". A capture with a date in its name needs no golden: it is compared with the newest one of the same cluster.

` + configHelp,
		Flags: slices.Concat(formatFlags(goldenFormats()), []cli.Flag{
			goldenDirFlag(),
			onlyFlag("compare only"),
			pendingFlag("write the reports that differ to `DIR`"),
			&cli.BoolFlag{Name: "all", Usage: "print long lists as a whole"},
		}, configFlags()),
		Action: goldenAction(env, func(run *goldenRun) error { return run.take(run.pending) }, (*goldenRun).check),
	}
}

// goldenFormats are those of goldenCheckCommand.
func goldenFormats() []format.Format {
	return slices.DeleteFunc(format.Formats(), func(f format.Format) bool {
		return f.Name != "text" && f.Name != "json" && format.VerdictFormats[f.Name] == nil
	})
}

// check prints how the reports stand to their goldens, and leaves those that are not as accepted among the pending ones.
func (run *goldenRun) check() error {
	outputs, err := outputsOf(run.c, goldenFormats())
	if err != nil {
		return err
	}
	for _, o := range outputs {
		if o.file != "" {
			if err := apart(run.captures, o.file); err != nil {
				return err
			}
		}
	}
	verdicts, err := run.judge()
	if err != nil {
		return err
	}
	var text bytes.Buffer
	for _, verdict := range verdicts {
		run.complainAbout(verdict)
		if verdict.Difference != nil && verdict.State != golden.Accepted {
			text.WriteString(run.changes(verdict))
		}
		if run.pending == nil {
			continue
		}
		if verdict.State == golden.Accepted {
			run.complain(run.pending.Remove(verdict.Capture))
		} else if verdict.Difference != nil {
			run.complain(run.pending.Write(verdict.Current))
		}
	}
	// If a whole tree was named, and all of it was found, a golden without a capture is an orphan.
	var orphaned []string
	if run.codes[0] == clean && slices.ContainsFunc(run.c.Args().Slice(), isTree) {
		orphaned = run.orphans()
	}
	counts := golden.Summarize(verdicts)
	var advice []string
	for _, name := range orphaned {
		advice = append(advice, shown(run.store.Path(name))+": its capture was not found. If the capture is gone for good, delete the golden")
	}
	lacking, added := 0, ""
	for _, verdict := range verdicts {
		if verdict.Difference != nil && len(verdict.Added) > 0 {
			lacking++
			added = verdict.Added[0]
		}
	}
	if counts[golden.Different] > 0 {
		advice = append(advice, "to decide about the differences: "+run.typed("review", "pending", "only"))
	} else if counts[golden.Missing] > 0 {
		advice = append(advice, "accept it first: "+run.typed("accept", "pending"))
	} else if lacking > 0 {
		advice = append(advice, wording.Counted(lacking, "golden", "lacks", "lack")+" what this version reports, such as "+format.Clean(added)+". To add it: "+run.typed("accept"))
	}
	summary := counts.String() + "\n"
	if len(verdicts) == 0 {
		summary = "nothing to compare\n"
	} else if text.Len() > 0 {
		text.WriteString("\n")
	}
	text.WriteString(summary)
	printed := summary // if all goes to files, the log of a job tells the verdict
	for _, o := range outputs {
		said, err := run.verdictsAs(o.format.Name, text.String(), verdicts, orphaned)
		if err != nil {
			return err
		}
		if o.file == "" {
			printed = said
		} else if err := os.WriteFile(o.file, []byte(said), 0o644); err != nil { //nolint:gosec // a report for everybody
			return err
		}
	}
	if len(outputs) == 1 && outputs[0].format.Name == "json" {
		advice = nil // programs know what to do
	}
	return run.end(printed, advice...)
}

// typed is another golden command about the same reports, as people type it. It keeps the flags that say where goldens and configurations
// are, and the given ones.
func (run *goldenRun) typed(command string, flags ...string) string {
	arguments := run.c.Args().Slice()
	if run.pending != nil && slices.Contains(flags, "pending") {
		arguments = nil
	} else if timesStdin(arguments) > 0 {
		command = "accept" // a review reads the answers from there
	}
	words := []string{Name, "golden", command}
	for _, flag := range append(flags, "dir", "config") {
		if run.c.IsSet(flag) {
			words = append(words, "--"+flag, wording.ShellPath(run.c.String(flag)))
		}
	}
	if run.c.Bool("no-config") {
		words = append(words, "--no-config")
	}
	for _, argument := range arguments {
		words = append(words, reading.Typed(argument))
	}
	return strings.Join(words, " ")
}

// verdictsAs are the verdicts in a format. Text is what people read.
func (run *goldenRun) verdictsAs(name, text string, verdicts []*golden.Verdict, orphaned []string) (string, error) {
	var b bytes.Buffer
	switch write := format.VerdictFormats[name]; {
	case name == "json":
		err := golden.JSON(&b, verdicts, orphaned, run.remarks)
		return b.String(), err
	case write != nil:
		list := make([]format.Verdict, len(verdicts))
		for i, v := range verdicts {
			list[i] = format.Verdict{Capture: v.Capture, Problem: v.Problem}
			if v.Difference != nil && v.State != golden.Accepted {
				list[i].Problem, list[i].Difference = v.Summary(), v.Difference.Difference
			}
		}
		err := write(run.env.textOf(run.c, 0, false), &b, list)
		return b.String(), err
	}
	return text, nil
}

// changes says in a line how a report stands to its golden, then what happened.
func (run *goldenRun) changes(verdict *golden.Verdict) string {
	text := bytes.NewBufferString(shown(verdict.Capture) + ": " + verdict.Summary() + "\n")
	if verdict.Accepted != nil {
		_ = run.env.textOf(run.c, 0, false).Print(text, format.Difference(verdict.Difference.Difference)) // a buffer takes everything
	}
	return text.String()
}
