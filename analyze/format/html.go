package format

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

var htmlFormat = Format{
	Name:          "html",
	Usage:         "a self-contained page with an interactive map of the cluster",
	needsHashes:   true,
	needsLayout:   true,
	escapesItself: true,
	makePrinter: func(w io.Writer, options Options) Printer {
		p := &htmlPrinter{w: w, rules: options.Rules, htmlDocument: htmlDocument{Tool: options.Tool}}
		return Printer{p.printResult, p.finish}
	},
	WriteAnswer: func(w io.Writer, options Options, a PrintableAnswer) error {
		p := a.toPage(options.Text)
		titles := append(p.headlines(), p.blocks[0].Body.String())
		return htmlDocument{Tool: options.Tool, Title: titles[0], Blocks: p.blocks}.write(w)
	},
}

var (
	//go:embed html/page.html
	htmlTemplateSource string
	//go:embed html/page.css
	htmlStyle string
	//go:embed html/page.js
	htmlScript string
)

var htmlTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{
		"colour": func(s lint.Severity) textStyle { return severityStyles[s] },
		"hash": func(text any) string {
			hash := sha256.Sum256(fmt.Append(nil, text))
			return "sha256-" + base64.StdEncoding.EncodeToString(hash[:])
		},
		"has":            slices.Contains[[]cluster.NodeID],
		"chart":          newTimelineChart,
		"sentence":       wording.Capitalize,
		"stateClass":     alertOf,
		"heading":        actions.Heading,
		"laterTitle":     laterTitle,
		"odd":            func(i int) bool { return i%2 == 1 },
		"percent":        func(at float64) string { return strconv.FormatFloat(at, 'f', 2, 64) + "%" },
		"add":            func(a, b int) int { return a + b },
		"position":       func(at text.Position) string { return formatPos(&at) },
		"severities":     func() []lint.Severity { return []lint.Severity{lint.Error, lint.Warning, lint.Note} },
		"splitCodeSpans": splitCodeSpans,
		"splitHeadline":  splitHeadline,
		"nodeset":        func(n lint.Nodeset) richText { return styledNodeset(n, hardSpace) },
		"evidence":       func(e lint.Evidence) string { return describeEvidence(e, " ") },
		"count":          wording.Count,
	}).Parse(htmlTemplateSource))
})

// splitCodeSpans splits rule documentation at backticks. Even elements are prose, with emphasis
// markers removed, and odd elements are code.
func splitCodeSpans(text string) []string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.ReplaceAll(parts[i], "*", "")
	}
	return parts
}

// An htmlDocument is the template data of a self-contained HTML page: the blocks of a PrintableAnswer, or
// the clusters of a report.
type htmlDocument struct {
	Tool     analyze.Tool
	Title    string
	Blocks   []*block
	Clusters []htmlArticle
}

func (htmlDocument) Style() template.CSS { return template.CSS(htmlStyle) } //nolint:gosec // part of the program
func (htmlDocument) Script() template.JS { return template.JS(htmlScript) } //nolint:gosec // part of the program

func (f htmlDocument) write(w io.Writer) error { return htmlTemplate().Execute(w, f) }

// An htmlPrinter writes a report as an HTML page with a cluster map, a timeline chart and
// collapsible problems.
type htmlPrinter struct {
	htmlDocument
	w     io.Writer
	rules []*lint.Rule
}

// An htmlArticle is the rendered HTML of one capture, with the fields needed to sort it and to link
// to it.
type htmlArticle struct {
	Name, Anchor, Verdict string
	Colour                textStyle
	StatusRank            int
	HTML                  template.HTML
}

// An htmlCluster is the template data of one capture.
type htmlCluster struct {
	htmlArticle
	Result                             *diagnosis.Result
	Subtitle, PlainText, FindingCounts string
	Headline                           richText

	StatusRows []statusRow
	Chart      *timelineChart
	Map        *htmlMap
	Problems   []htmlProblem
	// CaveatBlocks are always visible, and UndecidedBlocks are collapsed.
	CaveatBlocks, UndecidedBlocks []*block

	rules []*lint.Rule
}

