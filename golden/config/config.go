// Package config reads the configuration of restate-lint: settings of rules, profiles, and findings that do not count,
// each with a reason.
//
// A file is read strictly: everything without a meaning is an error with its place. Nothing in it is ever run, and it cannot
// refer to other files.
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

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/golden/safefile"
	"restate-lint/rules"
	"restate-lint/rules/spelling"
)

// Starter is a file that changes nothing, to begin with: everything that can be said stands in it as a comment.
//
//go:embed starter.yaml
var Starter []byte

// Version is the version of the file's form. Anything that an older program could not read raises it.
const Version = 1

// A File is a configuration, as it is written. The zero value changes nothing.
type File struct {
	// Name is how messages call the file.
	Name    string `yaml:"-"`
	Version int
	// Profile is the name of the profile that applies where none is asked for; empty for none.
	Profile Value[string]
	// Rules are what the file says about rules, by their ids.
	Rules map[string]Value[Rule]
	// Profiles are those that the file adds to analyze.Profiles. No name is there twice.
	Profiles []Value[analyze.Profile]
	// The first suppression that matches a finding suppresses it.
	Suppressions []Value[Suppression]
}

// A Rule is what a file says about one rule.
type Rule struct {
	// Severity is "off" for a rule that is not to run, and empty where the file does not say it.
	Severity string
	Options  map[string]int64
}

// UnmarshalYAML reads the long form, or a severity alone.
func (r *Rule) UnmarshalYAML(node ast.Node) error {
	type long Rule
	if node.Type() == ast.MappingType {
		return yaml.NodeToValue(node, (*long)(r), yaml.Strict())
	}
	return yaml.NodeToValue(node, &r.Severity)
}

// A Suppression is an entry that makes findings not count.
type Suppression struct {
	// Rule is a pattern of rule ids as for path.Match. It matches some rule.
	Rule string `json:"rule"`
	// Entity is a pattern as for doublestar.Match of entities, the part of a fingerprint behind the @.
	Entity string `json:"entity"`
	// Capture is a pattern of the names of captures of the same kind; empty for all.
	Capture string `json:"snapshot,omitempty"`
	Reason  string `json:"reason"`
	Owner   string `json:"owner,omitempty"`
	// Expires is the last day on which it holds, in UTC, such as 2027-01-31; empty for no end.
	Expires string `json:"expires,omitempty"`
}

// Parse reads a configuration. The error has a Problem for each thing that is wrong; the name is how the file is called in it.
func Parse(name string, text []byte) (*File, error) {
	f := &File{Name: name}
	if err := decode(text, f); err != nil {
		return nil, problemOf(name, err)
	}
	c := &checker{file: f}
	if f.Version != Version {
		c.wrong(Position{}, "the file must say \"version: %d\"", Version)
	}
	for id, rule := range f.Rules {
		c.rule(id, rule)
	}
	for i := range f.Profiles {
		c.profile(i)
	}
	for i := range f.Suppressions {
		c.suppression(&f.Suppressions[i])
	}
	if f.Profile.Is != "" && f.FindProfile(f.Profile.Is) == nil {
		c.oneOf(f.Profile.Position, f.Profile.Is, "a profile", f.ProfileNames())
	}
	if len(c.problems) > 0 {
		return nil, c.err()
	}
	return f, nil
}

// A checker notes what is wrong with a file.
type checker struct {
	file     *File
	problems []*Problem
}

func (c *checker) wrong(at Position, message string, args ...any) {
	c.problems = append(c.problems, &Problem{c.file.Name, at, fmt.Sprintf(message, args...)})
}

// err lists the problems in the order of the file.
func (c *checker) err() error {
	slices.SortFunc(c.problems, func(a, b *Problem) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column), cmp.Compare(a.Message, b.Message))
	})
	problems := make([]error, min(len(c.problems), mostProblems))
	for i := range problems {
		problems[i] = c.problems[i]
	}
	return errors.Join(problems...)
}

// oneOf reports a word that is not allowed. The kind says what the allowed words are, such as "a rule".
func (c *checker) oneOf(at Position, word, kind string, words []string) {
	if slices.Contains(words, word) {
		return
	}
	hint := spelling.DidYouMean(word, words)
	if hint == "" && len(words) > 0 && len(words) <= 12 {
		hint = "; there are " + strings.Join(words, ", ")
	}
	c.wrong(at, "%q is not %s%s", word, kind, hint)
}

func (c *checker) required(at Position, key, text string) {
	if strings.TrimSpace(text) == "" {
		c.wrong(at, "missing: %s", key)
	}
}

const off = "off"

var severities = []string{"error", "warning", "note", off}

func (c *checker) rule(id string, said Value[Rule]) {
	rule := rules.Find(id)
	if rule == nil {
		c.rulePattern(said.Position, id)
		return
	}
	if said.Is.Severity != "" {
		c.oneOf(said.Position, said.Is.Severity, "a severity", severities)
	}
	for name, value := range said.Is.Options {
		if option := rule.Option(name); option == nil {
			var names []string
			for _, o := range rule.Options {
				names = append(names, o.Name)
			}
			c.oneOf(said.Position, name, "an option of "+id, names)
		} else if value < option.Min || value > option.Max {
			c.wrong(said.Position, "%s must be from %d to %d", name, option.Min, option.Max)
		}
	}
}

// rulePattern reports a pattern of rule ids that matches no rule.
func (c *checker) rulePattern(at Position, pattern string) {
	if _, err := rules.Matching(rules.All(), pattern); err != nil {
		c.wrong(at, "%v", err)
	}
}

