package config

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/hashicorp/go-multierror"

	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/base/spelling"
	"restate-lint/snapshots/base/wording"
)

// StarterFile is the configuration that "config init" writes. It changes no defaults, and shows
// every setting as a commented-out example.
//
//go:embed starter.yaml
var StarterFile []byte

// formatVersion is the required value of the "version" key. It increases whenever older releases
// could not read the new file format.
const formatVersion = 1

// A File is a parsed configuration file. The zero value leaves all defaults unchanged.
type File struct {
	// Name identifies the file in messages.
	Name    string `yaml:"-"`
	Version int
	// Rules holds the per-rule settings, keyed by rule id.
	Rules map[string]Located[RuleConfig]
	// Suppressions are tried in order; the first unexpired entry that matches a finding suppresses
	// it.
	Suppressions []Located[Suppression]
	// Rebuilt lists doublestar.Match patterns for the names of the captures whose cluster is created
	// from scratch in each run, as in a test.
	Rebuilt []Located[string]
	// RemovedProfile and RemovedProfiles are decoded only to explain that these keys were removed.
	// They are zero in a parsed file. An empty key is accepted, because "config init" wrote one.
	RemovedProfile  Located[string] `yaml:"profile"`
	RemovedProfiles []Located[any]  `yaml:"profiles"`

	customRules []*lint.Rule // passed to Parse
}

// knownRules returns the built-in rules, sorted by id, followed by the custom rules.
func (f *File) knownRules() []*lint.Rule { return append(rules.All(), f.customRules...) }

// A RuleConfig overrides the severity and options of one rule.
type RuleConfig struct {
	// Severity is "error", "warning", "note", "off" to disable the rule, or empty for the rule's
	// default.
	Severity string
	Options  map[string]int64
}

// UnmarshalYAML decodes either a mapping with severity and options, or a bare severity.
func (r *RuleConfig) UnmarshalYAML(node ast.Node) error {
	type long RuleConfig
	if node.Type() == ast.MappingType {
		return yaml.NodeToValue(node, (*long)(r), yaml.Strict())
	}
	return yaml.NodeToValue(node, &r.Severity)
}

// A Suppression excludes matching findings from the exit code. Suppressed findings remain in the
// report, marked with the reason.
type Suppression struct {
	// Rule is a path.Match pattern for rule ids. It must match at least one rule.
	Rule string `json:"rule"`
	// Entity is a doublestar.Match pattern for the part of a fingerprint after the "@", or for one
	// element of a finding's set, such as "log/0/segment/2/node/N4" or "partition/3". A bare node id
	// such as "N4" is short for "**/node/N4". Empty and "*" match every finding.
	Entity string `json:"entity,omitempty"`
	// Capture is a doublestar.Match pattern for capture names. Empty matches all captures.
	Capture string `json:"capture,omitempty"`
	Reason  string `json:"reason"`
	Owner   string `json:"owner,omitempty"`
	// Expires is the last UTC date on which the suppression applies, such as 2027-01-31. Empty
	// means that it never expires.
	Expires string `json:"expires,omitempty"`
}

// UnmarshalYAML decodes a suppression, and rejects unknown keys. It also rejects an empty value for
// entity, capture or expires. An unset variable in a template can leave such a value, which would
// silently widen the suppression.
func (s *Suppression) UnmarshalYAML(node ast.Node) error {
	type plain Suppression
	if err := yaml.NodeToValue(safefile.NumbersAsStrings(node), (*plain)(s), yaml.Strict()); err != nil {
		return err
	}
	limits := map[string]string{"entity": s.Entity, "capture": s.Capture, "expires": s.Expires}
	for _, entry := range ast.Filter(ast.MappingValueType, node) {
		key := entry.(*ast.MappingValueNode).Key
		var name string
		_ = yaml.NodeToValue(key, &name) // a key that is not a string is not a limit
		if value, isLimit := limits[name]; isLimit && strings.TrimSpace(value) == "" {
			message := fmt.Sprintf(
				"%q is empty; give it a value, or remove the key to suppress without this limit", name)
			return &yaml.SyntaxError{Message: message, Token: key.GetToken()}
		}
	}
	return nil
}

// Parse decodes and validates a configuration file. name identifies the file in messages.
// customRules are the caller's own rules, which the file may configure like built-in rules. If
// there are no custom rules, entries for ids that start with lint.CustomRulePrefix are accepted and
// have no effect.
//
// The error is a *multierror.Error with one *Mistake per mistake, sorted by position and printed
// one per line. Unknown keys and values of the wrong type do not hide other mistakes; a YAML syntax
// error does.
func Parse(name string, text []byte, customRules ...*lint.Rule) (*File, error) {
	file := &File{Name: name}
	checker := &validator{file: file}
	usable, errs := decode(text, file)
	for _, err := range errs {
		checker.mistakes = append(checker.mistakes, newDecodeMistake(name, err))
	}
	if !usable {
		return nil, checker.err()
	}
	file.customRules = customRules
	if file.Version != formatVersion {
		checker.addMistake(Position{}, "the file must contain \"version: %d\"", formatVersion)
	}
	for id, rule := range file.Rules {
		checker.checkRule(id, rule)
	}
	for i := range file.Suppressions {
		checker.checkSuppression(&file.Suppressions[i])
	}
	for _, pattern := range file.Rebuilt {
		checker.checkRequired(pattern.Position, "rebuilt", pattern.Value)
		checker.checkPattern(pattern.Position, pattern.Value)
	}
	checker.rejectProfiles()
	if len(checker.mistakes) > 0 {
		return nil, checker.err()
	}
	return file, nil
}

