package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file holds the wording of the conditions that need more than one template. Nothing here
// decides anything: a sentence may be reworded or omitted without changing a state.

// A sentenceFunc returns the text of a condition of the status.
type sentenceFunc func(*Status, *Condition) message.Message

// say returns the sentenceFunc for a kind with one template.
func say(template message.Template) sentenceFunc {
	return func(st *Status, c *Condition) message.Message { return st.format(template, c, c.Name) }
}

// sayByCause returns the sentenceFunc for a kind with one template for each cause.
func sayByCause(templates map[Cause]message.Template) sentenceFunc {
	return func(st *Status, c *Condition) message.Message { return st.format(templates[c.Cause], c, c.Name) }
}

// format fills in template with the fields of c, and its {} with value.
func (st *Status) format(template message.Template, c *Condition, value string) message.Message {
	return message.Args{
		Nodes: c.Nodes, OtherNodes: c.Peers, Logs: c.Logs, Partitions: c.Partitions, Document: c.Document, Text: value,
		Count: cmp.Or(c.count, len(c.Partitions), len(c.Logs)), Total: c.total,
	}.Expand(

		template)

}

// sayCaptureFailure has a template for each key of captureFailureKinds.
var sayCaptureFailure = sayByCause(map[Cause]message.Template{
	Cause(evidence.NoControlPlane):    "Neither the metadata store nor any node with the admin role responds.",
	Cause(evidence.ConnectionRefused): "No server responds at {}.",
	Cause(evidence.TimedOut):          "The server at {} accepts connections, but does not respond.",
	Cause(evidence.Unreachable):       "No connection to {} could be established.",
	Cause(evidence.CaptureTimedOut):   "No response came from {} in time.",
	Cause(evidence.Unprovisioned):     "The server at {} is running, but does not belong to a cluster yet.",
	Cause(evidence.Joining):           "The server at {} is waiting to join its cluster: too few metadata servers respond.",
	Cause(evidence.NotReady):          "The server at {} is running, but has not found its cluster.",
	Cause(evidence.TLSMismatch):       "Nothing was captured: the cluster uses TLS, and this restatectl does not.",
	Cause(evidence.WrongPort):         "Nothing was captured: {} is not a node port, but perhaps the ingress or the admin API.",
	Cause(evidence.UnknownHost):       "Nothing was captured: the host name in {} cannot be resolved.",
	Cause(evidence.ConnectionClosed):  "Nothing was captured: the connection to {} was closed without a response.",
	Cause(evidence.UnknownReason):     "restatectl got no response from {}: its error message is in capture.json.",
})

func sayNothingCaptured(st *Status, c *Condition) message.Message {
	if evidence.FailureReason(c.Cause).IsTimeout() {
		return sayCaptureFailure(st, c).Append(message.New("Other nodes may be working."))
	}
	return sayCaptureFailure(st, c)
}

// sayMembersWithoutQuorum says which members wait for which others, and at which addresses.
func sayMembersWithoutQuorum(_ *Status, c *Condition) message.Message {
	var waiting, awaited, addresses []string
	for _, m := range c.members {
		name := m.ID.String()
		if m.Name != "" {
			name = m.Name + " (" + name + ")"
		}
		if m.IsWaiting {
			waiting = append(waiting, name)
		} else {
			awaited = append(awaited, name)
		}
		switch {
		case m.HasMoved:
			addresses = append(addresses, m.ID.String()+" at "+m.Address+" (it now listens at "+m.ListenAddress+")")
		case m.Address != "":
			addresses = append(addresses, m.ID.String()+" at "+m.Address)
		}
	}
	if len(awaited) == 0 {
		awaited = []string{"each other"}
	}
	sentence := message.New("The metadata store has no quorum: {} for {}.",
		wording.ListWithVerb(waiting, "waits", "wait"), wording.JoinAnd(awaited))
	if len(addresses) == 0 {
		return sentence.Append(message.New("The members look for each other at the addresses that they had before the restart."))
	}
	return sentence.Append(message.New("The members look for {}.", wording.JoinAnd(addresses)))
}

