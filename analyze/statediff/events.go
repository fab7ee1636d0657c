package statediff

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// An Event groups entities of one kind that changed in the same way.
type Event struct {
	Kind string `json:"kind"` // entity kind: "node", "log", "partition", …
	// Fact is the name of the fact that changed, or empty if the entities were added or removed.
	Fact string `json:"fact"`
	// Description is the change in words, such as "moved from N2 to N4".
	What string `json:"what"`
	// TotalEntities is the number of entities of this kind in either state, changed or not.
	Of       int           `json:"of"`
	Weight   Significance  `json:"weight"`
	Entities []*FactChange `json:"entities"`
}

// A FactChange is the change of one fact of one entity. Before is empty if the entity was added,
// and After if it was removed.
type FactChange struct {
	Entity string        `json:"entity"` // entity name, such as "N4"
	ID     uint32        `json:"-"`
	Before analyze.Value `json:"before"`
	After  analyze.Value `json:"after"`
}

// A Significance classifies an event by how unusual it is.
type Significance string

// The significance levels, in ascending order.
const (
	Growth Significance = "growth" // continuous progress of any cluster in use
	// happens occasionally in a healthy cluster, without an operator
	Usual   Significance = "usual"
	Change  Significance = "change"  // caused by an operator
	Lasting Significance = "lasting" // caused by an operator or a failure; stored in golden files
)

var significanceOrder = []Significance{Lasting, Change, Usual, Growth}

// A factSpec defines how significant a change of one fact is and how to describe it. A nil describe
// produces no events.
type factSpec struct {
	kind, name   string
	significance Significance
	describe     changeDescriber
}

// A changeDescriber describes the change from before to after. Each higher level, up to
// coarsestLevel, omits detail so that more changes share a description. It returns "" for a change
// that should not be reported.
type changeDescriber func(level int, before, after analyze.Value) string

// factSpecs lists the compared facts. Events of equal significance appear in this order. An empty
// fact name stands for the existence of the entity.
var factSpecs = []factSpec{
	{"condition", "service", Lasting, describeTransition("service")},
	{"condition", configuredServiceFact, Lasting, describeTransition(configuredServiceFact)},
	{"condition", "data", Lasting, describeTransition("data")},
	{"condition", "reserve", Lasting, describeTransition("reserve")},
	{"cluster", "name", Lasting, describeQuotedTransition("name")},
	{"cluster", "fingerprint", Lasting, describeWithFormat("is another one: its fingerprint was %v, and is %v")},
	{"cluster", "log provider", Lasting, describeTransition("log provider")},
	{"cluster", "log replication", Lasting, describeTransition("log replication")},
	{"cluster", "nodeset size", Lasting, describeTransition("nodeset size")},
	{"cluster", "partition replication", Lasting, describeTransition("partition replication")},
	{"cluster", "nodes", Lasting, nil},
	{"cluster", "logs", Change, nil},
	{"cluster", "partitions", Lasting, nil},
	{"cluster", "settings", Lasting, nil},
	{"cluster", "services", Lasting, nil},
	{"node", "", Lasting, describeExistence("joined the cluster", "left the cluster")},
	{"node", "liveness", Lasting, describeByNewValue(string(snapshots.Dead), "stopped answering", "came back")},
	{"node", "run", Usual, describeCounter("restarted", "went back to an earlier run")},
	{"node", "name", Lasting, describeQuotedTransition("name")},
	{"node", "roles", Lasting, describeTransition("roles")},
	{"node", "storage", Lasting, describeTransition("log server")},
	{"node", "worker", Lasting, describeTransition("worker")},
	{"node", "metadata", Lasting, describeTransition("metadata server")},
	{"node", "release", Lasting, describeTransition("Restate")},
	{"node", "location", Lasting, describeTransition("location")},
	{"node", "address", Usual, describeQuotedTransition("address")},
	{"log", "", Lasting, describeExistence("created", "gone")},
	{"log", "state", Change, describeByNewValue(string(analyze.SealedSegment), "sealed", "reopened")},
	{"log", "nodes", Usual, describeNodeMove},
	{"log", "replication", Change, describeTransition("replication")},
	{"log", "segment", Usual, describeCounter("continued in a new segment", "back in an earlier segment")},
	{"log", "nodes of segment", Change, func(level int, before, after analyze.Value) string {
		return "segment edited: " + describeNodeMove(level, before, after)
	}},
	{"log", "trimmed", Usual, describeIncreaseOnly("trimmed")},
	{"log", "start", Usual, describeCounter("trimmed", "less trimmed")},
	{"partition", "", Lasting, describeExistence("created", "gone")},
	{"partition", "keys", Change, describeTransition("keys")},
	{"partition", "replicas", Lasting, describeNodeMove},
	{"partition", "leader", Usual, func(level int, before, after analyze.Value) string {
		return "led by " + []string{after.Text + " instead of " + before.Text,
			"another node instead of " + before.Text, after.Text, "another node"}[level]
	}},
	{"partition", "policies", Lasting, describeTransition("policies")},
	{"partition", "snapshot", Usual, describeIncreaseOnly("saved in a new snapshot")},
	{"partition", "applied", Growth, describeIncreaseOnly("applied more records")},
	{"setting", "", Lasting, describeExistence("now set", "no longer set")},
	{"setting", uniformValueFact, Lasting, func(_ int, before, after analyze.Value) string {
		if before.Text == after.Text { // only the secret part of the value changed
			return analyze.Value{Text: "changed", On: after.On}.String()
		}
		return before.Text + " → " + after.String()
	}},
	{"service", "", Lasting, describeExistence("registered", "removed")},
	{"service", "deployment", Lasting, describeWithFormat("served by %[2]v, no longer by %[1]v")},
	{"deployment", "", Change, describeExistence("registered", "removed")},
	{"deployment", "endpoint", Change, describeTransition("endpoint")},
	{"deployment", "services", Change, describeTransition("services")},
	{"subscription", "", Change, describeExistence("created", "removed")},
	{"subscription", "handler", Change, describeTransition("handler")},
}

