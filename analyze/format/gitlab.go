package format

import (
	"io"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
)

// gitlabFormat is a list of issues. GitLab compares it with that of the target branch, by fingerprint, and takes what
// is missing for fixed: what could not be decided is an issue as well, so that it does not just vanish. What a cause explains is no issue of its own.
var gitlabFormat = Format{Name: "gitlab", Usage: "GitLab's code quality report", print: gathered(gitlabIssues, writeGitLab)}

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

// gitlabSeverities are those that GitLab knows.
var gitlabSeverities = []string{"info", "minor", "major", "critical", "blocker"}

func gitlabIssues(_ Options, r *analyze.Result, notes []note) (issues []gitlabIssue) {
	add := func(check, fingerprint string, severity lint.Severity, urgent bool, at text.Position, text string) {
		issue := gitlabIssue{Description: text, Check: check, Fingerprint: fingerprintHash(r.Name, fingerprint), Severity: []string{"info", "info", "major", "critical"}[severity]}
		if urgent {
			issue.Severity = "blocker"
		}
		line, _ := lineOf(r, at)
		issue.Location.Path, issue.Location.Lines.Begin = filePath(r, at.File), max(line, 1)
		issues = append(issues, issue)
	}
	for _, n := range notes {
		if n.severity > 0 || n.check == undecidedCheck {
			add(string(n.check), n.fingerprint, n.severity, n.severity == lint.Error, text.Position{File: n.file}, n.text)
		}
	}
	for _, problem := range r.Problems() {
		for _, f := range problem.Causes {
			text := strings.Join(append([]string{f.Message + within(r, f)}, consequences(problem)...), "; causes: ")
			add(f.Rule, f.Fingerprint, problem.Severity, problem.Outage, placeOf(r, f), withStep(text, firstStep(f.Steps)))
		}
	}
	return issues
}

func writeGitLab(w io.Writer, _ Options, issues []gitlabIssue, _ *Tally) error {
	slices.SortStableFunc(issues, func(a, b gitlabIssue) int {
		return slices.Index(gitlabSeverities, b.Severity) - slices.Index(gitlabSeverities, a.Severity)
	})
	return EncodeJSON(w, issues)
}
