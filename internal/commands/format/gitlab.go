package format

import (
	"io"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/text"
)

// gitlabFormat writes a GitLab code quality report, which is a list of issues. GitLab compares that
// list with the one of the target branch, by fingerprint, and treats an issue that has disappeared
// as fixed. A capture that could not be checked therefore gets an issue of its own. A finding that
// results from another finding gets no issue, and is described in the issue of its cause.
var gitlabFormat = Format{
	Name:        "gitlab",
	Usage:       "GitLab's code quality report",
	makePrinter: collectingPrinter(gitlabIssues, writeGitLab),
}

type gitlabIssue struct {
	Description string `json:"description"`
	Check       string `json:"check_name"`
	Fingerprint string `json:"fingerprint"`
	Severity    string `json:"severity"`
	Location    struct {
		Path  string `json:"path"`
		Lines struct {
			Begin int64 `json:"begin"`
		} `json:"lines"`
	} `json:"location"`
}

// gitlabSeverities are GitLab's severity levels in ascending order.
var gitlabSeverities = []string{"info", "minor", "major", "critical", "blocker"}

// gitlabSeverity returns one of gitlabSeverities.
func gitlabSeverity(severity lint.Severity, isUrgent bool) string {
	if isUrgent {
		return "blocker"
	}
	return [...]string{0: "info", lint.Note: "info", lint.Warning: "major", lint.Error: "critical"}[severity]
}

func gitlabIssues(_ Options, result *diagnosis.Result, notes []captureNote) (issues []gitlabIssue) {
	add := func(check, fingerprint, severity string, at text.Position, text string) {
		issue := gitlabIssue{
			Description: text,
			Check:       check,
			Fingerprint: fingerprintHash(result, fingerprint),
			Severity:    severity,
		}
		line, _ := reportedLine(result, at)
		issue.Location.Path = reportedPath(result, at.File)
		issue.Location.Lines.Begin = max(line, 1)
		issues = append(issues, issue)
	}
	for _, n := range notes {
		if n.severity > 0 {
			isUrgent := n.severity == lint.Error
			severity := gitlabSeverity(n.severity, isUrgent)
			add(string(n.kind), n.fingerprint, severity, n.pos, n.text)
		}
	}
	for _, problem := range result.Problems {
		severity := gitlabSeverity(problem.Severity, problem.Outage)
		for _, f := range problem.Causes {
			parts := []string{report.FindingParagraph(f) + archivePosSuffix(result, f)}
			parts = append(parts, report.EffectLines(problem)...)
			add(f.Rule, f.Fingerprint, severity, findingPos(result, f), strings.Join(parts, "; effect: "))
		}
	}
	return issues
}

func writeGitLab(w io.Writer, _ Options, issues []gitlabIssue, _ *report.Tally) error {
	slices.SortStableFunc(issues, func(a, b gitlabIssue) int {
		return slices.Index(gitlabSeverities, b.Severity) - slices.Index(gitlabSeverities, a.Severity)
	})
	return encodeJSONWithList(w, []any{}, "[", issues)
}
