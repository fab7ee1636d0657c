package message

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
	// OtherNodes are more nodes: those that come after the others, or the ends of a cut link.
	OtherNodes []cluster.NodeID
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

// A Template is a constant sentence or command with placeholders. {} stands for the next value, and subject.expand has the others.
type Template string

// A Message is what will be said, as data: rows, and what stands for their placeholders. String makes the words. nil says nothing.
type Message []statement

type statement struct {
	template Template
	// Values may come from a capture. They are exported, so that whoever escapes the texts of an answer finds them.
	Values []string
	// args is nil for a row that says nothing of it: such rows are the same, whatever they are meant for.
	args *boundArgs
}

// A boundArgs is what a statement is about. Nodes have their names, since people look for machines by these.
type boundArgs struct {
	Args
	names map[cluster.NodeID]string
}

// New is a row with the values for its {}.
func New(row Template, values ...any) Message {
	said := statement{template: row}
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
	return New("{}", words)
}

// Format is a row with what it is about, and the values for its {}. The nodes tell the names, and may be nil.
func (a Args) Format(nodes *snapshots.NodesConfiguration, row Template, values ...any) Message {
	said := New(row, values...)
	if strings.Count(string(row), "{") == len(values) {
		return said
	}
	said[0].args = &boundArgs{a, make(map[cluster.NodeID]string)}
	for _, id := range slices.Concat(a.Nodes, a.OtherNodes, slices.Concat(a.Groups...)) {
		if node := nodes.Get(id); node != nil {
			said[0].args.names[id] = node.String()
		}
	}
	return said
}

// Expand is a row of a table, which may be empty, and has at most one value.
func (a Args) Expand(row Template, nodes *snapshots.NodesConfiguration) Message {
	switch {
	case row == "":
		return nil
	case strings.Contains(string(row), "{}"):
		return a.Format(nodes, row, a.Text)
	}
	return a.Format(nodes, row)
}

// Append is a text with others behind it.
func (t Message) Append(others ...Message) Message { return slices.Concat(t, slices.Concat(others...)) }

// Equal reports whether two texts have the same rows, about the same things.
func (t Message) Equal(other Message) bool {
	return slices.EqualFunc(t, other, func(a, b statement) bool {
		return a.template == b.template && slices.Equal(a.Values, b.Values) && reflect.DeepEqual(a.args, b.args)
	})
}

// Key is equal for texts that are the same, so that a map can have them.
func (t Message) Key() (key string) {
	for _, s := range t {
		key += fmt.Sprintf("%q %q %v;", s.template, s.Values, s.args)
	}
	return key
}

// StartsWithNodes reports whether the first word will be the id of a node.
func (t Message) StartsWithNodes() bool { return strings.HasPrefix(string(t[0].template), "{nodes") }

var placeholderPattern = text.LazyRegexp(`\{[A-Za-z |]*\}`)

// String makes the words, for whoever prints them.
func (t Message) String() string { return wording.Joined(t, " ") }

