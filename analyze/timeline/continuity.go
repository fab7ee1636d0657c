package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
)

// A discontinuity is a place where a series goes on with older metadata, or with another cluster.
type discontinuity struct {
	statediff.Continuity
	capture string // the name of the first capture after it
	when    Window
	// isFinal is true if another cluster replaced one that has no later capture.
	isFinal bool
}

// sentences returns the discontinuity in the words of diff.
func (d *discontinuity) sentences() string { return d.capture + ": " + strings.Join(d.Warnings(), " ") }

func (h *historian) addDiscontinuity(d *discontinuity) {
	kind := kindOlderMetadata
	if d.IsOtherCluster() {
		kind = kindOtherCluster
	}
	h.addEvents(h.newChange(d.when, 0, kind, strings.TrimSuffix(d.sentences(), ".")))
	if d.isFinal || d.Has(statediff.OlderInStore) {
		h.discontinuities = append(h.discontinuities, d)
	}
}

// findReplacements sets the replacements of each cluster: the places where its series goes on with
// another cluster, or where it takes the place of another.
func findReplacements(list clusterList) {
	if len(list) < 2 {
		return
	}
	owner := make(map[*Sample]*clusterInputs)
	lastCaptured := make(map[*clusterInputs]Time)
	var samples []*Sample
	for _, c := range list {
		for _, s := range c.samples {
			if s.isDated() && s.stamp.Identity != (statediff.Identity{}) {
				owner[s] = c
				lastCaptured[c] = max(lastCaptured[c], s.taken.Earliest)
				samples = append(samples, s)
			}
		}
	}
	slices.SortStableFunc(samples, compareSamples)
	found := make(map[[2]*clusterInputs]*discontinuity)
	// Full captures need no date in their names. The name of their cluster makes them a series.
	for _, series := range lists.GroupBy(samples, func(s *Sample) string { return cmp.Or(s.pattern, s.stamp.Name) }) {
		for i, after := range series[1:] {
			before := series[i]
			old, successor := owner[before], owner[after]
			continuity := statediff.Relate(before.stamp, after.stamp)
			if !continuity.IsOtherCluster() || found[[2]*clusterInputs{successor, old}] != nil {
				continue
			}
			when := between(before.taken, after.taken)
			next := discontinuity{continuity, after.name, when, lastCaptured[old] < after.taken.Earliest}
			key := [2]*clusterInputs{old, successor}
			if known := found[key]; known == nil {
				found[key] = &next
				old.replacements = append(old.replacements, &next)
				successor.replacements = append(successor.replacements, &next)
			} else if when.length() < known.when.length() { // another series dates it more exactly
				known.when = when
			}
		}
	}
}
