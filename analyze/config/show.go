package config

import (
	"cmp"
	"fmt"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/rules"
	"restate-lint/snapshots"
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

// NewEffective describes what applies; file and profile may be nil. Without all, it has only the parts that are not as usual.
func NewEffective(file *File, profile *analyze.Profile, profileFrom string, today string, all bool) *Effective {
	e := &Effective{Captures: []string{}, Parts: []Part{}, Suppressions: []ShownSuppression{}}
	at := func(line int) string { return fmt.Sprintf("%s:%d", file.Name, line) }
	add := func(part Part) {
		if all || part.From != byDefault {
			e.Parts = append(e.Parts, part)
		}
	}
	if file != nil {
		e.File = file.Name
		if profile != nil && profileFrom == "" {
			profileFrom = at(file.Profile.Line)
		}
	}
	e.profile(file, profile, profileFrom, add)
	settings := file.Settings()
	for _, rule := range rules.All() {
		set, said := settings[rule.ID]
		part := func(name, usual, value string, changed bool) {
			from := byDefault
			if said && changed {
				from = at(file.Rules[rule.ID].Line)
			}
			add(Part{Rule: rule.ID, Name: name, Value: value, Usual: usual, From: from})
		}
		severity := rule.Severity.String()
		if said {
			severity = cmp.Or(file.Rules[rule.ID].Is.Severity, severity)
		}
		part("severity", rule.Severity.String(), severity, said && file.Rules[rule.ID].Is.Severity != "")
		for _, o := range rule.Options {
			value, changed := set.Options[o.Name]
			if !changed {
				value = o.Default
			}
			part(o.Name, fmt.Sprint(o.Default), fmt.Sprint(value), changed)
		}
	}
	if file == nil {
		return e
	}
	for _, s := range file.Suppressions {
		e.Suppressions = append(e.Suppressions, ShownSuppression{s.Is, s.Is.expired(today), at(s.Line)})
	}
	return e
}

const byDefault = "default"

func (e *Effective) profile(file *File, profile *analyze.Profile, from string, add func(Part)) {
	by := byDefault
	if profile == nil {
		profile, from = &analyze.Profile{Name: "none", FailOn: "error", Show: "note"}, byDefault
	} else {
		by = "profile " + profile.Name
	}
	chosen := 0
	for _, rule := range rules.All() {
		if profile.Selects(rule) && (by == byDefault || !file.Off(rule.ID)) {
			chosen++
		}
	}
	if file != nil {
		for _, p := range file.Profiles {
			if p.Is.Name == profile.Name {
				by = fmt.Sprintf("%s:%d", file.Name, p.Line)
			}
		}
	}
	all := len(rules.All())
	add(Part{Name: "profile", Value: profile.Name, Usual: "none", From: from})
	add(Part{Name: "rules", Value: fmt.Sprintf("%d of %d", chosen, all), Usual: fmt.Sprintf("%d of %d", all, all), From: by})
	add(Part{Name: "fail-on", Value: profile.FailOn, Usual: "error", From: by})
	add(Part{Name: "show", Value: profile.Show, Usual: "note", From: by})
	add(Part{Name: "require-complete", Value: fmt.Sprint(profile.RequireComplete), Usual: "false", From: by})
}

// String describes the configuration for people. What differs from what is usual has that in brackets.
func (e *Effective) String() string {
	var b strings.Builder
	if e.File == "" {
		fmt.Fprintf(&b, "no configuration (%s)\n", format.Clean(e.Origin))
	} else {
		fmt.Fprintf(&b, "%s (%s)\n", snapshots.Untrusted(e.File), format.Clean(e.Origin))
	}
	var names []string
	for _, name := range e.Captures {
		names = append(names, snapshots.Untrusted(name).String())
	}
	if len(names) > 0 {
		fmt.Fprintf(&b, "  for %s\n", strings.Join(names, ", "))
	}
	var rows [][]string
	for _, part := range e.Parts {
		usual := ""
		if part.Usual != part.Value {
			usual = "(" + part.Usual + ")"
		}
		name := part.Name
		switch {
		case part.Rule != "" && part.Name == "severity":
			name = part.Rule
		case part.Rule != "":
			name = part.Rule + " " + part.Name
		}
		rows = append(rows, []string{format.Clean(name), format.Clean(part.Value), usual, format.Clean(part.From)})
	}
	if len(rows) == 0 {
		b.WriteString("  rules: as usual\n")
	}
	for _, line := range format.Align(rows) {
		b.WriteString("  " + line + "\n")
	}
	if len(e.Suppressions) > 0 {
		b.WriteString("suppressed:\n")
	}
	for _, s := range e.Suppressions {
		text := fmt.Sprintf("%s: %s at %s", s.From, s.Rule, s.Entity)
		if s.Capture != "" {
			text += " of " + s.Capture
		}
		switch {
		case s.Expired:
			text += fmt.Sprintf(", expired on %s", s.Expires)
		case s.Expires != "":
			text += fmt.Sprintf(", until %s", s.Expires)
		}
		text += ": " + s.Reason
		if s.Owner != "" {
			text += " (" + s.Owner + ")"
		}
		b.WriteString("  " + format.Clean(text) + "\n")
	}
	return b.String()
}
