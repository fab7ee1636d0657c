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
	// number is the position in the series of the last capture with this content, counted from 1.
	number int
	// continuity relates the metadata of this capture to that of the earlier captures.
	continuity statediff.Continuity
	// lagsInLogs is true if the capture overlaps an earlier one in time, and contains a newer nodes
	// configuration but older log metadata. It then counts as current in everything but its log
	// metadata.
	//
	// Overlapping captures are ordered by their nodes configurations because that loses the least: a
	// node passes through states that only one capture may show, whereas a log keeps its segments.
	lagsInLogs bool
}

func newObservation(result *analyze.Result, taken Window) *observation {
	o := &observation{Result: result, state: statediff.StateOf(result)}
	o.seenAt(taken)
	return o
}

// seenAt updates o.taken for a capture with the content of o, whether the first or a repetition.
// taken is the time of that capture. If the modified_at of the nodes configuration lies within that
// time, it becomes the lower bound of o.taken.
func (o *observation) seenAt(taken Window) {
	o.taken = Window{max(o.taken.Earliest, taken.Earliest), taken.Latest}
	if modified := nodesModifiedAt(o.Snapshot); modified <= taken.interval().end() {
		o.taken.Earliest = max(o.taken.Earliest, modified)
	}
}

func (o *observation) isChecked() bool { return o != nil && o.state.Unchecked == nil }

// isStale reports whether the capture contains outdated metadata: its versions are lower than those
// of an earlier capture, but not because the metadata store was restored. If o.lagsInLogs is set,
// the capture does not count as stale.
func (o *observation) isStale() bool {
	return o.continuity.IsOlder() && !o.continuity.Has(statediff.OlderInStore) && !o.lagsInLogs
}

// canEnd reports whether the observation is good enough to show that an error or an incident has
// ended. It must have been checked completely. Its metadata must not be older than that of earlier
// captures, unless o.lagsInLogs is set.
func (o *observation) canEnd() bool {
	return o.isChecked() && (!o.continuity.IsOlder() || o.lagsInLogs)
}

// isExportDuring reports whether o is an export that was taken while the capture script was writing
// other. The script may have seen an outage after that export, so o does not show its end.
func (o *observation) isExportDuring(other *observation) bool {
	isScripted := other.Snapshot.Origin.HasCaptureRecord && other.taken.isBounded()
	return isScripted && !o.state.HasLiveState() && o.taken.isWithin(other.taken)
}

// showsLessThan reports whether o is an export, and other a full capture.
func (o *observation) showsLessThan(other *observation) bool {
	return !o.state.HasLiveState() && other.state.HasLiveState()
}

// hasSameEvidenceAs reports whether two observations are able to show the same errors: they contain
// the same kinds of document, leave the same rules undecided, and agree on whether the cluster is
// serving.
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
