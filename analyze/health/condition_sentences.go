package health

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// This file holds the wording of the conditions that need more than one template. Nothing here
// decides anything: a sentence may be reworded or omitted without changing a state.

// A sentenceFunc returns the text of a condition of the status.
type sentenceFunc func(*Status, *Condition) message.Message

// say returns the sentenceFunc for a kind with one template.
func say(template message.Template) sentenceFunc {
	return func(status *Status, condition *Condition) message.Message {
		return status.format(template, condition, condition.Name)
	}
}

// sayByCause returns the sentenceFunc for a kind with one template for each cause.
func sayByCause(templates map[Cause]message.Template) sentenceFunc {
	return func(status *Status, condition *Condition) message.Message {
		return status.format(templates[condition.Cause], condition, condition.Name)
	}
}

// format fills in template with the fields of condition, and its {} with value.
func (st *Status) format(template message.Template, condition *Condition, value string) message.Message {
	return message.Args{
		Nodes:      condition.Nodes,
		OtherNodes: condition.Peers,
		Logs:       condition.Logs,
		Partitions: condition.Partitions,
		Document:   condition.Document,
		Text:       value,
		Count:      cmp.Or(condition.count, len(condition.Partitions), len(condition.Logs)),
		Total:      condition.total,
	}.Expand(template)
}

// outageSentences maps each reason why a capture got no metadata to its sentence, for the reasons
// that indicate an outage of the cluster.
var outageSentences = map[evidence.FailureReason]message.Template{
	evidence.NoControlPlane:    "Neither the metadata store nor any node with the admin role responds.",
	evidence.ConnectionRefused: "No server responds at {}.",
	evidence.TimedOut:          "The server at {} accepts connections, but does not respond.",
	evidence.Unreachable:       "No connection to {} could be established.",
	evidence.CaptureTimedOut:   "No response came from {} in time.",
	evidence.Unprovisioned:     "The server at {} is running, but does not belong to a cluster yet.",
	evidence.Joining: "The server at {} is waiting to join its cluster: " +
		"too few metadata servers respond.",
	evidence.AwaitingStore: "The server at {} is waiting to join its cluster: " +
		"it gets no metadata from the metadata store.",
	evidence.NotReady: "The server at {} is running, but has not found its cluster.",
	evidence.Joined:   "The server at {} has joined its cluster, but is not ready.",
}

// captureFaultSentences maps the other reasons why a capture got no metadata to their sentences.
// These reasons, such as a wrong port, allow no conclusion about the cluster.
var captureFaultSentences = map[evidence.FailureReason]message.Template{
	evidence.TLSRejected:    "Nothing was captured: restatectl got no TLS connection to {}.",
	evidence.TLSUnexplained: "Nothing was captured: restatectl got no TLS connection to {}.",
	evidence.TLSTimedOut: "Nothing was captured: the TLS handshake with {} took too long. " +
		"Either the capturing machine is busy, or the server is hung.",
	evidence.WrongPort: "Nothing was captured: {} is not a node port, " +
		"but perhaps the ingress or the admin API.",
	evidence.UnknownHost:      "Nothing was captured: the host name in {} cannot be resolved.",
	evidence.ConnectionClosed: "Nothing was captured: the connection to {} was closed without a response.",
	evidence.UnknownReason:    "restatectl got no response from {}: its error message is in capture.json.",

	evidence.ServerCertificateExpired: "Nothing was captured: the TLS certificate of {} has expired.",
	evidence.ClientCertificateExpired: "Nothing was captured: the client certificate of restatectl has expired.",
}

func sayCaptureFailure(status *Status, condition *Condition) message.Message {
	reason := evidence.FailureReason(condition.Cause)
	template := cmp.Or(outageSentences[reason], captureFaultSentences[reason])
	if reason == evidence.Joined && status.evidence.Capture.JoinedServer().LacksPartitionTable {
		template = "The server at {} has joined its cluster, but has not loaded the partition table."
	}
	return status.format(template, condition, condition.Name)
}

// DescribeSeveralClusters returns the message for a capture that failed because its addresses led
// to more than one cluster. The message lists the addresses of each cluster.
func DescribeSeveralClusters(record *evidence.CaptureRecord) message.Message {
	places := lists.Map(record.Clusters, func(addresses []text.Untrusted) string {
		return "one at " + wording.JoinAnd(addresses)
	})
	if all := lists.SortedUnion(record.Clusters...); len(all) == 1 {
		places = []string{"all at " + all[0].String()}
	}
	return message.New("More than one cluster answered, so nothing was captured. There are {}: {}.",
		wording.Count(len(record.Clusters), "cluster"), strings.Join(places, "; "))
}

