package removable

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// Decide returns whether all nodes of the report may be removed, or may give up their roles. For a
// report on a manifest, that is whether the manifest may be applied. The reason is a sentence that can
// follow a colon. The answer is never health.Wait.
func (r *RemovalReport) Decide() (answer health.Answer, reason string) {
	nodes := make(map[RemovalVerdict][]cluster.NodeID)
	for i := range r.Nodes {
		nodes[r.Nodes[i].Verdict] = append(nodes[r.Nodes[i].Verdict], r.Nodes[i].Node)
	}
	manifest := r.Manifest
	if manifest == nil {
		manifest = new(ManifestMatch)
	}
	var restarts restartDecision
	if r.RoleChange != nil {
		restarts = r.RoleChange.restarts
		for _, loss := range r.RoleChange.Nodes {
			nodes[loss.Verdict] = append(nodes[loss.Verdict], loss.Node)
		}
	}
	role := "" // precedes the nodes, if the question names the roles
	if r.Manifest == nil && r.RoleChange != nil {
		role = nameRoles(r.RoleChange.Nodes[0].Roles) + " of "
	}
	downtime := wording.If(len(restarts.withDowntime) > 0,
		" The restart of "+wording.JoinOr(restarts.withDowntime)+" causes downtime, for lack of redundancy.")
	// A change that takes no node and no role may be the one that repairs the cluster, so its health
	// is no obstacle.
	removesNodes := len(r.Nodes) > 0
	switch unchecked := analyze.WhyClusterUnchecked(r.Status.Evidence().Capture.Snapshot); {
	case r.RestartBans.Worst() == health.UnsafeStart && len(nodes[RemovedTooEarly]) == 0:
		return health.No, "do not change any node while " + describeLostWrites(r.RestartBans) + "."
	case removesNodes && r.Status.Service == health.Outage:
		return health.No, "do not remove any node during an outage."
	case r.RoleChange != nil && r.Status.Service == health.Outage:
		return health.No, "do not take a role from any node during an outage."
	case len(nodes[RemovedTooEarly]) > 0:
		subject := wording.ListWithVerb(nodes[RemovedTooEarly], "is", "are")
		return health.No, subject + " already absent, but still referenced."
	case len(r.RestartBans) > 0:
		return health.No, "do not change any node while a restart is forbidden."
	case restarts.isRefused():
		return health.No, r.describeRestart(&restarts)
	case len(nodes[RemovalBlocked]) > 0:
		return health.No, r.describeBlocked(r.causeOfBlock())
	case r.JointRemoval != nil && len(r.JointRemoval.Blockers) > 0:
		return health.No, "the cluster cannot do without all of " + r.nameServers(r.JointRemoval.Nodes...) + "."
	case len(nodes[RemovalUndecided]) == len(r.Nodes) && r.RoleChange == nil && r.areAllRemoved():
		return health.Undecided, wording.ListWithVerb(nodes[RemovalUndecided], "is", "are") +
			" already removed, but the capture does not show whether anything still references " +
			wording.Plural(len(r.Nodes), "it.", "them.")
	case r.RoleChange != nil && len(r.RoleChange.unmatchedClients) > 0:
		return health.Undecided, "the input does not show where metadata-client.addresses of " +
			r.nameServers(r.RoleChange.unmatchedClients...) + " leads."
	case len(nodes[RemovalUndecided]) > 0 && !r.lacksOnlyLiveState:
		undecided := wording.JoinOr(nodes[RemovalUndecided])
		return health.Undecided, "the capture does not show whether the cluster depends on " + role + undecided + "."
	// a node that no StatefulSet names may belong to one that the change deletes
	case manifest.Unknown != "" || len(manifest.Unrelated)+len(manifest.UnknownRoles) > 0:
		return health.Undecided, "the manifest does not show what would become of every node."
	case removesNodes && r.Status.Inconclusive, unchecked != nil:
		return health.Undecided, "the capture is incomplete."
	case restarts.Answer == health.Undecided:
		return health.Undecided, r.describeRestart(&restarts)
	case r.lacksOnlyLiveState:
		return health.Undecided, "nothing in the metadata blocks the change."
	case !removesNodes && len(r.Undecided) > 0:
		return health.Undecided, "a part of the cluster was not checked."
	case r.Manifest == nil && r.RoleChange != nil:
		return health.Yes, "nothing depends on " + role + r.nameServers(nodes[RemovalSafe]...) + "." + downtime
	case !removesNodes:
		return health.Yes, "the change takes no node or role that the cluster depends on." + downtime
	}
	safe := nodes[RemovalSafe][:len(r.Nodes)] // without the nodes that only lose roles
	return health.Yes, "nothing depends on " + r.nameServers(safe...) + "." + r.describeAbsent() + downtime
}

// A blockCause is the main reason why blockers forbid a change.
type blockCause struct {
	kind  blockCauseKind
	nodes []cluster.NodeID
	// roles is empty if whole nodes or lists are the cause.
	roles []cluster.Role
}

type blockCauseKind int

