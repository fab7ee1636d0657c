package timeline

import (
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Timeline is the reconstructed history of one cluster. Its server logs run from From to To.
type Timeline struct {
	Cluster string `json:"cluster"`
	From    Time   `json:"from"`
	To      Time   `json:"to"`
	// Headline describes the worst incident, and Cause explains it, in complete sentences.
	Headline string `json:"headline"`
	Cause    string `json:"cause,omitempty"`
	// Summary holds the parts of Headline and Cause separately, for a report that lays them out
	// itself.
	Summary Summary `json:"-"`
	// Nodes and Partitions are sorted by id.
	Nodes      []Node      `json:"nodes"`
	Partitions []Partition `json:"partitions"`
	// MetadataQuorumLosses are the intervals in which the metadata store had no quorum.
	MetadataQuorumLosses []Interval `json:"metadata_quorum_losses"`
	// Events are in chronological order.
	Events []Event `json:"events"`
	// MetadataChanges are the events that the captures show, in order: changes, the beginning and the
	// end of each error, and gaps. The list also contains the restores and replacements of the
	// cluster, even those that only the server logs show.
	MetadataChanges []Event `json:"metadata_changes,omitempty"`
	// Captures describes the series of captures. It is zero without captures.
	Captures CaptureSummary `json:"captures,omitzero"`
	// Incidents are what went wrong according to the server logs and the captures, the worst first.
	Incidents []*Incident `json:"incidents,omitempty"`
	// Errors are the errors that the rules found in the captures, the worst first.
	Errors []*ErrorPeriod `json:"errors,omitempty"`
	// Gaps are the captures that could not be checked, in order.
	Gaps []SeriesGap `json:"gaps,omitempty"`
	// SharesName is true if the input has another cluster of the same name, and does not show whether
	// one of the two replaced the other.
	SharesName bool `json:"shares_name,omitempty"`
	// Caveats are sentences that describe where the logs are incomplete.
	Caveats []string `json:"caveats"`

	// logged and captured describe the whole input. Select removes nothing from them.
	logged   logFacts
	captured captureFacts

	historySpan    Window // the selected time that the captures and their events cover
	succeededAt    Time   // see succession
	isTimeSelected bool   // Select has restricted the time
	// seenLater lists the incidents that were first seen after the selected time, but may have begun
	// within it.
	seenLater      []*Incident
	hasOtherErrors bool // see MarkClusterFaulty
}

// logFacts holds the facts from the server logs that a Timeline needs in addition to its exported
// fields.
type logFacts struct {
	coverage
	span                  Interval           // from the first to the last line
	totalPartitions       int                // the number of partitions that the logs name
	downtimes             []Downtime         // of all nodes, in chronological order
	stoppages             []stoppage         // in order
	logGaps               []Interval         // see nodeStates
	failingWrites         []Interval         // see findFailingWrites
	voterChanges          []message          // the MetadataMembersChanged messages, in order
	registeredAt          map[nodeStart]Time // see logIndex
	periodicDroppedBefore Time               // see logIndex
	membersWithoutQuorum  []serverlog.Member // at the end of the logs
	unjoinedServers       []string           // names of the servers that have not joined a cluster
	caveats               []caveat           // the ways in which the logs are incomplete, at any time
	unexplained           []unavailability   // see unexplainedUnknowns
	lostDisks             []Incident         // see findLostDisks
	duplicatedNode        cluster.NodeID     // see serverlog.DuplicatedNode
}

// lacksLinesAround reports whether the log of a node that may have run during span, or just before
// it, is missing or has a gap then.
func (l *logFacts) lacksLinesAround(span Interval) bool {
	span.From -= timeTolerance
	return !l.hasAllLogs(span) || firstOverlap(l.logGaps, span) != nil
}

// FormatTime formats a time of day in UTC, preceded by the date if the timeline spans more than 20
// hours or the time is far outside it. The date has a year if it would be ambiguous.
func (t *Timeline) FormatTime(at Time) string { return formatTimeIn(t.Span(), at) }

// formatTimeIn formats a time as Timeline.FormatTime does for a timeline that covers span.
func formatTimeIn(span Window, at Time) string {
	span = span.including(at)
	if span.Latest-span.Earliest >= 365*24*hour {
		return at.UTC().Format("2 Jan 2006 15:04:05")
	}
	if span.Latest-span.Earliest > 20*hour {
		return at.UTC().Format("2 Jan 15:04:05")
	}
	return at.UTC().Format(time.TimeOnly)
}

// MarkGapsReported marks the events of the gaps with the given reason as details, so that the
// report omits them by default. A caller uses it if it tells the user about these captures itself.
func (t *Timeline) MarkGapsReported(reason string) {
	for i := range t.MetadataChanges {
		if e := &t.MetadataChanges[i]; e.Kind == kindGap && e.gapReason == reason {
			e.IsDetail = true
		}
	}
}

// CapturedUnavailable returns the start time of each capture that shows at least one of the given
// partitions as unavailable. It omits captures outside the time from t.From to t.To. partitions
// must be sorted.
func (t *Timeline) CapturedUnavailable(partitions []cluster.PartitionID) (times []Time) {
	for _, sighting := range t.captured.outages {
		if at := sighting.seen.Earliest; t.From <= at && at <= t.To && intersects(sighting.Partitions, partitions) {
			times = append(times, at)
		}
	}
	return times
}
