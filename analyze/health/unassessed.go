package health

import (
	"fmt"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/serverlog"
)

// addReasonWithoutNodes adds the condition for a capture without a nodes configuration, which says
// what the capture contains instead.
func (st *Status) addReasonWithoutNodes(capture *evidence.Capture) {
	if members := serverlog.MembersWithoutQuorum(capture.ServerLogs); members != nil {
		st.addMembersWithoutQuorum(members)
	} else if unjoined := serverlog.UnjoinedServers(capture.ServerLogs); len(unjoined) > 0 {
		st.add(Condition{Kind: ServersUnjoined, Name: wording.JoinAnd(unjoined), count: len(unjoined)})
	} else if reason := capture.NoResponseReason(); reason != "" {
		st.addCaptureFailure(capture, reason)
	} else if capture.HasOnlyRepository() {
		st.add(Condition{Kind: NotAssessed, Cause: CauseOnlyRepository})
	} else if capture.HasOnlySettings() {
		condition := Condition{Kind: ConfigurationOnly, count: countConfiguredServers(capture)}
		if !lists.All(capture.Configs, (*serverconfig.Server).HasKnownDefaults) {
			condition.Cause = causeReleaseTooOld
		}
		st.add(condition)
		st.Basis = ConfigFilesOnly
	} else if slices.ContainsFunc(capture.Gaps, isUnreadableNodesConfig) {
		st.add(Condition{Kind: NotAssessed, Cause: causeUnreadable})
	} else {
		st.add(Condition{Kind: NotAssessed})
	}
}

func isUnreadableNodesConfig(gap documents.Gap) bool {
	return gap.Kind == documents.NodesConfig && gap.IsUnreadable()
}

func (st *Status) addMembersWithoutQuorum(members []serverlog.Member) {
	condition := Condition{Kind: MembersWithoutQuorum, members: members}
	for _, member := range members {
		if member.IsWaiting {
			condition.Nodes = append(condition.Nodes, member.ID)
		} else {
			condition.Peers = append(condition.Peers, member.ID)
		}
	}
	st.add(condition)
}

func countConfiguredServers(capture *evidence.Capture) (servers int) {
	for _, config := range capture.Configs {
		if config.Container != nil {
			servers += config.Container.Replicas
		} else if !config.Mounted {
			servers++
		}
	}
	return servers
}

// addCaptureFailure handles a capture in which no node returned metadata. An unlisted reason is
// treated like a refused connection.
func (st *Status) addCaptureFailure(capture *evidence.Capture, reason evidence.FailureReason) {
	saysNothing := captureFaultSentences[reason] != ""
	if !saysNothing && outageSentences[reason] == "" {
		reason = evidence.ConnectionRefused
	}
	condition := Condition{Kind: NoResponse, Cause: Cause(reason), Name: "this address"}
	if record := capture.Record; record != nil && len(record.Addresses) > 0 {
		condition.Name = wording.JoinOr(record.Addresses)
	}
	// Silence at a single address does not prove an outage. The address may be mistyped, or may lead
	// to the only node that hangs or is being restarted.
	askedSeveral := capture.Record != nil && len(capture.Record.Addresses) > 1
	if saysNothing || isSilence(reason) && !askedSeveral {
		condition.Kind = NothingCaptured
	}
	st.add(condition)
	if reason == evidence.NoControlPlane {
		st.addControlPlaneOutage(capture)
	}
}

// isSilence reports whether reason means that no server responded at an address.
func isSilence(reason evidence.FailureReason) bool {
	return reason.IsTimeout() || reason == evidence.ConnectionRefused
}

// addControlPlaneOutage records the offline nodes, and that the metadata store is unavailable. Some
// nodes are running, but only metadata servers and admin nodes can report on the cluster.
func (st *Status) addControlPlaneOutage(capture *evidence.Capture) {
	var offline []cluster.NodeID
	for i := range capture.Observations {
		if capture.Observations[i].State == evidence.Offline {
			offline = append(offline, capture.Observations[i].Target.ID)
		}
	}
	st.Metadata.State = Unavailable
	st.PossiblyRunning = lists.SortedUnion(offline)
	st.addIfAny(Condition{Kind: NodesDown, Cause: causeOffline, Nodes: st.PossiblyRunning})
}

// SummarizeNodeTable returns a summary for input that contains only the table of nodes that
// restatectl printed. The summary states which nodes responded or are offline, and what to do about
// offline nodes. It is "" if the table allows no conclusion. observations must be sorted by target.
func SummarizeNodeTable(observations evidence.Observations) string {
	const prefix = "restatectl reports that "
	targets := func(match func(*evidence.Observation) bool) (ids []cluster.NodeID) {
		for i := range observations {
			if match(&observations[i]) {
				ids = append(ids, observations[i].Target.ID)
			}
		}
		return slices.Compact(ids)
	}
	isOffline := func(o *evidence.Observation) bool { return o.State == evidence.Dead || o.State == evidence.Offline }
	offline := targets(isOffline)
	responsive := targets(func(o *evidence.Observation) bool { return o.State == evidence.Alive })
	unreadable := targets(func(o *evidence.Observation) bool { return o.State == "" })
	members := targets(func(o *evidence.Observation) bool { return o.IsMetadataMember })
	offlineMembers := targets(func(o *evidence.Observation) bool { return o.IsMetadataMember && isOffline(o) })

	left := len(members) - len(offlineMembers)
	missingForQuorum := min(cluster.Majority(len(members))-left, len(offlineMembers))
	switch {
	case missingForQuorum > 0:
		start := wording.JoinOr(offlineMembers)
		if missingForQuorum > 1 {
			start = wording.JoinAnd(offlineMembers)
		}
		return fmt.Sprintf(prefix+"%s. %d of %d metadata servers %s: "+
			"without a quorum, the cluster cannot be reconfigured. "+
			"If the offline nodes are running, there is a network partition: "+
			"restore connectivity, and do not restart any node. "+
			"Otherwise start %s with the existing data directory. "+
			"Do not run `restatectl provision`, even if an error message suggests it: "+
			"it creates a second, empty cluster",
			wording.ListWithVerb(offline, "is offline", "are offline"), left, len(members),
			wording.Plural(left, "responds", "respond"), start)
	case len(offline) > 0:
		return prefix + wording.ListWithVerb(offline, "is offline", "are offline") + ". If " +
			wording.Plural(len(offline), "it is", "they are") + " down, start " +
			wording.JoinAnd(offline) + " with the existing data directory"
	case len(responsive) > 0 && len(unreadable) == 0:
		return prefix + wording.JoinAnd(responsive) + " responded"
	}
	return ""
}
