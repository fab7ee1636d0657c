package format

import (
	"bytes"
	"cmp"
	"compress/gzip"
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
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

var htmlFormat = Format{
	Name:  "html",
	Usage: "a page to look at and to send: the whole cluster, and what stops if nodes fail",
	whole: true,
	exact: true,
	print: func(w io.Writer, options Options) Printer {
		p := &htmlPrinter{w: w, rules: options.Rules, htmlFrame: htmlFrame{Tool: options.Tool}}
		p.json = printJSON(&p.report, options)
		return Printer{p.result, p.end}
	},
	Answer: func(w io.Writer, options Options, a Answer) error {
		p := a.page(options.Text)
		titles := append(p.gist(), p.blocks[0].Words.String())
		return htmlFrame{Tool: options.Tool, Title: titles[0], Blocks: p.blocks}.write(w)
	},
}

var (
	//go:embed html/page.html
	htmlPage string
	//go:embed html/page.css
	htmlStyle string
	//go:embed html/page.js
	htmlScript string
)

var htmlTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{
		"colour": func(s lint.Severity) style { return severityStyles[s] },
		"hash": func(text any) string {
			hash := sha256.Sum256(fmt.Append(nil, text))
			return "sha256-" + base64.StdEncoding.EncodeToString(hash[:])
		},
		"byRule":     byRule,
		"together":   together,
		"has":        slices.Contains[[]cluster.NodeID],
		"band":       bandOf,
		"sentence":   wording.Sentence,
		"mark":       markOf,
		"odd":        func(i int) bool { return i%2 == 1 },
		"percent":    func(at float64) string { return strconv.FormatFloat(at, 'f', 2, 64) + "%" },
		"add":        func(a, b int) int { return a + b },
		"place":      func(f *lint.Finding) string { return placeText(&f.At) },
		"severities": func() []lint.Severity { return []lint.Severity{lint.Error, lint.Warning, lint.Note} },
		"ticks":      ticks,
	}).Parse(htmlPage))
})

// ticks are the parts of a documentation: text and code by turns.
func ticks(text string) []string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.ReplaceAll(parts[i], "*", "")
	}
	return parts
}

// An htmlFrame is a page that needs nothing else: the blocks of an answer, or the clusters of a report.
type htmlFrame struct {
	Tool     analyze.Tool
	Title    string
	Blocks   []*block
	Clusters []htmlArticle
	Report   string // packed, for ReadReport
}

func (htmlFrame) Style() template.CSS { return template.CSS(htmlStyle) } //nolint:gosec // part of the program
func (htmlFrame) Script() template.JS { return template.JS(htmlScript) } //nolint:gosec // part of the program

func (f htmlFrame) write(w io.Writer) error { return htmlTemplate().Execute(w, f) }

// An htmlPrinter writes a report with what only a browser can show: a map, a picture of what happened, and problems that unfold.
type htmlPrinter struct {
	htmlFrame
	w      io.Writer
	rules  []*lint.Rule
	json   Printer
	report bytes.Buffer
}

// An htmlArticle is what remains of a result once it is written.
type htmlArticle struct {
	Name, Anchor, Verdict string
	Colour                style
	Badness               int
	Article               template.HTML
}

type htmlCluster struct {
	htmlArticle
	Result                       *analyze.Result
	About, Headline, Text, Found string

	Facts    []fact
	Band     *band
	Map      *htmlMap
	Problems []htmlProblem
	Missing  []*block

	rules []*lint.Rule
}

// Find returns the rule with the given id, or nil.
func (c *htmlCluster) Find(id string) *lint.Rule {
	if i := slices.IndexFunc(c.rules, func(r *lint.Rule) bool { return r.ID == id }); i >= 0 {
		return c.rules[i]
	}
	return nil
}

// An htmlProblem is a cause with what it explains.
type htmlProblem struct {
	*analyze.Problem
	Findings []*lint.Finding
	Excerpts map[*lint.Finding][]string
	Left     int // findings that are not listed
}

