package remediation

import (
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/disks"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/wording"
)

// actionsByCaptureFailure lists the actions for each reason why a capture got no metadata. They
// are alternatives, and are presented in the order given here: the most likely remedy first.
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
	snapshots.UnknownReason:     {captureAtOtherAddress, startAllServers},
}

// planWithoutCluster returns the steps for a capture from which no cluster could be assessed.
func planWithoutCluster(s *snapshots.Snapshot, details *health.Details) []Step {
	switch offline := message.Nodes(details.OfflineNodes...); {
	case details.MixedClusters:
		return ActionSet{CaptureSeparately: {}}.Steps(s)
	case details.OnlyRepository:
		return ActionSet{recoverFromSnapshots: {}}.Steps(s)
	case len(details.MembersWithoutQuorum) > 0:
		return planQuorum(s, details.MembersWithoutQuorum)
	case len(details.UnjoinedServers) > 0:
		return ActionSet{joinCluster: {Text: wording.JoinAnd(details.UnjoinedServers)}}.Steps(s)
	case len(offline.Nodes) > 0:
		return ActionSet{ProbeNodes: offline, StartIfExited: offline, PreserveRemainingData: {}}.Steps(s)
	case details.CaptureFailure == snapshots.NoControlPlane:
		return ActionSet{startAllServers: {}, captureAtOtherAddress: {}}.Steps(s)
	case details.CaptureFailure != "":
		return planFailedCapture(s, details.CaptureFailure)
	}
	return nil
}

// planQuorum returns the steps for members of the metadata store that wait for a quorum.
func planQuorum(s *snapshots.Snapshot, members []serverlog.Member) (steps []Step) {
	var absent message.Args
	for _, member := range members {
		if !member.IsWaiting {
			absent.Nodes = append(absent.Nodes, member.ID)
		}
	}
	if len(absent.Nodes) > 0 {
		steps = ActionSet{startOtherMembers: absent}.Steps(s)
	}
	return append(steps, ActionSet{restoreMemberAddresses: {}}.Steps(s)...)
}

// planFailedCapture returns the steps for a capture that got no metadata for the given reason. An
// unlisted reason is treated like a refused connection.
func planFailedCapture(s *snapshots.Snapshot, reason snapshots.FailureReason) (steps []Step) {
	actions, known := actionsByCaptureFailure[reason]
	if !known {
		actions = actionsByCaptureFailure[snapshots.ConnectionRefused]
	}
	var args message.Args
	if m := s.Manifest; m != nil && len(m.Addresses) > 0 && message.IsShellSafeAddress(string(m.Addresses[0])) {
		args.Text = " --address " + string(m.Addresses[0])
	}
	// A data directory with a fingerprint belongs to a provisioned cluster, so its store is
	// damaged.
	if slices.ContainsFunc(s.Markers, func(m *disks.Marker) bool { return m.Fingerprint != 0 }) {
		actions = filter(actions, func(id ActionID) bool { return id != provisionCluster })
	}
	for _, id := range actions {
		steps = append(steps, ActionSet{id: args}.Steps(s)...)
	}
	return steps
}

// maxRepeatSteps limits the steps of RepeatSteps. If more requests failed, they have a common
// cause.
const maxRepeatSteps = 3

// RepeatSteps returns the steps that repeat failed requests. Requests that failed in the same way,
// or because of a known fault of the cluster, get one step, because they share their cause.
func RepeatSteps(s *snapshots.Snapshot, lost []health.LostEvidence) (steps []Step) {
	for i, request := range lost {
		if len(steps) == maxRepeatSteps || slices.ContainsFunc(lost[:i], func(earlier health.LostEvidence) bool {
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
		step := ActionSet{RepeatRequest: {Text: description}}.Steps(s)[0]
		if request.IsExplainedByFault() {
			step.Do = message.New(repeatAfterRepairInstruction, request.Request)
		} else if request.MissingNodes == nil && request.Error != "" && !strings.HasSuffix(request.Error, "…") {
			// A truncated error lacks its cause, which restatectl prints last.
			step.Do = step.Do.Append(message.New(`The error was: "{}"`, request.Error))
		}
		step.Command = message.Verbatim(request.Command)
		steps = append(steps, step)
	}
	return steps
}
