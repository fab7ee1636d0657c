package golden

import (
	"fmt"
	"path/filepath"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/text"
)

// ExplainMissing returns sanitized sentences about the captures among comparisons that have no golden
// file: which golden file each may have had under another name.
func (s Store) ExplainMissing(comparisons []*Comparison) (sentences []string) {
	missing := lists.Filter(comparisons, func(c *Comparison) bool { return c.State == Missing })
	if len(missing) == 0 {
		return nil
	}
	printable := func(name string) text.Untrusted { return text.Untrusted(filepath.ToSlash(s.Path(name))) }
	unused := s.UnusedNames(comparisons)
	sameCluster := s.findSameCluster(missing, unused)
	for _, c := range missing {
		name, ok := sameCluster[c.Capture]
		if !ok {
			continue
		}
		advice := fmt.Sprintf("copy it to %v", printable(c.Capture))
		if slices.Contains(unused, name) { // a copy would leave a golden file without a capture
			advice = fmt.Sprintf("rename it to %v, or copy it if its own capture still exists", printable(c.Capture))
		}
		sentences = append(sentences,
			fmt.Sprintf("%v is of the same cluster: to compare with it, %s", printable(name), advice))
	}
	return sentences
}

// UnusedNames returns the names of the golden files that are the baseline of none of comparisons.
func (s Store) UnusedNames(comparisons []*Comparison) []string {
	baselines := s.WithCachedBaselines()
	inUse := make(map[string]bool)
	for _, c := range comparisons {
		inUse[baselines.BaselineName(c.Capture)] = true
	}
	names, _ := s.List() // an unreadable store is reported when its files are read
	return lists.Filter(names, func(name string) bool { return !inUse[name] })
}

// findSameCluster maps the name of each capture in missing to that of a golden of the same cluster,
// if there is one. It tries the names in preferred first, and the last in a series before the others.
func (s Store) findSameCluster(missing []*Comparison, preferred []string) map[string]string {
	all, _ := s.List() // an unreadable store is reported when its files are read
	found := make(map[string]string)
	for _, name := range slices.Backward(append(all, preferred...)) {
		if len(found) == len(missing) {
			break
		}
		accepted, err := s.Read(name)
		if err != nil {
			continue
		}
		identity := accepted.Stamp().Identity
		for _, c := range missing {
			if found[c.Capture] == "" && isSameCluster(identity, c.identity) {
				found[c.Capture] = name
			}
		}
	}
	return found
}

// isSameCluster reports whether both identities are known, and agree.
func isSameCluster(a, b statediff.Identity) bool {
	haveFingerprints := a.Fingerprint != "" && b.Fingerprint != ""
	haveNames := a.Name != "" && b.Name != ""
	return (haveFingerprints || haveNames) && !a.Contradicts(b)
}
