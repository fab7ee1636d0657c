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

// Rules lists rules, and the thresholds of the profile that chooses them if it is not nil. Programs get the documentation as well.
func Rules(profile *analyze.Profile, list []*lint.Rule, total int) Answer {
	all := []ruleJSON{}
	for _, rule := range list {
		all = append(all, ruleJSON{rule.ID, rule.Severity, rule.Category, rule.Summary, append([]documents.Kind{}, rule.Requires...), rule.Since, rule.Options, rule.Doc})
	}
	value := struct {
		Profile *analyze.Profile `json:"profile,omitempty"`
		Rules   []ruleJSON       `json:"rules"`
	}{profile, all}
	return Answer{values: []any{value}, build: func(p *page) {
		if profile != nil {
			p.profile(cleaned(profile), len(list), total)
		}
		ids, severities := 0, 0
		for _, rule := range list {
			ids, severities = max(ids, len(rule.ID)+2), max(severities, len(rule.Severity.String())+1)
		}
		p.Width = ids + severities + 39 // 38 columns for the summary
		for _, rule := range list {
			p.item(0, ids+severities, phrase(padded(rule.ID, ids), severityStyles[rule.Severity].of(rule.Severity.String())), rule.Summary)
		}
	}}
}

// profile prints the thresholds of a profile that chooses so many rules.
func (p *page) profile(profile *analyze.Profile, chosen, total int) {
	p.say(bold.of(profile.Name), ": ", profile.Summary).whole = true
	p.blank()
	fact := func(name string, words ...string) { p.fact(len("require-complete "), name, strings.Join(words, ", ")) }
	fact("fail-on", profile.FailOn)
	fact("show", profile.Show)
	fact("require-complete", fmt.Sprint(profile.RequireComplete))
	fact("rules", profile.Rules...)
	fact("skip", profile.Skip...)
	fact("only what needs", wording.Joined(profile.Documents, ", "))
	fact("chooses", fmt.Sprintf("%d of %d rules", chosen, total))
	p.blank()
}

// Reference is the documentation of rules behind a title and a table of them. It is made for Markdown.
func Reference(all []*lint.Rule) Answer {
	return Answer{build: func(p *page) {
		table := "| rule | severity | found when |\n|---|---|---|"
		for _, rule := range all {
			table += fmt.Sprintf("\n| [`%s`](#%[1]s) | %v | %s |", rule.ID, rule.Severity, rule.Summary)
		}
		p.heading(1, "Rules")
		p.say("This is what ", code.of("restate-lint explain --all --format markdown"), " prints.")
		p.say(authored.of(table))
		Explain(all...).build(p)
	}}
}

// Explain is the whole documentation of rules.
func Explain(list ...*lint.Rule) Answer {
	return Answer{build: func(p *page) {
		p.Width = 80
		for i, rule := range list {
			if i > 0 {
				p.blank()
			}
			p.explain(rule)
		}
	}}
}

// explain prints the documentation of a rule, in the order in which somebody with a finding wants it.
func (p *page) explain(rule *lint.Rule) {
	list := func(items ...string) {
		p.blank()
		for _, item := range items {
			p.bullet(2, authored.of(item))
		}
	}
	prose := func(text string) {
		for paragraph := range strings.SplitSeq(text, "\n\n") {
			p.blank()
			p.below(2, authored.of(paragraph))
		}
	}
	p.heading(2, boldCode.of(rule.ID))
	prose(wording.Sentence(rule.Summary) + ".")
	about := []string{"severity: " + rule.Severity.String(), "category: " + string(rule.Category)}
	if len(rule.Requires) > 0 {
		about = append(about, "needs: "+wording.Joined(rule.Requires, ", "))
	}
	releases := "every release of Restate"
	if !rule.Since.IsZero() {
		releases = "Restate " + rule.Since.String() + " and later"
	}
	list(append(about, "applies to: "+releases)...)
	doc := &rule.Doc
	for _, section := range [][2]string{{"What it checks", doc.Checks}, {"Why it matters", doc.Why}, {"When it is harmless", doc.Legal}, {"What to do", doc.Fix}} {
		p.title(section[0])
		prose(section[1])
	}
	var options []string
	for _, o := range rule.Options {
		options = append(options, fmt.Sprintf("`%s`: %s Default: %d; from %d to %d.", o.Name, o.Doc, o.Default, o.Min, o.Max))
	}
	if len(options) > 0 {
		p.title("Options")
		list(options...)
	}
	p.title("Evidence")
	list(doc.Evidence...)
}
