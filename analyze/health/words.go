package health

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// Args is what an action is done to, or what a statement is made of. Logs and partitions are in ascending order.
type Args struct {
	Nodes []cluster.NodeID
	// Then are more nodes: those that come after the others, or the ends of a cut link.
	Then []cluster.NodeID
	// Groups are nodes that a cut of the network parts, the largest group first.
	Groups     [][]cluster.NodeID
	Logs       []cluster.LogID
	Partitions []cluster.PartitionID
	// Count of Total is what a statement counts.
	Count, Total int
	Document     documents.Kind
	// Text is the value for {}, such as a replication or an address.
	Text string
}

// Nodes are what an action is done to.
func Nodes(ids ...cluster.NodeID) Args { return Args{Nodes: ids} }

// Logs are what an action is done to.
func Logs(ids ...cluster.LogID) Args { return Args{Logs: ids} }

// Partitions are what an action is done to.
func Partitions(ids ...cluster.PartitionID) Args { return Args{Partitions: ids} }

// those are the wanted ones of some things, in a list of their own.
func those[T any](things []T, want func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(things), func(thing T) bool { return !want(thing) })
}

// distinct are ids in ascending order, each once.
func distinct[ID ~uint32](ids []ID) []ID { return slices.Compact(slices.Sorted(slices.Values(ids))) }

// A Template is a constant sentence or command with placeholders. {} stands for the next value, and subject.word has the others.
type Template string

// A Message is what will be said, as data: rows, and what stands for their placeholders. String makes the words. nil says nothing.
type Message []statement

type statement struct {
	row Template
	// Values may come from a capture. They are exported, so that whoever escapes the texts of an answer finds them.
	Values []string
	// of is nil for a row that says nothing of it: such rows are the same, whatever they are meant for.
	of *subject
}

// A subject is what a statement is about. Nodes have their names, since people look for machines by these.
type subject struct {
	Args
	names map[cluster.NodeID]string
}

// Say is a row with the values for its {}.
func Say(row Template, values ...any) Message {
	said := statement{row: row}
	for _, value := range values {
		said.Values = append(said.Values, fmt.Sprint(value))
	}
	return Message{said}
}

// Verbatim is a text of which nothing is known but its words, such as one in a saved report.
func Verbatim(words string) Message {
	if words == "" {
		return nil
	}
	return Say("{}", words)
}

// Say is a row with what it is about, and the values for its {}. The nodes tell the names, and may be nil.
func (a Args) Say(nodes *snapshots.NodesConfiguration, row Template, values ...any) Message {
	said := Say(row, values...)
	if strings.Count(string(row), "{") == len(values) {
		return said
	}
	said[0].of = &subject{a, make(map[cluster.NodeID]string)}
	for _, id := range slices.Concat(a.Nodes, a.Then, slices.Concat(a.Groups...)) {
		if node := nodes.Get(id); node != nil {
			said[0].of.names[id] = node.String()
		}
	}
	return said
}

// say is a row of a table, which may be empty, and has at most one value.
func (a Args) say(row Template, nodes *snapshots.NodesConfiguration) Message {
	switch {
	case row == "":
		return nil
	case strings.Contains(string(row), "{}"):
		return a.Say(nodes, row, a.Text)
	}
	return a.Say(nodes, row)
}

// And is a text with others behind it.
func (t Message) And(others ...Message) Message { return slices.Concat(t, slices.Concat(others...)) }

// Same reports whether two texts have the same rows, about the same things.
func (t Message) Same(other Message) bool {
	return slices.EqualFunc(t, other, func(a, b statement) bool {
		return a.row == b.row && slices.Equal(a.Values, b.Values) && reflect.DeepEqual(a.of, b.of)
	})
}

// Key is equal for texts that are the same, so that a map can have them.
func (t Message) Key() (key string) {
	for _, s := range t {
		key += fmt.Sprintf("%q %q %v;", s.row, s.Values, s.of)
	}
	return key
}

// beginsWithNodes reports whether the first word will be the id of a node.
func (t Message) beginsWithNodes() bool { return strings.HasPrefix(string(t[0].row), "{nodes") }

var placeholder = text.LazyRegexp(`\{[A-Za-z |]*\}`)

// String makes the words, for whoever prints them.
func (t Message) String() string { return wording.Joined(t, " ") }

