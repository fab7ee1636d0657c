package rules_test

import (
	"slices"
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
			if !kebabCasePattern.MatchString(o.Name) || rule.Option(o.Name) != &rule.Options[i] {
				t.Errorf("%s: %q is not in kebab case, or there twice", rule.ID, o.Name)
			}
			if o.Doc == "" || o.Doc[len(o.Doc)-1] != '.' {
				t.Errorf("%s: %s: the documentation is no sentence: %q", rule.ID, o.Name, o.Doc)
			}
			if o.Min > o.Default || o.Default > o.Max || o.Min == o.Max {
				t.Errorf("%s: %s: the default is not within the range", rule.ID, o.Name)
			}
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
	for _, c := range cases {
		for name, value := range c.Options {
			if o := rules.Find(c.Rule).Option(name); o == nil || value < o.Min || value > o.Max {
				t.Errorf("%s/%s: there is no such option, or it cannot be %d: %s", c.Rule, c.Name, value, name)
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
			t.Errorf("%v where %v is set is %v, want %v", test.stated, test.set, got, test.want)
		}
	}
}

// A severity override changes the severity and the order of findings, but never a fingerprint.
func TestSeverityOverride_KeepsFingerprints(t *testing.T) {
	t.Parallel()
	for _, c := range loadCases(t) {
		rule := rules.Find(c.Rule)
		plain, _ := ruletest.Check(t, rule, c.Files, c.Target, c.Options)
		for _, severity := range []lint.Severity{lint.Note, lint.Warning, lint.Error} {
			result := invariant.Check(t, plain.Capture, []*lint.Rule{rule}, analyze.Options{
				Target:   c.Target,
				Settings: map[string]lint.Settings{rule.ID: {Severity: severity, Options: c.Options}},
			})
			if result.RuleResults[0].Severity != severity {
				t.Errorf("%s/%s: the outcome says %v, want %v", c.Rule, c.Name, result.RuleResults[0].Severity, severity)
			}
			byFingerprint := make(map[string]lint.Finding)
			for i, f := range result.Findings {
				if f.Severity > severity || i > 0 && f.Severity > result.Findings[i-1].Severity {
					t.Errorf("%s/%s: %s is too severe, or out of order", c.Rule, c.Name, f.Fingerprint)
				}
				byFingerprint[f.Fingerprint] = f
			}
			for _, f := range plain.Findings {
				if other := byFingerprint[f.Fingerprint]; other.Title != f.Title || len(byFingerprint) != len(plain.Findings) {
					t.Errorf("%s/%s: %s has changed", c.Rule, c.Name, f.Fingerprint)
				}
			}
		}
	}
}