var sayNotAssessed = sayByCause(map[Cause]message.Template{
	"":                  "The capture has no nodes configuration.",
	CauseMixedClusters:  "The capture mixes documents of two clusters, so neither cluster can be assessed.",
	causePartlyReadable: "The nodes configuration is only partly readable, so capture the cluster again.",
	causeNotUnderstood:  "A value in the metadata is not understood, so the cluster cannot be assessed.",
	causeStoreDefective: "The cluster cannot be assessed without its nodes configuration.",
	CauseOnlyRepository: "The capture contains only partition snapshots, which do not show the state of the cluster.",
})

func sayConfigurationOnly(_ *Status, c *Condition) message.Message {
	if c.count == 0 {
		return message.New("No Restate server was recognized in these files.")
	}
	if c.Cause == causeReleaseTooOld {
		return message.New("The names and the defaults of settings were not checked: they are known only for Restate 1.5 and newer.")
	}
	return message.New("This is the configuration of {}, which does not show the state of the cluster.",
		wording.Plural(c.count, "a server", wording.Count(c.count, "server")))
}

func sayOneSidedOutage(st *Status, c *Condition) message.Message {
	const partly = " on the nodes that responded, but may still "
	switch {
	case len(c.Partitions) > 0:
		return message.Args{Count: len(c.Partitions), Total: st.Partitions.Total}.Expand(
			"{count} of {total} partitions {is|are} unavailable" + partly + "work on the other nodes.")

	case len(c.Logs) > 0:
		return message.Args{Count: len(c.Logs), Total: st.Logs.Total}.Expand(
			"{count} of {total} logs {is|are} not writable" + partly + "be writable on the other nodes.")

	}
	return message.New("The responsive nodes have no metadata quorum.")
}

func sayPartitionsUnavailable(st *Status, c *Condition) message.Message {
	const count = "{count} of {total} partitions {is|are} unavailable"
	template := map[Cause]message.Template{
		"":                    count + " ({partition}).",
		causeSchemaUnreadable: count + ": Restate {} cannot read the schema registry.",
		causeNoIngress:        "The cluster accepts no requests: no node with the http-ingress role is up.",
		causeElectionFrozen:   count + ": leader election is frozen.",
		causeForeignSnapshots: count + ": the snapshot repository holds snapshots of another cluster.",
	}[c.Cause]
	if c.Cause == "" && len(c.Partitions) == c.total {
		template = count + "."
	}
	return st.format(template, c, c.Name)
}

func sayLogsUnwritable(st *Status, c *Condition) message.Message {
	if len(c.Logs) == st.Logs.Total && len(c.Logs) > 1 {
		return message.New("No log is writable.")
	}
	return st.format("{} {is|are} not writable.", c, wording.NounWithIDs("Log", c.Logs))
}

func sayLogsSealed(st *Status, c *Condition) message.Message {
	if slices.ContainsFunc(c.Logs, func(id cluster.LogID) bool { return st.Logs.State(id) == Unknown }) {
		return st.format("{} {is|are} sealed.", c, wording.NounWithIDs("Log", c.Logs))
	}
	return st.format("{} {is|are} sealed until the next write opens a new segment.", c, wording.NounWithIDs("Log", c.Logs))
}

func sayMetadataUnavailable(st *Status, c *Condition) message.Message {
	opening := message.Template("All partitions are available, but the ")
	if len(st.Partitions.Unknown) > 0 || st.Partitions.Total == 0 {
		opening = "The "
	}
	template := message.Template("The metadata store has no quorum, so the cluster cannot be reconfigured.")
	switch {
	case c.Cause == causeStoreUnreadable:
		template = opening + "nodes cannot read their metadata, so the cluster cannot be reconfigured."
	case c.Cause == causeStoreUnresponsive && c.Name != "":
		template = opening + "metadata store ({}) is unresponsive: no node can restart, and the cluster cannot be reconfigured."
	case c.Cause == causeStoreUnresponsive:
		template = "The metadata store is unresponsive, so the cluster cannot be reconfigured, " +
			"and some nodes may be down although their peers still consider them alive."
	}
	return st.format(template, c, c.Name)
}

const partitionsUnobservedText = "The capture does not show the state of the partitions."

