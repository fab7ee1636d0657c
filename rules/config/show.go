package config

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"text/template"

	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// An EffectiveConfig lists the settings and suppressions that apply to a group of captures, each
// with its source. It is the output of "config show".
type EffectiveConfig struct {
	// File is the name of the configuration file, or empty if there is none. Origin describes how
	// the file was selected.
	File         string                 `json:"file"`
	Origin       string                 `json:"origin"`
	Captures     []string               `json:"captures"`
	Settings     []Setting              `json:"settings"`
	Suppressions []EffectiveSuppression `json:"suppressions"`
}

// A Setting is one effective configuration value, with its default and its source.
type Setting struct {
	// Rule is the id of the rule that the setting belongs to, or empty for a global setting.
	Rule string `json:"rule,omitempty"`
	// Name is "rebuilt", "severity", or the name of an option.
	Name  string `json:"name"`
	Value string `json:"value"`
	// Default is the value that applies without a configuration file.
	Default string `json:"default"`
	// Source is where the value was set: a position such as ".restate-lint.yaml:7", or "default".
	Source string `json:"source"`
}

// An EffectiveSuppression is a suppression with its expiry status and source position.
type EffectiveSuppression struct {
	Suppression
	Expired bool   `json:"expired,omitempty"`
	Source  string `json:"source"`
}

// NewEffectiveConfig returns the configuration that results from file. today (YYYY-MM-DD) determines
// which suppressions have expired. Settings that nothing overrides are omitted unless includeDefaults
// is true. The caller fills in Origin and Captures.
func NewEffectiveConfig(file *File, today string, includeDefaults bool) *EffectiveConfig {
	effective := &EffectiveConfig{
		File:         file.Name,
		Captures:     []string{},
		Suppressions: []EffectiveSuppression{},
	}
	for _, pattern := range file.Rebuilt {
		effective.Settings = append(effective.Settings, Setting{
			Name: "rebuilt", Value: pattern.Value, Default: "none", Source: file.formatPosition(pattern.Position),
		})
	}
	for _, rule := range rules.All() {
		effective.Settings = append(effective.Settings, settingsOfRule(file, rule)...)
	}
	effective.Settings = slices.DeleteFunc(effective.Settings, func(setting Setting) bool {
		return !includeDefaults && setting.Source == sourceDefault
	})
	for _, suppression := range file.Suppressions {
		effective.Suppressions = append(effective.Suppressions, EffectiveSuppression{
			Suppression: suppression.Value,
			Expired:     suppression.Value.isExpired(today),
			Source:      file.formatPosition(suppression.Position),
		})
	}
	return effective
}

// settingsOfRule returns the severity and the options of rule, with the overrides of file.
func settingsOfRule(file *File, rule *lint.Rule) (settings []Setting) {
	entry := file.Rules[rule.ID]
	add := func(name string, defaultValue, value any, set bool) {
		setting := Setting{rule.ID, name, fmt.Sprint(defaultValue), fmt.Sprint(defaultValue), sourceDefault}
		if set {
			setting.Value = fmt.Sprint(value)
			setting.Source = file.formatPosition(entry.Position)
		}
		settings = append(settings, setting)
	}
	add("severity", rule.Severity, entry.Value.Severity, entry.Value.Severity != "")
	for _, option := range rule.Options {
		value, set := entry.Value.Options[option.Name]
		add(option.Name, option.Default, value, set)
	}
	return settings
}

func (f *File) formatPosition(p Position) string { return fmt.Sprintf("%s:%d", f.Name, p.Line) }

const sourceDefault = "default"

// showTemplate renders an EffectiveConfig as text, with tabs between columns.
//
//go:embed show.txt
var showTemplate string

// String formats the configuration as a table. An overridden value is followed by its default in
// parentheses.
func (e *EffectiveConfig) String() string {
	functions := template.FuncMap{
		"clean": escape.Sanitize,
		"name":  func(name string) string { return text.Untrusted(name).String() },
	}
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	// writes to a strings.Builder cannot fail
	_ = template.Must(template.New("").Funcs(functions).Parse(showTemplate)).Execute(columns, e)
	_ = columns.Flush()
	return b.String()
}
