package format

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
)

// This file puts the outcome of a run at the top of its page. The reader of a page sees no exit code,
// and may never scroll to the last line, where the text report has the outcome.

// outcomeHeading returns a line such as "Failed: the captures differ", or nil if o is a pass.
func outcomeHeading(o outcome.Outcome) page.RichText {
	p := new(page.Page)
	p.AddOutcome(o)
	heading, _ := takeOutcome(p.Blocks)
	return heading
}

// takeOutcome returns the outcome that blocks state as a heading, or nil, and the other blocks.
func takeOutcome(blocks []*page.Block) (heading page.RichText, others []*page.Block) {
	stated, others := lists.Split(blocks, func(b *page.Block) bool { return b.IsOutcome })
	if len(stated) > 0 {
		heading = slices.Clone(stated[0].Body)
		heading[0].Text = sentenceCase(heading[0].Text)
	}
	return heading, others
}

// isFailing reports whether a judges its input, and the input does not pass.
func isFailing(a page.Answer) bool { return a.Outcome.State != "" && a.Outcome.State != outcome.Passed }

// removeGreen changes the text of blocks and articles, so that no part of it looks like an all-clear.
// No other format shares that text, because page.Join copies its spans.
func removeGreen(blocks []*page.Block, articles ...htmlArticle) {
	var texts []page.RichText
	for _, b := range blocks {
		texts = append(texts, b.Label, b.Body)
	}
	for _, article := range articles {
		texts = append(texts, article.Headline, article.Lead)
	}
	for _, text := range texts {
		for i := range text {
			if text[i].Style == page.Green {
				text[i].Style = page.Plain
			}
		}
	}
}

// setHeadline sets the top of the article, and the caveats at its end. If the text report has to add
// the outcome to the given verdict, the outcome becomes the headline, and the verdict follows it.
func (c *htmlCluster) setHeadline(verdict page.RichText) {
	c.Headline, c.CaveatBlocks = takeOutcome(diagnosis.CaveatBlocks(c.Result))
	if c.Result.Outcome.Cause == outcome.Crashed { // only a notice among the caveats says so
		c.Headline = outcomeHeading(c.Result.Outcome)
	}
	c.Verdict = sentenceCase(c.Result.Verdict.Label)
	if c.Headline == nil {
		c.Headline = verdict
	} else {
		c.Verdict, c.Lead = c.Headline[0].Text, verdict
	}
}

// answerBlocks returns the blocks of p, the page of an answer with the outcome o, with that outcome
// at the top. Unless the run passes, only alarms remain headlines, and if the first headline is not
// an alarm, the outcome is the only one.
func answerBlocks(p *page.Page, o outcome.Outcome) []*page.Block {
	stated, blocks := takeOutcome(p.Blocks)
	if o.State == "" {
		return blocks
	}
	first := max(slices.IndexFunc(blocks, func(b *page.Block) bool { return b.IsHeadline }), 0)
	blocks[first].IsHeadline = true
	if o.State == outcome.Passed {
		return blocks
	}
	isAlarm := blocks[first].IsAlarm
	for _, b := range blocks {
		b.IsHeadline = b.IsHeadline && b.IsAlarm && isAlarm
	}
	if !isAlarm {
		heading := &page.Block{Kind: page.ParagraphBlock, Body: outcomeHeading(o.In(p.CaptureDir)), IsHeadline: true}
		return slices.Insert(blocks, 0, heading)
	}
	if stated != nil {
		return slices.Insert(blocks, first+1, &page.Block{Kind: page.ParagraphBlock, Body: stated})
	}
	return blocks
}
