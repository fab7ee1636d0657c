package timeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// A view is the logs of all nodes side by side.
type view struct {
	*Timeline                      // as far as it is found
	since     Time                 // 0 if all messages were kept: else the rest begins there
	messages  []message            // in the order of time, each once
	kinds     byKind               // the same
	about     map[uint32][]message // those of each partition and its log
	nodes     map[cluster.NodeID]*node
	all       []*node    // in the order of their ids
	complete  Time       // from then on there is a log of every node
	gaps      []Interval // of all logs, merged
	nameless  bool       // some server may not write who leads a partition
	strangers int        // logs that do not say which node wrote them
}

type (
	message struct{ *serverlog.Message }
	process struct{ *serverlog.Process }
	byKind  map[serverlog.Kind][]message
)

func (m message) begins() Time { return m.At }
func (p process) begins() Time { return p.First }

// A node is what the logs say of one.
type node struct {
	Node
	called          string    // its name, with the id if that does not tell it apart
	processes       []process // nil if there is no log
	messages        []message
	wrote, heard    byKind     // its messages, and those of others about it
	gaps            []Interval // when it ran, and its log lacks what it must have written
	ahead           Time       // how far its clock was ahead of the others
	woke            Time       // when it noticed last that it had stood still
	lines, warnings int
	exact           bool // its times have fractions of a second
}

// mostNodes is how many nodes a timeline has at most, those with a log first. Each message may be compared with each of them.
const mostNodes = 1 << 10

func newView(t *Timeline, logs []*serverlog.Log, captures []*snapshots.Snapshot) *view {
	v := &view{Timeline: t, nodes: make(map[cluster.NodeID]*node), kinds: make(byKind), about: make(map[uint32][]message)}
	for _, log := range logs {
		v.since, v.To = max(v.since, log.Since), max(v.To, log.Last)
	}
	for _, log := range logs {
		v.addLog(log)
	}
	for _, log := range logs { // one that has not joined a cluster says so
		if first := log.Processes[0]; !v.node(log.Node()).Log && log.Last >= v.since && (!first.Begins || first.Last < v.To-minute) {
			v.strangers, v.complete = v.strangers+1, never
		}
	}
	slices.SortStableFunc(v.messages, byBegin)
	// Captures that were taken one after another have the same messages.
	v.messages = slices.CompactFunc(v.messages, func(a, b message) bool {
		return a.At == b.At && a.Kind == b.Kind && a.ID == b.ID && a.Peer == b.Peer && a.By.Node.ID == b.By.Node.ID
	})
	for _, m := range v.messages {
		v.index(m)
	}
	for _, capture := range captures {
		v.Cluster = cmp.Or(v.Cluster, capture.ClusterName().String())
		for id, n := range v.nodes {
			if n.Name == "" && capture.Nodes != nil && capture.Nodes.Get(id) != nil {
				n.Name = capture.Nodes.Get(id).Name.String()
			}
		}
	}
	named := make(map[string]int)
	for _, id := range slices.Sorted(maps.Keys(v.nodes)) {
		n := v.nodes[id]
		slices.SortFunc(n.processes, byBegin)
		named[n.Name]++
		v.all, v.complete = append(v.all, n), max(v.complete, n.speaks())
	}
	for _, n := range v.all {
		n.Since = v.From
		if n.Log && n.processes[0].Begins {
			n.Since = n.processes[0].First
		}
		n.called = cmp.Or(n.Name, n.ID.String())
		if n.Name != "" && named[n.Name] > 1 {
			n.called = fmt.Sprintf("%s (%s)", n.Name, n.ID)
		}
	}
	v.whole = v.complete <= v.From+sameMoment
	return v
}

func (v *view) addLog(log *serverlog.Log) {
	for i := range log.Messages {
		if log.Messages[i].At >= v.since {
			v.messages = append(v.messages, message{&log.Messages[i]})
		}
	}
	for _, p := range log.Processes {
		if p.Last < v.since {
			continue
		}
		v.From = min(cmp.Or(v.From, never), max(p.First, v.since))
		n := v.add(p.Node.ID)
		n.Name, v.Cluster = cmp.Or(p.Name, n.Name), cmp.Or(v.Cluster, p.Cluster)
		if !log.OnlyWarns() {
			n.processes, n.Log = append(n.processes, process{p}), true
			v.nameless = v.nameless || !p.Release.AtLeast(1, 7, 4)
		}
	}
	n := v.node(log.Node())
	n.lines, n.warnings = n.lines+log.Lines, n.warnings+log.Warnings
	n.ahead, n.exact = cmp.Or(n.ahead, log.Ahead), n.exact || log.Exact
}

func (v *view) index(m message) {
	by, peer := v.add(m.By.Node.ID), v.add(m.Peer.ID)
	if by.ID != 0 {
		by.messages, by.wrote[m.Kind] = append(by.messages, m), append(by.wrote[m.Kind], m)
	}
	if peer.ID != 0 {
		peer.heard[m.Kind] = append(peer.heard[m.Kind], m)
	}
	v.kinds[m.Kind] = append(v.kinds[m.Kind], m)
	switch m.Kind {
	case serverlog.MembersChanged:
		for _, id := range m.Nodes {
			v.add(id)
		}
	case serverlog.Led, serverlog.Conceded, serverlog.ProcessorStopped, serverlog.ProcessorFailed, serverlog.WriteFailed, serverlog.Extended,
		serverlog.NotExtended, serverlog.Improving, serverlog.AppendFailed, serverlog.NotLed, serverlog.Moved, serverlog.CaughtUp:
		v.about[m.ID] = append(v.about[m.ID], m)
	}
}

// add returns a node, and adds it if it is new and there is room.
func (v *view) add(id cluster.NodeID) *node {
	if id != 0 && v.nodes[id] == nil && len(v.nodes) < mostNodes {
		v.nodes[id] = &node{Node: Node{ID: id, Away: []Downtime{}}, wrote: make(byKind), heard: make(byKind)}
	}
	return v.node(id)
}

// node returns a node. For one that is not known, it returns one with the id 0 that remembers nothing.
func (v *view) node(id cluster.NodeID) *node {
	if n := v.nodes[id]; n != nil {
		return n
	}
	return new(node)
}

// speaks is since when the log of a node says what it leads: 0 if it has the node from its first start on, and never if there is no log.
func (n *node) speaks() Time {
	if !n.Log {
		return never
	} else if n.processes[0].Begins && n.processes[0].Node.Generation == 1 {
		return 0
	}
	return n.processes[0].First
}

// processAt returns the process of a node at a time, if its log goes on behind that; else nil.
func (n *node) processAt(at Time) *serverlog.Process {
	for _, p := range slices.Backward(n.processes[:before(n.processes, at+1)]) {
		if at < p.Last {
			return p.Process
		} else if p.Begins { // those before had ended
			break
		}
	}
	return nil
}

// lastAway returns the last absence of a node that began before a time or at it; nil if there is none.
func (n *node) lastAway(at Time) *Downtime {
	if i := before(n.Away, at+1); i > 0 {
		return &n.Away[i-1]
	}
	return nil
}

// isAway reports whether a node is away at a time, or came back less than some time before.
func (n *node) isAway(at, ago Time) bool {
	away := n.lastAway(at)
	return away != nil && away.end()+ago > at
}