func (s statement) String() string {
	values := s.Values
	return placeholder().ReplaceAllStringFunc(string(s.row), func(name string) (word string) {
		if name != "{}" {
			return s.of.word(name)
		}
		word, values = values[0], values[1:]
		return word
	})
}

// MarshalText prints the words in reports.
func (t Message) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads the words of a saved report.
func (t *Message) UnmarshalText(words []byte) error {
	*t = Verbatim(string(words))
	return nil
}

// word is what stands for a placeholder. {is|are} agrees with the partitions, or else with the nodes, or else with the count.
func (a *subject) word(placeholder string) string {
	switch placeholder {
	case "{nodes}":
		if len(a.Then) > 0 {
			return wording.And(a.named(a.Nodes)) + " first, then " + wording.And(a.named(a.Then))
		}
		return wording.And(a.named(a.Nodes))
	case "{nodes alone}":
		return wording.And(a.named(a.Nodes))
	case "{any}":
		return wording.Or(a.named(a.Nodes))
	case "{then}":
		return wording.And(a.named(a.Then))
	case "{one end}":
		return a.Then[0].String()
	case "{other end}":
		return a.Then[1].String()
	case "{ids}":
		return wording.Joined(a.Nodes, ",")
	case "{cut}":
		return a.cut()
	case "{logs}":
		return Arguments(" --log-id ", a.Logs)
	case "{log ids}":
		return Arguments(" ", a.Logs)
	case "{log names}":
		return wording.Numbered("log", a.Logs)
	case "{partitions}":
		return Arguments(" ", a.Partitions)
	case "{exactly}": // others may be frozen on purpose
		ranges := cluster.Ranges(a.Partitions)
		return " " + strings.Join(ranges[:min(len(ranges), mostRanges)], " ")
	case "{partition}":
		return wording.Numbered("partition", a.Partitions)
	case "{Partition}":
		return wording.Numbered("Partition", a.Partitions)
	case "{count}":
		return strconv.Itoa(a.Count)
	case "{total}":
		return strconv.Itoa(a.Total)
	case "{document}":
		return remembered[a.Document].name
	case "{table}":
		return remembered[a.Document].table
	}
	return agree(cmp.Or(len(a.Partitions), len(a.Nodes), a.Count), placeholder)
}

func (a *subject) named(ids []cluster.NodeID) (names []string) {
	for _, id := range ids {
		names = append(names, cmp.Or(a.names[id], id.String()))
	}
	return names
}

// agree chooses one of the forms in "{is|are}".
func agree(things int, forms string) string {
	one, several, _ := strings.Cut(strings.Trim(forms, "{}"), "|")
	return wording.Agree(things, one, several)
}

// remembered are the metadata documents that servers keep in memory, with the tables that show them.
var remembered = map[documents.Kind]struct{ name, table string }{
	documents.NodesConfig:    {"list of nodes", "nodes"},
	documents.BifrostConfig:  {"log metadata", "logs"},
	documents.PartitionTable: {"partition table", "partitions"},
}

// cut says where the network is cut.
func (a *subject) cut() string {
	var names []string
	for _, group := range a.Groups {
		names = append(names, wording.And(a.named(group)))
	}
	if len(a.Groups) == 2 {
		return wording.Say(a.named(a.Groups[1]), "is", "are") + " cut off from " + names[0] + "."
	}
	return "These groups are cut off from each other: " + strings.Join(names, "; ") + "."
}

// askable is an address that can be typed as it is.
var askable = text.LazyRegexp(`^(https?://[A-Za-z0-9][A-Za-z0-9.-]*(:\d{1,5})?/?|unix:/[A-Za-z0-9._/-]+)$`)

// mostRanges bounds the arguments of a command.
const mostRanges = 24

// Arguments are ascending numbers as restatectl takes them, each range behind a prefix: " 0-3 7". Instead of very many ranges there is one, with
// numbers that are not in the list: use it where others do no harm.
func Arguments[ID ~uint32](prefix string, ids []ID) string {
	ranges := cluster.Ranges(ids)
	if len(ranges) > mostRanges {
		ranges = []string{fmt.Sprintf("%d-%d", ids[0], ids[len(ids)-1])}
	}
	if len(ranges) == 0 {
		return ""
	}
	return prefix + strings.Join(ranges, prefix)
}
