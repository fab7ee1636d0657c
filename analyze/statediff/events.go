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

// An Event is something that happened to some entities of one kind.
type Event struct {
	Kind string `json:"kind"` // "node", "log", "partition", …
	// Fact is what changed of them; empty if they came or went.
	Fact string `json:"fact"`
	// What says it in the words of people: "moved from N2 to N4".
	What string `json:"what"`
	// Of is how many entities of the kind there are.
	Of       int           `json:"of"`
	Weight   Significance  `json:"weight"`
	Entities []*FactChange `json:"entities"`
}

// A FactChange is the change of one entity. Before is empty for one that came, After for one that went.
type FactChange struct {
	Entity string        `json:"entity"` // its name
	ID     uint32        `json:"-"`
	Before analyze.Value `json:"before"`
	After  analyze.Value `json:"after"`
}

// A Significance says how much a change matters.
type Significance string

// The weights, from small to big.
const (
	Growth  Significance = "growth"  // every cluster in use does it
	Usual   Significance = "usual"   // healthy clusters do it by themselves from time to time
	Change  Significance = "change"  // somebody did it
	Lasting Significance = "lasting" // somebody did it, or something broke; a golden keeps these facts
)

var weights = []Significance{Lasting, Change, Usual, Growth}

// A fact says what a change means to people.
type fact struct {
	kind, name string
	weight     Significance
	words      teller
}

// A teller says what happened, with less detail at each further level, so that more changes have the same words; nothing if it is not worth telling.
type teller func(level int, before, after analyze.Value) string

// facts are in the order in which events are told.
var facts = []fact{
	{"condition", "service", Lasting, from("service")},
	{"condition", byConfiguration, Lasting, from(byConfiguration)},
	{"condition", "data", Lasting, from("data")},
	{"condition", "reserve", Lasting, from("reserve")},
	{"cluster", "name", Lasting, renamed("name")},
	{"cluster", "fingerprint", Lasting, saying("is another one: its fingerprint was %v, and is %v")},
	{"cluster", "log provider", Lasting, from("log provider")},
	{"cluster", "log replication", Lasting, from("log replication")},
	{"cluster", "nodeset size", Lasting, from("nodeset size")},
	{"cluster", "partition replication", Lasting, from("partition replication")},
	{"cluster", "nodes", Lasting, nil},
	{"cluster", "logs", Change, nil},
	{"cluster", "partitions", Lasting, nil},
	{"cluster", "settings", Lasting, nil},
	{"cluster", "services", Lasting, nil},
	{"node", "", Lasting, came("joined the cluster", "left the cluster")},
	{"node", "liveness", Lasting, became(string(snapshots.Dead), "stopped answering", "came back")},
	{"node", "run", Usual, grew("restarted", "went back to an earlier run")},
	{"node", "name", Lasting, renamed("name")},
	{"node", "roles", Lasting, from("roles")},
	{"node", "storage", Lasting, from("log server")},
	{"node", "worker", Lasting, from("worker")},
	{"node", "metadata", Lasting, from("metadata server")},
	{"node", "release", Lasting, from("Restate")},
	{"node", "location", Lasting, from("location")},
	{"node", "address", Usual, renamed("address")},
	{"log", "", Lasting, came("created", "gone")},
	{"log", "state", Change, became(string(analyze.SealedSegment), "sealed", "reopened")},
	{"log", "nodes", Usual, moved},
	{"log", "replication", Change, from("replication")},
	{"log", "segment", Usual, grew("continued in a new segment", "back in an earlier segment")},
	{"log", "nodes of segment", Change, func(level int, before, after analyze.Value) string {
		return "segment edited: " + moved(level, before, after)
	}},
	{"log", "trimmed", Usual, heard("trimmed")},
	{"log", "start", Usual, grew("trimmed", "less trimmed")},
	{"partition", "", Lasting, came("created", "gone")},
	{"partition", "keys", Change, from("keys")},
	{"partition", "replicas", Lasting, moved},
	{"partition", "leader", Usual, func(level int, before, after analyze.Value) string {
		return "led by " + []string{after.Text + " instead of " + before.Text, "another node instead of " + before.Text, after.Text, "another node"}[level]
	}},
	{"partition", "policies", Lasting, from("policies")},
	{"partition", "snapshot", Usual, heard("saved in a new snapshot")},
	{"partition", "applied", Growth, heard("applied more records")},
	{"setting", "", Lasting, came("now set", "no longer set")},
	{"setting", ofAll, Lasting, func(_ int, before, after analyze.Value) string {
		if before.Text == after.Text { // in what is secret
			return analyze.Value{Text: "changed", On: after.On}.String()
		}
		return before.Text + " → " + after.String()
	}},
	{"service", "", Lasting, came("registered", "removed")},
	{"service", "deployment", Lasting, saying("served by %[2]v, no longer by %[1]v")},
	{"deployment", "", Change, came("registered", "removed")},
	{"deployment", "endpoint", Change, from("endpoint")},
	{"deployment", "services", Change, from("services")},
	{"subscription", "", Change, came("created", "removed")},
	{"subscription", "handler", Change, from("handler")},
}

