package config

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// Matches reports whether the suppression covers a finding with this rule id and entity in the
// named capture. It ignores the expiry date.
func (s *Suppression) Matches(capture, rule, entity string) bool {
	return s.coversRuleAndCapture(rule, capture) && matchGlob(s.entityPattern(), entity)
}

// entityPattern returns the doublestar pattern that Entity stands for.
func (s *Suppression) entityPattern() string {
	if s.Entity == "" || s.Entity == "*" {
		return "**"
	} else if _, err := cluster.ParseNodeID(s.Entity); err == nil {
		return "**/node/" + s.Entity
	}
	return s.Entity
}

// matchGlob reports whether path matches the doublestar pattern. "a/**" also matches "a" itself.
func matchGlob(pattern, path string) bool {
	if doublestar.MatchUnvalidated(pattern, path) {
		return true
	}
	// doublestar misses some cases, such as "a" for "a*/**"
	prefix, ok := strings.CutSuffix(pattern, "/**")
	return ok && doublestar.MatchUnvalidated(prefix, path)
}

// coversRuleAndCapture reports whether the suppression's patterns match the rule id and the capture
// name, regardless of entity.
func (s *Suppression) coversRuleAndCapture(rule, capture string) bool {
	coversRule, _ := path.Match(s.Rule, rule)
	if retired, ok := lint.FindRetired(s.Rule); ok {
		coversRule = retired.IsMerged && slices.Contains(retired.Successors, rule)
	}
	coversCapture := s.Capture == "" || matchGlob(s.Capture, capture)
	return coversRule && coversCapture
}

func (s *Suppression) isExpired(today string) bool { return s.Expires != "" && s.Expires < today }

// A Suppressor applies the suppressions of a configuration file to results, and tracks their use in
// order to report unused and expired entries. Check and MarkUnreadable may be called concurrently.
type Suppressor struct {
	mu      sync.Mutex
	file    *File
	entries []*trackedSuppression // one per suppression, in file order
}

type trackedSuppression struct {
	Suppression
	line    int
	expired bool
	// pattern is the result of entityPattern. Every entity that it matches begins with prefix.
	pattern, prefix string
	mark            *lint.Suppression // for the findings that the entry suppresses
	// matchedFindings counts the findings that the entry matches. reactivatedFindings counts those
	// that are no longer suppressed because the entry expired.
	matchedFindings, reactivatedFindings int
	// captureChecked is true if the entry applies to a capture that was checked. inconclusive is
	// true if the entry may have missed findings, because a rule that it covers was not decided or
	// a capture was unreadable.
	captureChecked, inconclusive bool
}

// Today returns the current UTC date, as YYYY-MM-DD, for NewSuppressor. It ignores
// SOURCE_DATE_EPOCH: a Nix shell sets that variable to 1980, which would revive expired suppressions.
func Today() string { return time.Now().UTC().Format(time.DateOnly) }