func sayNothingCaptured(status *Status, condition *Condition) message.Message {
	reason := evidence.FailureReason(condition.Cause)
	if reason == evidence.SeveralClusters {
		return DescribeSeveralClusters(status.evidence.Capture.Record)
	}
	if reason.IsTLSFailure() {
		return sayCaptureFailure(status, condition).Append(status.QuoteTLSError())
	}
	if isSilence(reason) {
		return sayCaptureFailure(status, condition).Append(message.New("Other nodes may be working."))
	}
	return sayCaptureFailure(status, condition)
}

// sayMembersWithoutQuorum says which members wait for which others, and at which addresses.
func sayMembersWithoutQuorum(_ *Status, condition *Condition) message.Message {
	var waiting, awaited, addresses []string
	for _, member := range condition.members {
		name := member.ID.String()
		if member.Name != "" {
			name = member.Name + " (" + name + ")"
		}
		if member.IsWaiting {
			waiting = append(waiting, name)
		} else {
			awaited = append(awaited, name)
		}
		switch {
		case member.HasMoved:
			moved := " (it now listens at " + member.ListenAddress + ")"
			addresses = append(addresses, member.ID.String()+" at "+member.Address+moved)
		case member.Address != "":
			addresses = append(addresses, member.ID.String()+" at "+member.Address)
		}
	}
	if len(awaited) == 0 {
		awaited = []string{"each other"}
	}
	sentence := message.New("The metadata store has no quorum: {} for {}.",
		wording.ListWithVerb(waiting, "waits", "wait"), wording.JoinAnd(awaited))
	if len(addresses) == 0 {
		return sentence.Append(
			message.New("The members look for each other at the addresses that they had before the restart."))
	}
	return sentence.Append(message.New("The members look for {}.", wording.JoinAnd(addresses)))
}

var sayNotAssessed = sayByCause(map[Cause]message.Template{
	"":                  "The capture has no nodes configuration.",
	CauseMixedClusters:  "The capture mixes documents of two clusters, so neither cluster can be assessed.",
	causeUnreadable:     "The nodes configuration could not be read.",
	causePartlyReadable: "The nodes configuration is only partly readable, so capture the cluster again.",
	causeNotUnderstood:  "A value in the metadata is not understood, so the cluster cannot be assessed.",
	causeStoreDefective: "The cluster cannot be assessed without its nodes configuration.",
	CauseOnlyRepository: "The capture contains only partition snapshots, which do not show the state of the cluster.",
})

func sayConfigurationOnly(_ *Status, condition *Condition) message.Message {
	if condition.count == 0 {
		return message.New("No Restate server was recognized in these files.")
	}
	if condition.Cause == causeReleaseTooOld {
		return message.New("The names and the defaults of settings were not checked: " +
			"they are known only for Restate 1.5 and newer.")
	}
	return message.New("This is the configuration of {}, which does not show the state of the cluster.",
		wording.Plural(condition.count, "a server", wording.Count(condition.count, "server")))
}

func sayOneSidedOutage(status *Status, condition *Condition) message.Message {
	const partly = " on the nodes that responded, but may still "
	switch {
	case len(condition.Partitions) > 0:
		return message.Args{Count: len(condition.Partitions), Total: status.Partitions.Total}.Expand(
			"{count} of {total} partitions {is|are} unavailable" + partly + "work on the other nodes.")
	case len(condition.Logs) > 0:
		return message.Args{Count: len(condition.Logs), Total: status.Logs.Total}.Expand(
			"{count} of {total} logs {is|are} not writable" + partly + "be writable on the other nodes.")
	}
	return message.New("The responsive nodes have no metadata quorum.")
}

func sayPartitionsUnavailable(status *Status, condition *Condition) message.Message {
	const count = "{count} of {total} partitions {is|are} unavailable"
	template := map[Cause]message.Template{
		"":                    count + " ({partition}).",
		causeSchemaUnreadable: count + ": Restate {} cannot read the schema registry.",
		causeNoIngress:        "The cluster accepts no requests: no node with the http-ingress role is up.",
		causeNoWorker:         "All partitions are unavailable: no node with the worker role is up.",
		causeElectionFrozen:   count + ": leader election is frozen.",
		causePlacementFrozen:  count + ": placement is frozen, and includes no worker.",
		causeForeignSnapshots: count + ": the snapshot repository holds snapshots of another cluster.",
	}[condition.Cause]
	if condition.Cause == "" && len(condition.Partitions) == condition.total {
		template = count + "."
	}
	return status.format(template, condition, condition.Name)
}