func (s statement) String() string {
	values := s.Values
	return placeholderPattern().ReplaceAllStringFunc(string(s.template), func(name string) (word string) {
		if name != "{}" {
			return s.args.expand(name)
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

// expand is what stands for a placeholder. {is|are} agrees with the partitions, or else with the nodes, or else with the count.
func (a *boundArgs) expand(placeholder string) string {
	switch placeholder {
	case "{nodes}":
		if len(a.OtherNodes) > 0 {
			return wording.And(a.nodeNames(a.Nodes)) + " first, then " + wording.And(a.nodeNames(a.OtherNodes))
		}
		return wording.And(a.nodeNames(a.Nodes))
	case "{nodes alone}":
		return wording.And(a.nodeNames(a.Nodes))
	case "{any}":
		return wording.Or(a.nodeNames(a.Nodes))
	case "{then}":
		return wording.And(a.nodeNames(a.OtherNodes))
	case "{one end}":
		return a.OtherNodes[0].String()
	case "{other end}":
		return a.OtherNodes[1].String()
	case "{ids}":
		return wording.Joined(a.Nodes, ",")
	case "{cut}":
		return a.describeNetworkPartition()
	case "{logs}":
		return RangeArgs(" --log-id ", a.Logs)
	case "{log ids}":
		return RangeArgs(" ", a.Logs)
	case "{log names}":
		return wording.Numbered("log", a.Logs)
	case "{partitions}":
		return RangeArgs(" ", a.Partitions)
	case "{exactly}": // others may be frozen on purpose
		ranges := cluster.Ranges(a.Partitions)
		return " " + strings.Join(ranges[:min(len(ranges), maxRanges)], " ")
	case "{partition}":
		return wording.Numbered("partition", a.Partitions)
	case "{Partition}":
		return wording.Numbered("Partition", a.Partitions)
	case "{count}":
		return strconv.Itoa(a.Count)
	case "{total}":
		return strconv.Itoa(a.Total)
	case "{document}":
		return cachedDocuments[a.Document].name
	case "{table}":
		return cachedDocuments[a.Document].table
	}
	return chooseForm(cmp.Or(len(a.Partitions), len(a.Nodes), a.Count), placeholder)
}

func (a *boundArgs) nodeNames(ids []cluster.NodeID) (names []string) {
	for _, id := range ids {
		names = append(names, cmp.Or(a.names[id], id.String()))
	}
	return names
}

// agree chooses one of the forms in "{is|are}".
func chooseForm(things int, forms string) string {
	one, several, _ := strings.Cut(strings.Trim(forms, "{}"), "|")
	return wording.Agree(things, one, several)
}

// cachedDocuments are the metadata documents that servers keep in memory, with the tables that show them.
var cachedDocuments = map[documents.Kind]struct{ name, table string }{
	documents.NodesConfig:    {"list of nodes", "nodes"},
	documents.BifrostConfig:  {"log metadata", "logs"},
	documents.PartitionTable: {"partition table", "partitions"},
}

// describeNetworkPartition says where the network is cut.
func (a *boundArgs) describeNetworkPartition() string {
	var names []string
	for _, group := range a.Groups {
		names = append(names, wording.And(a.nodeNames(group)))
	}
	if len(a.Groups) == 2 {
		return wording.Say(a.nodeNames(a.Groups[1]), "is", "are") + " cut off from " + names[0] + "."
	}
	return "These groups are cut off from each other: " + strings.Join(names, "; ") + "."
}

// safeAddressPattern is an address that can be typed as it is.
var safeAddressPattern = text.LazyRegexp(`^(https?://[A-Za-z0-9][A-Za-z0-9.-]*(:\d{1,5})?/?|unix:/[A-Za-z0-9._/-]+)$`)

// maxRanges bounds the arguments of a command.
const maxRanges = 24

// RangeArgs are ascending numbers as restatectl takes them, each range behind a prefix: " 0-3 7". Instead of very many ranges there is one, with
// numbers that are not in the list: use it where others do no harm.
func RangeArgs[ID ~uint32](prefix string, ids []ID) string {
	ranges := cluster.Ranges(ids)
	if len(ranges) > maxRanges {
		ranges = []string{fmt.Sprintf("%d-%d", ids[0], ids[len(ids)-1])}
	}
	if len(ranges) == 0 {
		return ""
	}
	return prefix + strings.Join(ranges, prefix)
}

// IsShellSafeAddress reports whether address is an HTTP or Unix socket address that can be put into
// a shell command without quoting.
func IsShellSafeAddress(address string) bool { return safeAddressPattern().MatchString(address) }

// Inflect returns the template with each choice such as {is|are} resolved for count things. The
// template must have no other placeholders.
func (t Template) Inflect(count int) string {
	return placeholderPattern().ReplaceAllStringFunc(string(t), func(forms string) string { return chooseForm(count, forms) })
}
