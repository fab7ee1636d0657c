package health

import (
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A StartOutlook states whether a node would start again after a stop. A greater value is worse.
type StartOutlook int

// The values of StartOutlook.
const (
	// StartSucceeds means that nothing speaks against the start.
	StartSucceeds StartOutlook = iota
	// StartUnchecked means that the input does not show the node's metadata-client.addresses, or that
	// the list has an address which cannot be compared, such as a Unix socket.
	StartUnchecked
	// StartUnknown means that the list has an address of no known node. That may be a load balancer,
	// or another name of a node without the metadata-server role.
	StartUnknown
	// StartCanFail means that some attempts fail, so that a supervisor may need several.
	StartCanFail
	// StartMustFail means that the node does not come back, or not intact.
	StartMustFail
)

// A ServerChange is what happens to other nodes, or to the node itself, before a node starts. The
// zero value stands for the cluster as it was captured.
type ServerChange struct {
	// Removed are the nodes that leave the cluster, and Demoted those that keep running without the
	// metadata-server role.
	Removed, Demoted []cluster.NodeID
}

// A Start is the result of Status.JudgeList.
type Start struct {
	Outlook StartOutlook
	// NonServers are the listed nodes that would respond without a metadata server, in ascending order.
	NonServers []cluster.NodeID
}

// JudgeList decides whether the registered node id would start after the given change, with list as
// its metadata-client.addresses. It is the only judge of such a list: the rule that reports it, and
// through that rule every gate, takes its answer from here. See sim.MetadataAddresses for how Restate
// uses the list.
func (st *Status) JudgeList(id cluster.NodeID, list sim.MetadataAddresses, change ServerChange) Start {
	demoted := change.Demoted
	hasOwnServer := st.evidence.StartsWithMetadataServer(id) && !slices.Contains(demoted, id)
	if !hasOwnServer {
		demoted = append(slices.Clip(demoted), id)
	}
	start := Start{NonServers: lists.Filter(lists.SortedUnion(list.Servers, list.NonServers), func(other cluster.NodeID) bool {
		keepsRunning := st.IsUp(other) && !slices.Contains(change.Removed, other)
		return slices.Contains(demoted, other) || keepsRunning && lists.HasSorted(list.NonServers, other)
	})}
	switch {
	case !hasOwnServer && list.LeadToServerWithout(slices.Concat(change.Removed, demoted, st.Unresponsive)...) == sim.No:
		start.Outlook = StartMustFail
	case len(start.NonServers) > 0:
		start.Outlook = StartCanFail
	case len(list.Unmatched) > 0:
		start.Outlook = StartUnknown
	case !list.IsShown:
		start.Outlook = StartUnchecked
	}
	return start
}

// MayBeDownForAddresses returns, in ascending order, the unresponsive metadata servers that may be in a
// crash loop because of metadata-client.addresses. A node that is down cannot report that setting, but
// nodes often share it, as the pods of a StatefulSet do. So a server is included if another node's list
// has both that server and a running node without the metadata-server role.
func (st *Status) MayBeDownForAddresses() (ids []cluster.NodeID) {
	if len(st.Unresponsive) == 0 {
		return nil
	}
	for id, list := range st.evidence.MetadataAddresses() {
		if len(st.JudgeList(id, list, ServerChange{}).NonServers) > 0 {
			ids = lists.SortedUnion(ids, lists.Filter(list.Servers, st.IsUnresponsive))
		}
	}
	return ids
}