// lasts reports whether a golden keeps a fact. Of a setting it keeps the value on each node.
func lasts(kind, name string) bool {
	return kind == "setting" || slices.ContainsFunc(facts, func(f fact) bool { return f.kind == kind && f.name == name && f.weight == Lasting })
}

// from says what a value was and is.
func from(label string) teller {
	return func(level int, before, after analyze.Value) string {
		if level == 0 {
			return label + ": " + before.Text + " → " + after.Text
		}
		return label + " changed"
	}
}

// renamed says what an untrusted text was and is.
func renamed(label string) teller {
	quoted := func(v analyze.Value) analyze.Value { return analyze.Value{Text: text.Untrusted(v.Text).String()} }
	return func(level int, before, after analyze.Value) string {
		return from(label)(level, quoted(before), quoted(after))
	}
}

// became says one thing if a value is a certain one now, and else another.
func became(value, then, otherwise string) teller {
	return func(_ int, _, after analyze.Value) string {
		if after.Text == value {
			return then
		}
		return otherwise
	}
}

// saying puts what a value was and is into a sentence.
func saying(sentence string) teller {
	return func(_ int, before, after analyze.Value) string { return fmt.Sprintf(sentence, before, after) }
}

func came(there, gone string) teller { return became("", gone, there) }

// grew compares whole numbers.
func grew(more, less string) teller {
	return func(_ int, before, after analyze.Value) string {
		if before.Number < after.Number {
			return more
		}
		return less
	}
}

// heard compares numbers that nodes only remember: where one fell, a node forgot it.
func heard(more string) teller { return grew(more, "") }

// moved compares sets of nodes: where from and where to, only where from, only where to, or neither.
func moved(level int, before, after analyze.Value) string {
	only := func(these, others analyze.Value) string {
		return wording.Joined(slices.DeleteFunc(slices.Clone(these.Nodes), func(id cluster.NodeID) bool { return slices.Contains(others.Nodes, id) }), ", ")
	}
	var left, joined string
	if level < lastLevel {
		left, joined = only(before, after), only(after, before)
	}
	switch {
	case left == joined: // also where a redaction has hidden them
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

// most is how many events one fact has, if its words have a level for that. lastLevel is the level with the least detail.
const most, lastLevel = 8, 3

// events tells the changes of a fact, those of the same kind together.
func (f *fact) events(changes []*FactChange, total int) (list []Event) {
	if f.words == nil {
		return nil
	}
	level := 0
	for ; level < lastLevel; level++ {
		different := make(map[string]bool)
		for i := 0; i < len(changes) && len(different) <= most; i++ {
			different[f.words(level, changes[i].Before, changes[i].After)] = true
		}
		if len(different) <= most {
			break
		}
	}
	at := make(map[string]int)
	for _, c := range changes {
		what := f.words(level, c.Before, c.After)
		if what == "" {
			continue
		}
		i, known := at[what]
		if !known {
			i = len(list)
			at[what] = i
			list = append(list, Event{Kind: f.kind, Fact: f.name, What: what, Of: total, Weight: f.weight})
		}
		list[i].Entities = append(list[i].Entities, c)
	}
	return list
}
