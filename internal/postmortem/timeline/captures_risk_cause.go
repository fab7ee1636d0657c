package timeline

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
)

// This file decides which errors are the cause of a risk to data, and for how long. An error that
// merely exists at the same time must not lend its beginning or its end to the risk.

// isCauseOfRisk reports whether o shows a risk to data that is due to its finding f. Either f
// reports the damage, or it is a finding about data that explains the damage, as an unusable
// snapshot explains a trim gap.
func (o *observation) isCauseOfRisk(f statediff.Record) bool {
	if !o.showsRisk() {
		return false
	}
	isDamageFromF := func(effect statediff.Record) bool {
		return slices.Contains(effect.Finding.CausedBy, f.Fingerprint) && o.reportsDamage(effect)
	}
	return o.reportsDamage(f) || o.state.IsAboutData(f.Rule) && slices.ContainsFunc(o.state.Findings, isDamageFromF)
}

// reportsDamage reports whether the finding f of o is about damage that endangers data. If f is
// about a node, some records must lack their copies on that node, be suspected to, or be unreadable
// without it. For example, a lost disk that held only trimmed records endangers nothing.
func (o *observation) reportsDamage(f statediff.Record) bool {
	model, ok := o.Model.(healthModel)
	if !ok || f.Subject.Node == nil || !f.CanPutDataAtRisk() {
		return f.CanPutDataAtRisk()
	}
	damaged := model.NodesWith(health.UnderReplicated, health.PossiblyWiped, health.ForeignDisks, health.RecordsUnreadable)
	return lists.HasSorted(damaged, *f.Subject.Node)
}

// followRiskOf decides whether the error p stands for a risk to data, and so has ImpactData.
// records are its findings in the observation now, which must already have prolonged p.
//
// The error stands for the risk only as long as the two have the same times. If the error existed
// without the risk before, followRisks tracks the risk instead. If the error outlasts the risk,
// the risk becomes an incident of its own, which ends now.
func (h *historian) followRiskOf(p *ErrorPeriod, now *observation, records []shownError) {
	isCause := slices.ContainsFunc(records, func(r shownError) bool { return now.isCauseOfRisk(r.Record) })
	isDataKnown := now.showsRisk() || now.state.HealthOf(statediff.DataFact).ShowsNoRisk()
	switch {
	case p.doubt != statediff.NoDoubt: // only a comparison shows the risk
	case isCause && (p.harmlessIn == nil || p.harmlessIn.showsLessThan(now)):
		p.Impact, p.harmfulIn, p.harmlessIn = ImpactData, now, nil
		p.RecordsLost = p.RecordsLost || now.hasLostRecords()
		p.isLoss = p.isLoss || intersects(p.partitions, now.partitionsWith(health.ReplicasParked))
	case isCause, !isDataKnown, !now.canEnd(): // now does not prove the error harmless
	case p.harmfulIn == nil:
		if p.harmlessIn == nil || !now.showsLessThan(p.harmlessIn) {
			p.harmlessIn = now
		}
	case p.standsAlone && p.SealedEmpty == 0 && !now.showsLessThan(p.harmfulIn):
		risk := p.newIncident()
		risk.last, risk.details, risk.resolution = p.harmfulIn, "", ""
		risk.resolve(now)
		h.captured.risks = append(h.captured.risks, risk)
		p.Impact, p.harmfulIn, p.harmlessIn = ImpactOther, nil, now
		p.RecordsLost, p.isLoss, p.effects = false, false, nil
	}
}