func sayLogsUnwritable(status *Status, condition *Condition) message.Message {
	if len(condition.Logs) == status.Logs.Total && len(condition.Logs) > 1 {
		return message.New("No log is writable.")
	}
	return status.format("{} {is|are} not writable.", condition, wording.NounWithIDs("Log", condition.Logs))
}

func sayLogsSealed(status *Status, condition *Condition) message.Message {
	subject := wording.NounWithIDs("Log", condition.Logs)
	if slices.ContainsFunc(condition.Logs, func(id cluster.LogID) bool { return status.Logs.State(id) == Unknown }) {
		return status.format("{} {is|are} sealed.", condition, subject)
	}
	return status.format("{} {is|are} sealed until the next write opens a new segment.", condition, subject)
}

func sayMetadataUnavailable(status *Status, condition *Condition) message.Message {
	opening := message.Template("All partitions are available, but the ")
	if len(status.Partitions.Unknown) > 0 || status.Partitions.Total == 0 {
		opening = "The "
	}
	template := message.Template("The metadata store has no quorum, so the cluster cannot be reconfigured.")
	switch {
	case condition.Cause == causeStoreUnreadable:
		template = opening + "nodes cannot read their metadata, so the cluster cannot be reconfigured."
	case condition.Cause == causeStoreUnresponsive && condition.Name != "":
		template = opening + "metadata store ({}) is unresponsive: " +
			"no node can restart, and the cluster cannot be reconfigured."
	case condition.Cause == causeStoreUnresponsive:
		template = "The metadata store is unresponsive, so the cluster cannot be reconfigured, " +
			"and some nodes may be down although their peers still consider them alive."
	}
	return status.format(template, condition, condition.Name)
}

const partitionsUnobservedText = "The capture does not show the state of the partitions."

func sayAvailabilityUnknown(status *Status, condition *Condition) message.Message {
	const unknown = "The capture does not show whether "
	template := message.Template(unknown + "all logs and partitions are available.")
	switch {
	case condition.Cause == causeLostEvidence && status.hasAssumedFailures:
		template = unknown + "the cluster would stay available: {}."
	case condition.Cause == causeLostEvidence && len(condition.Logs) > 0 && len(condition.Partitions) == 0:
		template = unknown + "all logs are writable: {}."
	case condition.Cause == causeLostEvidence:
		template = unknown + "the cluster is available: {}."
	case condition.Cause == causeQuorumUnknown:
		template = unknown + "the metadata store has a quorum."
	case condition.Cause == causeServicesUnknown:
		template = "A node that restarted recently may have no services."
	case condition.Cause == causePartitionsUnobserved:
		template = partitionsUnobservedText
	case condition.Cause == causeReleaseTooOld:
		template = "The nodesets were checked, but restate-lint judges availability only for Restate 1.4 and newer."
	case condition.Cause == causeNotUnderstood:
		template = unknown + "the cluster is available."
	case condition.Cause == causeNoIngress:
		template = unknown + "the cluster accepts requests: " +
			"since Restate 1.5, that takes a node with the http-ingress role."
	case condition.Cause == causeDamagedCapture && status.Basis == MetadataOnly:
		template = "Part of the capture could not be read."
	case condition.Cause == causeDamagedCapture:
		template = "Part of the capture is unreadable, and the rest shows no outage."
	case len(condition.Partitions) > 0:
		template = unknown + "{partition} {is|are} available."
	case len(condition.Logs) > 0:
		template = unknown + "{log names} {is|are} writable."
	}
	return status.format(template, condition, describeAll(condition.Requests))
}

var sayTooFewLogServers = sayByCause(map[Cause]message.Template{
	"": "There are too few log servers for the log replication, so logs can become unwritable at any time.",
	causeNoZone: "The log replication needs zones, but {nodes} {has|have} no zone, " +
		"so logs can become unwritable at any time.",
})

var sayStartUnsafe = sayByCause(map[Cause]message.Template{
	causeMemberMissing: "Do not start or restart any node: that can lose acknowledged writes, " +
		"because {log names} cannot be sealed safely without {nodes}.",
	causeGenerationSetBack: "Do not start or restart any node: that can lose acknowledged writes, " +
		"because {nodes} could repeat an earlier generation and overwrite records of {log names}.",
})

// saySequencerNeeded returns the sentence for SequencerNeeded, which asks for new segments. It
// returns nil if the status also contains StartUnsafe, because no log may get a new segment then.
func saySequencerNeeded(status *Status, condition *Condition) message.Message {
	if status.Has(StartUnsafe) {
		return nil
	}
	return status.WarnOfSequencers(condition.Logs)
}