func (p *htmlPrinter) result(r *analyze.Result) error {
	if err := p.json.Result(r); err != nil {
		return err
	}
	r = cleaned(r)
	c := &htmlCluster{Result: r, rules: p.rules, About: subjectText(cmp.Or(r.ClusterName, r.Name), r), Headline: after(r.Condition), Facts: factsNow(r.Condition), Map: mapOf(r)}
	c.Name, c.Anchor = r.Name.String(), fmt.Sprintf("capture-%d", len(p.Clusters)+1)
	c.Badness = badness(r.Condition)
	c.Verdict, c.Colour = wording.Sentence(spelled(r.Condition, strings.ToLower)), badnessStyles[c.Badness]
	for i := range c.Facts {
		if c.Badness == 0 && r.Inventory.Nodes == 1 { // everybody knows that it has no reserve
			c.Facts[i].Worst, c.Facts[i].Detail = "", ""
		}
	}
	text := &page{}
	text.say(c.About).whole = true
	text.condition(r.Condition)
	c.Text = string(asText(text))
	if r.Timeline != nil {
		c.Band = bandOf(r.Timeline, r.Timeline.Told(eventsShown))
	}
	var tally Tally
	tally.Add(r)
	var found [lint.Error + 1]int
	for _, problem := range (Text{}).problems(r) {
		c.Problems = append(c.Problems, newHTMLProblem(problem))
		found[problem.Severity]++
	}
	tally.Summary = analyze.Summary{Error: found[lint.Error], Warning: found[lint.Warning], Note: found[lint.Note], Suppressed: tally.Suppressed}
	c.Found = tally.found(lint.Note).String()
	c.Missing = missingIn(r)
	var b strings.Builder
	err := htmlTemplate().ExecuteTemplate(&b, "cluster", c)
	c.Article = template.HTML(b.String()) //nolint:gosec // by a template
	p.Clusters = append(p.Clusters, c.htmlArticle)
	return err
}

// missingIn says what was not checked, and how to capture it.
func missingIn(r *analyze.Result) []*block {
	p := &page{Text: Text{All: true}}
	p.notChecked(r)
	var flags []string
	for _, lacking := range undecided(r) {
		flags = append(flags, captureFlags[documents.Kind(lacking.document)])
	}
	if len(flags) > 0 {
		slices.Sort(flags)
		command := "restate-lint capture" + strings.Join(slices.Compact(flags), "") + " | sh > capture.tar"
		p.add(block{Kind: stepsBlock, Steps: []remediation.Step{{Do: message.New("A new capture has them:"), Command: message.Verbatim(command)}}})
	}
	p.crashes(r)
	p.unread(r)
	p.gaps(slices.DeleteFunc(slices.Clone(r.Gaps), func(gap analyze.Gap) bool { return !unreadable(gap) }))
	return p.blocks
}

const findingsOfProblem = 20

func newHTMLProblem(p *analyze.Problem) htmlProblem {
	h := htmlProblem{Problem: p, Findings: p.Findings(), Excerpts: make(map[*lint.Finding][]string)}
	h.Left = max(len(h.Findings)-findingsOfProblem, 0)
	h.Findings = h.Findings[:len(h.Findings)-h.Left]
	lines := linesOf(h.Findings)
	for _, f := range h.Findings {
		if text, caret := excerpt(lines[f.At]); strings.ContainsFunc(text, unicode.IsLetter) {
			before := terminal.Truncate(text, caret, "")
			value := excerptValue().FindString(text[len(before):])
			h.Excerpts[f] = []string{before, value, text[len(before)+len(value):]}
		}
	}
	return h
}

// excerptValue is the value at the start of an excerpt.
var excerptValue = text.LazyRegexp(`^("[^"]*"|[^,\]}"]+)`)

func (p *htmlPrinter) end(total *Tally) error {
	if err := p.json.End(total); err != nil {
		return err
	}
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, _ = packer.Write(p.report.Bytes()) // a buffer takes everything
	_ = packer.Close()
	p.Report = base64.URLEncoding.EncodeToString(packed.Bytes())
	total = cleaned(total)
	notices := &page{}
	for _, f := range total.Failures {
		notices.say(boldRed.of(f.Capture.String()+" could not be checked:"), " ", f.Reason)
	}
	for _, remark := range total.Remarks {
		notices.say(boldRed.of(Clean(remark.String())))
	}
	p.Blocks = notices.blocks
	slices.SortStableFunc(p.Clusters, func(a, b htmlArticle) int { return b.Badness - a.Badness })
	p.Title = wording.Count(total.Captures, "capture")
	if len(p.Clusters) == 1 {
		p.Title = p.Clusters[0].Verdict + ". " + p.Clusters[0].Name
	}
	return p.write(p.w)
}
