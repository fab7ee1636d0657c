package diagnosis

import (
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var answerStyles = map[health.Answer]page.Style{
	health.Yes: page.Green, health.No: page.Red, health.Wait: page.Amber, health.Undecided: page.Amber,
}

// AddGateAnswer adds the first line of a gate: "YES: " or another answer, and the reason.
func AddGateAnswer(p *page.Page, answer health.Answer, reason string) {
	p.AddLine(answerStyles[answer].Span(strings.ToUpper(string(answer))), ": ", reason).IsHeadline = true
}

// AddGateFooter adds the unreadable input, the inventory with the time of the capture, and the
// names of the involved nodes. The answer of a gate holds only for that moment.
func AddGateFooter(p *page.Page, h *analyze.Header, gaps []analyze.ListedGap, involved []cluster.NodeID) {
	report.AddGaps(p, lists.Filter(gaps, func(gap analyze.ListedGap) bool {
		isNamedAsSkipped := gap.Cause == documents.Skipped && namesSkippedInput(p)
		return p.ShowAll || gap.IsUnreadable() || isNamedAsSkipped
	}))
	captured := wording.If(!h.CapturedAt.IsZero(), " · captured "+FormatGateTime(h.CapturedAt))
	p.AddParagraph(report.FormatInventory(h.ClusterName, &h.Inventory), captured).NoWrap = p.Width == 0
	report.AddNewerRelease(p, &h.Inventory)
	report.AddLegend(p, h.NodeNames, involved)
}

// FormatGateTime formats the time of a capture with seconds, or returns "" for the zero time.
func FormatGateTime(t time.Time) string {
	return wording.If(!t.IsZero(), t.UTC().Format("2 January 2006, 15:04:05 UTC"))
}
