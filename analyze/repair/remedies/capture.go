package remedies

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
)

// actionsByCaptureFailure lists the actions for each reason why a capture got no metadata. They
// are alternatives, each of which states when it applies.
var actionsByCaptureFailure = map[evidence.FailureReason][]actions.Kind{
	evidence.NoControlPlane:    {actions.StartAllServers, actions.CaptureAtOtherAddress},
	evidence.ConnectionRefused: {actions.StartAllServers, actions.CaptureAtOtherAddress, actions.CopyDataDirs},
	evidence.TimedOut:          {actions.KillHungServer, actions.CaptureAtOtherAddress},
	evidence.Unreachable:       {actions.StartAllServers, actions.CaptureAtOtherAddress, actions.CopyDataDirs},
	evidence.CaptureTimedOut:   {actions.StartAllServers, actions.CaptureAtOtherAddress},
	evidence.Unprovisioned:     {actions.ConfigurePeerAddresses, actions.ProvisionCluster},
	evidence.NotReady:          {actions.StartPossiblePeers, actions.ConfigurePeerAddresses, actions.ProvisionCluster},
	evidence.TLSRejected:       {actions.CaptureWithCertificates, actions.CaptureThroughSocket},
	evidence.TLSUnexplained:    {actions.CaptureWithCertificates, actions.CaptureThroughSocket},
	evidence.TLSTimedOut:       {actions.CaptureThroughSocket},
	evidence.WrongPort:         {actions.CaptureAtOtherAddress},
	evidence.UnknownHost:       {actions.CaptureAtOtherAddress},
	evidence.ConnectionClosed:  {actions.CaptureAtOtherAddress},
	evidence.SeveralClusters:   {actions.CaptureOneCluster},
	evidence.UnknownReason:     {actions.StartAllServers, actions.CaptureAtOtherAddress},
	evidence.Joining: {
		actions.StartPossiblePeers, actions.ConfigurePeerAddresses, actions.RestoreMemberAddresses,
		actions.CopyDataDirs,
	},
	evidence.AwaitingStore: {
		actions.DiagnoseStoreAccess, actions.StartPossiblePeers, actions.ConfigurePeerAddresses,
		actions.RestoreMemberAddresses, actions.CopyDataDirs,
	},
	evidence.ServerCertificateExpired: {actions.RenewCertificate, actions.CaptureThroughSocket},
	evidence.ClientCertificateExpired: {actions.RenewClientCertificate},
}

// completeCapture returns the action for input from which no cluster could be assessed.
func (*triage) completeCapture(fault *health.Condition) actions.List {
	switch fault.Cause {
	case health.CauseMixedClusters:
		return actions.Of(actions.CaptureSeparately)
	case health.CauseOnlyRepository:
		return actions.Of(actions.PreserveSnapshots)
	}
	return nil
}

// joinCluster returns the actions for servers whose logs end before they join a cluster. A log does
// not show the type of the metadata store, so the store may be external unless the capture shows a
// metadata server.
func (t *triage) joinCluster(fault *health.Condition) (list actions.List) {
	if reason := t.snapshot.NoResponseReason(); reason != evidence.Joining && reason != evidence.Unprovisioned {
		list = actions.Of(actions.DiagnoseStoreAccess)
	}
	return append(list, actions.ConfigurePeerAddresses.For(message.Args{Text: fault.Name}))
}

// reuniteMembers returns the actions for members of the metadata store that wait for a quorum.
func (*triage) reuniteMembers(fault *health.Condition) actions.List {
	starts := actions.StartPossiblePeers.UnlessEmpty(message.Nodes(fault.Peers...))
	return append(starts, actions.Action{Kind: actions.RestoreMemberAddresses})
}

// reachCluster returns the actions for a capture that got no metadata. It returns nil if the
// capture shows which nodes are down, because the condition NodesDown has its own actions.
func (t *triage) reachCluster(fault *health.Condition) actions.List {
	if t.status.Has(health.NodesDown) {
		return nil
	}
	reason := evidence.FailureReason(fault.Cause)
	if reason == evidence.Joined {
		return finishStartup(t.snapshot)
	}
	if reason == evidence.AwaitingStore && t.snapshot.ConfiguredStoreType() != "" { // no metadata server exists
		return actions.Of(actions.DiagnoseStoreAccess)
	}
	kinds := actionsByCaptureFailure[reason]
	if wasProvisioned(t.snapshot) { // a server that asks to be provisioned then has a damaged store
		kinds = lists.Filter(kinds, func(kind actions.Kind) bool { return kind != actions.ProvisionCluster })
	}
	list := actions.Of(kinds...)
	if t.snapshot.LoggedError(isLostEncoding) != nil {
		list = append(list, restoreEncodingUnasked(t.snapshot,
			"A server log shows that objects in the metadata bucket have lost their Content-Encoding header."))
	}
	return list
}

