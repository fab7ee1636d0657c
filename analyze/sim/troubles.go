package sim

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
)

// parted reports whether two nodes run, and one of them cannot connect to the other. unknown adds the ways that nobody tried, if others failed there.
func (e *Evidence) parted(i, j int, unknown bool) bool {
	if i == j || e.NodeStates[i].Runs != Yes || e.NodeStates[j].Runs != Yes || e.NodeStates[i].Flaky || e.NodeStates[j].Flaky {
		return false
	}
	way := min(e.connectivity[i][j], e.connectivity[j][i])
	return way == No || unknown && way == Unknown
}

// Groups are the nodes that run, parted by cuts of the network. The largest group comes first. Without a cut there is one.
func (e *Evidence) Groups() (groups [][]cluster.NodeID) {
	runs := make([]bool, len(e.links))
	for i := range runs {
		runs[i] = e.NodeStates[i].Runs == Yes
	}
	for _, in := range components(runs, func(i, j int) bool { return e.connectivity[i][j] != No || e.connectivity[j][i] != No }) {
		var group []cluster.NodeID
		for i := range in {
			if in[i] {
				group = append(group, e.NodeStates[i].ID)
			}
		}
		groups = append(groups, group)
	}
	slices.SortStableFunc(groups, func(a, b []cluster.NodeID) int { return cmp.Compare(len(b), len(a)) })
	return groups
}

// Misses are the nodes that run, and that cannot connect to one that runs as well, or the other way round. It is empty for a node if the other ends of these
// cuts miss more nodes: the fault is there.
func (e *Evidence) Misses(id cluster.NodeID) (missed []cluster.NodeID) {
	count := func(i int) (missed int) {
		for j := range e.links {
			if e.parted(i, j, e.heardOnly[i]) {
				missed++
			}
		}
		return missed
	}
	i := e.at(id)
	if i < 0 || i >= len(e.links) {
		return nil
	}
	own := count(i)
	for j := range e.links {
		if e.parted(i, j, false) && own >= count(j) {
			missed = append(missed, e.NodeStates[j].ID)
		}
	}
	return missed
}
