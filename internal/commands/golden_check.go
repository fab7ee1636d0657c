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

func goldenCheckCommand() command {
	formats := slices.DeleteFunc(format.Formats(), func(f format.Format) bool {
		return f.Name != "text" && f.Name != "json" && format.VerdictFormats[f.Name] == nil
	})
	flags := goldenFlags("compare", "write the reports that differ to `DIR`", formatFlags(formats, allFlag())...)
	return command{name: "check", arguments: "CAPTURE...", flags: flags, run: withVerdicts(false, checkGoldens)}
}

// checkGoldens prints how the reports stand to their goldens, and leaves those that are not as accepted among the pending ones.
func checkGoldens(run *goldenRun) error {
	if err := run.open(format.Options{Text: run.text()}); err != nil {
		return err
	}
	var differing []*golden.Verdict
	var listed []format.Verdict
	for _, v := range run.verdicts {
		run.complainAbout(v)
		said := format.Verdict{Capture: v.Capture, Problem: v.Problem}
		if v.State == golden.Accepted && run.pending != nil {
			run.fail(run.pending.Remove(v.Capture))
		} else if v.State != golden.Accepted && v.Difference != nil {
			said.Problem, said.Difference = v.Summary(), v.Difference.Difference
			differing = append(differing, v)
			if run.pending != nil {
				run.fail(run.pending.Write(v.Current))
			}
		}
		listed = append(listed, said)
	}
	// If a whole tree was named, and all of it was found, a golden without a capture is an orphan.
	var orphaned []string
	if run.allFound && slices.ContainsFunc(run.Args().Slice(), isTree) {
		orphaned = run.orphans()
	}
	counts := golden.Summarize(run.verdicts)
	run.gist(counts.String)
	for _, o := range run.outputs {
		if write := format.VerdictFormats[o.format.Name]; write != nil {
			run.fail(write(o.options.Text, o.to, listed))
		} else if o.format.Name == "json" {
			run.fail(golden.JSON(o.to, run.verdicts, orphaned, run.remarks))
		} else if len(differing) == 0 {
			o.to.print(counts.String() + "\n")
		} else {
			o.to.print(changes(o.options.Text, differing...) + "\n" + counts.String() + "\n")
		}
	}
	if len(run.outputs) > 1 || run.outputs[0].format.Name != "json" { // programs know what to do
		advise(run, counts, differing, orphaned)
	}
	return nil
}

func isTree(argument string) bool {
	return argument == "..." || strings.HasSuffix(filepath.ToSlash(argument), "/...")
}

// advise says what to do now.
func advise(run *goldenRun, counts golden.Summary, differing []*golden.Verdict, orphaned []string) {
	for _, name := range orphaned {
		run.printError("%s: its capture was not found. If the capture is gone for good, delete the golden", shown(run.store.Path(name)))
	}
	lacking := slices.DeleteFunc(slices.Clone(run.verdicts), func(v *golden.Verdict) bool { return v.Difference == nil || len(v.Added) == 0 })
	switch {
	case counts[golden.Different] > 0 && run.pending == nil && timesStdin(run.Args().Slice()) > 0: // a review reads the answers from there
		run.printError("to accept the differences: %s%s", typed(run, "accept", "only"), keysOf(differing))
	case counts[golden.Different] > 0:
		run.printError("to decide about the differences: %s", typed(run, "review", "pending", "only"))
	case counts[golden.Missing]+len(differing) > 0: // or one has the markers of a conflict
		run.printError("accept it first: %s", typed(run, "accept", "pending"))
	case len(lacking) > 0:
		run.printError("%s what this version reports, such as %s. To add it: %s",
			wording.Counted(len(lacking), "golden", "lacks", "lack"), format.Clean(lacking[len(lacking)-1].Added[0]), typed(run, "accept"))
	}
}

// keysOf are the flags that name all differences, if a new error is among them: that is not accepted without its name.
func keysOf(verdicts []*golden.Verdict) string {
	keys, named := []string{golden.Cluster}, false
	for _, v := range verdicts {
		for _, c := range v.Findings {
			keys, named = append(keys, c.Finding.Rule), named || v.IsNewError(c)
		}
	}
	if !named {
		return ""
	}
	slices.Sort(keys)
	return " --key " + strings.Join(slices.Compact(keys), " --key ")
}

// typed is another golden command about the same reports, as people type it. It keeps the flags that say where goldens and configurations
// are, and the given ones.
func typed(run *goldenRun, command string, flags ...string) string {
	arguments := run.Args().Slice()
	if run.pending != nil && slices.Contains(flags, "pending") {
		arguments = nil
	}
	words := []string{Name, "golden", command}
	for _, flag := range append(flags, "dir", "config") {
		if run.IsSet(flag) {
			words = append(words, "--"+flag, wording.ShellPath(run.String(flag)))
		}
	}
	if run.Bool("no-config") {
		words = append(words, "--no-config")
	}
	for _, argument := range arguments {
		words = append(words, load.Typed(argument))
	}
	return strings.Join(words, " ")
}