// RemediationComesFirst reports whether the remediation steps precede the findings.
func (c *htmlCluster) RemediationComesFirst() bool { return isUrgent(c.Result) }

// FindRule returns the rule with the given id, or nil.
func (c *htmlCluster) FindRule(id string) *lint.Rule {
	if i := slices.IndexFunc(c.rules, func(r *lint.Rule) bool { return r.ID == id }); i >= 0 {
		return c.rules[i]
	}
	return nil
}

// An htmlProblem is the template data of one problem: its causes, its effects and their source
// excerpts.
type htmlProblem struct {
	*analyze.Problem
	Findings        []*lint.Finding
	Excerpts        map[*lint.Finding][]string
	OmittedFindings int // number of findings beyond maxHTMLFindingsPerProblem
	// Nodesets are the segments and logs whose nodesets are shown while the problem is collapsed.
	// OmittedNodesets is the number of the others.
	Nodesets        []lint.Evidence
	OmittedNodesets int
}

func (p *htmlPrinter) printResult(r *diagnosis.Result) error {
	r = sanitizedCopy(r)
	c := &htmlCluster{
		Result:     r,
		rules:      p.rules,
		Subtitle:   captureSummary(cmp.Or(r.ClusterName, r.Name), r),
		StatusRows: currentStatusRows(r.Health),
		Map:        newHTMLMap(r),
	}
	c.Name, c.Anchor = r.Name.String(), fmt.Sprintf("capture-%d", len(p.Clusters)+1)
	c.StatusRank = int(r.Verdict.Severity)
	c.Verdict, c.Colour = sentenceCase(r.Verdict.Label), verdictStyles[r.Verdict.Severity]
	c.Headline = joinSpans(colourLabel(c.Verdict, c.Colour), joinNonEmpty(" ", r.Verdict.AfterLabel(), r.Verdict.Caveats))
	for i := range c.StatusRows {
		// a single node has no redundancy by design, so do not warn about it
		if statusRank(r.Health) == 0 && r.Inventory.Nodes == 1 {
			c.StatusRows[i].Alert, c.StatusRows[i].Detail = "", ""
		}
	}
	text := &page{}
	text.addLine(c.Subtitle).noWrap = true
	text.addLegend(r.NodeNames, involvedNodes(&r.Result))
	text.addVerdict(r)
	text.addPlan(r)
	c.PlainText = string(renderText(text))
	if r.Timeline != nil {
		c.Chart = newTimelineChart(r.Timeline, r.Timeline.CondensedEvents(maxEventsShown))
	}
	var tally Tally
	tally.Add(&r.Result)
	for _, problem := range (TextOptions{}).visibleProblems(&r.Result) {
		c.Problems = append(c.Problems, newHTMLProblem(problem))
	}
	c.FindingCounts = tally.formatFindings(lint.Note).String()
	c.CaveatBlocks, c.UndecidedBlocks = caveatBlocks(r), undecidedBlocks(r)
	var b strings.Builder
	err := htmlTemplate().ExecuteTemplate(&b, "cluster", c)
	c.HTML = template.HTML(b.String()) //nolint:gosec // by a template
	p.Clusters = append(p.Clusters, c.htmlArticle)
	return err
}

// colourLabel colours a label in sentence case. The good news in "Available, 1 error" is not shown
// in the colour of the bad news.
func colourLabel(label string, colour textStyle) richText {
	const goodNews = "Available, "
	rest, hasGoodNews := strings.CutPrefix(label, goodNews)
	return joinSpans(textIf(hasGoodNews, goodNews), colour.span(rest))
}

// sentenceCase converts an upper-case label to sentence case. Node ids keep their case.
func sentenceCase(label string) string {
	words := strings.Fields(label)
	for i, word := range words {
		if !strings.ContainsFunc(word, unicode.IsDigit) {
			words[i] = strings.ToLower(word)
		}
	}
	return wording.Capitalize(strings.Join(words, " "))
}

