package config

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

// suppresses reports whether a Suppressor with the one entry s suppresses a finding of rule about
// entity in the named capture.
func suppresses(s Suppression, capture, rule, entity string) bool {
	suppressor := NewSuppressor(&File{Suppressions: []Located[Suppression]{{Value: s}}}, "2027-01-01")
	matcher := entityMatcher{entries: suppressor.entries, matched: make(map[*trackedSuppression]bool)}
	mark, _ := matcher.match(entity)
	return mark != nil && suppressor.entries[0].coversRuleAndCapture(rule, capture)
}

func TestSuppression_MatchesEntityByPattern(t *testing.T) {
	for _, test := range []struct {
		name, pattern, entity string
		want                  bool
	}{
		{"star for each id", "log/*/segment/*/node/N4", "log/0/segment/12/node/N4", true},
		{"longer node id", "log/*/segment/*/node/N4", "log/0/segment/12/node/N41", false},
		{"missing elements", "log/*/segment/*/node/N4", "log/0/node/N4", false},
		{"star stops at a slash", "log/*", "log/0/segment/1", false},
		{"double star spans slashes", "log/**", "log/0/segment/1", true},
		{"double star matches no element", "**/node/N4", "node/N4", true},
		{"double star alone", "**", "cluster", true},
		{"one of the alternatives", "log/{1,2}/**", "log/2/segment/0", true},
		{"none of the alternatives", "log/{1,2}/**", "log/12/segment/0", false},
		{"character class", "log/[0-3]/**", "log/3/segment/0", true},
		{"question mark in a document", "document/pp_epoch_?", "document/pp_epoch_7", true},
		{"question mark in a deployment", "deployment/dp_1?", "deployment/dp_12", true},
		{"other case", "Log/*", "log/1", false},
		{"literal", "log/1", "log/1", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := Suppression{Rule: "*", Entity: test.pattern}
			if got := suppresses(s, "any-capture", "any-rule", test.entity); got != test.want {
				t.Errorf("the pattern %q suppresses %q: %t, want %t", test.pattern, test.entity, got, test.want)
			}
		})
	}
}

func TestSuppression_MatchesRuleAndCaptureByPatterns(t *testing.T) {
	s := Suppression{Rule: "nodeset-*", Entity: "**", Capture: "prod/*"}
	for _, test := range []struct {
		name, capture, rule string
		want                bool
	}{
		{"both match", "prod/a", "nodeset-removed-node", true},
		{"capture one level deeper", "prod/a/b", "nodeset-removed-node", false},
		{"another rule", "prod/a", "trim-gap", false},
		{"another capture", "stage/a", "nodeset-removed-node", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := suppresses(s, test.capture, test.rule, "cluster"); got != test.want {
				t.Errorf("the entry suppresses %s in %s: %t, want %t", test.rule, test.capture, got, test.want)
			}
		})
	}
}

// An entity pattern of words and wildcards must match the same entities as the equivalent regular
// expression.
func TestSuppression_AgreesWithEquivalentRegexp(t *testing.T) {
	word := rapid.SampledFrom([]string{"log", "segment", "node", "N4", "N41", "0", "12", "part", "a b", "é"})
	wildcard := rapid.SampledFrom([]string{"*", "**", "N*", "*4", "?", "[0-9]*"})
	property.Check(t, func(t *rapid.T) {
		entity := strings.Join(rapid.SliceOfN(word, 1, 6).Draw(t, "entity"), "/")
		steps := rapid.SliceOfN(rapid.OneOf(word, wildcard), 1, 6).Draw(t, "pattern")
		for i := 1; i < len(steps); i++ {
			if steps[i] == "**" && steps[i-1] == "**" {
				steps[i] = "*" // equivalentRegexp does not support "**/**"
			}
		}
		pattern := strings.Join(steps, "/")
		expression := regexp.MustCompile("^" + equivalentRegexp(pattern) + "$")
		got := suppresses(Suppression{Rule: "*", Entity: pattern}, "", "any-rule", entity)
		if want := expression.MatchString(entity); got != want {
			t.Fatalf("the pattern %q suppresses %q: %t, want %t as for %s", pattern, entity, got, want, expression)
		}
	})
}

// equivalentRegexp translates an entity pattern into a regular expression without anchors.
func equivalentRegexp(pattern string) (expression string) {
	if pattern == "*" || pattern == "**" {
		return ".*"
	}
	if _, err := cluster.ParseNodeID(pattern); err == nil {
		return "([^/]*/)*node/" + pattern // a bare node id matches that node in any entity
	}
	wildcards := strings.NewReplacer(`\*`, "[^/]*", `\?`, "[^/]", `\[0-9\]`, "[0-9]")
	steps := strings.Split(pattern, "/")
	for i, step := range steps {
		switch {
		case step == "**" && i == len(steps)-1: // "a/**" also matches "a"
			expression = strings.TrimSuffix(expression, "/") + "(/.*)?"
		case step == "**":
			expression += "([^/]*/)*"
		default:
			expression += wildcards.Replace(regexp.QuoteMeta(step)) + "/"
		}
	}
	return strings.TrimSuffix(expression, "/")
}
