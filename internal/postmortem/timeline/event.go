package timeline

import (
	"cmp"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// An Event is one entry of the timeline, such as a crash or a log reconfiguration.
type Event struct {
	// Time is 0 (null in JSON) unless it is known exactly.
	Time Time `json:"time"`
	// Window bounds the time of an event of the captures. It is zero for one of the server logs.
	Window Window `json:"window,omitzero"`
	// Node is the affected node and Name its display name. Both are empty for events of the
	// cluster, a log or a partition.
	Node cluster.OptionalNodeID `json:"node"`
	Name string                 `json:"name,omitempty"`
	Kind string                 `json:"kind"`
	// Title is a sentence without a final period. Description is the same text without the node
	// name.
	Title       string `json:"title"`
	Description string `json:"description"`
	// Partitions lists the affected partitions or logs. It is empty for events of a node.
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// Effect describes the impact of the event on partitions, or the errors that follow from its
	// error. CausedOutage is true if partitions became unavailable.
	Effect       string `json:"effect,omitempty"`
	CausedOutage bool   `json:"caused_outage,omitempty"`
	// Count is the number of occurrences between Time and LastTime.
	Count    int  `json:"count"`
	LastTime Time `json:"last_time"`
	// Error is the fingerprint of the error that began, changed, ended or lost segments in this
	// event.
	Error string `json:"error,omitempty"`
	// IsDetail is true for an event of the captures that is routine, or follows from another.
	IsDetail bool `json:"detail,omitempty"`
	// IsRepeated is true if another event already states the same. Such an event is also a detail, and
	// is never printed.
	IsRepeated bool `json:"repeated,omitempty"`
	// Brief is a short replacement for a very long Description, or "". Reports print it unless they
	// show all details.
	Brief string `json:"-"`
	// IsKey is true if a report prints the event by default. Only Timeline.ListedEvents sets it.
	IsKey bool `json:"-"`

	transition      transition     // set for a change of a node that the captures show
	isRoutineChange bool           // a step of draining a node, or a change that Restate makes by itself
	isConclusion    bool           // a change of health, which follows from other changes
	position        Time           // where an event of the captures is sorted
	period          *ErrorPeriod   // the error that the event belongs to, or nil
	errorState      *errorState    // the title and causes of that error at this time, or nil
	discontinuity   *discontinuity // the restore or replacement that the event reports, or nil
	gapReason       string         // SeriesGap.Reason, if the event is a gap

	ofSeveral      string           // the plural form of Description, or "" if it is the same
	backAfter      Time             // for a plain restart, the time until the node was ready
	stalledFor     Time             // for a short pause or late gossip, its length
	upgradedAt     Time             // when the node started with another release, or 0
	hasLostQuorum  bool             // the metadata store lost its quorum with this event
	capturedEffect string           // for a logged event, the effects that the captures add
	reason         serverlog.Reason // of the failure, if the event is an episode of log messages
	nodeNames      []string         // node names of all events merged into this one
	nodes          []cluster.NodeID // the ids of these nodes, sorted
}

// describe sets Description to the singular form of the given phrase, and keeps the plural form for
// the case that the event is merged with those of other nodes.
func (e *Event) describe(what phrase) { e.Description, e.ofSeveral = what.one, what.many }

// description returns the singular and the plural form of Description.
func (e *Event) description() phrase {
	return phrase{e.Description, cmp.Or(e.ofSeveral, e.Description)}
}

func (e Event) startTime() Time { return e.Time }

// span returns the time from the first to the last occurrence of the event.
func (e *Event) span() Interval { return Interval{From: e.Time, To: e.LastTime} }

// Values of Event.Kind. Partitions can recover after the first two.
const (
	kindStarted              = "started"
	kindLogWritable          = "log-writable"
	kindNoQuorum             = "no-quorum"
	kindAddressChanged       = "address-changed"
	kindJoined               = "joined"
	kindLeftMetadataStore    = "left-metadata-store"
	kindRemoved              = "removed"
	kindNoSpareLogServer     = "no-spare-log-server"
	kindSnapshotFailed       = "snapshot-failed"
	kindRepositoryUnreadable = "repository-unreadable"
	kindStartFailed          = "start-failed"
	kindBrokenLink           = "broken-link"
	kindServiceDown          = "service-down"
	kindLogReconfigured      = "log-reconfigured"
	kindManualSnapshot       = "manual-snapshot"
	kindLogTrimmed           = "log-trimmed"
	kindMigration            = "migration"
	kindDiskLost             = "disk-lost"
	kindWritesRejected       = "writes-rejected"
)

// Values of Event.Kind that only captures yield.
const (
	kindChanged        = "changed" // any change without a kind of its own
	kindErrorBegan     = "error-began"
	kindErrorChanged   = "error-changed"
	kindErrorEnded     = "error-ended"
	kindErrorUndecided = "error-undecided"
	kindSealedEmpty    = "sealed-empty"
	kindGap            = "gap"
	kindOlderMetadata  = "older-metadata"
	kindOtherCluster   = "other-cluster"
)

// When returns the bounds of the time of the event.
func (e *Event) When() Window { return cmp.Or(e.Window, exactly(e.Time)) }

// Position returns the time at which the event is sorted and drawn. For an event without an exact
// time, that is the end of its window if it is known.
func (e *Event) Position() Time { return cmp.Or(e.Time, e.position) }

func comparePositions(a, b Event) int { return cmp.Compare(a.Position(), b.Position()) }

// moveTo sets the Window of an event of the captures, and its Time if the window is exact.
func (e *Event) moveTo(when Window) {
	e.Window, e.position = when, cmp.Or(when.Latest, e.position)
	if when.IsExact() {
		e.Time, e.LastTime = when.Latest, when.Latest
	}
}

// IsHarmful reports whether the event began an outage, began or changed an error, may have lost
// records, or is a restore or a replacement of the cluster.
func (e Event) IsHarmful() bool {
	return e.CausedOutage || e.isNewErrorState() || e.Kind == kindSealedEmpty || e.isDiscontinuity()
}

func (e *Event) isNewErrorState() bool { return e.Kind == kindErrorBegan || e.Kind == kindErrorChanged }

func (e *Event) isDiscontinuity() bool {
	return e.Kind == kindOlderMetadata || e.Kind == kindOtherCluster
}

// harmlessKinds are the event kinds that do not stop a partition, even if an outage begins with
// them.
var harmlessKinds = []string{kindManualSnapshot, kindSnapshotFailed, kindRepositoryUnreadable, kindLogWritable,
	kindServiceDown}

// routineKinds are the event kinds that occur in normal operation.
var routineKinds = []string{kindManualSnapshot, kindLogReconfigured, kindNoSpareLogServer, kindLogWritable,
	kindStarted, kindLeftMetadataStore, kindJoined, string(Stopped)}
