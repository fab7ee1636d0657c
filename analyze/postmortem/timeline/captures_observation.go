package timeline

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
)

// An observation is the checked state of a cluster, as one or more equal captures show it.
type observation struct {
	*analyze.Result
	state *statediff.State
	// taken is the time of the last of those captures that has been added.
	taken Window
	// number is the position of the last of those captures in the series, from 1.
	number int
	// continuity is its relation to the captures before it.
	continuity statediff.Continuity
	// lagsInLogs is true if the capture overlaps an earlier one in time, and has newer nodes but older
	// log metadata. It is then current in everything but its logs. Ordering such captures by their
	// nodes loses the least: a node passes through states that one capture alone may show, whereas a
	// chain keeps its segments.
	lagsInLogs bool
}

func newObservation(result *analyze.Result, taken Window) *observation {
	o := &observation{Result: result, state: statediff.StateOf(result)}
	o.seenAt(taken)
	return o
}

// seenAt records the time of a capture. modified_at narrows it, if it lies within that time.
func (o *observation) seenAt(taken Window) {
	o.taken = Window{max(o.taken.Earliest, taken.Earliest), taken.Latest}
	if modified := nodesModifiedAt(o.Snapshot); modified <= taken.interval().end() {
		o.taken.Earliest = max(o.taken.Earliest, modified)
	}
}

func (o *observation) isChecked() bool { return o != nil && o.state.Unchecked == nil }

// isStale reports whether the metadata is older than that of the store, which was not restored.
func (o *observation) isStale() bool {
	return o.continuity.IsOlder() && !o.continuity.Has(statediff.OlderInStore) && !o.lagsInLogs
}

// canEnd reports whether the observation can be evidence of any repair.
func (o *observation) canEnd() bool {
	return o.isChecked() && (!o.continuity.IsOlder() || o.lagsInLogs)
}

// showsLessThan reports whether o is an export, and other a full capture.
func (o *observation) showsLessThan(other *observation) bool {
	return !o.state.HasLiveState() && other.state.HasLiveState()
}

// hasSameEvidenceAs reports whether two observations can tell about the same errors.
func (o *observation) hasSameEvidenceAs(other *observation) bool {
	isEquallyDecided := func(a, b analyze.RuleResult) bool {
		return (a.State == analyze.Undecided) == (b.State == analyze.Undecided)
	}
	return slices.Equal(o.state.Documents, other.state.Documents) && o.state.IsServing() == other.state.IsServing() &&
		slices.EqualFunc(o.RuleResults, other.RuleResults, isEquallyDecided)
}

func (o *observation) hasLostRecords() bool {
	return o.state.HealthOf(statediff.DataFact) == statediff.DataLost
}

// versionOf returns the version of the document with the given metadata key, or 0 if there is none.
func (o *observation) versionOf(key string) cluster.Version {
	for _, document := range o.Snapshot.Documents {
		if document.Key() == key {
			return document.Version
		}
	}
	return 0
}