func isLostEncoding(logged *serverlog.Message) bool {
	return logged.Reason == serverlog.ReasonLostEncoding
}

// finishStartup returns the actions for a server that has joined its cluster, but is not ready.
// Measured with Restate 1.8.1: a server waits without logging an error if the partition table is
// missing or cannot be decoded. It became ready without a restart once the table's object in the
// bucket had its Content-Encoding header again.
func finishStartup(capture *evidence.Capture) actions.List {
	server := capture.JoinedServer()
	list := actions.Of(actions.StartPossiblePeers)
	if !server.LacksPartitionTable {
		return append(list, actions.Inspect.Described(
			"If the server is not ready within a minute, look for the cause in its server log."))
	}
	list = append(list, actions.ReconnectOriginalStore.Described("If the server is not ready within a minute, "+
		"check that the metadata store has the key partition_table. A lifecycle rule of a bucket can delete it. "+
		"If it is missing, put back its latest version, or ask Restate's developers how to repair the store."))
	if !server.IsMetadataMember && !server.IsStandby { // otherwise the store is not a bucket
		list = append(list, restoreEncodingUnasked(capture,
			"If the key is in a bucket that was copied, objects may have lost their Content-Encoding header."))
	}
	return list
}

// IsClusterSilent reports whether the capture got no metadata from any server, in a way that fits
// an existing cluster which has lost its metadata quorum. A refused connection is an example. If a
// server responded that it is not provisioned or not ready, the result is true only if the capture
// proves that the cluster was provisioned.
func IsClusterSilent(status *health.Status) bool {
	cause := cmp.Or(status.Find(health.NoResponse).Cause, status.Find(health.NothingCaptured).Cause)
	switch evidence.FailureReason(cause) {
	case evidence.ConnectionRefused, evidence.Unreachable, evidence.Joining, evidence.AwaitingStore, evidence.Joined:
		return true
	case evidence.Unprovisioned, evidence.NotReady:
		return wasProvisioned(status.Evidence().Capture)
	}
	return false
}

// wasProvisioned reports whether the capture proves that the cluster was once provisioned: a
// captured data directory contains the fingerprint of a cluster, or the response or the log of a
// server shows that it has a node id.
func wasProvisioned(capture *evidence.Capture) bool {
	hasID := func(process *serverlog.Process) bool { return process.Node.ID != 0 }
	showsID := func(log *serverlog.Log) bool { return slices.ContainsFunc(log.Processes, hasID) }
	return slices.ContainsFunc(capture.Markers, func(m *disks.Marker) bool { return m.Fingerprint != 0 }) ||
		capture.JoinedServer() != nil || slices.ContainsFunc(capture.ServerLogs, showsID)
}

// maxRepeatSteps limits the steps for repeatRequests. If more requests failed, they have a common
// cause.
const maxRepeatSteps = 3

// repeatRequests returns the actions that repeat the failed requests of the capture. Requests that
// failed in the same way share one action, because they have the same cause. A request gets no
// action if a known fault explains its failure, or a truncated archive the loss of its output.
func (t *triage) repeatRequests(fault *health.Condition) (list actions.List) {
	if t.status.HasStoreDefect(integrity.StoreLostEncoding) { // that defect explains them
		return nil
	}
	lost := lists.Filter(fault.Requests, func(request health.LostEvidence) bool {
		return !request.IsExplainedByFault() && (!request.OutputLost || len(t.snapshot.TruncatedArchives()) == 0)
	})
	isUndelivered := func(request health.LostEvidence) bool { return request.Undelivered != "" }
	if i := slices.IndexFunc(lost, isUndelivered); i >= 0 {
		list = append(list, t.reachNodes(lost[i]))
		lost = slices.DeleteFunc(lost, isUndelivered)
	}
	for i, request := range lost {
		failedAlike := func(earlier health.LostEvidence) bool {
			if !slices.Equal(earlier.MissingNodes, request.MissingNodes) {
				return false
			}
			return request.MissingNodes != nil || earlier.Error == request.Error
		}
		if len(list) < maxRepeatSteps && !slices.ContainsFunc(lost[:i], failedAlike) {
			list = append(list, repeatAction(request))
		}
	}
	return list
}