// profile checks a profile, and says what it leaves out.
func (c *checker) profile(i int) {
	at, p := c.file.Profiles[i].Position, &c.file.Profiles[i].Is
	c.required(at, "name", p.Name)
	c.required(at, "summary", p.Summary)
	p.Summary = oneLine(p.Summary)
	p.FailOn = cmp.Or(p.FailOn, "error")
	p.Show = cmp.Or(p.Show, "note")
	c.oneOf(at, p.FailOn, "a threshold", []string{"error", "warning", "note", "never"})
	c.oneOf(at, p.Show, "a threshold", severities[:3])
	for _, pattern := range slices.Concat(p.Rules, p.Skip) {
		c.rulePattern(at, pattern)
	}
	for _, kind := range p.Documents {
		c.oneOf(at, string(kind), "a document", documents())
	}
	if slices.Index(c.file.ProfileNames(), p.Name) < len(analyze.Profiles())+i {
		c.wrong(at, "there is a profile %q already", p.Name)
	}
}

// oneLine is a text that may have been written on several lines.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// documents are the kinds that some rule needs.
func documents() (kinds []string) {
	for _, rule := range rules.All() {
		for _, kind := range rule.Requires {
			kinds = append(kinds, string(kind))
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

func (c *checker) suppression(said *Value[Suppression]) {
	at, s := said.Position, &said.Is
	c.required(at, "rule", s.Rule)
	c.required(at, "entity", s.Entity)
	c.required(at, "reason", s.Reason)
	s.Reason, s.Owner = oneLine(s.Reason), oneLine(s.Owner)
	if s.Rule != "" {
		c.rulePattern(at, s.Rule)
	}
	for _, pattern := range []string{s.Entity, s.Capture} {
		if err := validPattern(pattern); err != nil {
			c.wrong(at, "%q is not a pattern: %v", pattern, err)
		}
	}
	if _, err := time.Parse(time.DateOnly, s.Expires); s.Expires != "" && err != nil {
		c.wrong(at, "%q is not a day such as 2027-01-31", s.Expires)
	}
}

// What a pattern may have at most: alternatives are tried one after the other.
const (
	longestPattern   = 1000
	mostAlternatives = 4 // pairs of braces
)

func validPattern(pattern string) error {
	switch {
	case len(pattern) > longestPattern:
		return fmt.Errorf("it has more than %d bytes", longestPattern)
	case strings.Count(pattern, "{") > mostAlternatives:
		return fmt.Errorf("it has more than %d pairs of braces", mostAlternatives)
	case !doublestar.ValidatePattern(pattern):
		return errors.New("a bracket or brace is not closed, or a backslash is at the end")
	}
	return nil
}

// FindProfile returns the profile of a name, of the file or of analyze.Profiles, or nil.
func (f *File) FindProfile(name string) *analyze.Profile {
	if i := slices.IndexFunc(f.Profiles, func(p Value[analyze.Profile]) bool { return p.Is.Name == name }); i >= 0 {
		return &f.Profiles[i].Is
	}
	return analyze.FindProfile(name)
}

// ProfileNames are the names of all profiles: those that there are anyway, then those of the file.
func (f *File) ProfileNames() (names []string) {
	for _, p := range analyze.Profiles() {
		names = append(names, p.Name)
	}
	for _, p := range f.Profiles {
		names = append(names, p.Is.Name)
	}
	return names
}

// Settings are what the file says about rules that run, by their ids.
func (f *File) Settings() map[string]lint.Settings {
	settings := make(map[string]lint.Settings)
	for id, rule := range f.Rules {
		severity, _ := lint.ParseSeverity(rule.Is.Severity) // 0 if the file does not say it
		settings[id] = lint.Settings{Severity: severity, Options: rule.Is.Options}
	}
	return settings
}

// Off reports whether the file switches a rule off.
func (f *File) Off(id string) bool { return f.Rules[id].Is.Severity == off }

// Chosen are the rules that a profile chooses and the file does not switch off, sorted by id. The profile may be nil.
func (f *File) Chosen(profile *analyze.Profile) []*lint.Rule {
	return slices.DeleteFunc(rules.All(), func(rule *lint.Rule) bool { return f.Off(rule.ID) || profile != nil && !profile.Selects(rule) })
}

// FileName is how a configuration is called that is found by itself.
const FileName = ".restate-lint.yaml"

// misnamed is a common misspelling of FileName.
const misnamed = ".restate-lint.yml"

// Find looks for a configuration in a directory, then in the one above it, and so on up to the root. It returns the path
// of the first that there is; empty for none. Whatever else is called like one is an error: it is not to be overlooked. So
// is a link, which may lead out of a capture.
func Find(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	for {
		file := filepath.Join(dir, FileName)
		info, err := os.Lstat(file)
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return "", err
		case info.Mode()&fs.ModeSymlink != 0:
			return "", fmt.Errorf("%s: is a link: name its target as the configuration, or remove it", file)
		case !info.Mode().IsRegular():
			return "", fmt.Errorf("%s: is not a regular file", file)
		default:
			return file, nil
		}
		if _, err := os.Lstat(filepath.Join(dir, misnamed)); err == nil {
			return "", fmt.Errorf("%s: has to be called %s", filepath.Join(dir, misnamed), FileName)
		}
		above := filepath.Dir(dir)
		if above == dir {
			return "", nil
		}
		dir = above
	}
}

// Read reads the configuration at a path. The name is how messages call it.
func Read(path, name string) (*File, error) {
	var text []byte
	file, err := os.Open(path)
	if err == nil {
		defer func() { _ = file.Close() }() // only read from
		text, err = io.ReadAll(io.LimitReader(file, mostBytes+1))
	}
	if err != nil {
		return nil, &Problem{File: name, Message: safefile.Reason(err).Error()}
	}
	return Parse(name, text)
}
