// Package timeline says what happened to a cluster: when its partitions did not answer, and why. It judges by the logs of the servers.
package timeline

import (
	"fmt"
	"math"
	"strings"
	"time"

	"restate-lint/snapshots/cluster"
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

	total  int       // of partitions, also of those that are left out
	whole  bool      // the logs name all partitions
	unread string    // why the logs say nothing about the chosen time
	alone  []string  // servers that have not joined a cluster
	away   []Absence // of all nodes, in the order of time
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
	ID   string `json:"node"`
	Name string `json:"name"`
	// Since is when the logs have it first.
	Since Time `json:"since"`
	// Log is true if there is a log of the node.
	Log bool `json:"log"`
	// Away are the times in which it did not work.
	Away []Absence `json:"away"`
}

// An Event is something that happened.
type Event struct {
	Time Time `json:"time"`
	// Node is that to which it happened, such as N2; empty for the cluster, its logs and partitions. Name is what people call it.
	Node string `json:"node"`
	Name string `json:"name,omitempty"`
	Kind string `json:"event"`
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
}

func (e Event) begins() Time { return e.Time }

// entitled is the event with its title.
func (e Event) entitled() Event {
	e.Title = strings.TrimSpace(e.Name + " " + e.What)
	return e
}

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

// Length is a duration as people say it: "1.5 s", "62 s", "9 min", "3 h". It is exact to half a second below 3 s.
func Length(d Time) string { return between(d, d) }

func measure(d Time) (number, unit string) {
	seconds := float64(d) / float64(second)
	switch {
	case seconds < 2.75:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", max(math.Round(2*seconds)/2, 0.5)), ".0"), "s"
	case seconds < 99.5:
		return fmt.Sprintf("%.0f", seconds), "s"
	case d < 100*minute:
		return fmt.Sprintf("%.0f", seconds/60), "min"
	case d < 48*hour:
		return fmt.Sprintf("%.0f", seconds/3600), "h"
	}
	return fmt.Sprintf("%.0f", seconds/3600/24), "days"
}

// between is the range of two durations: "9 to 13 min", "62 s".
func between(least, most Time) string {
	from, unit := measure(least)
	to, toUnit := measure(most)
	switch {
	case from == to && unit == toUnit:
		return to + " " + toUnit
	case unit == toUnit:
		return from + " to " + to + " " + toUnit
	}
	return from + " " + unit + " to " + to + " " + toUnit
}
