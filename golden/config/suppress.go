package config

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// Matches reports whether the entry is about such findings in a capture of that name, expired or not.
func (s *Suppression) Matches(capture, rule, entity string) bool {
	pattern := s.Entity
	if _, err := cluster.ParseNodeID(pattern); err == nil {
		pattern = "**/node/" + pattern // as people name a node
	}
	return s.about(rule, capture) && matches(pattern, entity)
}

// matches reports whether a path matches a pattern. What a/** means, a is among it.
func matches(pattern, path string) bool {
	if doublestar.MatchUnvalidated(pattern, path) {
		return true
	}
	itself, ok := strings.CutSuffix(pattern, "/**") // the library forgets some of these, such as a for a*/**
	return ok && doublestar.MatchUnvalidated(itself, path)
}

// about reports whether the entry may be about some finding of a rule in a capture.
func (s *Suppression) about(rule, capture string) bool {
	ok, _ := path.Match(s.Rule, rule)
	return ok && (s.Capture == "" || matches(s.Capture, capture))
}

func (s *Suppression) expired(today string) bool { return s.Expires != "" && s.Expires < today }

// An Account applies the suppressions of a file to results, also from several goroutines, and counts what each of them did.
type Account struct {
	mu      sync.Mutex
	file    *File
	entries []*entry // of each suppression
}

type entry struct {
	Suppression
	line    int
	expired bool
	// matched are the findings that it is about, and lapsed those that count since it expired.
	matched, lapsed int
	// asked is true if it is about a capture that was checked, and open if a rule that it is about was not decided there.
	asked, open bool
}

// NewAccount begins an account of a file on a day.
func NewAccount(file *File, today string) *Account {
	a := &Account{file: file}
	for _, s := range file.Suppressions {
		a.entries = append(a.entries, &entry{Suppression: s.Is, line: s.Line, expired: s.Is.expired(today)})
	}
	return a
}

// Apply marks the findings of a result that some entry suppresses which has not expired.
func (a *Account) Apply(result *analyze.Result) {
	if len(a.entries) == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	result.Suppress(func(f *lint.Finding) *lint.Suppression {
		entity := f.Subject.Entity()
		var by *entry
		var lapsed []*entry
		for _, e := range a.entries {
			if !e.Matches(string(result.Name), f.Rule, entity) {
				continue
			}
			e.matched++ // also if another entry comes first: it is not one that matches nothing
			if e.expired {
				lapsed = append(lapsed, e)
			} else if by == nil {
				by = e
			}
		}
		if by != nil {
			return &lint.Suppression{By: lint.ByConfiguration, Reason: by.Reason, Owner: by.Owner, Expires: by.Expires}
		}
		for _, e := range lapsed {
			e.lapsed++
		}
		return nil
	})
	for _, e := range a.entries {
		meant, _ := rules.Matching(rules.All(), e.Rule) // a valid pattern, or the file would have been refused
		for _, rule := range meant {
			if e.about(rule.ID, string(result.Name)) {
				e.asked = true
				e.open = e.open || !slices.ContainsFunc(result.Outcomes, func(o analyze.Outcome) bool { return o.Rule == rule.ID && decided(o.State) })
			}
		}
	}
}

// decided reports whether a rule had the evidence that it needs, or is not about the cluster at all.
func decided(state analyze.State) bool { return state != analyze.Undecided && state != analyze.Crashed }

// Unread says that a capture was not checked: nobody knows what matches there.
func (a *Account) Unread(capture string) {
	for _, e := range a.entries {
		if e.Capture == "" || matches(e.Capture, capture) {
			e.open = true
		}
	}
}

// Remarks are about the entries that expired, and those that match nothing although every rule that they are about was decided.
func (a *Account) Remarks() (remarks []analyze.Remark) {
	for _, e := range a.entries {
		kind, what := analyze.ExpiredEntry, "matches nothing in what was checked"
		switch {
		case e.expired && e.lapsed == 0:
			what = fmt.Sprintf("expired on %s, and matches nothing any more", e.Expires)
		case e.expired:
			what = fmt.Sprintf("expired on %s, and %s again", e.Expires, wording.Counted(e.lapsed, "finding", "counts", "count"))
		case e.matched > 0 || !e.asked || e.open:
			continue
		default:
			kind = analyze.UnusedEntry
		}
		remark := analyze.NewRemark(kind, a.file.Name)
		remark.Line, remark.Entry = e.line, e.Rule+"@"+e.Entity
		remark.Message = fmt.Sprintf("the suppression of %s at %s %s", e.Rule, e.Entity, what)
		remarks = append(remarks, remark)
	}
	return remarks
}
