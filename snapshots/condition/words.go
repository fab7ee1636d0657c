package condition

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Need is a reason to do something to a cluster, and names the action that it takes.
type Need string

// These two have no step. They say what others have to warn of.
const (
	Needed     Need = "needed"     // the nodes that must keep running until all is mended, if there are any
	Restarting Need = "restarting" // what stops while nodes restart
)

// A Step is one thing to do, in the order of doing them.
type Step struct {
	Do string `json:"do"`
	// Command is what to type; empty where there is no command for it.
	Command string `json:"command"`
	// Danger says what must not be done meanwhile; empty where there is none.
	Danger string `json:"danger"`
	// Proof is what shows that it worked; empty where the next step shows it, or an error would say so.
	Proof string `json:"proof"`
	Risk  Risk   `json:"risk,omitempty"`
	// Need is what the step is for; empty for one that nobody else has.
	Need Need `json:"-"`
	// About is what it is done to; empty where that is said in words alone.
	About About `json:"-"`
}

// A Risk is what a danger lies in, where readers have to know that before they read on.
type Risk string

// The risks.
const (
	OfCommand Risk = "command" // whoever types it at the wrong moment loses something
	OfRestart Risk = "restart" // of nodes that run
)

// Needs are what has to be done, and to what.
type Needs map[Need]About

// About is what an action is done to, or what a statement is made of. The lists are in ascending order.
type About struct {
	Nodes []cluster.NodeID
	// Then are nodes that come after the others.
	Then []cluster.NodeID
	// Groups are nodes that a cut of the network parts, the largest group first.
	Groups     [][]cluster.NodeID
	Logs       []cluster.LogID
	Partitions []cluster.PartitionID
	// Count of Total is what a statement counts. Copies are those that a replication asks for.
	Count, Total, Copies int
	Document             snapshots.Kind
	// Text is a value that belongs there, such as a replication or an address.
	Text string
}

// Nodes are what an action is done to.
func Nodes(ids ...cluster.NodeID) About { return About{Nodes: ids} }

// Logs are what an action is done to.
func Logs(ids ...cluster.LogID) About { return About{Logs: ids} }

// Partitions are what an action is done to.
func Partitions(ids ...cluster.PartitionID) About { return About{Partitions: ids} }

// distinct are ids in ascending order, each once.
func distinct[ID ~uint32](ids []ID) []ID { return slices.Compact(slices.Sorted(slices.Values(ids))) }

// Same reports whether two steps do the same to the same. One that only a single rule has is nothing but its words.
func (s Step) Same(other Step) bool {
	if s.Need == "" {
		return reflect.DeepEqual(s, other)
	}
	return s.Need == other.Need && reflect.DeepEqual(s.About, other.About)
}

const (
	untilThen = "{needed}"
	whileDown = "{restarting}"
)

var placeholder = text.Pattern(`\{[A-Za-z |]*\}`)

// fill makes words of a row in the table of actions or of statements. Nodes get their names, since people look for machines by these.
func (n Needs) fill(row string, a About, s *snapshots.Snapshot) string {
	return strings.TrimSpace(placeholder().ReplaceAllStringFunc(row, func(name string) string { return n.word(name, a, s) }))
}

// word is what stands for a placeholder. {is|are} agrees with the partitions, or else with the nodes.
func (n Needs) word(placeholder string, a About, s *snapshots.Snapshot) string {
	nodes := s.InUse().Nodes
	switch placeholder {
	case "{}":
		return a.Text
	case "{nodes}":
		if len(a.Then) > 0 {
			return wording.And(nodes.Names(a.Nodes)) + " first, then " + wording.And(nodes.Names(a.Then))
		}
		return wording.And(nodes.Names(a.Nodes))
	case "{nodes alone}":
		return wording.And(nodes.Names(a.Nodes))
	case "{any}":
		return wording.Or(nodes.Names(a.Nodes))
	case "{then}":
		return wording.And(nodes.Names(a.Then))
	case "{one end}":
		return a.Then[0].String()
	case "{other end}":
		return a.Then[1].String()
	case "{ids}":
		return wording.Joined(a.Nodes, ",")
	case "{cut}":
		return cut(a.Groups, nodes)
	case "{ask}":
		if node := nodes.Get(a.Nodes[0]); node != nil && askable().MatchString(string(node.Address)) {
			return "restatectl --address " + string(node.Address) + " status"
		}
		return ""
	case "{address}":
		if askable().MatchString(a.Text) {
			return " --address " + a.Text
		}
		return ""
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
	case "{copies}":
		return strconv.Itoa(a.Copies)
	case "{how many}":
		return strconv.Itoa(len(a.Nodes))
	case "{document}":
		return remembered[a.Document].name
	case "{table}":
		return remembered[a.Document].table
	case "{leadership}":
		if release := s.Release(); !release.IsZero() && !release.AtLeast(1, 7, 3) {
			return "leader"
		}
		return "leadership"
	case untilThen:
		if len(n[Needed].Nodes) == 0 {
			return ""
		}
		return n.fill("Until then {nodes} must keep running.", n[Needed], s)
	case whileDown:
		if len(n[Restarting].Partitions) == 0 {
			return ""
		}
		return n.fill("While {any} restarts, {partition} {does|do} not answer.", n[Restarting], s)
	}
	return agree(cmp.Or(len(a.Partitions), len(a.Nodes)), placeholder)
}

// agree chooses one of the forms in "{is|are}".
func agree(things int, forms string) string {
	one, several, _ := strings.Cut(strings.Trim(forms, "{}"), "|")
	return wording.Agree(things, one, several)
}

// remembered are the metadata documents that servers keep in memory, with the tables that show them.
var remembered = map[snapshots.Kind]struct{ name, table string }{
	snapshots.NodesConfig:    {"list of nodes", "nodes"},
	snapshots.BifrostConfig:  {"log metadata", "logs"},
	snapshots.PartitionTable: {"partition table", "partitions"},
}

// cut says where the network is cut.
func cut(groups [][]cluster.NodeID, nodes *snapshots.Nodes) string {
	var names []string
	for _, group := range groups {
		names = append(names, wording.And(nodes.Names(group)))
	}
	if len(groups) == 2 {
		return wording.Say(nodes.Names(groups[1]), "is", "are") + " cut off from " + names[0] + "."
	}
	return "These groups are cut off from each other: " + strings.Join(names, "; ") + "."
}

// askable is an address that can be typed as it is.
var askable = text.Pattern(`^(https?://[A-Za-z0-9][A-Za-z0-9.-]*(:\d{1,5})?/?|unix:/[A-Za-z0-9._/-]+)$`)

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
