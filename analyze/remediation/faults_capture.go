package remediation

import (
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/disks"
	"restate-lint/snapshots/serverlog"
)

// actionsByCaptureFailure lists the actions for each reason why a capture got no metadata. They
// are alternatives, each of which states when it applies.
var actionsByCaptureFailure = map[snapshots.FailureReason][]actions.Kind{
	snapshots.ConnectionRefused: {actions.StartAllServers, actions.CaptureAtOtherAddress, actions.CopyDataDirs},
	snapshots.TimedOut:          {actions.KillHungServer, actions.CaptureAtOtherAddress},
	snapshots.Unprovisioned:     {actions.JoinExistingCluster, actions.ProvisionCluster},
	snapshots.Joining:           {actions.StartRemainingNodes, actions.ConnectRemainingNodes},
	snapshots.NotReady:          {actions.StartPossiblePeers, actions.ConfigurePeerAddresses, actions.ProvisionCluster},
	snapshots.TLSMismatch:       {actions.CaptureThroughSocket},
	snapshots.WrongPort:         {actions.CaptureAtOtherAddress},
	snapshots.UnknownHost:       {actions.CaptureAtOtherAddress},
	snapshots.ConnectionClosed:  {actions.CaptureAtOtherAddress},
	snapshots.UnknownReason:     {actions.StartAllServers, actions.CaptureAtOtherAddress},
}

// actionsWithoutCluster returns the actions for a capture from which no cluster could be assessed.
func actionsWithoutCluster(s *snapshots.Snapshot, details *health.Details) actions.List {
	switch offline := message.Nodes(details.OfflineNodes...); {
	case details.MixedClusters:
		return actionsOf(actions.CaptureSeparately)
	case details.OnlyRepository:
		return actionsOf(actions.PreserveSnapshots)
	case len(details.MembersWithoutQuorum) > 0:
		return quorumActions(details.MembersWithoutQuorum)
	case len(details.UnjoinedServers) > 0:
		return actions.List{actions.JoinCluster.For(message.Args{Text: wording.JoinAnd(details.UnjoinedServers)})}
	case len(offline.Nodes) > 0:
		return actions.List{actions.ProbeNodes.For(offline), actions.StartIfExited.For(offline), {Kind: actions.PreserveRemainingData}}
	case details.CaptureFailure == snapshots.NoControlPlane:
		return actionsOf(actions.StartAllServers, actions.CaptureAtOtherAddress)
	case details.CaptureFailure != "":
		return failedCaptureActions(s, details.CaptureFailure)
	}
	return nil
}

// quorumActions returns the actions of members of the metadata store that wait for a quorum.
func quorumActions(members []serverlog.Member) actions.List {
	var absent message.Args
	for _, member := range members {
		if !member.IsWaiting {
			absent.Nodes = append(absent.Nodes, member.ID)
		}
	}
	return append(actions.StartOtherMembers.UnlessEmpty(absent), actions.Action{Kind: actions.RestoreMemberAddresses})
}

// failedCaptureActions returns the actions for a capture that got no metadata for the given reason. An
// unlisted reason is treated like a refused connection.
func failedCaptureActions(s *snapshots.Snapshot, reason snapshots.FailureReason) actions.List {
	kinds, known := actionsByCaptureFailure[reason]
	if !known {
		kinds = actionsByCaptureFailure[snapshots.ConnectionRefused]
	}
	// A data directory with a fingerprint belongs to a provisioned cluster, so its store is
	// damaged.
	if slices.ContainsFunc(s.Markers, func(m *disks.Marker) bool { return m.Fingerprint != 0 }) {
		kinds = filter(kinds, func(kind actions.Kind) bool { return kind != actions.ProvisionCluster })
	}
	return actionsOf(kinds...)
}

// maxRepeatSteps limits the steps for repeatActions. If more requests failed, they have a common
// cause.
const maxRepeatSteps = 3

// repeatActions returns the actions that repeat failed requests. Requests that failed in the same way,
// or because of a known fault of the cluster, get one step, because they share their cause.
func repeatActions(lost []health.LostEvidence) (list actions.List) {
	for i, request := range lost {
		if len(list) == maxRepeatSteps || slices.ContainsFunc(lost[:i], func(earlier health.LostEvidence) bool {
			return earlier.IsExplainedByFault() && request.IsExplainedByFault() ||
				slices.Equal(earlier.MissingNodes, request.MissingNodes) &&
					(request.MissingNodes != nil || earlier.Error == request.Error)
		}) {
			continue
		}
		description := request.Request + ", which failed"
		if request.MissingNodes != nil {
			description = request.Request + ", to which " + wording.JoinAnd(request.MissingNodes) + " did not respond"
		} else if request.OutputLost {
			description = request.Request + ", whose output is missing or damaged"
		}
		action := actions.RepeatRequest.Described("Repeat {}. Once it succeeds, take a new capture.", description)
		if request.IsExplainedByFault() {
			action.Do = message.New("After the repair, run {}. When it returns full results, take a new capture.", request.Request)
		} else if request.MissingNodes == nil && request.Error != "" && !strings.HasSuffix(request.Error, "…") {
			// A truncated error lacks its cause, which restatectl prints last.
			action.Do = action.Do.Append(message.New(`The error was: "{}"`, request.Error))
		}
		action.Command = message.Verbatim(request.Command)
		list = append(list, action)
	}
	return list
}