const (
	stillNeeded     blockCauseKind = iota // the cluster depends on the nodes, or on roles that they have
	droppedTooEarly                       // the cluster needs roles that the nodes no longer have
	harmfulLists                          // only metadata-client.addresses of the nodes is in the way
)

// causeOfBlock returns the first kind of cause that applies. r must have a blocked node or role.
func (r *RemovalReport) causeOfBlock() blockCause {
	causes := []blockCause{{kind: stillNeeded}, {kind: droppedTooEarly}, {kind: harmfulLists}}
	add := func(kind blockCauseKind, roles []cluster.Role, ids ...cluster.NodeID) {
		cause := &causes[kind]
		cause.nodes, cause.roles = lists.SortedUnion(cause.nodes, ids), lists.SortedUnion(cause.roles, roles)
	}
	for i := range r.Nodes {
		if r.Nodes[i].Verdict == RemovalBlocked {
			add(stillNeeded, nil, r.Nodes[i].Node)
		}
	}
	var losses []RoleLoss
	if r.RoleChange != nil {
		losses = r.RoleChange.Nodes
	}
	for _, loss := range losses {
		held, dropped := lists.Split(loss.needed, r.Status.Evidence().Capture.Nodes.Get(loss.Node).HasRole)
		isList := func(b Blocker) bool { return b.Kind == BlockedByMetadataAddress }
		switch list := slices.IndexFunc(loss.Blockers, isList); {
		case loss.Verdict != RemovalBlocked:
		case len(held) == 0 && len(dropped) > 0:
			add(droppedTooEarly, dropped, loss.Node)
		case len(held) == 0 && list >= 0:
			add(harmfulLists, nil, loss.Blockers[list].Nodes...)
		default:
			add(stillNeeded, held, loss.Node)
		}
	}
	return causes[slices.IndexFunc(causes, func(cause blockCause) bool { return len(cause.nodes) > 0 })]
}

// describeBlocked returns the reason for the answer no that has the given cause.
func (r *RemovalReport) describeBlocked(cause blockCause) string {
	nodes := r.nameServers(cause.nodes...)
	switch {
	case cause.kind == harmfulLists:
		return nodes + " could fail to start, because of metadata-client.addresses."
	case cause.kind == droppedTooEarly:
		return nodes + " dropped " + nameRoles(cause.roles) + " too early."
	case r.Manifest == nil && len(cause.roles) > 0:
		return "the cluster still depends on " + nameRoles(cause.roles) + " of " + nodes + "."
	}
	return "the cluster still depends on " + nodes + "."
}

// nameRoles returns a phrase such as "the admin and worker roles".
func nameRoles(roles []cluster.Role) string {
	return "the " + wording.JoinAnd(roles) + wording.Plural(len(roles), " role", " roles")
}

// describeRestart returns the reason for an answer other than yes, if the restart that drops a role is
// refused or in doubt.
func (r *RemovalReport) describeRestart(restarts *restartDecision) string {
	problem := "is not safe now"
	switch {
	case restarts.Answer == health.Undecided:
		problem = "may not be safe"
	case restarts.Obstacle == health.PredictedOutage:
		problem = "would cause an outage now"
	case restarts.Obstacle == health.CannotRestart:
		problem = "would not come back intact"
	case restarts.Answer == health.Wait:
		problem = "has to wait until the cluster has recovered"
	}
	return "dropping a role restarts " + r.nameServers(restarts.node) + ", which " + problem +
		". For details, ask `restate-lint whatif --without " + restarts.node.String() + "`."
}

// nameServers lists nodes with the names by which the operator stops them.
func (r *RemovalReport) nameServers(ids ...cluster.NodeID) string {
	return message.NewNamer(r.Status.Evidence().Capture.Snapshot).List(ids...)
}

// areAllRemoved reports whether r has nodes, and all of them have been removed from the cluster.
func (r *RemovalReport) areAllRemoved() bool {
	return len(r.Nodes) > 0 && lists.All(r.Nodes, func(n NodeRemoval) bool { return n.Class == cluster.Removed })
}

// describeLostWrites returns a clause that says whether it is a start or a stop of a node that can
// lose acknowledged writes. The caller must have checked that bans.Worst is
// health.UnsafeStart.
func describeLostWrites(bans health.RestartBans) string {
	if bans.Has(health.StartUnsafe) || !bans.Has(health.SequencerNeeded) {
		return "a start can lose acknowledged writes"
	}
	return "a stop can lose acknowledged writes"
}

// describeAbsent returns a sentence, with a leading space, that warns against stopping a server for
// those nodes of r that are not registered. It returns "" if all are registered. A server with a
// similar name may run under another id, and the answer "yes" does not apply to that server.
func (r *RemovalReport) describeAbsent() string {
	var absent []cluster.NodeID
	for i := range r.Nodes {
		if r.Nodes[i].Class != cluster.Registered {
			absent = append(absent, r.Nodes[i].Node)
		}
	}
	if len(absent) == 0 {
		return ""
	}
	return message.Nodes(absent...).Format(
		" {nodes} {has|have} already left the cluster, so do not stop any server for {this id|these ids}.").String()
}
