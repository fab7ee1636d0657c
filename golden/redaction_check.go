package golden

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"restate-lint/analyze"
	"restate-lint/snapshots/base/lists"
)

// This file decides whether the redactions still hide what they were written for.

// NamesWithheldNotice explains a report without names for which CheckRedactions returned no error.
const NamesWithheldNotice = "names are withheld, because a redaction matches nothing in what could be read"

// CheckRedactions decides whether the given comparisons, which must have been made with r, may be
// printed and accepted. If mustWithhold is true, nothing may be accepted, and only the result of
// Comparison.WithholdNames may be printed.
//
// The error is a *multierror.Error. It lists each redaction that has lapsed, so that a capture has
// plain text where its golden file has the placeholder. It also lists each one that matches nothing,
// and has left no trace in any golden file. If a capture could not be compared, such a redaction may
// be meant for it: mustWithhold is then true without an error.
func (s Store) CheckRedactions(r Redactions, comparisons []*Comparison) (mustWithhold bool, _ error) {
	var errs []error
	for _, redaction := range r {
		hasLapsed := func(c *Comparison) bool { return slices.Contains(c.lapsed, redaction.Placeholder) }
		if i := slices.IndexFunc(comparisons, hasLapsed); i >= 0 {
			errs = append(errs, fmt.Errorf("the pattern %q no longer matches where %s has %q; "+
				"correct it or, if the new text is public, write that into the golden file",
				redaction.Match, comparisons[i].Golden, redaction.Placeholder))
		}
	}
	if len(errs) > 0 {
		return true, prefixErrors(s.fullPath(RedactionsFile), errs...)
	}
	if slices.ContainsFunc(comparisons, func(c *Comparison) bool { return c.Unchecked != nil || c.State == Unreadable }) {
		return !lists.All(r, func(redaction *Redaction) bool { return redaction.hasMatched.Load() }), nil
	}
	for _, redaction := range s.withoutThoseOfOtherFiles(r.unused(), comparisons) {
		errs = append(errs, fmt.Errorf(
			"the pattern %q matches nothing in these reports; correct or remove the redaction", redaction.Match))
	}
	return len(errs) > 0, prefixErrors(s.fullPath(RedactionsFile), errs...)
}

// withoutThoseOfOtherFiles removes from unused the redactions that belong to captures outside this
// run. It searches their golden files for the placeholder of each redaction, and for text that its
// pattern matches. It skips the old file of a capture that seems to have been renamed.
func (s Store) withoutThoseOfOtherFiles(unused Redactions, comparisons []*Comparison) Redactions {
	if len(unused) == 0 {
		return nil
	}
	missing := lists.Filter(comparisons, func(c *Comparison) bool { return c.State == Missing })
	for _, name := range s.UnusedNames(comparisons) {
		g, err := s.Read(name)
		if err != nil {
			continue
		}
		identity := g.Stamp().Identity
		if slices.ContainsFunc(missing, func(c *Comparison) bool { return c.IsOfCluster(identity) }) {
			continue
		}
		for _, text := range slotsOf(g) {
			unused = slices.DeleteFunc(unused, func(r *Redaction) bool {
				return strings.Contains(text, r.Placeholder) || r.pattern.MatchString(text)
			})
		}
		if len(unused) == 0 {
			break
		}
	}
	return unused
}

// notePlaceholdersIn records which redactions have their placeholder in the given golden file.
func (r Redactions) notePlaceholdersIn(file *Golden) {
	for _, text := range slices.AppendSeq(slices.Clone(file.tracingURLs), maps.Values(slotsOf(file))) {
		for _, redaction := range r {
			if strings.Contains(text, redaction.Placeholder) {
				redaction.isInFile.Store(true)
			}
		}
	}
}

// unused returns the redactions that have matched nothing so far. A redaction whose placeholder is
// in a golden file is not returned, since the capture may be less complete than the file. The
// exception is a placeholder that it shares with a redaction that has matched.
func (r Redactions) unused() Redactions {
	return lists.Filter(r, func(redaction *Redaction) bool {
		accounts := func(other *Redaction) bool {
			return other.Placeholder == redaction.Placeholder && other.hasMatched.Load()
		}
		return !redaction.hasMatched.Load() && (!redaction.isInFile.Load() || slices.ContainsFunc(r, accounts))
	})
}

// A slot is a place in a report for text that can be redacted: a fact of an entity, or the
// fingerprint of a finding.
type slot struct {
	slotKind
	entity      analyze.Entity
	fingerprint string
}

// A slotKind is shared by the slots with the same sort of text, such as the names of all nodes.
type slotKind struct {
	entityKind analyze.EntityKind
	factOrRule string
}

func slotsOf(g *Golden) map[slot]string {
	slots := make(map[slot]string)
	for entity, facts := range g.Facts {
		for name, value := range facts {
			slots[slot{slotKind: slotKind{entity.Kind, name}, entity: entity}] = value.Text
		}
	}
	for _, f := range g.Findings {
		_, slots[slot{slotKind: slotKind{factOrRule: f.Rule}, fingerprint: f.Fingerprint}], _ = strings.Cut(f.Fingerprint, "@")
	}
	return slots
}

// findLapsed returns the placeholders of accepted that have given way to new plain text in current:
// in the same slot or, if current lacks the placeholder altogether, in a new slot of the same kind.
// Both reports must be results of r.apply.
//
// In the second case nothing tells whether a fact has changed, so current gets the accepted value.
// Otherwise a mistyped pattern would look like new servers under the old ids.
func (r Redactions) findLapsed(accepted, current *Golden) (lapsed []string) {
	if len(r) == 0 {
		return nil
	}
	before, after := slotsOf(accepted), slotsOf(current)
	for _, placeholder := range r[0].allPlaceholders {
		isRedacted := func(text string) bool { return strings.Contains(text, placeholder) }
		kinds := make(map[slotKind]bool)
		for s, text := range before {
			kinds[s.slotKind] = kinds[s.slotKind] || isRedacted(text)
		}
		isGone := !slices.ContainsFunc(slices.Collect(maps.Values(after)), isRedacted)
		for s, text := range after {
			old, existed := before[s]
			isSuspect := isRedacted(old) || isGone && !existed && kinds[s.slotKind]
			if !isSuspect || isRedacted(text) || len(lists.Without(r.plainWords(text), r.plainWords(old))) == 0 {
				continue
			}
			lapsed = append(lapsed, placeholder)
			if isGone && existed {
				current.Facts[s.entity][s.factOrRule] = accepted.Facts[s.entity][s.factOrRule]
			}
		}
	}
	return lists.SortedUnion(lapsed)
}

// plainWords returns the words of a value that are not part of a placeholder.
func (r Redactions) plainWords(text string) []string {
	if text == analyze.NoneText {
		return nil
	}
	for _, placeholder := range r[0].allPlaceholders {
		text = strings.ReplaceAll(text, placeholder, " ")
	}
	return strings.FieldsFunc(text, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
}