// captureOnNode returns the action for running nodes to which the capture got no connection. There
// is none unless the cluster is available, so that a new capture never delays a repair.
func (t *triage) captureOnNode(*health.Condition) actions.List {
	if t.status.Service != health.ServiceAvailable {
		return nil
	}
	return actions.Of(actions.CaptureOnNode)
}

// reachNodes returns a single action for all requests that the capturing machine could not deliver.
// It chooses the action by the failure of first, which is one of these requests.
func (t *triage) reachNodes(first health.LostEvidence) actions.Action {
	reason := first.Undelivered
	if record := t.snapshot.Record; record != nil && reason.IsTLSFailure() {
		reason = cmp.Or(record.TLSError.Reason, reason)
	}
	switch {
	case !reason.IsTLSFailure():
		return actions.Action{Kind: actions.CaptureOnNode}
	case reason == evidence.TLSTimedOut:
		return t.repeatWithTLS(first, "Capture again on a machine that is less busy. "+
			"If the TLS handshake still takes too long there, check whether the node is hung.")
	case reason == evidence.ClientCertificateExpired:
		return actions.Action{Kind: actions.RenewClientCertificate}
	case reason == evidence.ServerCertificateExpired, t.status.Has(health.CertificatesExpired):
		return actions.RenewCertificate.For(message.Nodes(t.status.NodesWith(health.CertificatesExpired)...))
	}
	return t.repeatWithTLS(first, CertificateAdvice)
}

// repeatWithTLS returns an action for a request that failed because of TLS. Its instruction
// consists of the given advice and the quoted TLS error. Its command repeats the request, to test
// the connection.
func (t *triage) repeatWithTLS(request health.LostEvidence, advice message.Template) actions.Action {
	action := actions.RepeatRequest.Described(advice)
	action.Do = action.Do.Append(t.status.QuoteTLSError()).Append(message.New("This command tests the connection."))
	action.Command = message.Verbatim(request.Command)
	return action
}

// repeatAction returns the action that repeats request, and states how it failed.
func repeatAction(request health.LostEvidence) actions.Action {
	if advice, ok := recaptureAdvice[request.Reason]; ok {
		return actions.Recapture.Described(advice)
	}
	if request.Command == "" {
		return actions.Recapture.Described("Capture again, because {} failed.", request.Request)
	}
	description := request.Request + ", which failed"
	if request.LacksRowsSilently() {
		description = request.Request + ", which lacks rows of " + wording.JoinAnd(request.MissingNodes)
	} else if request.MissingNodes != nil {
		description = request.Request + ", to which " + wording.JoinAnd(request.MissingNodes) + " did not respond"
	} else if request.OutputLost {
		description = request.Request + ", whose output is missing or damaged"
	}
	action := actions.RepeatRequest.Described("Repeat {}. Once it succeeds, take a new capture.", description)
	if request.Reason == evidence.DownloadFailed {
		action.Do = message.New(`Fix the error with which {} failed, then take a new capture. The error was: "{}"`,
			request.Request, request.Error)
	} else if request.MissingNodes == nil && request.Error != "" && !request.IsErrorTruncated {
		// A truncated error lacks its cause, which restatectl prints last.
		action.Do = action.Do.Append(message.New(`The error was: "{}"`, request.Error))
	}
	action.Command = message.Verbatim(request.Command)
	return action
}

// recaptureAdvice maps a reason for a failed request to an instruction for a new capture. It
// contains the reasons for which merely repeating the request would not help.
var recaptureAdvice = map[evidence.FailureReason]message.Template{
	evidence.NotSent: "Capture again, with the script of this version of restate-lint, on a machine of the cluster. " +
		"The script can ask only nodes that advertise an HTTP(S) URL or HOST:PORT.",
	evidence.UnknownPrefix: "Capture again, " +
		"and pass exactly the workers' worker.snapshots.destination to --snapshots. " +
		"If you did, a worker may still write to a previous destination: a correction needs a restart of that worker.",
}

// CertificateAdvice tells the operator which environment variables restatectl 1.7.12 needs for a
// TLS connection.
const CertificateAdvice = "Where the capture script runs, set RESTATECTL_TLS_CA to the file with the CA certificate " +
	"of the cluster. If the nodes require client certificates, also set RESTATECTL_TLS_CERT and RESTATECTL_TLS_KEY. " +
	"Then capture again, with the address that a node advertises."
