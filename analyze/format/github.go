package format

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots"
)

var githubFormat = Format{
	Name:  "github",
	Usage: "annotations, for the log of a GitHub workflow",
	print: func(w io.Writer, options Options) Printer { return &githubPrinter{w: w, text: options.Text} },
}

// A githubPrinter writes a workflow command for each problem, the gravest of all captures first: GitHub shows ten of each severity for a step.
type githubPrinter struct {
	w     io.Writer
	text  Text
	lines []githubLine
}

type githubLine struct {
	severity rules.Severity // 0 for a line of the log that is no annotation
	urgency  int            // among those of a severity
	text     string
}

// urgencies put an outage before what cannot be read: one archive that was cut off may have ten gaps.
var urgencies = map[string]int{"condition": 3, "outage": 2, "unreadable": 1, "not-checked": 1, "crashed": 1}

var githubCommands = [...]string{rules.Error: "error", rules.Warning: "warning", rules.Note: "notice"}

// The runner takes a command apart at these characters. Clean texts have no line breaks.
var (
	githubData   = strings.NewReplacer("%", "%25", "\n", "%0A")
	githubValues = strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
)

// githubCommand is a workflow command. What it says may have several lines.
func githubCommand(name, place, title string, lines ...string) string {
	return "::" + name + " " + place + "title=" + githubValues.Replace(title) + "::" + githubData.Replace(strings.Join(lines, "\n")) + "\n"
}

func annotation(r *analyze.Result, severity rules.Severity, urgency int, at snapshots.Position, title string, lines ...string) githubLine {
	place := ""
	if at.File != "" || r.Archive != "" {
		place = "file=" + githubValues.Replace(filePath(r, at.File)) + ","
	}
	line, column := lineOf(r, at)
	if line > 0 {
		place += fmt.Sprintf("line=%d,col=%d,", line, column)
	}
	return githubLine{severity, urgency, githubCommand(githubCommands[severity], place, title, lines...)}
}

func githubNote(r *analyze.Result, n note) githubLine {
	text := r.Name.String() + ": " + n.text
	if n.severity == 0 {
		return githubLine{text: "capture " + text + "\n"}
	}
	return annotation(r, n.severity, urgencies[n.check], snapshots.Position{File: n.file}, n.title(), text)
}

func (p *githubPrinter) Result(r *analyze.Result) error {
	var written []githubLine // after a panic, nothing of the capture is left
	for _, n := range notesOf(r) {
		written = append(written, githubNote(r, n))
	}
	for _, problem := range p.text.problems(r) {
		f, urgency := problem.Causes[0], 0
		if problem.Outage {
			urgency = urgencies["outage"]
		}
		lines := []string{together(problem.Causes) + within(r, f)}
		for _, detail := range details(f) {
			lines = append(lines, detail[0]+": "+detail[1])
		}
		for _, line := range consequences(problem) {
			lines = append(lines, "causes: "+line)
		}
		written = append(written, annotation(r, problem.Severity, urgency, f.At, f.Rule, lines...))
	}
	p.lines = append(p.lines, written...)
	return nil
}

// End writes the annotations, and a summary as a line of the log.
func (p *githubPrinter) End(total *Tally) error {
	for _, f := range total.Failures {
		p.lines = append(p.lines, githubNote(failed(f)))
	}
	slices.SortStableFunc(p.lines, func(a, b githubLine) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(b.urgency, a.urgency))
	})
	var b strings.Builder
	for _, line := range p.lines {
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
		fmt.Fprintf(&b, "%s: %s · %s\n", wording.Count(total.Captures, "capture"), total.found(p.text.Show), total.outcomes())
	}
	_, err := io.WriteString(p.w, b.String())
	return err
}
