package config

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// Matches reports whether the suppression covers a finding with this rule id and entity in the
// named capture. It ignores the expiry date.
func (s *Suppression) Matches(capture, rule, entity string) bool {
	pattern := s.Entity
	if _, err := cluster.ParseNodeID(pattern); err == nil {
		pattern = "**/node/" + pattern // a bare node id matches that node in any entity
	}
	return s.coversRuleAndCapture(rule, capture) && matchGlob(pattern, entity)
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
	ok, _ := path.Match(s.Rule, rule)
	return ok && (s.Capture == "" || matchGlob(s.Capture, capture))
}

func (s *Suppression) isExpired(today string) bool { return s.Expires != "" && s.Expires < today }

// A Suppressor applies the suppressions of a configuration file to results, and tracks their use in
// order to report unused and expired entries. Apply and MarkUnreadable may be called concurrently.
type Suppressor struct {
	mu      sync.Mutex
	file    *File
	entries []*trackedSuppression // one per suppression, in file order
}

type trackedSuppression struct {
	Suppression
	line    int
	expired bool
	// matchedFindings counts the findings that the entry matches. reactivatedFindings counts those
	// that are no longer suppressed because the entry expired.
	matchedFindings, reactivatedFindings int
	// captureChecked is true if the entry applies to a capture that was checked. inconclusive is
	// true if the entry may have missed findings, because a rule that it covers was not decided or
	// a capture was unreadable.
	captureChecked, inconclusive bool
}

// Today returns the current UTC date, as YYYY-MM-DD, for NewSuppressor. As in reproducible builds,
// the environment variable SOURCE_DATE_EPOCH, as returned by getenv, overrides the system clock. It
// is an error if the variable is set to anything but a number of seconds.
func Today(getenv func(string) string) (string, error) {
	now := time.Now()
	content := strings.TrimSpace(getenv("SOURCE_DATE_EPOCH"))
	// 37 bits keep the year at four digits
	if seconds, err := strconv.ParseUint(content, 10, 37); err == nil {
		now = time.Unix(int64(seconds), 0)
	} else if content != "" {
		return "", fmt.Errorf("SOURCE_DATE_EPOCH: %q is not a number of seconds since 1970", text.Untrusted(content))
	}
	return now.UTC().Format(time.DateOnly), nil
}

// NewSuppressor returns a Suppressor for file. Entries whose expiry date is before today
// (YYYY-MM-DD) suppress nothing.
func NewSuppressor(file *File, today string) *Suppressor {
	a := &Suppressor{file: file}
	for _, s := range file.Suppressions {
		a.entries = append(a.entries, &trackedSuppression{Suppression: s.Value, line: s.Line, expired: s.Value.isExpired(today)})
	}
	return a
}

// Apply marks the findings of result that an unexpired entry matches as suppressed.
func (a *Suppressor) Apply(result *analyze.Result) {
	if len(a.entries) == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	result.Suppress(func(f *lint.Finding) *lint.Suppression {
		entity := f.Subject.Key()
		var active *trackedSuppression
		var expired []*trackedSuppression
		for _, e := range a.entries {
			if !e.Matches(string(result.Name), f.Rule, entity) {
				continue
			}
			e.matchedFindings++ // count shadowed entries too, so they are not reported as unused
			if e.expired {
				expired = append(expired, e)
			} else if active == nil {
				active = e
			}
		}
		if active != nil {
			return &lint.Suppression{By: lint.ByConfiguration, Reason: active.Reason, Owner: active.Owner, Expires: active.Expires}
		}
		for _, e := range expired {
			e.reactivatedFindings++
		}
		return nil
	})
	for _, e := range a.entries {
		// empty for an unknown custom rule
		covered, _ := rules.Matching(a.file.knownRules(), e.Rule)
		for _, rule := range covered {
			if e.coversRuleAndCapture(rule.ID, string(result.Name)) {
				e.captureChecked = true
				e.inconclusive = e.inconclusive ||
					!slices.ContainsFunc(result.Outcomes, func(o analyze.Outcome) bool { return o.Rule == rule.ID && isDecided(o.State) })
			}
		}
	}
}

// isDecided reports whether a rule reached a conclusion, which includes being not applicable.
func isDecided(state analyze.OutcomeState) bool {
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

// Remarks returns a remark for each expired entry, and for each entry that matched no finding
// although all rules that it covers were decided. Call it after the last Apply.
func (a *Suppressor) Remarks() (remarks []analyze.ConfigNotice) {
	for _, e := range a.entries {
		if strings.HasPrefix(e.Rule, CustomRulePrefix) && len(a.file.customRules) == 0 {
			continue // the rule did not run
		}
		kind, what := analyze.ExpiredEntry, "matches no finding in the checked captures"
		switch {
		case e.expired && e.reactivatedFindings == 0:
			what = fmt.Sprintf("expired on %s and can be removed", e.Expires)
		case e.expired:
			what = fmt.Sprintf("expired on %s, so %s no longer suppressed", e.Expires,
				wording.CountWithVerb(e.reactivatedFindings, "finding", "is", "are"))
		case e.matchedFindings > 0 || !e.captureChecked || e.inconclusive:
			continue
		default:
			kind = analyze.UnusedEntry
		}
		remark := analyze.NewConfigNotice(kind, a.file.Name)
		remark.Line, remark.Entry = e.line, e.Rule+"@"+e.Entity
		remark.Message = fmt.Sprintf("the suppression of %s for %s %s", e.Rule, e.Entity, what)
		remarks = append(remarks, remark)
	}
	return remarks
}
