package config

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"text/template"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/rules"
	"restate-lint/snapshots/text"
)

// An Effective configuration applies to some captures. Each part says where it comes from.
type Effective struct {
	// File is the name of the file; empty for none. Origin says why it is this one.
	File         string             `json:"file"`
	Origin       string             `json:"origin"`
	Captures     []string           `json:"snapshots"`
	Parts        []Part             `json:"parts"`
	Suppressions []ShownSuppression `json:"suppressions"`
}

// A Part is one thing that holds.
type Part struct {
	// Rule is the rule that the part is about; empty for none.
	Rule string `json:"rule,omitempty"`
	// Name is "profile", "rules", a threshold such as "fail-on", "severity", or the name of an option.
	Name  string `json:"name"`
	Value string `json:"value"`
	// Usual is the value without a configuration.
	Usual string `json:"usual"`
	// From is a place such as ".restate-lint.yaml:7", a flag, "profile ci", or "default".
	From string `json:"from"`
}

// A ShownSuppression is a suppression, and where it stands.
type ShownSuppression struct {
	Suppression
	Expired bool   `json:"expired,omitempty"`
	From    string `json:"from"`
}

// NewEffective describes what applies; the profile may be nil. Without all, it has only the parts that are not as usual.
func NewEffective(file *File, profile *analyze.Profile, profileFrom string, today string, all bool) *Effective {
	e := &Effective{File: file.Name, Captures: []string{}, Parts: profileParts(file, profile, profileFrom), Suppressions: []ShownSuppression{}}
	for _, rule := range rules.All() {
		said := file.Rules[rule.ID]
		add := func(name string, usual, value any, set bool) {
			part := Part{rule.ID, name, fmt.Sprint(usual), fmt.Sprint(usual), byDefault}
			if set {
				part.Value, part.From = fmt.Sprint(value), file.at(said.Position)
			}
			e.Parts = append(e.Parts, part)
		}
		add("severity", rule.Severity, said.Is.Severity, said.Is.Severity != "")
		for _, o := range rule.Options {
			value, set := said.Is.Options[o.Name]
			add(o.Name, o.Default, value, set)
		}
	}
	e.Parts = slices.DeleteFunc(e.Parts, func(part Part) bool { return !all && part.From == byDefault })
	for _, s := range file.Suppressions {
		e.Suppressions = append(e.Suppressions, ShownSuppression{s.Is, s.Is.expired(today), file.at(s.Position)})
	}
	return e
}

func (f *File) at(p Position) string { return fmt.Sprintf("%s:%d", f.Name, p.Line) }

const byDefault = "default"

// profileParts are a profile, which may be nil, and what it sets. From is the flag that chose it; empty if the file did.
func profileParts(file *File, profile *analyze.Profile, from string) []Part {
	all := len(rules.All())
	chosen, by := all, byDefault
	if profile == nil {
		profile, from = &analyze.Profile{Name: "none", FailOn: "error", Show: "note"}, byDefault
	} else {
		chosen, by = len(file.Chosen(profile)), "profile "+profile.Name
	}
	for _, p := range file.Profiles {
		if p.Is.Name == profile.Name {
			by = file.at(p.Position)
		}
	}
	return []Part{
		{Name: "profile", Value: profile.Name, Usual: "none", From: cmp.Or(from, file.at(file.Profile.Position))},
		{Name: "rules", Value: fmt.Sprintf("%d of %d", chosen, all), Usual: fmt.Sprintf("%d of %d", all, all), From: by},
		{Name: "fail-on", Value: profile.FailOn, Usual: "error", From: by},
		{Name: "show", Value: profile.Show, Usual: "note", From: by},
		{Name: "require-complete", Value: fmt.Sprint(profile.RequireComplete), Usual: "false", From: by},
	}
}

// shown is how people get an Effective configuration. Tabs part its columns.
//
//go:embed show.txt
var shown string

// String describes the configuration for people. What differs from what is usual has that in brackets.
func (e *Effective) String() string {
	functions := template.FuncMap{"clean": format.Clean, "name": func(name string) string { return text.Untrusted(name).String() }}
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_ = template.Must(template.New("").Funcs(functions).Parse(shown)).Execute(columns, e) // a builder takes everything
	_ = columns.Flush()
	return b.String()
}