// A validator collects the mistakes of a decoded configuration file.
type validator struct {
	file     *File
	mistakes []*Mistake
}

func (v *validator) addMistake(pos Position, message string, args ...any) {
	v.mistakes = append(v.mistakes, &Mistake{v.file.Name, pos, fmt.Sprintf(message, args...)})
}

// err returns the collected mistakes as one error, sorted by position, or nil if there are none. It
// lists at most maxReportedMistakes, followed by the number of the remaining ones.
func (v *validator) err() error {
	slices.SortFunc(v.mistakes, func(a, b *Mistake) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column), cmp.Compare(a.Message, b.Message))
	})
	errs := &multierror.Error{ErrorFormat: wording.ErrorLines}
	for _, mistake := range v.mistakes[:min(len(v.mistakes), maxReportedMistakes)] {
		errs = multierror.Append(errs, mistake)
	}
	if omitted := len(v.mistakes) - maxReportedMistakes; omitted > 0 {
		errs = multierror.Append(errs, &Mistake{File: v.file.Name, Message: fmt.Sprintf("and %d more", omitted)})
	}
	return errs.ErrorOrNil()
}

// checkOneOf adds a mistake if value is not in allowed. kind describes the allowed values in the
// message, such as "a severity".
func (v *validator) checkOneOf(pos Position, value, kind string, allowed []string) {
	if slices.Contains(allowed, value) {
		return
	}
	hint := spelling.DidYouMean(value, allowed)
	const maxListedChoices = 12
	if hint == "" && len(allowed) > 0 && len(allowed) <= maxListedChoices {
		hint = "; choose one of " + strings.Join(allowed, ", ")
	}
	v.addMistake(pos, "%q is not %s%s", value, kind, hint)
}

func (v *validator) checkRequired(pos Position, key, text string) {
	if strings.TrimSpace(text) == "" {
		v.addMistake(pos, "%q is missing", key)
	}
}

const severityOff = "off"

var severityNames = []string{"error", "warning", "note", severityOff}

