package page

import (
	"bytes"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// RenderMarkdown renders a page as GitHub Flavored Markdown.
func RenderMarkdown(p *Page) []byte {
	var out bytes.Buffer
	inList := false
	for i, b := range p.Blocks {
		hasNoEvents := b.Kind == EventsBlock && len(b.Events.Rows()) == 0
		if b.Kind == BlankBlock || hasNoEvents {
			continue
		}
		item := b.Kind == ItemBlock || b.IsNested
		continuesList := item && inList
		if i > 0 && !continuesList {
			out.WriteByte('\n')
		}
		inList = item
		for _, line := range markdownBlock(b) {
			if b.IsNested && line != "" {
				line = "  " + line
			}
			out.WriteString(strings.ReplaceAll(line, HardSpace, " ") + "\n")
		}
	}
	return out.Bytes()
}

func markdownBlock(b *Block) (lines []string) {
	switch b.Kind {
	case HeadingBlock:
		return []string{strings.Repeat("#", b.Level) + " " + markdownInline(b.Body, "")}
	case TableBlock:
		return markdownTable(b.Header, b.Rows)
	case StatusBlock:
		rows := lists.Map(b.StatusRows, func(r StatusRow) []string { return []string{r.Name, r.State, r.Detail} })
		return markdownTable([]string{"", "", ""}, rows)
	case StepsBlock:
		for i, step := range b.Steps {
			lines = append(lines, markdownStep("- ", b.LabelOf(i), step)...)
		}
		return lines
	case CommandsBlock:
		return fencedCodeBlock(strings.Join(b.Commands, "\n"))
	case PlanBlock:
		return markdownPlan(b.Plan, b.IsNested)
	case EventsBlock:
		rows := lists.Map(b.Events.Rows(), func(e EventRow) []string { return []string{e.Time, e.Title, e.Effect} })
		return markdownTable([]string{b.Events.Day(), "", ""}, rows)
	}
	if b.Kind == ParagraphBlock && !b.IsNested {
		return []string{markdownInline(Join(b.Label, " ", b.Body), "**")}
	}
	if item := markdownInline(Join(Bold.Span(b.Label.String()), " ", b.Body), "**"); item != "" {
		return []string{"- " + item}
	}
	return nil // a lone dash would turn the previous line into a heading
}

// markdownInline renders rich text as one line of Markdown. Bold and coloured spans are enclosed in
// emphasisDelimiter.
func markdownInline(w RichText, emphasisDelimiter string) string {
	var line strings.Builder
	for _, s := range w.PortableSpans() {
		core := strings.TrimSpace(s.Text)
		shown := markdownProse(core)
		switch {
		case core == "", s.Style == Plain, s.Style == Faint:
		case s.Style == Code, s.Style == BoldCode:
			shown = markdownCode(core)
		case s.Style == RawMarkdown:
			shown = core
		default:
			shown = emphasisDelimiter + shown + emphasisDelimiter
		}
		// keeps the surrounding spaces outside the markup
		line.WriteString(strings.Replace(s.Text, core, shown, 1))
	}
	return strings.TrimSpace(line.String())
}

// markdownProse escapes a line of text for Markdown, like escapeMarkdown, but renders the parts
// between backticks as code. Only restate-lint's own wording can contain backticks, because
// text.Untrusted escapes those in captured text.
func markdownProse(text string) (line string) {
	parts := strings.Split(strings.TrimSpace(text), "`")
	if len(parts)%2 == 0 || strings.Contains(text, "``") {
		return escapeMarkdown(text)
	}
	for i, part := range parts {
		switch {
		case i%2 == 0:
			line += strings.Replace(part, strings.TrimSpace(part), escapeMarkdown(part), 1)
		case strings.TrimSpace(part) == "": // if an empty span were dropped, the text around it could form a link
			return escapeMarkdown(text)
		default:
			line += markdownCode(part)
		}
	}
	return line
}

// markdownTable renders a table in Markdown. It drops the last column if that column is empty in
// the header and in all rows.
func markdownTable(head []string, rows [][]string) (lines []string) {
	all, width := append([][]string{head}, rows...), len(head)
	if width > 1 && lists.All(all, func(cells []string) bool { return cells[width-1] == "" }) {
		width--
	}
	for _, cells := range all {
		line := "|"
		for _, cell := range cells[:width] {
			line += " " + escapeMarkdown(cell) + " |"
		}
		lines = append(lines, line)
	}
	return slices.Insert(lines, 1, strings.Repeat("|---", width)+"|")
}

// markdownPlan renders a remediation plan in Markdown. Each goal becomes a bold line above its
// steps, and each branch a block quote. isNested is true if the plan is part of a list item.
func markdownPlan(plan Plan, isNested bool) (lines []string) {
	for _, part := range plan {
		body := markdownGoals(part)
		if shared := part.Precondition; len(shared.Checks) > 0 {
			lines = append(lines, "", "**"+shared.Label+"**", "")
			lines = append(lines, markdownInstructions("- ", shared.Checks)...)
		}
		if part.Choice != "" {
			lines = append(lines, "", "**"+escapeMarkdown(part.Choice)+"**")
			for i := 1; i < len(body); i++ {
				body[i] = strings.TrimRight("> "+body[i], " ")
			}
		}
		lines = append(lines, body...)
	}
	if isNested || len(lines) == 0 { // keep the empty line: only a list that begins with 1 can interrupt a paragraph
		return lines
	}
	return lines[1:]
}

// markdownGoals renders one part of a plan in Markdown: each group of steps below its bold heading,
// and then part.Remark. An empty line precedes each paragraph.
func markdownGoals(part PlanPart) (lines []string) {
	for _, goal := range part.Goals {
		if goal.Title != "" {
			lines = append(lines, "", "**"+escapeMarkdown(goal.Title)+"**")
		}
		lines = append(lines, "")
		for _, step := range goal.Steps {
			lines = append(lines, markdownStep(stepMark(step), "", step)...)
		}
	}
	if part.Remark != "" {
		lines = append(lines, "", markdownProse(part.Remark))
	}
	return lines
}

// markdownStep renders a remediation step as a list item, with a paragraph for each part of the
// step. The preconditions come before the instruction, and the warning before the command. The
// argument mark is the list marker, such as "1. ". instructionLabel is put before the instruction,
// and may be empty.
func markdownStep(mark, instructionLabel string, source actions.Step) (lines []string) {
	step := source.Text()
	step.Do = wording.JoinNonEmpty(" ", instructionLabel, step.Do)
	add := func(text string, part ...string) {
		if strings.TrimSpace(text) == "" {
			return
		}
		if len(lines) > 0 {
			lines = append(lines, "")
		}
		for _, line := range part {
			lines = append(lines, mark+line)
			mark = strings.Repeat(" ", len(mark))
		}
	}
	checks := source.Preconditions.Prose()
	add(checks, "**"+source.PreconditionLabel()+"**")
	add(checks, markdownInstructions("- ", source.Preconditions)...)
	add(step.Do, markdownProse(step.Do))
	add(step.Reason, "Why: "+markdownProse(step.Reason))
	add(step.Warning, "**Warning:** "+markdownProse(step.Warning))
	round := source.Round.Title.String()
	add(round, markdownProse(round))
	add(round, markdownInstructions("1. ", source.Round.Items)...)
	add(step.Command, "Run:")
	add(step.Command, fencedCodeBlock(step.Command)...)
	add(step.Verification, "Verify: "+markdownProse(step.Verification))
	add(step.Then, "Then: "+markdownProse(step.Then))
	return lines
}

// markdownInstructions renders instructions as a Markdown list. The argument mark is the marker of
// each item, such as "- ".
func markdownInstructions(mark string, list actions.Instructions) (lines []string) {
	for _, item := range list {
		var rest []string
		if item.Command != nil {
			rest = fencedCodeBlock(item.Command.String())
		}
		if item.Outcome != nil {
			rest = append(rest, markdownProse(item.Outcome.String()))
		}
		lines = append(lines, mark+markdownProse(item.Text.String()))
		for _, line := range rest {
			lines = append(lines, blankPrefix(mark)+line)
		}
	}
	return lines
}

// fencedCodeBlock returns the lines of a code block for command. The fence is longer than any run
// of backticks in the command.
func fencedCodeBlock(command string) []string {
	fence := "```"
	for strings.Contains(command, fence) {
		fence += "`"
	}
	return []string{fence + "sh", command, fence}
}

// markdownSpecialPattern matches text that Markdown interprets: user and issue mentions, list and
// heading markers at the start of a line, links, and inline markup. It also matches an underscore
// within a word, as in nodes_config, so that escapeMarkdown can skip it.
var markdownSpecialPattern = text.LazyRegexp(`[@#!]*@[@#!]*|[#!]+[0-9]` + // mentions
	`|^(?:[-+=]|[0-9]+[.)]|[#!]+)` + // markers
	`|://|(?i:www)\.` + // links
	`|[0-9A-Za-z]_[0-9A-Za-z]` +
	"|[\\\\`*_\\[\\]<>|~$&]")

// escapeMarkdown escapes one line of text so that it renders literally in a paragraph, list or
// table cell: without markup, HTML, links, or mentions of users and issues.
func escapeMarkdown(text string) string {
	return markdownSpecialPattern().ReplaceAllStringFunc(strings.TrimSpace(text), func(found string) string {
		head, last := found[:len(found)-1], found[len(found)-1:]
		switch {
		case strings.Contains(found, "@"): // a user, as in "@ann". Mentions are not resolved in code spans
			return "`" + found + "`"
		case strings.HasSuffix(head, "_"): // an underscore within a word, as in "s_c", is not markup
			return found
		case "0" <= last && last <= "9": // an issue or a merge request, as in "#1" or "!1"
			return "`" + head + "`" + last
		case found == "://": // a link
			return `\://`
		}
		return head + `\` + last // any other markup ends in its special character: "*", "1." or "www."
	})
}

// markdownCode returns text as an inline code span, or as escaped plain text if no such span exists.
// The result is not safe in a table cell, where "|" ends the span.
func markdownCode(text string) string {
	if strings.TrimSpace(text) == "" || strings.ContainsAny(text, "`\\") {
		return escapeMarkdown(text) // a code span cannot contain escapes
	}
	return "`" + text + "`"
}
