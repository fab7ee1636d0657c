package format

import (
	"fmt"
	"io"
	"iter"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
)

// lineFormat writes "file:line:column: severity: message [rule]", as compilers do, for each
// unsuppressed finding, or for each segment, log or partition that it affects. The line and column
// are omitted where they are unknown, and for a file in an archive. Notes that no finding covers,
// such as the verdict on an outage or an unreadable document, have the same form.
var lineFormat = Format{
	Name:        "line",
	Usage:       "one line per finding or reference, for editors and grep",
	makePrinter: collectingPrinter(findingLines, writeFindingLines),
}

func findingLines(options Options, r *analyze.Result, notes []captureNote) (lines []string) {
	add := func(at text.Position, severity lint.Severity, message, rule string) {
		place := editorPath(r, at.File)
		if line, column := reportedLine(r, at); line > 0 {
			place += fmt.Sprintf(":%d:%d", line, column)
		}
		lines = append(lines, fmt.Sprintf("%s: %s: %s [%s]\n", place, severity.String(), message, rule))
	}
	for _, n := range notes {
		switch {
		case !n.isResult(r):
		case n.kind == statusNote:
			add(text.Position{}, n.severity, r.Verdict.Text, string(n.kind))
		default:
			add(text.Position{File: n.file}, n.severity, n.text, string(n.kind))
		}
	}
	for f, occurrences := range resolvedOccurrences(r) {
		for _, o := range occurrences {
			one := &lint.Finding{Subject: o.Subject, Pos: o.Pos}
			if o.Severity >= options.Text.MinSeverity {
				message := Sanitize(o.Title + textIf(o.Nodeset != "", "; nodeset "+o.Nodeset))
				add(findingPos(r, one), o.Severity, message+archivePosSuffix(r, one), f.Rule)
			}
		}
	}
	return lines
}

// resolvedOccurrences yields each unsuppressed finding of r with all its occurrences, whose
// positions have lines and columns unless their source is unreadable.
func resolvedOccurrences(r *analyze.Result) iter.Seq2[*lint.Finding, []lint.Occurrence] {
	all := make(map[*lint.Finding][]lint.Occurrence)
	var positions []*text.Position
	for f := range r.Unsuppressed {
		occurrences := slices.Collect(f.Occurrences())
		for i := range occurrences {
			positions = append(positions, &occurrences[i].Pos)
		}
		all[f] = occurrences
	}
	_, _ = analyze.ResolvePositions(positions) // Prepare has reported unreadable sources
	return func(yield func(*lint.Finding, []lint.Occurrence) bool) {
		for f := range r.Unsuppressed {
			if !yield(f, all[f]) {
				return
			}
		}
	}
}

// editorPath returns the path of a file of the capture relative to the working directory, or its
// reportedPath if that is unknown.
func editorPath(r *analyze.Result, file text.Untrusted) string {
	switch {
	case r.LocalPath == "":
		return reportedPath(r, file)
	case r.Archive != "":
		return Sanitize(r.LocalPath)
	case file == "" && len(r.Documents) > 0:
		file = r.Documents[0].Source
	}
	return path.Join(Sanitize(r.LocalPath), confinePath(string(file)))
}

func writeFindingLines(w io.Writer, _ Options, lines []string, _ *Tally) error {
	_, err := io.WriteString(w, strings.ReplaceAll(strings.Join(lines, ""), hardSpace, " "))
	return err
}