func (v *validator) checkRule(id string, entry Located[RuleConfig]) {
	if entry.Value.Severity != "" {
		v.checkOneOf(entry.Position, entry.Value.Severity, "a severity", severityNames)
	}
	if strings.ContainsAny(id, `*?[\`) {
		v.addMistake(entry.Position, "%q is a pattern, but \"rules\" takes only rule ids; list each rule", id)
		return
	}
	rule := lists.FindFirst(v.file.knownRules(), func(rule *lint.Rule) bool { return rule.ID == id })
	if rule == nil {
		v.checkRulePattern(entry.Position, id)
		return
	}
	for name, value := range entry.Value.Options {
		if option := rule.Option(name); option == nil {
			names := lists.Map(rule.Options, func(o lint.Option) string { return o.Name })
			v.checkOneOf(entry.Position, name, "an option of "+id, names)
		} else if value < option.Min || value > option.Max {
			v.addMistake(entry.Position, "%s must be between %d and %d", name, option.Min, option.Max)
		}
	}
}

// checkRulePattern adds a mistake if pattern is malformed or matches no rule id.
func (v *validator) checkRulePattern(pos Position, pattern string) {
	if len(v.file.customRules) == 0 && strings.HasPrefix(pattern, lint.CustomRulePrefix) {
		return
	}
	if _, err := rules.Matching(v.file.knownRules(), pattern); err != nil {
		v.addMistake(pos, "%v", err)
	}
}

// rejectProfiles adds a mistake if the file has the key "profile" or "profiles".
func (v *validator) rejectProfiles() {
	const message = "profiles were removed; delete %q, and use the flags --rule, --skip, --fail-on, --show " +
		"and --require-complete instead"
	if selected := v.file.RemovedProfile; selected.Value != "" {
		v.addMistake(selected.Position, message, "profile")
	}
	if defined := v.file.RemovedProfiles; len(defined) > 0 {
		v.addMistake(defined[0].Position, message, "profiles")
	}
}

// collapseWhitespace trims text and replaces each run of whitespace, including line breaks, with
// one space.
func collapseWhitespace(text string) string { return strings.Join(strings.Fields(text), " ") }

// checkSuppression records the mistakes in entry, and collapses the white space in its reason and
// owner.
func (v *validator) checkSuppression(entry *Located[Suppression]) {
	pos := entry.Position
	suppression := &entry.Value
	v.checkRequired(pos, "rule", suppression.Rule)
	v.checkRequired(pos, "reason", suppression.Reason)
	suppression.Reason = collapseWhitespace(suppression.Reason)
	suppression.Owner = collapseWhitespace(suppression.Owner)
	if _, isRetired := lint.FindRetired(suppression.Rule); suppression.Rule != "" && !isRetired {
		v.checkRulePattern(pos, suppression.Rule)
	}
	v.checkPattern(pos, suppression.Entity)
	v.checkPattern(pos, suppression.Capture)
	if _, err := time.Parse(time.DateOnly, suppression.Expires); suppression.Expires != "" && err != nil {
		v.addMistake(pos, "%q is not a date such as 2027-01-31", suppression.Expires)
	}
}

// checkPattern adds a mistake unless pattern is a valid glob pattern for entities or capture names.
func (v *validator) checkPattern(pos Position, pattern string) {
	if err := validatePattern(pattern); err != nil {
		v.addMistake(pos, "%q is not a valid pattern: %v", pattern, err)
	}
}

// Limits on glob patterns. They bound the matching time, because doublestar tries the alternatives
// in braces one by one.
const (
	maxPatternBytes      = 1000
	maxPatternBracePairs = 4
)

func validatePattern(pattern string) error {
	switch {
	case len(pattern) > maxPatternBytes:
		return fmt.Errorf("it is longer than %s", wording.Count(maxPatternBytes, "byte"))
	case strings.Count(pattern, "{") > maxPatternBracePairs:
		return fmt.Errorf("it has more than %d pairs of braces", maxPatternBracePairs)
	case !doublestar.ValidatePattern(pattern):
		return errors.New("a bracket or brace is not closed, or the pattern ends with a backslash")
	}
	return nil
}

// RuleSettings returns the file's severity and option overrides, keyed by rule id, for use in
// analyze.Options.
func (f *File) RuleSettings() map[string]lint.Settings {
	settings := make(map[string]lint.Settings)
	for id, rule := range f.Rules {
		// 0, the rule's default, if unset or "off"
		severity, _ := lint.ParseSeverity(rule.Value.Severity)
		settings[id] = lint.Settings{Severity: severity, Options: rule.Value.Options}
	}
	return settings
}

// IsRuleDisabled reports whether the file sets the severity of the rule with this id to "off".
func (f *File) IsRuleDisabled(id string) bool { return f.Rules[id].Value.Severity == severityOff }

// EnabledRules returns the rules that the file does not disable: the built-in rules sorted by id,
// followed by the custom rules.
func (f *File) EnabledRules() []*lint.Rule {
	return slices.DeleteFunc(f.knownRules(), func(rule *lint.Rule) bool { return f.IsRuleDisabled(rule.ID) })
}

// FileName is the name of the configuration file that a Resolver searches for.
const FileName = ".restate-lint.yaml"

// nearestFiles caches the path of the nearest configuration file for each directory. That saves
// lookups, because many captures share their parent directories.
type nearestFiles map[string]string

// find searches dir and its ancestors for FileName, and returns the absolute path of the nearest
// one, or "" if there is none.
//
// So that no configuration is silently ignored, it returns an error for a similar name, such as
// .restate-lint.yml, and for a FileName that is not a regular file. That includes symlinks, which
// could point outside an untrusted capture.
func (known nearestFiles) find(dir string) (string, error) {
	if file, ok := known[dir]; ok {
		return file, nil
	}
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	file, err := findIn(absolute)
	if parent := filepath.Dir(absolute); file == "" && err == nil && parent != absolute {
		file, err = known.find(parent)
	}
	if err == nil {
		known[dir] = file
	}
	return file, err
}

// findIn returns the path of the configuration file in dir itself, or "" if there is none. It
// returns the same errors as find.
func findIn(dir string) (string, error) {
	file := filepath.Join(dir, FileName)
	info, err := os.Lstat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return "", err
	case info.Mode()&fs.ModeSymlink != 0:
		return "", fmt.Errorf("%s: is a symbolic link; pass its target to --config, or remove the link", file)
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s: is not a regular file", file)
	default:
		return file, nil
	}
	return "", safefile.CheckSpelling(dir, FileName, "version", "rules", "suppressions", "rebuilt")
}

// Read reads and parses the configuration file at path. name identifies the file in messages.
// customRules and errors are as for Parse; an I/O error is returned as a *Mistake too.
func Read(path, name string, customRules ...*lint.Rule) (*File, error) {
	var text []byte
	file, err := os.Open(path)
	if err == nil {
		defer func() { _ = file.Close() }() // opened read-only
		text, err = io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	}
	if err != nil {
		return nil, &Mistake{File: name, Message: safefile.StripPath(err).Error()}
	}
	return Parse(name, text, customRules...)
}
