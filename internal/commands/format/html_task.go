package format

import (
	"slices"
	"strings"

	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
)

// An htmlTask is the line at the top of a page that names the first thing to do, and links to it.
type htmlTask struct {
	Text, Anchor string
	IsStep       bool
	// Capture and its RestartBan are set only above the table of several captures.
	Capture, RestartBan string
}

// planTask returns the task for the first step of plan, which must not be empty. It only summarizes
// the step, because the instruction is not safe without its checks and warnings.
func planTask(plan page.Plan, anchor string) *htmlTask {
	step := plan[0].Goals[0].Steps[0]
	text := planner.SummaryOf(step) + "."
	switch effect := step.Interruption; {
	case step.Branch != "": // the condition can hold for one node, and not for another that the step starts
		text = "Find out whether " + strings.TrimPrefix(step.When.String(), "If ") + "."
	case effect.Quorum || len(effect.Partitions) > 0:
		text += " This causes downtime."
	case effect.Uncertain:
		text += " This may cause downtime."
	}
	return &htmlTask{Text: text, Anchor: anchor, IsStep: true}
}

// indexOfTask returns the index of the first block that tells the reader what to do now, or -1.
func indexOfTask(blocks []*page.Block) int {
	return slices.IndexFunc(blocks, func(b *page.Block) bool { return (b.Task != "" || b.Plan != nil) && !b.IsHypothetical })
}

// linkFirstTask sets d.First, the line that names the first thing to do, and places it after the
// opening paragraphs of the page. If an opening paragraph already says what to do, the page needs no
// such line. The exception is a paragraph that introduces a list: the line then goes above that
// paragraph, so that it does not separate the paragraph from its list.
func (d *htmlDocument) linkFirstTask() {
	task := indexOfTask(d.Blocks)
	top := slices.IndexFunc(d.Blocks, func(b *page.Block) bool {
		return !b.IsHeadline && b.Kind != page.ParagraphBlock && b.Kind != page.BlankBlock
	})
	isBlank := func(b *page.Block) bool { return b.Kind == page.BlankBlock }
	if 0 <= task && task < top && d.Blocks[top].Kind == page.ItemBlock && !slices.ContainsFunc(d.Blocks[task:top], isBlank) {
		top = task
	}
	if top < 0 || task < top {
		return
	}
	d.First = &htmlTask{Text: d.Blocks[task].Task, Anchor: "first"}
	if plan := d.Blocks[task].Plan; plan != nil {
		d.First = planTask(plan, "first")
	}
	d.Blocks, d.SkippedBlocks, d.TaskBlocks = d.Blocks[:top], d.Blocks[top:task], d.Blocks[task:]
}

// firstTask returns the first thing to do about the capture, or nil. A damaged export comes first, then
// urgent steps, the own fix of the worst problem, the steps that can wait, and missing exports.
func (c *htmlCluster) firstTask() *htmlTask {
	advice := indexOfTask(c.InputAdvice)
	switch {
	case c.Result.ExportMistakes != nil:
	case len(c.Result.Steps) == 0 && len(c.Problems) > 0 && c.Problems[0].OwnPlan != nil:
		c.Problems[0].OwnPlanAnchor = c.Anchor + "-fix"
		return planTask(c.Problems[0].OwnPlan, c.Anchor+"-fix")
	case c.Plan != nil:
		return planTask(c.Plan, c.Anchor+"-steps")
	case advice < 0:
		return nil
	}
	return &htmlTask{Text: c.InputAdvice[advice].Task, Anchor: c.Anchor + "-input"}
}

// fleetTask returns the task of the first of the articles, or nil. It skips the older captures of a
// dated series, whose problems may have been repaired since.
func fleetTask(articles []htmlArticle, runs []fleetRun) *htmlTask {
	isCurrent := make(map[string]bool)
	for _, run := range runs {
		isCurrent[run.last.anchor] = !run.isInSeries || run.isNewest
	}
	for _, a := range articles {
		if isCurrent[a.Anchor] && a.First != nil {
			return &htmlTask{a.First.Text, a.First.Anchor, a.First.IsStep, a.Name, a.RestartBan}
		}
	}
	return nil
}
