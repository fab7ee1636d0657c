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

func TestSuppression_MatchesByPatterns(t *testing.T) {
	for _, test := range []struct {
		pattern, entity string
		want            bool
	}{
		{"log/*/segment/*/node/N4", "log/0/segment/12/node/N4", true},
		{"log/*/segment/*/node/N4", "log/0/segment/12/node/N41", false},
		{"log/*/segment/*/node/N4", "log/0/node/N4", false},
		{"log/*", "log/0/segment/1", false},
		{"log/**", "log/0/segment/1", true},
		{"**/node/N4", "node/N4", true},
		{"**", "cluster", true},
		{"log/{1,2}/**", "log/2/segment/0", true},
		{"log/{1,2}/**", "log/12/segment/0", false},
		{"log/[0-3]/**", "log/3/segment/0", true},
		{"document/pp_epoch_?", "document/pp_epoch_7", true},
		{"deployment/dp_1?", "deployment/dp_12", true},
		{"Log/*", "log/1", false},
		{"log/1", "log/1", true},
	} {
		s := Suppression{Rule: "*", Entity: test.pattern}
		if got := suppresses(s, "any", "r", test.entity); got != test.want {
			t.Errorf("%s on %s: %v, want %v", test.pattern, test.entity, got, test.want)
		}
	}
	s := Suppression{Rule: "nodeset-*", Entity: "**", Capture: "prod/*"}
	for _, test := range []struct {
		snapshot, rule string
		want           bool
	}{
		{"prod/a", "nodeset-removed-node", true},
		{"prod/a/b", "nodeset-removed-node", false},
		{"prod/a", "trim-gap", false},
		{"stage/a", "nodeset-removed-node", false},
	} {
		if got := suppresses(s, test.snapshot, test.rule, "cluster"); got != test.want {
			t.Errorf("%+v: %v, want %v", test, got, test.want)
		}
	}
}

// An entity pattern of words and wildcards must match the same entities as the equivalent regular
// expression.
func TestSuppression_AgreesWithEquivalentRegexp(t *testing.T) {
	word := rapid.SampledFrom([]string{"log", "segment", "node", "N4", "N41", "0", "12", "part", "a b", "é"})
	property.Check(t, func(t *rapid.T) {
		entity := strings.Join(rapid.SliceOfN(word, 1, 6).Draw(t, "entity"), "/")
		steps := rapid.SliceOfN(rapid.OneOf(word, rapid.SampledFrom([]string{"*", "**", "N*", "*4", "?", "[0-9]*"})), 1, 6).Draw(t, "pattern")
		for i := 1; i < len(steps); i++ {
			if steps[i] == "**" && steps[i-1] == "**" {
				steps[i] = "*"
			}
		}
		expression := "^"
		for i, step := range steps {
			last := i == len(steps)-1
			switch {
			case step == "**" && last && i == 0:
				expression += ".*"
			case step == "**" && last: // "a/**" also matches "a"
				expression = strings.TrimSuffix(expression, "/") + "(/.*)?"
			case step == "**":
				expression += "([^/]*/)*"
			default:
				step = regexp.QuoteMeta(step)
				for pattern, means := range map[string]string{`\*`: "[^/]*", `\?`: "[^/]", `\[0-9\]`: "[0-9]"} {
					step = strings.ReplaceAll(step, pattern, means)
				}
				if expression += step; !last {
					expression += "/"
				}
			}
		}
		pattern := strings.Join(steps, "/")
		if _, err := cluster.ParseNodeID(pattern); err == nil {
			// a bare node id matches that node in any entity
			expression = "^([^/]*/)*node/" + pattern
		} else if pattern == "*" {
			expression = "^.*"
		}
		s := Suppression{Rule: "*", Entity: pattern}
		if got, want := suppresses(s, "", "r", entity), regexp.MustCompile(expression+"$").MatchString(entity); got != want {
			t.Fatalf("%s on %s: %v, and %s says %v", pattern, entity, got, expression, want)
		}
	})
}
