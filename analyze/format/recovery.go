package format

import (
	"fmt"
	"math"
	"slices"

	"restate-lint/analyze/recovery"
	"restate-lint/snapshots/wording"
)

// Recovery says how a cluster can be recovered.
func Recovery(r *recovery.Plan) Answer {
	return answer(r, func(p *page, r *recovery.Plan) {
		p.inventory(r.ClusterName, &r.Inventory)
		p.paragraph(r.Headline.String())
		if len(r.Copies) > 1 {
			p.blank()
			table(p, []string{"FOLDER", "NODE", "RECORDS", "METADATA-TERM", "LAST-WRITE", "IS"}, r.Copies, func(c *recovery.DataDir) []string {
				return []string{c.Folder, c.Node.String(), fmt.Sprint(c.Records), fmt.Sprint(c.Term), fmt.Sprint(c.Index), string(c.Use)}
			}, allShows)
		}
		if slices.ContainsFunc(r.Partitions, func(left recovery.RecoverablePartition) bool { return left.Cut }) {
			p.blank()
			table(p, []string{"PARTITION", "KEEPS-UNTIL", "LOSES"}, r.Partitions, func(left *recovery.RecoverablePartition) []string {
				gone, until := "only later writes", "LSN "+fmt.Sprint(left.Until)
				if !left.End().IsZero() {
					until = wording.Minute(left.End())
				}
				switch {
				case left.Empty():
					gone, until = "everything", ""
				case left.Gone > 0:
					gone = "at least " + wording.Count(int(min(left.Gone, math.MaxInt32)), "record")
				case left.Cut:
					gone = "what came later"
				}
				return []string{fmt.Sprint(left.Partition), until, gone}
			}, allShows)
		}
		p.steps("What to do", r.Steps)
		p.gaps(r.Gaps)
	})
}

// Recovered says what became of a recovery.
func Recovered(r *recovery.Outcome) Answer {
	return answer(r, func(p *page, r *recovery.Outcome) {
		p.inventory(r.ClusterName, &r.Inventory)
		p.paragraph(r.Headline.String())
		var tell []string
		for _, sentence := range r.Tell {
			tell = append(tell, sentence.String())
		}
		p.list("What to tell", tell)
		p.steps("What to do", r.Steps)
		p.gaps(r.Gaps)
	})
}
