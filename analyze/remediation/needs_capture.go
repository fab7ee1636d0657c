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
var actionsByCaptureFailure = map[snapshots.FailureReason][]actions.ID{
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

// needsWithoutCluster returns the needs for a capture from which no cluster could be assessed.
func needsWithoutCluster(s *snapshots.Snapshot, details *health.Details) actions.Needs {
	switch offline := message.Nodes(details.OfflineNodes...); {
	case details.MixedClusters:
		return needsFor(actions.CaptureSeparately)
	case details.OnlyRepository:
		return needsFor(actions.PreserveSnapshots)
	case len(details.MembersWithoutQuorum) > 0:
		return quorumNeeds(details.MembersWithoutQuorum)
	case len(details.UnjoinedServers) > 0:
		return actions.Needs{actions.JoinCluster.For(message.Args{Text: wording.JoinAnd(details.UnjoinedServers)})}
	case len(offline.Nodes) > 0:
		return actions.Needs{actions.ProbeNodes.For(offline), actions.StartIfExited.For(offline), {Action: actions.PreserveRemainingData}}
	case details.CaptureFailure == snapshots.NoControlPlane:
		return needsFor(actions.StartAllServers, actions.CaptureAtOtherAddress)
	case details.CaptureFailure != "":
		return failedCaptureNeeds(s, details.CaptureFailure)
	}
	return nil
}

// quorumNeeds returns the needs of members of the metadata store that wait for a quorum.
func quorumNeeds(members []serverlog.Member) actions.Needs {
	var absent message.Args
	for _, member := range members {
		if !member.IsWaiting {
			absent.Nodes = append(absent.Nodes, member.ID)
		}
	}
	return append(actions.StartOtherMembers.IfAny(absent), actions.Need{Action: actions.RestoreMemberAddresses})
}

// failedCaptureNeeds returns the needs for a capture that got no metadata for the given reason. An
// unlisted reason is treated like a refused connection.
func failedCaptureNeeds(s *snapshots.Snapshot, reason snapshots.FailureReason) actions.Needs {
	ids, known := actionsByCaptureFailure[reason]
	if !known {
		ids = actionsByCaptureFailure[snapshots.ConnectionRefused]
	}
	// A data directory with a fingerprint belongs to a provisioned cluster, so its store is
	// damaged.
	if slices.ContainsFunc(s.Markers, func(m *disks.Marker) bool { return m.Fingerprint != 0 }) {
		ids = filter(ids, func(id actions.ID) bool { return id != actions.ProvisionCluster })
	}
	return needsFor(ids...)
}

// maxRepeatSteps limits the steps for repeatNeeds. If more requests failed, they have a common
// cause.
const maxRepeatSteps = 3

// repeatNeeds returns the needs that repeat failed requests. Requests that failed in the same way,
// or because of a known fault of the cluster, get one step, because they share their cause.
func repeatNeeds(lost []health.LostEvidence) (needs actions.Needs) {
	for i, request := range lost {
		if len(needs) == maxRepeatSteps || slices.ContainsFunc(lost[:i], func(earlier health.LostEvidence) bool {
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
		need := actions.RepeatRequest.Described("Repeat {}. Once it succeeds, take a new capture.", description)
		if request.IsExplainedByFault() {
			need.Do = message.New("After the repair, run {}. When it returns full results, take a new capture.", request.Request)
		} else if request.MissingNodes == nil && request.Error != "" && !strings.HasSuffix(request.Error, "…") {
			// A truncated error lacks its cause, which restatectl prints last.
			need.Do = need.Do.Append(message.New(`The error was: "{}"`, request.Error))
		}
		need.Command = message.Verbatim(request.Command)
		needs = append(needs, need)
	}
	return needs
}
