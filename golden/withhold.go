package golden

import (
	"cmp"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
)

// This file prepares a comparison for a report that must not show any text of the capture. That is
// the case if Store.CheckRedactions doubts a redaction: if it is mistyped, nothing tells which text
// it should have hidden. Only what is known to consist of ids and fixed words is copied.

// WithholdNames removes all names, addresses and settings from c. Its state stays the same. The
// result must not be accepted.
func (c *Comparison) WithholdNames() {
	c.Difference, c.Prohibition = c.WithoutNames(), c.prohibitionByID
	c.WithholdReason()
	c.ToleratedErrors = lists.Map(c.ToleratedErrors, func(t ToleratedError) ToleratedError {
		t.Fingerprint, t.Title = anonymous(t.Fingerprint, t.Title)
		return t
	})
}

// AnonymousProblem returns p without any text of the capture, for a report that withholds names.
func AnonymousProblem(p *analyze.Problem) *analyze.Problem {
	f := anonymousFinding(statediff.RecordOf(p.Causes[0]))
	return &analyze.Problem{Title: f.Title, Causes: []*lint.Finding{f}, Severity: p.Severity, Outage: p.Outage}
}

// WithoutNames returns a copy of d, which may be nil, as Comparison.WithholdNames leaves it.
func (d *Difference) WithoutNames() *Difference {
	if d == nil {
		return nil
	}
	kept := &statediff.Difference{
		LogsVanished: d.LogsVanished, ReplacedNodes: d.ReplacedNodes, Rewind: d.Rewind, Events: []statediff.Event{},
		NoLongerCaptured: []string{}, RestoreWarning: d.RestoreWarning, Dir: d.Dir,
	}
	if kept.OlderDocuments = d.OlderDocuments; d.IsOtherCluster() {
		kept.IdentityWarning = "The capture is of another cluster than its golden file."
	}
	for _, e := range d.Events {
		if isMembership := e.Kind == analyze.NodeEntity && e.Fact == ""; isMembership || e.IsAboutHealth() {
			e.Entities = lists.Map(e.Entities, func(c *statediff.FactChange) *statediff.FactChange {
				return &statediff.FactChange{Entity: c.Entity, ID: c.ID, Before: c.Before, After: c.After}
			})
			kept.Events = append(kept.Events, e)
		}
	}
	for _, c := range d.Findings {
		f := anonymousFinding(c.Record)
		if c.Finding != nil {
			c.Finding = f
		}
		c.Fingerprint, c.Subject, c.NodeName = f.Fingerprint, f.Subject, ""
		kept.Findings = append(kept.Findings, c)
	}
	withheld := &Difference{Difference: kept, IsNewReport: d.IsNewReport, Outdated: d.Outdated, filteredOut: d.filteredOut}
	if d.HasChanges() {
		withheld.withheldSummary = d.Summary()
	}
	return withheld
}

const detailsWithheld = "details withheld"

// WithholdReason removes all text of the capture from the reason why it was not checked. Of its
// mistakes, only the positions remain. WithholdNames does this too.
func (c *Comparison) WithholdReason() {
	u := c.Unchecked
	if u == nil {
		return
	}
	kept := &analyze.Unchecked{Cause: u.Cause, Reason: string(u.Cause) + ", " + detailsWithheld, Advice: u.Advice}
	kept.Mistakes = reworded(u.Mistakes, func(g documents.Gap) string {
		return cmp.Or(wording.If(g.Mistake == documents.CutOff, "the file is cut off"), detailsWithheld)
	})
	if len(kept.Mistakes) > 0 {
		kept.Reason = kept.Mistakes[0].String()
	}
	c.Unchecked, c.Problem = kept, wording.If(c.Problem != "", "not checked: "+kept.Reason)
}

func anonymousFinding(r statediff.Record) *lint.Finding {
	f := &lint.Finding{Rule: r.Rule, Severity: r.Severity, Affected: r.Affected}
	f.Subject = lint.Subject{Node: r.Subject.Node, Log: r.Subject.Log, Partition: r.Subject.Partition}
	f.Fingerprint, f.Title = anonymous(r.Fingerprint, r.Title())
	if r.Finding != nil {
		f.Pos = r.Finding.Pos
	}
	if r.Suppressed {
		f.Suppressed = new(lint.Suppression)
	}
	return f
}

// anonymous returns a fingerprint and a title that have ids, but no other text of the capture.
func anonymous(fingerprint, title string) (anonymousFingerprint, anonymousTitle string) {
	rule, entity, _ := strings.Cut(fingerprint, "@")
	node := parseOutermostEntity(entity).Node
	if node == nil {
		return rule + "@cluster", detailsWithheld
	}
	if !lint.IsAbsentMemberRule(rule) {
		title = node.String() + ": " + detailsWithheld
	}
	return rule + "@node/" + node.String(), title
}
