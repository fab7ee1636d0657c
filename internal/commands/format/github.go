package format

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text"
)

// githubFormat writes a workflow annotation for each problem. The most severe problems of all
// captures come first, because GitHub shows only ten annotations of each severity for a step.
var githubFormat = Format{
	Name:        "github",
	Usage:       "annotations, for the log of a GitHub workflow",
	makePrinter: collectingPrinter(githubLines, writeGitHub),
	WriteGolden: writeGoldenGitHub,
}

type githubLine struct {
	severity lint.Severity // 0 for a plain log line that is not an annotation
	urgency  int           // orders annotations of equal severity; higher comes first
	text     string
}

// githubUrgencies orders annotations of equal severity by the kind of their note, the highest
// number first. GitHub shows only ten annotations of each severity, and the read errors of one
// truncated archive could use up all ten. So the cluster status and outages rank above read errors.
var githubUrgencies = map[noteKind]int{
	statusNote:     outageUrgency + 1,
	unreadableNote: 1,
	notCheckedNote: 1,
	failedNote:     1,
	ruleCrashNote:  1,
}

const outageUrgency = 2

var githubCommands = [...]string{lint.Error: "error", lint.Warning: "warning", lint.Note: "notice"}

// These replacers escape the characters at which the GitHub runner splits a workflow command.
// Properties are sanitized, so they contain no line breaks.
var (
	githubMessageEscaper  = strings.NewReplacer("%", "%25", "\n", "%0A")
	githubPropertyEscaper = strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
)

// githubCommand returns a workflow command with a message of one or more lines. location is empty,
// or escaped location properties with a trailing comma.
func githubCommand(name, location, title string, lines ...string) string {
	return "::" + name + " " + location + "title=" + githubPropertyEscaper.Replace(title) + "::" +
		githubMessageEscaper.Replace(strings.Join(lines, "\n")) + "\n"
}

// githubLocation returns the location argument of githubCommand for a position in result.
func githubLocation(result *diagnosis.Result, at text.Position) string {
	location := ""
	if at.File != "" || result.Archive != "" {
		location = "file=" + githubPropertyEscaper.Replace(reportedPath(result, at.File)) + ","
	}
	if line, column := reportedLine(result, at); line > 0 {
		location += fmt.Sprintf("line=%d,col=%d,", line, column)
	}
	return location
}

// githubLines returns the lines that one capture adds to the log of a GitHub workflow. There is one
// for each visible problem, and one for each captureNote, except that rules which lacked input are
// normally not listed (see listsUndecidedRules).
func githubLines(options Options, result *diagnosis.Result, notes []captureNote) (all []githubLine) {
	annotate := func(severity lint.Severity, urgency int, at text.Position, title string, lines ...string) {
		command := githubCommand(githubCommands[severity], githubLocation(result, at), title, lines...)
		all = append(all, githubLine{severity, urgency, command})
	}
	for _, n := range notes {
		if n.kind == undecidedNote && n.severity == 0 && !listsUndecidedRules(options) {
			continue
		}
		message := result.Name.String() + ": " + n.text
		if n.severity == 0 {
			all = append(all, githubLine{text: "capture " + message + "\n"})
		} else {
			annotate(n.severity, githubUrgencies[n.kind], n.pos, n.kind.title(), message)
		}
	}
	for _, problem := range report.VisibleProblems(options.Text, &result.Result) {
		cause := problem.Causes[0]
		urgency := 0
		if problem.Outage {
			urgency = outageUrgency
		}
		title := problem.Title
		// Use only the first cause's title, because the other mistakes have their own annotations.
		if lists.All(problem.Causes, result.RepeatsMistake) {
			title = cause.Title
		}
		lines := []string{title + archivePosSuffix(result, cause)}
		for _, detail := range report.FindingDetails(cause) {
			lines = append(lines, detail[0]+": "+detail[1])
		}
		for _, line := range report.EffectLines(problem) {
			lines = append(lines, "effect: "+line)
		}
		annotate(problem.Severity, urgency, cause.Pos, cause.Rule, lines...)
	}
	return all
}

// listsUndecidedRules reports whether the job's log should list each rule that lacked input. By
// default it only counts them, because an export of two documents leaves most rules undecided.
func listsUndecidedRules(options Options) bool {
	return options.Text.ShowAll || options.Text.ShowAllMissingDocuments
}

// writeGitHub writes the annotations by descending severity, followed by a summary line.
func writeGitHub(w io.Writer, options Options, lines []githubLine, total *report.Tally) error {
	slices.SortStableFunc(lines, func(a, b githubLine) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(b.urgency, a.urgency))
	})
	var out strings.Builder
	for _, line := range lines {
		out.WriteString(line.text)
	}
	for _, remark := range total.Remarks {
		fmt.Fprintf(&out, "configuration %s\n", remark)
	}
	if total.Undecided > 0 {
		noun := wording.Plural(total.Captures, "rule", "check")
		notice := wording.CountWithVerb(total.Undecided, noun, "needs", "need") +
			" more input" + wording.If(!listsUndecidedRules(options), ": --all lists them")
		out.WriteString(githubCommand("notice", "", "restate-lint", notice))
	}
	if total.Captures > 0 {
		fmt.Fprintf(&out, "%s: %s · %s\n", wording.Count(total.Captures, "capture"),
			total.FormatFindings(options.Text.MinSeverity), total.FormatRuleStates())
	}
	_, err := io.WriteString(w, out.String())
	return err
}