func sayAvailabilityUnknown(st *Status, c *Condition) message.Message {
	const unknown = "The capture does not show whether "
	template := message.Template(unknown + "all logs and partitions are available.")
	switch {
	case c.Cause == causeLostEvidence && st.hasAssumedFailures:
		template = unknown + "the cluster would stay available: {}."
	case c.Cause == causeLostEvidence && len(c.Logs) > 0 && len(c.Partitions) == 0:
		template = unknown + "all logs are writable: {}."
	case c.Cause == causeLostEvidence:
		template = unknown + "the cluster is available: {}."
	case c.Cause == causeQuorumUnknown:
		template = unknown + "the metadata store has a quorum."
	case c.Cause == causeServicesUnknown:
		template = "A node that restarted recently may have no services."
	case c.Cause == causePartitionsUnobserved:
		template = partitionsUnobservedText
	case c.Cause == causeReleaseTooOld:
		template = "The nodesets were checked, but restate-lint judges availability only for Restate 1.4 and newer."
	case c.Cause == causeNotUnderstood:
		template = unknown + "the cluster is available."
	case c.Cause == causeNoIngress:
		template = unknown + "the cluster accepts requests: since Restate 1.5, that takes a node with the http-ingress role."
	case c.Cause == causeDamagedCapture:
		template = "Part of the capture is unreadable, and the rest shows no outage."
	case len(c.Partitions) > 0:
		template = unknown + "{partition} {is|are} available."
	case len(c.Logs) > 0:
		template = unknown + "{log names} {is|are} writable."
	}
	return st.format(template, c, describeAll(c.Requests))
}

var sayTooFewLogServers = sayByCause(map[Cause]message.Template{
	"":          "There are too few log servers for the log replication, so logs can become unwritable at any time.",
	causeNoZone: "The log replication needs zones, but {nodes} {has|have} no zone, so logs can become unwritable at any time.",
})

func sayOnlyDataDirs(st *Status, _ *Condition) message.Message {
	if len(st.StoreDefects) > 0 { // a restart may lose the last valid metadata
		return message.New("The capture contains only data directories.")
	}
	return message.New("The capture contains only data directories: if the cluster is down, start all its nodes.")
}

var sayStoreDefect = sayByCause(map[Cause]message.Template{
	Cause(integrity.StoreOutdated): "The metadata store is older than the metadata that the nodes use: it was restored or replaced.",
	Cause(integrity.StoreForeign): "The metadata store belongs to another cluster than the running nodes, " +
		"unless files of this capture were replaced.",
	Cause(integrity.StoreFull):             "etcd is full and rejects all writes (alarm NOSPACE).",
	Cause(integrity.StoreRejectsWrite):     "The metadata store rejects the {document} as too large.",
	Cause(integrity.StoreLostEncoding):     "Objects in the metadata bucket have lost their Content-Encoding header.",
	Cause(integrity.StoreLacksDocument):    "The {document} is missing from the metadata store.",
	Cause(integrity.StoreDocumentTooLarge): "The {document} in the metadata store is too large for the nodes to read.",
})

func sayNodesDown(st *Status, c *Condition) message.Message {
	subject := message.Template("{nodes} {is|are} ")
	if c.Name != "" {
		subject = "All nodes in zone {} {is|are} "
	}
	return st.format(subject+map[Cause]message.Template{
		"":                       "down.",
		causeAssumed:             "assumed down.",
		causeUnconfirmed:         "unresponsive.",
		causePossiblyPartitioned: "unresponsive: either down or behind a network partition.",
		causeOffline:             "down or behind a network partition.",
	}[c.Cause], c, c.Name)
}

func sayReplicasUnready(st *Status, c *Condition) message.Message {
	if len(c.Nodes) == 1 && len(c.Partitions) == 1 {
		return st.format("The replica of {partition} on {nodes} is not ready.", c, "")
	}
	return st.format("Some partition replicas on {nodes} are not ready.", c, "")
}

// sayFault returns the sentenceFunc for impaired nodes, whose fault has the given verb phrase.
func sayFault(phrase message.Template) sentenceFunc {
	return func(st *Status, c *Condition) message.Message {
		template := "{nodes} " + phrase + "."
		switch {
		case c.Kind == FaultPartitioned:
			return message.Args{Groups: st.Components}.Expand("{network partition}")
		case c.Kind == FaultClockSkew && c.count > 0:
			template = "The clock of {nodes} is at least {count} s ahead, so the other nodes consider {ids} dead."
		case c.Cause == causeBrokenLink && len(c.Peers) > 0:
			template = "{nodes} is running, but unreachable from {other nodes}."
		case c.Cause == causeBrokenLink && len(c.Nodes) == 2:
			template = "{nodes} cannot connect to each other."
		}
		return st.format(template, c, "")
	}
}

