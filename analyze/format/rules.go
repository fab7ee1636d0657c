package format

import (
	"fmt"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

type ruleJSON struct {
	ID       string           `json:"id"`
	Severity lint.Severity    `json:"severity"`
	Category lint.Category    `json:"category"`
	Summary  string           `json:"summary"`
	Needs    []documents.Kind `json:"needs"`
	Since    cluster.Release  `json:"since,omitzero"`
	Options  []lint.Option    `json:"options,omitempty"`
	Doc      lint.Doc         `json:"doc"`
}

// Rules formats a list of rules. If profile is not nil, its settings come first, with how many of
// the total rules it selects. The JSON form includes each rule's documentation.
func Rules(profile *analyze.Profile, list []*lint.Rule, total int) Answer {
	all := []ruleJSON{}
	for _, rule := range list {
		all = append(all, ruleJSON{rule.ID, rule.Severity, rule.Category, rule.Summary,
			append([]documents.Kind{}, rule.Requires...), rule.Since, rule.Options, rule.Doc})
	}
	value := struct {
		Profile *analyze.Profile `json:"profile,omitempty"`
		Rules   []ruleJSON       `json:"rules"`
	}{profile, all}
	return Answer{jsonValues: []any{value}, buildPage: func(p *page) {
		if profile != nil {
			p.addProfile(sanitizedCopy(profile), len(list), total)
		}
		ids, severities := 0, 0
		for _, rule := range list {
			ids, severities = max(ids, len(rule.ID)+2), max(severities, len(rule.Severity.String())+1)
		}
		p.Width = ids + severities + 39 // leaves 38 columns for the summary
		for _, rule := range list {
			p.addItem(0, ids+severities,
				joinSpans(padRight(rule.ID, ids), severityStyles[rule.Severity].span(rule.Severity.String())), rule.Summary)
		}
	}}
}

// addProfile adds the settings of a profile that selects chosen of total rules.
func (p *page) addProfile(profile *analyze.Profile, chosen, total int) {
	p.addLine(boldStyle.span(profile.Name), ": ", profile.Summary).noWrap = true
	p.addBlankLine()
	addField := func(name string, words ...string) {
		p.addField(len("require-complete "), name, strings.Join(words, ", "))
	}
	addField("fail-on", profile.FailOn)
	addField("show", profile.Show)
	addField("require-complete", fmt.Sprint(profile.RequireComplete))
	addField("rules", profile.Rules...)
	addField("skip", profile.Skip...)
	addField("only what needs", wording.Join(profile.Documents, ", "))
	addField("chooses", fmt.Sprintf("%d of %d rules", chosen, total))
	p.addBlankLine()
}

// RuleReference formats a table of the rules followed by their documentation. It is meant for the
// Markdown format.
func RuleReference(all []*lint.Rule) Answer {
	return Answer{buildPage: func(p *page) {
		table := "| rule | severity | found when |\n|---|---|---|"
		for _, rule := range all {
			table += fmt.Sprintf("\n| [`%s`](#%[1]s) | %v | %s |", rule.ID, rule.Severity, rule.Summary)
		}
		p.addHeading(1, "Rules")
		p.addLine("This is what ", codeStyle.span("restate-lint explain --all --format markdown"), " prints.")
		p.addLine(rawMarkdownStyle.span(table))
		Explain(all...).buildPage(p)
	}}
}

// Explain formats the full documentation of the given rules.
func Explain(list ...*lint.Rule) Answer {
	return Answer{buildPage: func(p *page) {
		p.Width = 80
		for i, rule := range list {
			if i > 0 {
				p.addBlankLine()
			}
			p.addRuleDoc(rule)
		}
	}}
}

// addRuleDoc adds the documentation of a rule: summary, checks, impact, harmless cases,
// remediation, options and evidence.
func (p *page) addRuleDoc(rule *lint.Rule) {
	list := func(items ...string) {
		p.addBlankLine()
		for _, item := range items {
			p.addBullet(2, rawMarkdownStyle.span(item))
		}
	}
	prose := func(text string) {
		for paragraph := range strings.SplitSeq(text, "\n\n") {
			p.addBlankLine()
			p.addIndented(2, rawMarkdownStyle.span(paragraph))
		}
	}
	p.addHeading(2, boldCodeStyle.span(rule.ID))
	prose(wording.Capitalize(rule.Summary) + ".")
	about := []string{"severity: " + rule.Severity.String(), "category: " + string(rule.Category)}
	if len(rule.Requires) > 0 {
		about = append(about, "needs: "+wording.Join(rule.Requires, ", "))
	}
	releases := "every release of Restate"
	if !rule.Since.IsZero() {
		releases = "Restate " + rule.Since.String() + " and later"
	}
	list(append(about, "applies to: "+releases)...)
	doc := &rule.Doc
	for _, section := range [][2]string{{"What it checks", doc.Checks}, {"Why it matters", doc.Why},
		{"When it is harmless", doc.WhenHarmless}, {"What to do", doc.Fix}} {
		p.addSection(section[0])
		prose(section[1])
	}
	var options []string
	for _, o := range rule.Options {
		options = append(options, fmt.Sprintf("`%s`: %s Default: %d; from %d to %d.", o.Name, o.Doc, o.Default, o.Min, o.Max))
	}
	if len(options) > 0 {
		p.addSection("Options")
		list(options...)
	}
	p.addSection("Evidence")
	list(doc.Evidence...)
}
