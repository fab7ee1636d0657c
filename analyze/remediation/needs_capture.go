package remediation

import (
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/disks"
	"restate-lint/snapshots/serverlog"
)

// actionsByCaptureFailure lists the actions for each reason why a capture got no metadata. They
// are alternatives, each of which states when it applies.
var actionsByCaptureFailure = map[snapshots.FailureReason][]ActionID{
	snapshots.ConnectionRefused: {startAllServers, captureAtOtherAddress, CopyDataDirs},
	snapshots.TimedOut:          {killHungServer, captureAtOtherAddress},
	snapshots.Unprovisioned:     {joinExistingCluster, provisionCluster},
	snapshots.Joining:           {startRemainingNodes, ConnectRemainingNodes},
	snapshots.NotReady:          {startPossiblePeers, configurePeerAddresses, provisionCluster},
	snapshots.TLSMismatch:       {captureThroughSocket},
	snapshots.WrongPort:         {captureAtOtherAddress},
	snapshots.UnknownHost:       {captureAtOtherAddress},
	snapshots.ConnectionClosed:  {captureAtOtherAddress},
	snapshots.UnknownReason:     {startAllServers, captureAtOtherAddress},
}

// needsWithoutCluster returns the needs for a capture from which no cluster could be assessed.
func needsWithoutCluster(s *snapshots.Snapshot, details *health.Details) Needs {
	switch offline := message.Nodes(details.OfflineNodes...); {
	case details.MixedClusters:
		return needsFor(CaptureSeparately)
	case details.OnlyRepository:
		return needsFor(preserveSnapshots)
	case len(details.MembersWithoutQuorum) > 0:
		return quorumNeeds(details.MembersWithoutQuorum)
	case len(details.UnjoinedServers) > 0:
		return Needs{joinCluster.For(message.Args{Text: wording.JoinAnd(details.UnjoinedServers)})}
	case len(offline.Nodes) > 0:
		return Needs{ProbeNodes.For(offline), StartIfExited.For(offline), {Action: PreserveRemainingData}}
	case details.CaptureFailure == snapshots.NoControlPlane:
		return needsFor(startAllServers, captureAtOtherAddress)
	case details.CaptureFailure != "":
		return failedCaptureNeeds(s, details.CaptureFailure)
	}
	return nil
}

// quorumNeeds returns the needs of members of the metadata store that wait for a quorum.
func quorumNeeds(members []serverlog.Member) Needs {
	var absent message.Args
	for _, member := range members {
		if !member.IsWaiting {
			absent.Nodes = append(absent.Nodes, member.ID)
		}
	}
	return append(startOtherMembers.IfAny(absent), Need{Action: restoreMemberAddresses})
}

// failedCaptureNeeds returns the needs for a capture that got no metadata for the given reason. An
// unlisted reason is treated like a refused connection.
func failedCaptureNeeds(s *snapshots.Snapshot, reason snapshots.FailureReason) Needs {
	actions, known := actionsByCaptureFailure[reason]
	if !known {
		actions = actionsByCaptureFailure[snapshots.ConnectionRefused]
	}
	// A data directory with a fingerprint belongs to a provisioned cluster, so its store is
	// damaged.
	if slices.ContainsFunc(s.Markers, func(m *disks.Marker) bool { return m.Fingerprint != 0 }) {
		actions = filter(actions, func(id ActionID) bool { return id != provisionCluster })
	}
	return needsFor(actions...)
}

// maxRepeatSteps limits the steps for repeatNeeds. If more requests failed, they have a common
// cause.
const maxRepeatSteps = 3

// repeatNeeds returns the needs that repeat failed requests. Requests that failed in the same way,
// or because of a known fault of the cluster, get one step, because they share their cause.
func repeatNeeds(lost []health.LostEvidence) (needs Needs) {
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
		need := RepeatRequest.Described("Repeat {}. Once it succeeds, take a new capture.", description)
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
