package rules_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/rules"
)

func TestOptions_AreDocumentedAndInRange(t *testing.T) {
	for _, rule := range rules.All() {
		for i, o := range rule.Options {
			t.Run(rule.ID+"/"+o.Name, func(t *testing.T) {
				if !kebabCasePattern.MatchString(o.Name) {
					t.Errorf("the name is %q, want kebab case", o.Name)
				}
				if rule.Option(o.Name) != &rule.Options[i] {
					t.Errorf("Option(%q) returns another option, want the name to be unique", o.Name)
				}
				if !strings.HasSuffix(o.Doc, ".") {
					t.Errorf("the documentation is %q, want a sentence with a full stop", o.Doc)
				}
				if o.Default < o.Min || o.Default > o.Max {
					t.Errorf("the default is %d, want %d to %d", o.Default, o.Min, o.Max)
				}
				if o.Min == o.Max {
					t.Errorf("the only allowed value is %d, want a range", o.Min)
				}
			})
		}
	}
}

// Every option must change the result of at least one test case; otherwise it is untested.
func TestOptions_EachAffectsATestCase(t *testing.T) {
	cases := loadCases(t)
	for _, rule := range rules.All() {
		for _, o := range rule.Options {
			decided := slices.ContainsFunc(cases, func(c ruletest.Case) bool {
				if _, set := c.Options[o.Name]; c.Rule != rule.ID || !set || len(c.Options) > 1 {
					return false
				}
				_, without := ruletest.Check(t, rule, c.Files, c.Target, nil)
				return !slices.Equal(without, c.Want)
			})
			if !decided {
				t.Errorf("%s: no case depends on the option %s", rule.ID, o.Name)
			}
		}
	}
}

func TestCases_SetOnlyValidOptions(t *testing.T) {
	for _, c := range loadCases(t) {
		for name, value := range c.Options {
			o := rules.Find(c.Rule).Option(name)
			if o == nil {
				t.Errorf("%s/%s sets %s, which is not an option of the rule", c.Rule, c.Name, name)
				continue
			}
			if value < o.Min || value > o.Max {
				t.Errorf("%s/%s sets %s to %d, want %d to %d", c.Rule, c.Name, name, value, o.Min, o.Max)
			}
		}
	}
}

func TestSeverityFor_OverrideDoesNotRaiseMinorFindings(t *testing.T) {
	rule := &lint.Rule{ID: "r", Severity: lint.Warning}
	for _, test := range []struct{ stated, set, want lint.Severity }{
		{lint.Warning, 0, lint.Warning},
		{lint.Note, 0, lint.Note},
		{lint.Warning, lint.Error, lint.Error},
		{lint.Error, lint.Error, lint.Error},
		{lint.Note, lint.Error, lint.Note},
		{lint.Error, lint.Warning, lint.Warning},
		{lint.Error, lint.Note, lint.Note},
		{lint.Warning, lint.Note, lint.Note},
		{lint.Note, lint.Note, lint.Note},
	} {
		if got := rule.SeverityFor(test.stated, lint.Settings{Severity: test.set}); got != test.want {
			t.Errorf("SeverityFor(%v) with the override %v = %v, want %v", test.stated, test.set, got, test.want)
		}
	}
}

// A severity override changes the severity and the order of findings, but never a fingerprint.
func TestSeverityOverride_KeepsFingerprints(t *testing.T) {
	t.Parallel()
	for _, c := range sampleCases(t) {
		rule := rules.Find(c.Rule)
		plain, _ := ruletest.Check(t, rule, c.Files, c.Target, c.Options)
		for _, severity := range []lint.Severity{lint.Note, lint.Warning, lint.Error} {
			t.Run(fmt.Sprintf("%s/%s/%v", c.Rule, c.Name, severity), func(t *testing.T) {
				result := invariant.Check(t, plain.Capture, []*lint.Rule{rule}, analyze.Options{
					Target:   c.Target,
					Settings: map[string]lint.Settings{rule.ID: {Severity: severity, Options: c.Options}},
				})
				if got := result.RuleResults[0].Severity; got != severity {
					t.Errorf("the outcome has the severity %v, want %v", got, severity)
				}
				for i, f := range result.Findings {
					if f.Severity > severity {
						t.Errorf("%s has the severity %v, want at most %v", f.Fingerprint, f.Severity, severity)
					}
					if i > 0 && f.Severity > result.Findings[i-1].Severity {
						t.Errorf("%s follows a less severe finding, want the most severe first", f.Fingerprint)
					}
				}
				titles := make(map[string]string)
				for _, f := range result.Findings {
					titles[f.Fingerprint] = f.Title
				}
				if len(titles) != len(plain.Findings) {
					t.Errorf("there are %d fingerprints, want %d as without the override", len(titles), len(plain.Findings))
				}
				for _, f := range plain.Findings {
					if got := titles[f.Fingerprint]; got != f.Title {
						t.Errorf("%s has the title %q, want %q as without the override", f.Fingerprint, got, f.Title)
					}
				}
			})
		}
	}
}