// WarnOfSequencers returns the warning not to stop or restart any node until the given logs have
// new segments. The logs must be a subset of CoveredLogs.
func (st *Status) WarnOfSequencers(logs []cluster.LogID) message.Message {
	needed := st.dependenceOnSequencers(logs)
	return st.format("Do not stop or restart any node before there is a new segment in {log names}: "+
		"without the sequencer on {any}, a seal can lose acknowledged writes.", &needed, "")
}

func sayForeignDisks(status *Status, condition *Condition) message.Message {
	const data = " the data of another cluster, or of another history of this one."
	if status.Basis == Observed && lists.All(condition.Nodes, status.IsUp) {
		return message.Nodes(condition.Nodes...).Expand("{nodes} {runs|run} on" + data)
	}
	return message.Nodes(condition.Nodes...).Expand("{nodes} {has|have}" + data)
}

func sayOnlyDataDirs(status *Status, _ *Condition) message.Message {
	if len(status.RestartBans()) > 0 || status.MayHaveForeignData() || status.Has(SequencerDisputed) {
		return message.New("The capture contains only data directories.")
	}
	return message.New("The capture contains only data directories: if the cluster is down, start all its nodes.")
}

func sayStoreDefect(status *Status, condition *Condition) message.Message {
	// The defect is a size limit, which is known even if no write has failed yet.
	if len(condition.Defects) > 0 && condition.Defects[0].Limit.HasSize() {
		return message.New("The log metadata has no room for new segments.")
	}
	return sayKindOfDefect(status, condition)
}

var sayKindOfDefect = sayByCause(map[Cause]message.Template{
	Cause(integrity.StoreOutdated): "The metadata store is older than the metadata that the nodes use: " +
		"it was restored or replaced.",
	Cause(integrity.StoreForeign): "The metadata store belongs to another cluster than the running nodes, " +
		"unless files of this capture were replaced.",
	Cause(integrity.StoreFull):             "etcd is full and rejects all writes (alarm NOSPACE).",
	Cause(integrity.StoreReadOnly):         "The metadata store answers reads, but refuses writes.",
	Cause(integrity.StoreRejectsWrite):     "The metadata store rejects the {document} as too large.",
	Cause(integrity.StoreLostEncoding):     "Objects in the metadata bucket have lost their Content-Encoding header.",
	Cause(integrity.StoreLacksDocument):    "The {document} is missing from the metadata store.",
	Cause(integrity.StoreInconsistent):     "The metadata store lacks documents in some reads, and has them in others.",
	Cause(integrity.StoreDocumentTooLarge): "The {document} in the metadata store is too large for the nodes to read.",
})

func sayNodesDown(status *Status, condition *Condition) message.Message {
	subject := message.Template("{nodes} {is|are} ")
	if condition.Name != "" {
		subject = "All nodes in zone {} {is|are} "
	}
	predicate := map[Cause]message.Template{
		"":                       "down.",
		causeAssumed:             "assumed down.",
		causeUnconfirmed:         "unresponsive.",
		causePossiblyPartitioned: "unresponsive: either down or behind a network partition.",
		causeOffline:             "down or behind a network partition.",
	}[condition.Cause]
	return status.format(subject+predicate, condition, condition.Name)
}

func sayReplicasUnready(status *Status, condition *Condition) message.Message {
	if len(condition.Nodes) == 1 && len(condition.Partitions) == 1 {
		return status.format("The replica of {partition} on {nodes} is not ready.", condition, "")
	}
	return status.format("Some partition replicas on {nodes} are not ready.", condition, "")
}

// sayFault returns the sentenceFunc for impaired nodes, whose fault has the given verb phrase.
func sayFault(phrase message.Template) sentenceFunc {
	return func(status *Status, condition *Condition) message.Message {
		template := "{nodes} " + phrase + "."
		switch {
		case condition.Kind == FaultPartitioned:
			return message.Args{Groups: status.Components}.Expand("{network partition}")
		case condition.Kind == FaultClockSkew && condition.count > 0:
			template = "The clock of {nodes} is at least {count} s ahead, so the other nodes consider {ids} dead."
		case condition.Cause == causeBrokenLink && len(condition.Peers) > 0:
			template = "{nodes} is running, but unreachable from {other nodes}."
		case condition.Cause == causeBrokenLink && len(condition.Nodes) == 2:
			template = "{nodes} cannot connect to each other."
		}
		return status.format(template, condition, "")
	}
}

var sayIngressHangs = sayByCause(map[Cause]message.Template{
	"":            "Requests through {nodes} time out for some partitions.",
	causeAllReads: "All test requests through the ingress of {nodes} timed out.",
})

