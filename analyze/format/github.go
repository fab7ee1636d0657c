package format

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// githubFormat has a workflow command for each problem, the gravest of all captures first: GitHub shows ten of each severity for a step.
var githubFormat = Format{Name: "github", Usage: "annotations, for the log of a GitHub workflow", print: gathered(githubLines, writeGitHub)}

type githubLine struct {
	severity lint.Severity // 0 for a line of the log that is no annotation
	urgency  int           // among those of a severity
	text     string
}

// urgencies put the condition and an outage before what cannot be read: one archive that was cut off may have ten gaps.
var urgencies = map[check]int{conditionCheck: outageUrgency + 1, unreadableCheck: 1, failedCheck: 1, crashedCheck: 1}

const outageUrgency = 2

var githubCommands = [...]string{lint.Error: "error", lint.Warning: "warning", lint.Note: "notice"}

// The runner takes a command apart at these characters. Clean texts have no line breaks.
var (
	githubData   = strings.NewReplacer("%", "%25", "\n", "%0A")
	githubValues = strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
)

// githubCommand is a workflow command. What it says may have several lines.
func githubCommand(name, place, title string, lines ...string) string {
	return "::" + name + " " + place + "title=" + githubValues.Replace(title) + "::" + githubData.Replace(strings.Join(lines, "\n")) + "\n"
}

func githubLines(options Options, r *analyze.Result, notes []note) (all []githubLine) {
	annotate := func(severity lint.Severity, urgency int, at text.Position, title string, lines ...string) {
		place := ""
		if at.File != "" || r.Archive != "" {
			place = "file=" + githubValues.Replace(filePath(r, at.File)) + ","
		}
		if line, column := lineOf(r, at); line > 0 {
			place += fmt.Sprintf("line=%d,col=%d,", line, column)
		}
		all = append(all, githubLine{severity, urgency, githubCommand(githubCommands[severity], place, title, lines...)})
	}
	for _, n := range notes {
		if message := r.Name.String() + ": " + n.text; n.severity == 0 {
			all = append(all, githubLine{text: "capture " + message + "\n"})
		} else {
			annotate(n.severity, urgencies[n.check], text.Position{File: n.file}, n.check.title(), message)
		}
	}
	for _, problem := range options.Text.problems(r) {
		f, urgency := problem.Causes[0], 0
		if problem.Outage {
			urgency = outageUrgency
		}
		lines := []string{together(problem.Causes) + within(r, f)}
		for _, detail := range details(f) {
			lines = append(lines, detail[0]+": "+detail[1])
		}
		for _, line := range consequences(problem) {
			lines = append(lines, "causes: "+line)
		}
		annotate(problem.Severity, urgency, f.At, f.Rule, lines...)
	}
	return all
}

// writeGitHub writes the annotations, and a summary as a line of the log.
func writeGitHub(w io.Writer, options Options, lines []githubLine, total *Tally) error {
	slices.SortStableFunc(lines, func(a, b githubLine) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(b.urgency, a.urgency))
	})
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(line.text)
	}
	for _, remark := range total.Remarks {
		fmt.Fprintf(&b, "configuration %s\n", remark)
	}
	if total.Undecided > 0 {
		b.WriteString(githubCommand("notice", "", "restate-lint",
			wording.Count(total.Undecided, "check")+" undecided, because evidence is missing. That is not the same as passed. The log says what is missing"))
	}
	if total.Captures > 0 {
		fmt.Fprintf(&b, "%s: %s · %s\n", wording.Count(total.Captures, "capture"), total.found(options.Text.Show), total.outcomes())
	}
	_, err := io.WriteString(w, b.String())
	return err
}