// isDurableFact reports whether golden files store the named fact of an entity kind. They store the
// value of a setting on every node.
func isDurableFact(kind, name string) bool {
	return kind == "setting" || slices.ContainsFunc(factSpecs, func(f factSpec) bool {
		return f.kind == kind && f.name == name && f.significance == Lasting
	})
}

// describeTransition describes a change as "label: old → new", or as "label changed" above level 0.
func describeTransition(label string) changeDescriber {
	return func(level int, before, after analyze.Value) string {
		if level == 0 {
			return label + ": " + before.Text + " → " + after.Text
		}
		return label + " changed"
	}
}

// describeQuotedTransition is like describeTransition for untrusted text, which it quotes if
// necessary.
func describeQuotedTransition(label string) changeDescriber {
	quoted := func(v analyze.Value) analyze.Value { return analyze.Value{Text: text.Untrusted(v.Text).String()} }
	return func(level int, before, after analyze.Value) string {
		return describeTransition(label)(level, quoted(before), quoted(after))
	}
}

// describeByNewValue describes a change as ifEqual if the new value equals value, and as otherwise
// if it does not.
func describeByNewValue(value, ifEqual, otherwise string) changeDescriber {
	return func(_ int, _, after analyze.Value) string {
		if after.Text == value {
			return ifEqual
		}
		return otherwise
	}
}

// describeWithFormat describes a change by formatting sentence with the old and the new value.
func describeWithFormat(sentence string) changeDescriber {
	return func(_ int, before, after analyze.Value) string { return fmt.Sprintf(sentence, before, after) }
}

func describeExistence(added, removed string) changeDescriber {
	return describeByNewValue("", removed, added)
}

// describeCounter describes the increase of a number as more, and its decrease as less.
func describeCounter(more, less string) changeDescriber {
	return func(_ int, before, after analyze.Value) string {
		if before.Number < after.Number {
			return more
		}
		return less
	}
}

// describeIncreaseOnly describes the increase of a number that nodes hold only in memory. It
// ignores a decrease, which means that a node lost the value.
func describeIncreaseOnly(more string) changeDescriber { return describeCounter(more, "") }

// describeNodeMove describes the change of a set of nodes. Level 0 names the removed and the added
// nodes, level 1 only the removed, level 2 only the added, and level 3 neither.
func describeNodeMove(level int, before, after analyze.Value) string {
	subtract := func(set, others analyze.Value) string {
		return wording.Joined(slices.DeleteFunc(slices.Clone(set.Nodes), func(id cluster.NodeID) bool {
			return slices.Contains(others.Nodes, id)
		}), ", ")
	}
	var left, joined string
	if level < coarsestLevel {
		left, joined = subtract(before, after), subtract(after, before)
	}
	switch {
	case left == joined: // also the case if redaction hid the node ids
		return "moved to other nodes"
	case joined == "":
		return "no longer on " + left
	case left == "":
		return "now also on " + joined
	case level == 1:
		joined = "other nodes"
	case level == 2:
		left = "other nodes"
	}
	return "moved from " + left + " to " + joined
}

// Descriptions of a fact's changes get coarser until they form at most maxEventsPerFact events, or
// until they reach coarsestLevel.
const maxEventsPerFact, coarsestLevel = 8, 3

// groupIntoEvents merges changes with the same description into events, at the most detailed level
// that gives at most maxEventsPerFact. total is the number of entities of the kind.
func (f *factSpec) groupIntoEvents(changes []*FactChange, total int) (list []Event) {
	if f.describe == nil {
		return nil
	}
	level := 0
	for ; level < coarsestLevel; level++ {
		different := make(map[string]bool)
		for i := 0; i < len(changes) && len(different) <= maxEventsPerFact; i++ {
			different[f.describe(level, changes[i].Before, changes[i].After)] = true
		}
		if len(different) <= maxEventsPerFact {
			break
		}
	}
	eventIndex := make(map[string]int)
	for _, c := range changes {
		description := f.describe(level, c.Before, c.After)
		if description == "" {
			continue
		}
		i, known := eventIndex[description]
		if !known {
			i = len(list)
			eventIndex[description] = i
			list = append(list, Event{Kind: f.kind, Fact: f.name, What: description, Of: total, Weight: f.significance})
		}
		list[i].Entities = append(list[i].Entities, c)
	}
	return list
}