// NewSuppressor returns a Suppressor for file. Entries whose expiry date is before today
// (YYYY-MM-DD) suppress nothing.
func NewSuppressor(file *File, today string) *Suppressor {
	a := &Suppressor{file: file}
	for _, s := range file.Suppressions {
		e := &trackedSuppression{Suppression: s.Value, line: s.Line, expired: s.Value.isExpired(today), pattern: s.Value.entityPattern()}
		e.prefix = strings.TrimSuffix(e.pattern[:strings.IndexAny(e.pattern+"*", `*?[{\`)], "/")
		e.mark = &lint.Suppression{By: lint.ByConfiguration, Reason: e.Reason, Owner: e.Owner, Expires: e.Expires}
		a.entries = append(a.entries, e)
	}
	return a
}

// Check is diagnosis.Check with the rule settings and the unexpired suppressions of the file. An entry
// that matches only some of the segments, logs or partitions of a finding suppresses only those.
// target is as in analyze.Options.
func (a *Suppressor) Check(s *evidence.Capture, selected []*lint.Rule, target cluster.Release) *diagnosis.Result {
	options := analyze.Options{Target: target, Settings: a.file.RuleSettings(), Suppress: a.matcher(string(s.Name))}
	result := diagnosis.Check(s, selected, options)
	a.recordOutcomes(result)
	return result
}

// Apply applies the severities and the suppressions of the file to f, a finding with a set that an
// earlier check of the named capture reported.
func (a *Suppressor) Apply(capture string, f *lint.Finding) {
	if rule := rules.Find(f.Rule); rule != nil {
		settings := a.file.RuleSettings()[f.Rule]
		f.SetSeverity(func(reported lint.Severity) lint.Severity { return rule.SeverityFor(reported, settings) })
	}
	if match := a.matcher(capture); match != nil {
		match(f)
	}
}

// matcher returns analyze.Options.Suppress for the named capture.
func (a *Suppressor) matcher(capture string) func(*lint.Finding) *lint.Suppression {
	if len(a.entries) == 0 {
		return nil
	}
	entriesByRule := make(map[string][]*trackedSuppression)
	return func(f *lint.Finding) *lint.Suppression {
		a.mu.Lock()
		defer a.mu.Unlock()
		entries, known := entriesByRule[f.Rule]
		if !known {
			entries = slices.DeleteFunc(slices.Clone(a.entries), func(e *trackedSuppression) bool {
				return !e.coversRuleAndCapture(f.Rule, capture)
			})
			entriesByRule[f.Rule] = entries
		}
		return suppress(f, entries)
	}
}

// recordOutcomes records which entries apply to the capture of result, and whether their rules were
// decided.
func (a *Suppressor) recordOutcomes(result *diagnosis.Result) {
	a.mu.Lock()
	defer a.mu.Unlock()
	rulesByPattern := make(map[string][]*lint.Rule)
	for _, e := range a.entries {
		covered, known := rulesByPattern[e.Rule]
		if !known {
			covered, _ = rules.Matching(a.file.knownRules(), e.Rule) // empty for an unknown custom rule
			rulesByPattern[e.Rule] = covered
		}
		for _, rule := range covered {
			if e.coversRuleAndCapture(rule.ID, string(result.Name)) {
				e.captureChecked = true
				e.inconclusive = e.inconclusive ||
					!slices.ContainsFunc(result.RuleResults, func(o analyze.RuleResult) bool { return o.Rule == rule.ID && isDecided(o.State) })
			}
		}
	}
}

// suppress applies entries, which cover the rule of f, to the elements of f, and counts their use.
// It returns the suppression of the whole finding, or nil.
func suppress(f *lint.Finding, entries []*trackedSuppression) *lint.Suppression {
	if len(entries) == 0 {
		return nil
	}
	matched := make(map[*trackedSuppression]bool) // also shadowed entries, which are not unused
	// match returns the first unexpired entry for the entity, and the expired ones.
	match := func(entity string) (mark *lint.Suppression, expired []*trackedSuppression) {
		for _, e := range entries {
			if !strings.HasPrefix(entity, e.prefix) || !matchGlob(e.pattern, entity) {
				continue
			}
			if matched[e] = true; e.expired {
				expired = append(expired, e)
			} else if mark == nil {
				mark = e.mark
			}
		}
		return mark, expired
	}
	reactivated := make(map[*trackedSuppression]bool)
	whole, expiredForWhole := match(f.Entity())
	f.Suppress(func(element lint.Subject) *lint.Suppression {
		mark, expired := match(element.Key())
		if mark = cmp.Or(whole, mark); mark == nil {
			for _, e := range expired {
				reactivated[e] = true
			}
		}
		return mark
	})
	for _, e := range expiredForWhole {
		reactivated[e] = whole == nil && f.Suppressed == nil
	}
	for e := range matched {
		if e.matchedFindings++; reactivated[e] {
			e.reactivatedFindings++
		}
	}
	return whole
}

// isDecided reports whether a rule reached a conclusion, which includes being not applicable.
func isDecided(state analyze.RuleState) bool {
	return state != analyze.Undecided && state != analyze.Crashed
}

// MarkUnreadable records that the named capture could not be checked, so that entries that cover it
// are not reported as unused.
func (a *Suppressor) MarkUnreadable(capture string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range a.entries {
		if e.Capture == "" || matchGlob(e.Capture, capture) {
			e.inconclusive = true
		}
	}
}

// Remarks returns a remark for each entry that has expired, names a retired rule, or matched no
// finding although all rules that it covers were decided. Call it after the last Check.
func (a *Suppressor) Remarks() (remarks []analyze.ConfigNotice) {
	for _, e := range a.entries {
		if strings.HasPrefix(e.Rule, lint.CustomRulePrefix) && len(a.file.customRules) == 0 {
			continue // the rule did not run
		}
		kind, what := analyze.ExpiredEntry, "matches no finding in the checked captures"
		retired, isRetired := lint.FindRetired(e.Rule)
		switch {
		case e.expired && e.reactivatedFindings == 0:
			what = fmt.Sprintf("expired on %s and can be removed", e.Expires)
		case e.expired:
			what = fmt.Sprintf("expired on %s, so %s no longer suppressed", e.Expires,
				wording.CountWithVerb(e.reactivatedFindings, "finding", "is", "are"))
		case isRetired && retired.IsMerged:
			kind, what = analyze.RetiredEntry, "still applies, but "+retired.String()
		case isRetired:
			kind, what = analyze.RetiredEntry, "has no effect: "+retired.String()
		case e.matchedFindings > 0 || !e.captureChecked || e.inconclusive:
			continue
		default:
			kind = analyze.UnusedEntry
		}
		remark := analyze.NewConfigNotice(kind, a.file.Name)
		remark.Line, remark.Entry = e.line, e.Rule+"@"+cmp.Or(e.Entity, "*")
		if e.Entity != "" {
			what = "for " + e.Entity + " " + what
		}
		remark.Message = "the suppression of " + e.Rule + " " + what
		remarks = append(remarks, remark)
	}
	return remarks
}
