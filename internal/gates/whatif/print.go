package whatif

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/wording"
)

// This file has the parts that several printers share.

const savingStepsTitle = "Before any change, protect the partitions against a crash"

// addPlanOrPointer adds the steps for the current state if ShowAll or IsWebPage is set. Otherwise it
// adds only the steps that protect the data of partitions against a crash (see planner.SavingSteps),
// and says where to find the others.
func addPlanOrPointer(p *page.Page, steps []actions.Step) {
	if p.ShowAll || p.IsWebPage {
		p.AddStepsSection("Remediation for the current state", steps)
	} else if len(steps) > 0 {
		p.AddLine(report.PlanPointer(p))
		p.AddStepsSection(savingStepsTitle, planner.SavingSteps(steps))
	}
}

// addRebuildOutlook states whether each partition could be rebuilt if all partition stores were
// lost: from a snapshot, from its log, or why not. If all partitions could be rebuilt, it says so
// only with ShowAll.
func addRebuildOutlook(p *page.Page, list []health.Bootstrap, now *health.Status) {
	var sources []string
	var impossible, unknown [][2]string
	for _, start := range list {
		partitions := wording.NounWithIDs("partition", start.Partitions)
		switch start.Source {
		case health.FromSnapshot:
			origin := wording.Plural(len(start.Partitions), " from its snapshot", " from their snapshots")
			sources = append(sources, partitions+origin)
		case health.FromLog:
			origin := wording.Plural(len(start.Partitions),
				" from its log (no snapshot yet)", " from their logs (no snapshots yet)")
			sources = append(sources, partitions+origin)
		case health.FromNothing:
			impossible = append(impossible, [2]string{partitions, start.Reason.String()})
		default:
			unknown = append(unknown, [2]string{partitions, start.Reason.String()})
		}
	}
	p.AddPairsSection("Partitions that could not be rebuilt if their partition stores were lost", impossible)
	if p.ShowAll && len(impossible)+len(unknown) == 0 && len(sources) > 0 {
		later := wording.If(now.Service == health.Outage, " once the outage is over")
		p.AddParagraph("If only the workers' partition stores were lost, every partition could be rebuilt" +
			later + ": " + wording.JoinAnd(sources) + ".")
	}
	p.AddPairsSection("Unknown whether these partitions could be rebuilt after losing their stores", unknown)
}
