package format

import (
	"cmp"
	"slices"

	"restate-lint/analyze/remediation"
	"restate-lint/analyze/upgrade"
	"restate-lint/snapshots/wording"
)

// Upgrade is the verdict first, then what to do, then why. The report has to be located.
func Upgrade(r *upgrade.Report) Answer { return answer(r, (*page).upgrade) }

func (p *page) upgrade(r *upgrade.Report) {
	p.heading(3, goOrNot(r), " of cluster ", cmp.Or(r.ClusterName.String(), "of unknown name")).Main = true
	p.blank()
	p.fact(8, "running", wording.Joined(r.Running, "; "))
	p.fact(8, "way back", r.WayBack)
	p.reasons(r)
	if other := r.Instead; other != nil {
		p.title("The other way out: ", goOrNot(other))
		p.reasons(other)
	}
}

func goOrNot(r *upgrade.Report) words {
	colour, verdict := green, string(r.Verdict)
	if r.Verdict == upgrade.NoGo {
		colour = boldRed
	} else if len(r.Undecided) > 0 {
		verdict += ", as far as the capture shows"
	}
	what := ": upgrade to " + r.To.String()
	switch {
	case r.To.IsZero():
		what = ": rollback to " + r.RollbackTo.String()
	case !r.RollbackTo.IsZero():
		what += " with a way back to " + r.RollbackTo.String()
	}
	return phrase(colour.of(verdict), what)
}

func (p *page) reasons(r *upgrade.Report) {
	if len(r.Steps) == 0 && r.Verdict == upgrade.Go {
		p.paragraph("All nodes run ", cmp.Or(r.To, r.RollbackTo).String(), " already.")
	}
	p.steps("What to do", r.Steps)
	for _, item := range r.Blockers {
		item.Steps = nil // they are above
		p.upgradeItem(boldRed.of("blocker"), item)
	}
	for _, item := range r.Warnings {
		item.Steps = slices.DeleteFunc(slices.Clone(item.Steps), func(step remediation.Step) bool { return slices.ContainsFunc(r.Steps, step.Equal) })
		p.upgradeItem(boldMagenta.of("warning"), item)
	}
	for i, item := range r.Undecided {
		if i == 0 {
			p.title("Not checked")
		}
		p.item(2, 0, "", item.Message)
		p.labelled(4, "missing:", item.Missing)
	}
}

func (p *page) upgradeItem(word span, item upgrade.Item) {
	indent := len(word.Text) + 2
	p.blank()
	p.item(0, indent-1, word, item.Message)
	if item.Observed != "" {
		p.below(indent, item.Observed)
	}
	for i := range item.Locations {
		p.below(indent, "at ", placeText(&item.Locations[i])).whole = true
	}
	for _, step := range item.Steps {
		p.add(block{Kind: stepsBlock, indent: indent, Name: phrase(plain.ornament("-")), Steps: []remediation.Step{step}})
	}
	p.below(indent, code.of(item.Check), bracketed(item.Evidence))
}
