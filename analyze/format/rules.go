package format

import (
	"bytes"
	"fmt"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// RuleTable lists rules with their severities, and what each finds.
func RuleTable(w *bytes.Buffer, palette Palette, list []*rules.Rule) {
	var rows [][]string
	for _, rule := range list {
		id, severity := rule.ID, palette.paint(severityStyles[rule.Severity], rule.Severity.String())
		for _, line := range wrap(rule.Summary, 38) {
			rows = append(rows, []string{id, severity, line})
			id, severity = "", ""
		}
	}
	fmt.Fprintln(w, strings.Join(Align(rows), "\n"))
}

type ruleJSON struct {
	ID       string           `json:"id"`
	Severity rules.Severity   `json:"severity"`
	Category rules.Category   `json:"category"`
	Summary  string           `json:"summary"`
	Needs    []snapshots.Kind `json:"needs"`
	Since    cluster.Release  `json:"since,omitzero"`
	Options  []rules.Option   `json:"options,omitempty"`
	Doc      rules.Doc        `json:"doc"`
}

// RulesJSON writes rules with their documentation, and the profile that chooses them if it is not nil.
func RulesJSON(w *bytes.Buffer, profile *analyze.Profile, list []*rules.Rule) error {
	all := make([]ruleJSON, len(list))
	for i, rule := range list {
		all[i] = ruleJSON{rule.ID, rule.Severity, rule.Category, rule.Summary, append([]snapshots.Kind{}, rule.Needs...), rule.Since, rule.Options, rule.Doc}
	}
	return EncodeJSON(w, struct {
		Profile *analyze.Profile `json:"profile,omitempty"`
		Rules   []ruleJSON       `json:"rules"`
	}{profile, all})
}

// ProfileTable prints the thresholds of a profile that chooses so many rules.
func ProfileTable(w *bytes.Buffer, palette Palette, profile *analyze.Profile, chosen int) {
	fmt.Fprintf(w, "%s: %s\n\n", palette.paint(bold, profile.Name), profile.Summary)
	rows := [][]string{{"fail-on", profile.FailOn}, {"show", profile.Show}, {"require-complete", fmt.Sprint(profile.RequireComplete)}}
	add := func(name string, words []string) {
		if len(words) > 0 {
			rows = append(rows, []string{name, strings.Join(words, ", ")})
		}
	}
	add("rules", profile.Rules)
	add("skip", profile.Skip)
	add("only what needs", kindNames(profile.Documents))
	add("chooses", []string{fmt.Sprintf("%d of %d rules", chosen, len(rules.All()))})
	fmt.Fprintf(w, "  %s\n\n", strings.Join(Align(rows), "\n  "))
}

func kindNames(kinds []snapshots.Kind) (names []string) {
	for _, kind := range kinds {
		names = append(names, string(kind))
	}
	return names
}

// ReferenceMarkdown prints the beginning of the rule reference: a title and a table of the rules that follow.
func ReferenceMarkdown(w *bytes.Buffer, all []*rules.Rule) {
	fmt.Fprintf(w, "# Rules\n\nThis is what `restate-lint explain --all --format markdown` prints.\n\n| rule | severity | found when |\n|---|---|---|\n")
	for _, rule := range all {
		fmt.Fprintf(w, "| [`%s`](#%[1]s) | %v | %s |\n", rule.ID, rule.Severity, rule.Summary)
	}
	fmt.Fprintln(w)
}

// ExplainMarkdown prints the whole documentation of a rule as Markdown.
func ExplainMarkdown(w *bytes.Buffer, _ Palette, rule *rules.Rule) {
	w.Write(asMarkdown(explained(Text{}, rule)))
}

// ExplainText prints the same for a terminal.
func ExplainText(w *bytes.Buffer, palette Palette, rule *rules.Rule) {
	w.Write(asText(explained(Text{Palette: palette, Width: 80}, rule)))
}

// explained is the documentation of a rule, in the order in which somebody with a finding wants it.
func explained(t Text, rule *rules.Rule) *page {
	p := &page{Text: t}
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
	if len(rule.Needs) > 0 {
		about = append(about, "needs: "+strings.Join(kindNames(rule.Needs), ", "))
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
	return p
}
