package format

import (
	"fmt"
	"math"
	"slices"

	"restate-lint/analyze/recovery"
	"restate-lint/internal/wording"
)

// RecoveryPlan formats a disaster recovery plan: the data directories, the data that each partition
// loses, and the steps.
func RecoveryPlan(r *recovery.Plan) Answer {
	return newAnswer(r, func(p *page, r *recovery.Plan) {
		p.addInventory(r.ClusterName, &r.Inventory)
		p.addParagraph(r.Headline.String())
		if len(r.DataDirs) > 1 {
			p.addBlankLine()
			addTable(p, []string{"DIRECTORY", "NODE", "RECORDS", "RAFT-TERM", "RAFT-INDEX", "STATUS"}, r.DataDirs,
				func(c *recovery.DataDir) []string {
					return []string{c.Path, c.Node.String(), fmt.Sprint(c.RecordCount), fmt.Sprint(c.Term),
						fmt.Sprint(c.Index), string(c.Use)}
				}, showAllHint)
		}
		if slices.ContainsFunc(r.Partitions, func(partition recovery.RecoverablePartition) bool { return partition.Truncated }) {
			p.addBlankLine()
			addTable(p, []string{"PARTITION", "RECOVERED-UP-TO", "DATA-LOST"}, r.Partitions,
				func(partition *recovery.RecoverablePartition) []string {
					lost, until := "only later writes, if any", "LSN "+fmt.Sprint(partition.RecoveredLSN)
					if !partition.RecoveryPoint().IsZero() {
						until = wording.DateTime(partition.RecoveryPoint())
					}
					switch {
					case partition.IsEmpty():
						lost, until = "all data", ""
					case partition.LostRecords > 0:
						lost = "at least " + wording.Count(int(min(partition.LostRecords, math.MaxInt32)), "record")
					case partition.Truncated:
						lost = "all later writes"
					}
					return []string{fmt.Sprint(partition.Partition), until, lost}
				}, showAllHint)
		}
		p.addStepsSection("Recovery steps", r.Steps)
		p.addGaps(r.Gaps)
	})
}

// RecoveryOutcome formats the result of verifying a completed disaster recovery.
func RecoveryOutcome(r *recovery.Verification) Answer {
	return newAnswer(r, func(p *page, r *recovery.Verification) {
		p.addInventory(r.ClusterName, &r.Inventory)
		p.addParagraph(r.Headline.String())
		var announcements []string
		for _, sentence := range r.UserNotices {
			announcements = append(announcements, sentence.String())
		}
		p.addListSection("Tell your users", announcements)
		p.addStepsSection("Remaining steps", r.Steps)
		p.addGaps(r.Gaps)
	})
}
