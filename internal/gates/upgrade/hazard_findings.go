package upgrade

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// finding returns the finding for the hazard, which is reported under the given rule id. The
// finding lists what found has observed. Of several consecutive positions in one file, it keeps
// only the first.
func (h *hazard) finding(rule string, found detection) Finding {
	item := newFinding(rule, h.id, h.message)
	item.Observed = wording.JoinAnd(found.observed)
	item.Actions = h.plannedActions
	item.Source = h.evidence
	item.hazard = *h
	item.isOptional = h.isOptional
	item.isPrecaution = h.isPrecaution
	item.downtime = h.downtime
	isSameFile := func(x, y text.Position) bool { return x.File == y.File }
	files := slices.CompactFunc(slices.Clone(found.positions), isSameFile)
	for _, at := range files[:min(len(files), maxLocations)] {
		if item.Pos.File == "" {
			item.Pos = at
		} else if at.File != "" {
			item.Evidence = append(item.Evidence, lint.Evidence{Message: "also observed here", Pos: at})
		}
	}
	return item
}

// reportHazard adds the finding for h under the rule id check. If found has observations, the
// finding is a blocker or a warning, depending on h.isBlocker. If found has none because evidence
// is missing, the finding is undecided, provided that h has a question. Otherwise reportHazard adds
// nothing.
func (e *evaluator) reportHazard(h *hazard, check string, found detection) {
	item := h.finding(check, found)
	switch {
	case len(found.observed) > 0 && h.isBlocker:
		e.report.add(Blocker, item)
	case len(found.observed) > 0:
		e.report.add(Warning, item)
	case found.missing != "" && h.question != "":
		item.Title = h.question
		item.Why = h.message
		item.Actions = nil
		e.report.addUndecided(item, found.missing)
	}
}

// reportUnknown adds the finding for h with the class Unknown, under the rule id check. It adds
// nothing if found has no observations, or if the report already has such a finding for the same
// hazard and subject.
func (e *evaluator) reportUnknown(check string, found detection, h *hazard) {
	isSame := func(f Finding) bool { return f.Gate == h.id && f.hazard.subject == h.subject }
	if len(found.observed) > 0 && !slices.ContainsFunc(e.report.ofClass(Unknown), isSame) {
		e.report.add(Unknown, h.finding(check, found))
	}
}

// detectOrDeclared runs the hazard's detector, and adjusts the result by what the operator declared
// in Request.UsedFeatures. A declaration of the hazard's id counts as an observation. After a
// declaration of NoFeature, missing evidence no longer leaves the hazard undecided.
func (e *evaluator) detectOrDeclared(h *hazard) detection {
	found := h.detect(e.Capture)
	if e.declares(h.id) {
		found = found.withDeclaration(h.id)
	} else if e.declares(NoFeature) {
		found.missing = ""
	}
	return found
}

// runningReleases returns a detection that lists the running releases and their nodes.
func (e *evaluator) runningReleases() (found detection) {
	for _, run := range e.report.Running {
		found.add(text.Position{}, "%v", run)
	}
	if len(found.observed) == 0 {
		return observation("the cluster runs %v", e.from)
	}
	return found
}
