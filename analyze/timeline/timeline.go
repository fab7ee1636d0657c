// Package timeline says what happened to a cluster: when its partitions did not answer, and why. It judges by the logs of the servers.
package timeline

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// A Timeline is what happened to one cluster.
type Timeline struct {
	Cluster string `json:"cluster"`
	From    Time   `json:"from"`
	To      Time   `json:"to"`
	// Headline is the worst outage, and Cause why it happened. Both are sentences.
	Headline string `json:"headline"`
	Cause    string `json:"cause,omitempty"`
	// Nodes are in the order of their ids, and Partitions as well.
	Nodes      []Node      `json:"nodes"`
	Partitions []Partition `json:"partitions"`
	// NoMajority is when the metadata store could change nothing.
	NoMajority []Interval `json:"no_majority"`
	// Events are in the order of time.
	Events []Event `json:"events"`
	// Changes are what the metadata stores remember, in their order. Their time is null where nothing tells it.
	Changes []Event `json:"changes,omitempty"`
	// Holes say what the logs do not show, in sentences.
	Holes []string `json:"holes"`

	total int        // of partitions, also of those that are left out
	whole bool       // the logs have everything from their beginning on
	alone []string   // servers that have not joined a cluster
	away  []Downtime // of all nodes, in the order of time
}

// Clock is a time of the day in UTC, with the date if the timeline is long.
func (t *Timeline) Clock(at Time) string {
	if t.To-t.From > 20*hour {
		return at.UTC().Format("2 Jan 15:04:05")
	}
	return at.UTC().Format(time.TimeOnly)
}

// A Node is what happened to a node.
type Node struct {
	ID   cluster.NodeID `json:"node"`
	Name string         `json:"name"`
	// Since is when the logs have it first.
	Since Time `json:"since"`
	// Log is true if there is a log of the node.
	Log bool `json:"log"`
	// Away are the times in which it did not work.
	Away []Downtime `json:"away"`
}

// An Event is something that happened.
type Event struct {
	Time Time `json:"time"`
	// Node is that to which it happened, and Name what people call it. The cluster, its logs and partitions have neither.
	Node cluster.OptionalNodeID `json:"node"`
	Name string                 `json:"name,omitempty"`
	Kind string                 `json:"event"`
	// Title says it in a sentence without a full stop, and What without the node.
	Title string `json:"title"`
	What  string `json:"what"`
	// Partitions are those that it happened to, or whose logs; empty if it happened to a node.
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// Effect is what it did to partitions; Harm is true if some stopped answering.
	Effect string `json:"effect,omitempty"`
	Harm   bool   `json:"harm,omitempty"`
	// Count is how often it happened until Last.
	Count int  `json:"count"`
	Last  Time `json:"last"`

	names []string // of all nodes, where several events are told as one
}

func (e Event) begins() Time { return e.Time }

// Kinds of events. Partitions answer again after the first two.
const (
	started, written          = "started", "written again"
	joined                    = "joined"
	left                      = "left"
	removed                   = "removed"
	fewServers                = "few servers"
	notStarting               = "not starting"
	cutLink, serviceDown      = "link cut", "service down"
	reconfigured, savedByHand = "reconfigured", "snapshot"
)

// routine are the kinds of events that may be told together, the least important first.
var routine = []string{savedByHand, reconfigured, fewServers, written, started, left, joined, string(Stopped)}

// A Time is a moment, or the distance between two.
type Time = serverlog.Time

const (
	millisecond = serverlog.Millisecond
	second      = serverlog.Second
	minute      = serverlog.Minute
	hour        = serverlog.Hour
	// sameMoment is how far apart the clocks and the lines of two nodes may be about one thing.
	sameMoment = 3 * second
	// briefly is up to how long an absence is one event with the return.
	briefly = 15 * second
	// never is behind the end of all logs.
	never Time = 1 << 62
)

// An Interval is a time in which something did not work. To is 0 while it lasts.
type Interval struct {
	From Time   `json:"from"`
	To   Time   `json:"to"`
	Why  string `json:"why,omitempty"`
	// AtLeast is true if it may have lasted longer.
	AtLeast bool `json:"at_least,omitempty"`
}

func (i Interval) end() Time                { return cmp.Or(i.To, never) }
func (i Interval) length() Time             { return i.end() - i.From }
func (i Interval) overlaps(o Interval) bool { return i.From <= o.end() && o.From <= i.end() }