// undecidedBlocks returns the blocks that list all undecided rules, and the command that captures
// the documents that they need.
func undecidedBlocks(r *diagnosis.Result) []*block {
	p := &page{TextOptions: TextOptions{ShowAll: true}}
	p.addUndecidedRules(&r.Result)
	var flags []string
	for _, absent := range missingDocuments(&r.Result) {
		flags = append(flags, captureFlags[documents.Kind(absent.document)])
	}
	if len(flags) > 0 {
		slices.Sort(flags)
		command := "restate-lint capture" + strings.Join(slices.Compact(flags), "") + " | sh > " + r.CaptureFile()
		p.addBlock(block{
			Kind: stepsBlock,
			Steps: []actions.Step{{
				Do:      message.New("Capture the cluster again to include the missing input."),
				Command: message.Verbatim(command),
			}},
		})
	}
	return p.blocks
}

// caveatBlocks returns the blocks that limit the verdict: crashed rules, unreadable documents, and
// missing evidence that could change the verdict.
func caveatBlocks(r *diagnosis.Result) []*block {
	p := &page{TextOptions: TextOptions{ShowAll: true}}
	p.addRuleCrashes(&r.Result)
	p.addUnreadableSummary(r)
	p.addUndecidedSummary(r)
	p.addGaps(slices.DeleteFunc(slices.Clone(r.Gaps), func(gap analyze.Gap) bool { return !isUnreadable(gap) }))
	return p.blocks
}

const maxHTMLFindingsPerProblem = 20

func newHTMLProblem(p *analyze.Problem) htmlProblem {
	h := htmlProblem{Problem: p, Findings: p.Findings(), Excerpts: make(map[*lint.Finding][]string)}
	withNodesets := slices.DeleteFunc(slices.Clone(h.Findings), func(f *lint.Finding) bool { return !hasNodeset(f) })
	for _, unit := range []lint.Unit{lint.SegmentUnit, lint.LogUnit} {
		rows, rest := new(nodesetLister).next(withNodesets, unit, lint.Note)
		shown := min(len(rows), maxNodesetsShown-len(h.Nodesets))
		h.Nodesets, h.OmittedNodesets = append(h.Nodesets, rows[:shown]...), h.OmittedNodesets+len(rows)-shown+rest.Len()
	}
	h.OmittedFindings = max(len(h.Findings)-maxHTMLFindingsPerProblem, 0)
	h.Findings = h.Findings[:len(h.Findings)-h.OmittedFindings]
	lines := sourceLines(h.Findings)
	for _, f := range h.Findings {
		if text, caret := cutExcerpt(lines[f.Pos]); strings.ContainsFunc(text, unicode.IsLetter) {
			before := terminalWidths.Truncate(text, caret, "")
			value := leadingValuePattern().FindString(text[len(before):])
			h.Excerpts[f] = []string{before, value, text[len(before)+len(value):]}
		}
	}
	return h
}

// leadingValuePattern matches the JSON value at the start of a string, which an excerpt highlights.
var leadingValuePattern = text.LazyRegexp(`^("[^"]*"|[^,\]}"]+)`)

func (p *htmlPrinter) finish(total *Tally) error {
	total = sanitizedCopy(total)
	notices := &page{}
	for _, f := range total.Failures {
		notices.addLine(boldRedStyle.span(f.Capture.String()+" could not be checked:"), " ", f.Reason)
	}
	for _, remark := range total.Remarks {
		notices.addLine(boldRedStyle.span(escape.Sanitize(remark.String())))
	}
	p.Blocks = notices.blocks
	slices.SortStableFunc(p.Clusters, func(a, b htmlArticle) int { return b.StatusRank - a.StatusRank })
	p.Title = wording.Count(total.Captures, "capture")
	if len(p.Clusters) == 1 {
		p.Title = p.Clusters[0].Verdict + " · " + p.Clusters[0].Name
	}
	return p.write(p.w)
}
