package golden

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// This file applies the redactions to the messages of a report. They are not stored, but they are in
// the output, which CI may publish.

// quotedValuePattern matches what may be a value within a message: a quotation, or a word.
var quotedValuePattern = text.LazyRegexp(`"[^"]*"|[^\s"(),;\x60]+`)

// inMessage returns message as it may be printed. An anchored pattern also matches a value in it.
func (r Redactions) inMessage(message string) string {
	if anchored := Redactions(lists.Filter(r, (*Redaction).isAnchored)); len(anchored) > 0 {
		message = quotedValuePattern().ReplaceAllStringFunc(message, func(word string) string {
			value := strings.Trim(word, `".:`)
			return strings.Replace(word, value, anchored.replace(value), 1)
		})
	}
	return r.replace(message)
}

// isAnchored reports whether any part of the pattern may be tied to the start or the end of a value.
func (r *Redaction) isAnchored() bool {
	return strings.ContainsAny(r.Match, "^$") || strings.Contains(r.Match, `\A`) || strings.Contains(r.Match, `\z`)
}

// inFinding returns a redacted copy of f with the given fingerprint.
func (r Redactions) inFinding(f *lint.Finding, fingerprint string) *lint.Finding {
	f = new(*f)
	f.Fingerprint, f.Evidence = fingerprint, slices.Clone(f.Evidence)
	f.Subject.NodeName = text.Untrusted(r.replace(string(f.Subject.NodeName)))
	for _, message := range []*string{&f.Title, &f.Observed, &f.Expected, &f.Why} {
		*message = r.inMessage(*message)
	}
	for i := range f.Evidence {
		f.Evidence[i].Message = r.inMessage(f.Evidence[i].Message)
	}
	return f
}

// InProblem returns p as it may be printed. It does not modify p.
func (r Redactions) InProblem(p *analyze.Problem) *analyze.Problem {
	if len(r) == 0 {
		return p
	}
	redact := func(f *lint.Finding) *lint.Finding {
		return r.inFinding(f, r.redactFingerprint(statediff.RecordOf(f), nil))
	}
	p = new(*p)
	p.Title, p.Causes = r.inMessage(p.Title), lists.Map(p.Causes, redact)
	p.Effects = lists.Map(p.Effects, func(g analyze.Group) analyze.Group {
		g.Title, g.Findings = r.inMessage(g.Title), lists.Map(g.Findings, redact)
		return g
	})
	return p
}

// InUnchecked returns u, which may be nil, as it may be printed. It does not modify u.
func (r Redactions) InUnchecked(u *analyze.Unchecked) *analyze.Unchecked {
	if u == nil || len(r) == 0 {
		return u
	}
	u = new(*u)
	u.Reason, u.Statements = r.inMessage(u.Reason), lists.Map(u.Statements, r.inMessage)
	u.Mistakes = reworded(u.Mistakes, func(g documents.Gap) string { return r.inMessage(g.Reason) })
	return u
}

// reworded returns a copy of mistakes in which each has the reason that the function returns.
func reworded(mistakes []documents.Gap, reason func(documents.Gap) string) []documents.Gap {
	mistakes = slices.Clone(mistakes)
	for i, g := range mistakes {
		mistakes[i].Reason, mistakes[i].Repeats = reason(g), reworded(g.Repeats, reason)
	}
	return mistakes
}
