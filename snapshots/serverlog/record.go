package serverlog

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A record is a known message with its fields, as they stand in a log of any format.
type record string

// behind returns what follows a part of the message or, for one word, the name of a field; empty without it.
func (r record) behind(part string) string {
	isField := !strings.ContainsAny(part, " ([=")
	for before, rest, found := strings.Cut(string(r), part); found && part != ""; before, rest, found = strings.Cut(rest, part) {
		value := rest[:min(len(rest), 4<<10)]
		if !isField {
			return value
		}
		for _, around := range [...][2]string{{" ", "="}, {".", "="}, {`"`, `":`}, {"\n", ": "}} {
			if strings.HasSuffix(before, around[0]) && strings.HasPrefix(value, around[1]) {
				return strings.TrimLeft(value[len(around[1]):], ` "`)
			}
		}
	}
	return ""
}

// name is the value of a field as it may be printed.
func (r record) name(field string) string { return shown(upTo(r.behind(field), " \"\n")) }

// shown is a name as it may be printed.
func shown(name string) string {
	return strings.Clone(text.Untrusted(name[:min(len(name), longestName)]).String())
}

// invocation matches the id of an invocation.
var invocation = text.LazyRegexp(`\binv_[0-9A-Za-z]{1,64}\b`)

// read hands out what a record tells: nothing, or a message for each partition or log that it is about.
func (r record) read(f *form, m Message, keep func(Message)) {
	m.Kind, m.Peer = f.kind, nodeIn(r.behind(f.peer))
	m.Wait, m.Number = waitIn(r.behind(f.wait)), number(r.behind(f.number))
	m.Nodes = nodesIn(r.behind(f.nodes), "")
	tells := f.nodes == "" || m.Nodes != nil // else it does not know them yet
	if m.Kind >= Led && m.Kind <= FewServers {
		id := r.behind("partition_id")
		if m.Kind >= WriteFailed {
			id = cmp.Or(r.behind("log_id"), r.behind("loglet_id")) // 1_0 is of log 1
		}
		m.ID, tells = uint32(number(id)), tells && id != "" // else a tool dropped the fields
	}
	switch m.Kind {
	case Starting:
		m.By = &Process{Name: r.name("node_name"), Config: r.name("config_source")}
		m.By.Release, _ = cluster.ParseRelease(upTo(r.behind(f.begins), " "))
	case Joined:
		m.By = &Process{Node: nodeIn(r.behind("My Node ID is ")), Name: r.name("node_name"), Cluster: r.name("cluster_name")}
		m.Number = number(r.behind("ClusterFingerprint("))
	case Failed:
		m.Reason = cmp.Or(reasonOf(string(r)), reasonIn(cmp.Or(r.behind(" failed with: "), r.behind("error"))))
	case ProcessorFailed, Panicked:
		m.Reason, m.About = reasonOf(string(r)), strings.Clone(invocation().FindString(string(r)))
	case Ending, StoreClosed, NotExtended:
		m.Reason = reasonOf(string(r))
		if m.Reason == OtherWasQuicker {
			m.Kind = Extended
		}
	case Died:
		tells = r.transition(&m)
	case ServiceFailed: // the host and port of a URL: all else in it may be secret
		_, address, _ := strings.Cut(r.behind("error when calling '"), "://")
		address = upTo(address, "/?#' \"")
		m.About = shown(address[strings.LastIndexByte(address, '@')+1:])
		tells = m.About != "" // else it answered
	case ProcessorStarted:
		if r.behind(f.wait) != "" {
			m.Kind = CaughtUp
		}
	case WriteFailed:
		m.Nodes = nodesIn(r.behind("Status is "), "(ERROR")
	case Moved: // a message without fields lists several
		for part := range strings.SplitSeq(r.behind("transitions: ["), "), ") {
			if before, _, moved := strings.Cut(part, "-> v"); moved {
				m.ID, m.Nodes = uint32(number(part)), nodesIn(before, "")
				keep(m)
			}
		}
	case Improving:
		tells = false
		for id := range strings.SplitSeq(upTo(r.behind("logs=["), "]"), ",") {
			m.ID = uint32(number(id))
			keep(m)
		}
	case Sealed:
		_, segment, _ := strings.Cut(r.behind("loglet_id"), "_")
		m.Number = number(segment)
		tells = tells && r.behind("log_id") == "" && r.behind("otel.name") != "" // else a leader does it, or a server that starts
	}
	if tells {
		keep(m)
	}
}

// transition reads what the writer thinks of another node, and reports whether that tells something.
func (r record) transition(m *Message) bool {
	m.Peer = nodeIn(string(r))
	from, to, _ := strings.Cut(r.behind(" transitioned from "), " to ")
	switch {
	case strings.HasPrefix(to, "Alive"):
		m.Kind, m.Wait = Returned, waitIn(strings.TrimPrefix(from, "Suspect(since "))
	case !strings.HasPrefix(to, "Dead"):
		return false
	case strings.HasPrefix(from, "FailingOver"):
		m.Kind = Left
	case strings.HasPrefix(from, "Suspect"):
		m.Number = 1
		fallthrough
	default:
		m.Wait = Time(min(number(r.behind("gossip-age=")), 1<<28)) * 100 * Millisecond
	}
	return m.Peer.ID != 0
}

// nodeIn reads the node that a text starts with, such as N2:1.
func nodeIn(text string) cluster.GenerationalNodeID {
	if !strings.HasPrefix(text, "N") {
		return cluster.GenerationalNodeID{}
	}
	id, generation, _ := strings.Cut(upTo(text[1:], " \"\n"), ":")
	return cluster.GenerationalNodeID{ID: cluster.NodeID(number(id)), Generation: uint32(number(generation))}
}

// mostNodes bounds the nodes that one message lists.
const mostNodes = 64

// nodesIn reads the first list such as "v2; [N1, N2]", in its order. With a state, it reads those nodes that have it: "[N1(COMMITTED), N2(ERROR(…".
func nodesIn(text, state string) (nodes []cluster.NodeID) {
	_, text, _ = strings.Cut(text, "[")
	if state == "" {
		text = upTo(text, "]")
	}
	for item := range strings.SplitSeq(text, "N") {
		id := cluster.NodeID(number(item))
		if id != 0 && strings.HasPrefix(strings.TrimLeft(item, "0123456789"), state) && len(nodes) < mostNodes && !slices.Contains(nodes, id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// waitIn reads the duration that a text starts with. No server waits for much more than a year.
func waitIn(written string) Time {
	wait, _ := text.CutDuration(written[:min(len(written), longestName)])
	return min(Time(wait), 10_000*Hour)
}
