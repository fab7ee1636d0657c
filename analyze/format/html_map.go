package format

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// An htmlMap shows the nodes of a cluster with the partitions that they hold, and what stops if they fail.
type htmlMap struct {
	*analyze.Layout
	Metadata health.State
	Groups   []htmlDomain
	Say      string
	Silent   []cluster.NodeID
	// Many is true where a table with a column for each partition would be too wide.
	Many bool
}

// An htmlDomain is the nodes at one location. Domain is "zone:eu.a" and Title "zone eu.a"; both are empty for nodes without a location.
type htmlDomain struct {
	Domain, Title, Stops string
	Hurts                bool
	Nodes                []htmlNode
}

type htmlNode struct {
	analyze.NodeDescription
	State string // empty for a node that runs
	Off   bool   // it does not answer
	Amber bool   // the state is not as bad as dead
	Stops string // what stops if it fails
	Hurts bool
	Count string // how many partitions stop; where there is little room, this or the state is all that is said
}

// Data is the layout with names and addresses as the page may show them.
func (m *htmlMap) Data() *analyze.Layout {
	layout := *m.Layout
	layout.Nodes = slices.Clone(layout.Nodes)
	for i := range layout.Nodes {
		n := &layout.Nodes[i]
		n.Name, n.Address = text.Untrusted(n.Name.String()), text.Untrusted(n.Address.String())
	}
	return &layout
}

// Wide is true where columns have to be narrow.
func (m *htmlMap) Wide() bool { return len(m.Partitions) > 6 }

const partitionsInTable = 24

// markOf is the class of what is in a state.
func markOf(state health.State) string {
	return map[health.State]string{health.Stopped: "no", health.NoRedundancy: "lo", health.Undecided: "un"}[state]
}

// mapOf returns nil for a single node, and where nodes are not known.
func mapOf(r *analyze.Result) *htmlMap {
	if r.Layout == nil || len(r.Layout.Nodes) < 2 {
		return nil
	}
	m := &htmlMap{Layout: r.Layout, Metadata: r.Condition.Metadata.State, Many: len(r.Layout.Partitions) > partitionsInTable, Silent: r.Condition.Unresponsive}
	forecasts := make(map[string]*analyze.Forecast)
	for _, f := range slices.Concat(r.Layout.Returns, r.Layout.Failures) {
		if len(f.Nodes) == 1 || f.Domain != "" {
			forecasts[cmp.Or(f.Domain, f.Nodes[0].String())] = &f
		}
	}
	var critical []cluster.NodeID
	for _, described := range r.Layout.Nodes {
		node := htmlNode{NodeDescription: described}
		node.tellState(r.Condition)
		if described.Class != cluster.Active && (described.Use == nil || described.Use.Open+described.Use.Sealed == 0) {
			continue // it left, and nothing needs it
		}
		forecast := forecasts[described.Node.String()]
		node.Stops, node.Hurts = m.stops(&node, forecast)
		node.Count = node.State
		if node.Count == "" && forecast != nil {
			node.Count = wording.Thousands(len(forecast.Partitions))
		}
		if node.Hurts {
			critical = append(critical, described.Node)
		}
		group := domainAt(described.Location)
		i := slices.IndexFunc(m.Groups, func(d htmlDomain) bool { return d.Domain == group.Domain })
		if i < 0 {
			group.Stops, group.Hurts = m.stops(&htmlNode{}, forecasts[group.Domain])
			i, m.Groups = len(m.Groups), append(m.Groups, group)
		}
		m.Groups[i].Nodes = append(m.Groups[i].Nodes, node)
	}
	slices.SortFunc(m.Groups, func(a, b htmlDomain) int { return cmp.Compare(a.Domain, b.Domain) })
	switch {
	case r.Layout.Failures == nil:
		m.Say = "The cluster is too large to try the loss of every node."
	case len(critical) == 0 && !r.Condition.ToleratesNodeFailure(): // the headline says what is wrong
	case len(critical) == 0:
		m.Say = "Any one node can fail."
		if i := slices.IndexFunc(m.Groups, func(d htmlDomain) bool { return d.Hurts }); i >= 0 {
			m.Say = "Any one node can fail, but not the whole " + m.Groups[i].Title + "."
		}
	case len(critical) == len(r.Layout.Nodes)-len(r.Condition.Unresponsive):
		m.Say = "If any other node fails, something stops."
	case len(critical) > partitionsInTable/4:
		m.Say = fmt.Sprintf("%d nodes must keep running. If one of them fails, something stops.", len(critical))
	default:
		m.Say = "If " + wording.Or(critical) + " fails, something stops."
	}
	return m
}

// domainAt is the zone of a location, or its region if it names no zone.
func domainAt(location cluster.Location) htmlDomain {
	for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
		if _, has := location.Domain(scope); has {
			return htmlDomain{Domain: fmt.Sprint(scope, ":", location), Title: fmt.Sprint(scope, " ", location)}
		}
	}
	return htmlDomain{}
}

// tellState says what is wrong with a node, and how bad it is.
func (n *htmlNode) tellState(c *remediation.Diagnosis) {
	n.Off = n.Class != cluster.Active || slices.Contains(c.Unresponsive, n.Node)
	weak := slices.IndexFunc(c.Impaired, func(w health.Impairment) bool { return w.Node == n.Node })
	switch storage, worker := n.StorageState, n.WorkerState; {
	case weak >= 0:
		n.State = c.Impaired[weak].Fault.Label()
	case n.Class != cluster.Active:
		n.State = n.Class.String()
	case storage == cluster.StorageDataLoss:
		n.State = "lost its data"
	case slices.Contains(c.PossiblyRunning, n.Node):
		n.State, n.Amber = "no answer", true
	case n.Off:
		n.State = "dead"
	case storage == cluster.StorageReadOnly, storage == cluster.StorageGone, storage == cluster.StorageDisabled, worker == cluster.WorkerDraining, worker == cluster.WorkerDisabled:
		n.State = "draining"
	}
	n.Amber = n.Amber || n.State != "" && !n.Off
}

// stops says what a failure stops, or what works again when a silent node returns.
func (m *htmlMap) stops(n *htmlNode, f *analyze.Forecast) (text string, hurts bool) {
	if f == nil {
		if n.Use != nil && n.Class != cluster.Active {
			return wording.Count(n.Use.Open+n.Use.Sealed, "log segment") + " need it", false
		}
		return "", false
	}
	some := []string{wording.Count(len(f.Partitions), "partition")}
	if n := len(f.Partitions); n == 1 {
		some[0] = fmt.Sprint("partition ", f.Partitions[0])
	} else if n <= 3 || n <= 6 && !m.Wide() {
		some = nil
		for _, id := range f.Partitions {
			some = append(some, fmt.Sprint(id))
		}
	}
	switch {
	case n.Off && len(f.Partitions) > 0:
		return "back if it starts: " + wording.And(some), false
	case n.Off && f.Metadata:
		return "back if it starts: the metadata store", false
	case n.Off:
		return "", false
	case len(f.Partitions) > 0 && len(f.Partitions) == len(m.Partitions):
		return "everything", true
	case len(f.Partitions) > 0 && f.Metadata:
		return wording.And(append(some, "metadata")), true
	case len(f.Partitions) > 0:
		return wording.And(some), true
	case f.Metadata:
		return "the metadata store", true
	case f.Undecided > 0:
		return "not known", false
	}
	return "nothing", false
}