// merged puts intervals together that overlap.
func merged(all []Interval) []Interval {
	slices.SortStableFunc(all, func(a, b Interval) int { return cmp.Compare(a.From, b.From) })
	list := []Interval{}
	for _, i := range all {
		if last := len(list) - 1; last < 0 || !list[last].overlaps(i) {
			list = append(list, i)
		} else if i.end() > list[last].end() {
			list[last].To, list[last].AtLeast = i.To, i.AtLeast
		}
	}
	return list
}

func (i Interval) begins() Time { return i.From }

// before counts the things that begin before a time. They are in the order of time.
func before[T interface{ begins() Time }](things []T, at Time) int {
	return sort.Search(len(things), func(i int) bool { return things[i].begins() >= at })
}

// within are the things that begin from a time on, up to another.
func within[T interface{ begins() Time }](things []T, from, to Time) []T {
	things = things[before(things, from):]
	return things[:before(things, to)]
}

func byBegin[T interface{ begins() Time }](a, b T) int { return cmp.Compare(a.begins(), b.begins()) }

// firstOverlap returns the first of some merged intervals that overlaps with another one; nil if there is none.
func firstOverlap(all []Interval, with Interval) *Interval {
	if i := sort.Search(len(all), func(i int) bool { return all[i].end() >= with.From }); i < len(all) && all[i].overlaps(with) {
		return &all[i]
	}
	return nil
}

// runs puts things together that have the same key, and follow each other within some time.
func runs[T any, K comparable](things []T, apart Time, of func(T) (K, Interval)) (all [][]T) {
	open, until := make(map[K]int), make(map[K]Time)
	for _, thing := range things {
		key, span := of(thing)
		if until[key] == 0 || span.From-until[key] > apart {
			open[key], all = len(all), append(all, nil)
		}
		all[open[key]], until[key] = append(all[open[key]], thing), max(until[key], span.To)
	}
	return all
}

// An Downtime is a time in which a node did not work, until it started again. AtLeast is true if it may have begun earlier.
type Downtime struct {
	Interval
	Up    Time  `json:"up"` // when it did all its work again
	Cause Cause `json:"cause"`
	// Failed is when a start failed first, and Starts how many did before To.
	Failed Time             `json:"failed,omitzero"`
	Starts int              `json:"failed_starts,omitempty"`
	Reason serverlog.Reason `json:"reason,omitempty"`

	name string // of the node
	node cluster.NodeID
}

// because is a reason behind a message; empty if it is not known.
func because(reason serverlog.Reason) string {
	if reason == "" {
		return ""
	}
	return ": " + string(reason)
}

// A Cause is how an absence began.
type Cause string

// The causes.
const (
	Stopped Cause = "stopped" // somebody stopped it
	Crashed Cause = "crashed"
	Ended   Cause = "ended" // it ended by itself, and said why
	Frozen  Cause = "frozen"
	CutOff  Cause = "cut off" // it ran, and the others did not reach it
	Slow    Cause = "slow"    // it ran, and the others heard too little of it
	// Unreached is for a node without a log that the others did not reach: it froze, was cut off, or did not come back.
	Unreached Cause = "unreached"
)

// verbs say how an absence began.
var verbs = map[Cause]string{
	Stopped: "stopped on purpose", Crashed: "crashed", Ended: "ended", Frozen: "froze",
	CutOff: "was cut off from the others", Slow: "was too slow for the others", Unreached: "could not be reached",
}

// plural says of several nodes what was done to one.
func plural(what string) string { return strings.Replace(what, "was", "were", 1) }

// also puts two effects together. Either may be empty.
func also(effect, other string) string { return strings.Trim(effect+"; "+other, "; ") }

// Paused reports whether a process may have gone on with its work afterwards.
func (c Cause) Paused() bool { return c == Frozen || c == CutOff || c == Slow || c == Unreached }

// A Partition is when a partition answered.
type Partition struct {
	ID cluster.PartitionID `json:"partition"`
	// Since is when the logs have its first leader.
	Since Time `json:"since"`
	// Silent is when it did not answer, and Unknown when no log says who led it.
	Silent  []Interval `json:"silent"`
	Unknown []Interval `json:"unknown,omitempty"`
}