var sayIngressHangs = sayByCause(map[Cause]message.Template{
	"":            "Requests through {nodes} time out for some partitions.",
	causeAllReads: "All test requests through the ingress of {nodes} timed out.",
})

func sayUnderReplicated(st *Status, c *Condition) message.Message {
	switch {
	case st.Data == Lost || st.hasLostRecords() || st.Has(LastCopiesMissing): // it would understate the loss
		return nil
	case c.Cause == causeUndetectedLoss:
		return st.format("{nodes} {has|have} lost log data, so some records are under-replicated.", c, "")
	}
	return st.format("The copies of some records on {nodes} are missing.", c, "")
}

var sayRecordsLost = say("The {log|logs} of {partition} {has|have} lost records.")

func sayDisksNeeded(st *Status, c *Condition) message.Message {
	if st.hasLostRecords() {
		return st.format("Keep the {disk|disks} of {nodes}, which may have the lost data.", c, "")
	}
	return st.format("Keep the {disk|disks} of {nodes}.", c, "")
}

var saySinglePointOfFailure = sayByCause(map[Cause]message.Template{
	"":                      "{Partition} {has|have} no redundancy.",
	causeOnlyMetadataServer: "{nodes} is the only metadata server.",
	causeTwoVoters:          "The metadata store has only two members, and needs both for a quorum.",
	causeOnlyIngress:        "Only {nodes} accepts ingress requests.",
})

func sayCriticalNodes(st *Status, c *Condition) message.Message {
	template := message.Template("Losing any running node would cause an outage.")
	switch {
	case c.Cause == causeUncertain:
		template = "Losing {any} could cause an outage."
	case c.Cause != causeAllNodes:
		template = "Losing {any} would cause an outage."
	case len(st.Impaired) > 0:
		template = "{nodes} must keep running."
	case st.Basis == MetadataOnly:
		template = "Losing any node would cause an outage."
	}
	return st.format(template, c, "")
}

func sayFaultTolerant(st *Status, c *Condition) message.Message {
	template := message.Template("The cluster tolerates the loss of any one node")
	if len(st.Unresponsive) > 0 {
		template = "The cluster still tolerates the loss of one more node"
	} else if st.Service == Degraded {
		template = "The cluster still tolerates the loss of any one node"
	}
	if c.Name != "" {
		template += ", but not of the whole zone {}"
	}
	if st.IsStoreAccessUnverified() {
		template += ", assuming that every node can connect to the external metadata store"
	} else if st.Basis == MetadataOnly {
		template += ", assuming that the other nodes are up"
	}
	return st.format(template+".", c, c.Name)
}

func sayClaimsUnknown(st *Status, c *Condition) message.Message {
	dataUnknown := st.Data == DataUnknown && st.LacksEvidence(ClaimDataSafe)
	hasCriticalNodes := slices.ContainsFunc(st.Conditions, func(c Condition) bool { return c.Kind == CriticalNodes || c.Kind == SingleNode })
	switch {
	case c.Cause == causeTooLarge:
		return message.New("The cluster is too large to simulate the failure of every node.")
	case c.Cause == causePartitionsUnobserved:
		return message.New(partitionsUnobservedText)
	case dataUnknown && st.LacksEvidence(ClaimFaultTolerant) && !hasCriticalNodes:
		return st.format("Data safety and fault tolerance are unknown: {}.", c, st.DescribeLostEvidence(ClaimDataSafe))
	case dataUnknown:
		return st.format("Data safety is unknown: {}.", c, st.DescribeLostEvidence(ClaimDataSafe))
	case hasCriticalNodes:
		return st.format("The effect of losing {any} is unknown: {}.", c,
			st.DescribeLostEvidence(ClaimFaultTolerant))
	}
	return st.format("Fault tolerance is unknown: {}.", c, st.DescribeLostEvidence(ClaimFaultTolerant))
}