func sayUnderReplicated(status *Status, condition *Condition) message.Message {
	switch {
	// The sentence would understate the loss.
	case status.Data == Lost || status.hasLostRecords() || status.Has(LastCopiesMissing):
		return nil
	case condition.Cause == causeUndetectedLoss:
		return status.format("{nodes} {lacks|lack} some older log records.", condition, "")
	}
	return status.format("The copies of some records on {nodes} are missing.", condition, "")
}

// The records may still be on the disk of an absent member, so the sentence does not call them lost.
var sayRecordsLost = say("The {log|logs} of {partition} {lacks|lack} old records.")

var saySinglePointOfFailure = sayByCause(map[Cause]message.Template{
	"":                      "{Partition} {has|have} no redundancy.",
	causeOnlyMetadataServer: "{nodes} is the only metadata server.",
	causeTwoVoters:          "The metadata store has only two members, and needs both for a quorum.",
	causeOnlyIngress:        "Only {nodes} accepts ingress requests.",
})

func sayCriticalNodes(status *Status, condition *Condition) message.Message {
	template := message.Template("Losing any running node would cause an outage.")
	switch {
	case condition.Cause == causeUncertain:
		template = "Losing {any} could cause an outage."
	case condition.Cause != causeAllNodes:
		template = "Losing {any} would cause an outage."
	case len(status.Impaired) > 0:
		template = "{nodes} must keep running."
	case status.Basis == MetadataOnly:
		template = "Losing any node would cause an outage."
	}
	return status.format(template, condition, "")
}

func sayFaultTolerant(status *Status, condition *Condition) message.Message {
	template := message.Template("The cluster tolerates the loss of any one node")
	if len(status.Unresponsive) > 0 {
		template = "The cluster still tolerates the loss of one more node"
	} else if status.Service == Degraded {
		template = "The cluster still tolerates the loss of any one node"
	}
	if condition.Name != "" {
		template += ", but not of the whole zone {}"
	}
	if status.IsStoreAccessUnverified() {
		template += ", assuming that every node can connect to the external metadata store"
	} else if status.Basis == MetadataOnly {
		template += ", assuming that the other nodes are up"
	}
	return status.format(template+".", condition, condition.Name)
}

func sayClaimsUnknown(status *Status, condition *Condition) message.Message {
	dataUnknown := status.Data == DataUnknown && status.LacksEvidence(ClaimDataSafe)
	hasCriticalNodes := status.Has(CriticalNodes) || status.Has(SingleNode)
	switch {
	case condition.Cause == causeTooLarge:
		return message.New("The cluster is too large to simulate the failure of every node.")
	case condition.Cause == causePartitionsUnobserved:
		return message.New(partitionsUnobservedText)
	case dataUnknown && status.LacksEvidence(ClaimFaultTolerant) && !hasCriticalNodes:
		return status.format("Data safety and fault tolerance are unknown: {}.", condition,
			status.DescribeLostEvidence(ClaimDataSafe))
	case dataUnknown:
		return status.format("Data safety is unknown: {}.", condition, status.DescribeLostEvidence(ClaimDataSafe))
	case hasCriticalNodes:
		return status.format("The effect of losing {any} is unknown: {}.", condition,
			status.DescribeLostEvidence(ClaimFaultTolerant))
	}
	return status.format("Fault tolerance is unknown: {}.", condition, status.DescribeLostEvidence(ClaimFaultTolerant))
}

func sayNodesDeadAtEnd(status *Status, condition *Condition) message.Message {
	state := "considered dead"
	if lists.All(condition.Nodes, status.isShuttingDown) {
		state = "shutting down"
	} else if slices.ContainsFunc(condition.Nodes, status.isShuttingDown) {
		state = "considered dead or shutting down"
	}
	return status.format("{nodes} {was|were} {} at the end of the capture.", condition, state)
}

func saySparesBehind(_ *Status, condition *Condition) message.Message {
	args := message.Args{Nodes: condition.Nodes, Partitions: condition.Partitions}
	switch {
	case condition.Lag == 0:
		return args.Format("The capture does not show that {nodes} could take over {partition}.")
	case len(condition.Nodes) == 1 && len(condition.Partitions) == 1:
		return args.Format("{Partition} has no spare: its replica on {nodes} is {}.", condition.DescribeLag())
	}
	return args.Format("{Partition} {has|have} no spare: {its|their} replicas on {nodes} are up to {}.",
		condition.DescribeLag())
}

// DescribeLag returns c.Lag as a phrase such as "19,000 records behind".
func (c *Condition) DescribeLag() string {
	return wording.Count(int(min(c.Lag, math.MaxInt)), "record") + " behind"
}
