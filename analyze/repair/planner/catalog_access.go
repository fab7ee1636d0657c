package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/repair/remedies"
)

// reloadNotice tells the operator when a renewed certificate takes effect (as of Restate 1.7.12).
const reloadNotice = "A node reads tls.cert-file again at each tls.refresh-interval (one hour by default), " +
	"so it needs no restart."

// accessActions get a server to respond, and find out what the capture does not show.
var accessActions = []definition{
	// StartAllServers applies when no server responded to the capture.
	{
		kind: actions.StartAllServers, phase: phaseReachCluster, starts: asTheyAre,
		do:           "If the servers are down, start all of them with their existing data directories.",
		warning:      neverEmptyWarning,
		verification: verifyAllStarted,
	},
	// KillHungServer applies when the server accepted the connection and did not respond.
	{
		kind: actions.KillHungServer, phase: phaseReachCluster, starts: asTheyAre,
		do: "Wait a minute, then capture again. If the server still does not respond, " +
			"kill its process and start it with its existing data directory.",
		warning:      neverEmptyWarning,
		verification: verifyAllStarted,
	},
	// CaptureAtOtherAddress applies when the capture may have used the wrong address.
	{
		kind: actions.CaptureAtOtherAddress, phase: phaseReachCluster, isPassive: true,
		do: "If the servers are running, capture on one of their machines, or pass the advertised address of a node. " +
			"The default port is 5122. Check the new file.",
		command:    "restate-lint capture --address http://HOST:5122/ | sh",
		outputFile: "capture.tar",
	},
	// RenewCertificate applies to Args.Nodes, whose TLS certificates have expired. An empty list stands
	// for the server at the address of the capture. Measured with Restate 1.7.12: writes through such
	// a node timed out once a peer had restarted, and a renewed file was the whole repair.
	{
		kind: actions.RenewCertificate, phase: phaseReachCluster, isPassive: true,
		do:         "Renew the expired TLS {certificate|certificates} of {nodes}. " + reloadNotice,
		restartBan: "Do not restart any node before you have renewed every expired certificate.",
		warning: "Do not restart any node until then: open connections keep working, " +
			"but a node with an expired certificate gets no new ones, and cannot rejoin.",
		verification: "`restatectl metadata-server list-servers` and `restatectl status` print no certificate error. " +
			"If the dates of the certificate are valid, check the clock of the capturing machine.",

		vary: instructionWithoutNodes(
			"Renew the expired TLS certificate of that server, and check those of the other nodes. " + reloadNotice),
		effect:         restoresNodes,
		forbidsRestart: ofUnresponsiveToo,
	},
	// RenewClientCertificate applies when a server rejected the certificate of restatectl as expired.
	{
		kind: actions.RenewClientCertificate, phase: phaseReachCluster, isPassive: true, onlyPreserves: true,
		do: "Renew the expired client certificate in RESTATECTL_TLS_CERT, and capture again.",
	},
	// CaptureWithCertificates applies when restatectl and the server did not agree on TLS.
	{kind: actions.CaptureWithCertificates, phase: phaseReachCluster, isPassive: true, do: remedies.CertificateAdvice},
	// CaptureThroughSocket applies when restatectl could not establish a TLS connection. A node's Unix
	// socket works without TLS.
	{
		kind: actions.CaptureThroughSocket, phase: phaseReachCluster, isPassive: true,
		do: "If you get no TLS connection, capture on a node, through the Unix socket in its data directory. " +
			"Check the new file.",
		command:    "restate-lint capture --address unix:DATA-DIRECTORY/fabric.sock | sh",
		outputFile: "capture.tar",
	},
	// DiagnoseStoreAccess applies to a server that waits for a metadata store which may be external.
	// Measured with Restate 1.7.12 and 1.8.1: a server whose bucket answered 403 logged no cause, and
	// joined without a restart once the bucket accepted its requests.
	{
		kind: actions.DiagnoseStoreAccess, phase: phaseReachCluster, isPassive: true, onlyPreserves: true,
		do: "If the metadata is in a bucket, etcd or DynamoDB, check that the server can reach that store, " +
			"and that its credentials are valid.",
		reason:  "The server log does not say why the store cannot be read, but this command does.",
		command: actions.WithoutAddressVariable + "restatectl --single-address {} metadata get --key nodes_config",

		vary: varyStoreAccess,
	},
	// StartPossiblePeers applies to a server that has not found its cluster, and to a lost
	// metadata quorum if the capture does not show which nodes are down. Args.Nodes, if not empty,
	// are the members of the metadata store for which the others wait after a full restart.
	{
		kind: actions.StartPossiblePeers, phase: phaseReachCluster, starts: asTheyAre,
		do:           "If the cluster has other nodes that are down, start them with their existing data directories.",
		warning:      neverEmptyWarning,
		verification: verifyAllStarted,

		vary:   varyAwaitedMembers,
		effect: leavesOutcomeOpen,
	},
	// ConfigurePeerAddresses applies to a server that has not found its cluster, although the
	// cluster may be running. Args.Text, if not empty, names the servers whose logs show that they
	// never joined a cluster.
	{
		kind: actions.ConfigurePeerAddresses, phase: phaseReachCluster, starts: asTheyAre,
		do: "If the cluster has other nodes that are running, check that this server can reach them, and " +
			"list all metadata servers in metadata-client.addresses of this server. Then restart this server.",
		verification: verifyAllStarted,

		vary: varyServersToJoin,
	},
	// ProvisionCluster creates a new cluster.
	{
		kind: actions.ProvisionCluster, phase: phaseReachCluster,
		do:      "If the cluster has never been provisioned, provision it now.",
		command: "restatectl provision",
		warning: "This command creates a new, empty cluster. Never run it if the cluster, or any of its data, " +
			"already exists.",
		verification: "`restatectl status` shows all nodes.",
	},
	// RestoreMemberAddresses applies if the members of the metadata store are running but have no
	// quorum, perhaps because their addresses have changed. Measured with Restate 1.8.1: it was enough
	// to make one of three members reachable at its old address. The others then registered their new
	// addresses.
	{
		kind: actions.RestoreMemberAddresses, phase: phaseReachCluster, starts: asTheyAre,
		do: "If the members of the metadata store run and still have no quorum, make them reachable at the addresses " +
			"that they advertised before the restart. One of three is enough; larger stores were not tried. " +
			"New addresses in metadata-client.addresses do not help. Afterwards, advertise stable DNS names.",
	},
	// ListenAtRegisteredAddress applies when the metadata store has no quorum, and Args.Nodes have got
	// a vote but never finished their first start (health.VoterUnreached). Measured with Restate
	// 1.8.1: a corrected address did not help, and after a restart of the only other member, no write
	// was acknowledged.
	{
		kind: actions.ListenAtRegisteredAddress, phase: phaseReachCluster, starts: asTheyAre,
		do: "If {any} is running, restart it so that it listens at its registered address ({}), " +
			"even if that address is a mistake.",
		reason:       "A corrected advertised-address cannot be registered without a metadata quorum.",
		restartBan:   "Do not restart a node that responds until the metadata store has a quorum.",
		verification: verifyAllStarted,

		vary:             varyRegisteredAddresses,
		leavesRestartBan: true,
		effect:           leavesOutcomeOpen,
		forbidsRestart:   ofAnyNode,
	},

	// RecaptureNodes rules out that a finding stems from a nodes configuration that is older than
	// the other documents.
	{
		kind: actions.RecaptureNodes, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do: "Check a full capture and follow its report, because nodes_config may be stale. " +
			"If you cannot, export nodes_config again and recheck before you go on.",
		command:         checkCaptureCommand,
		readsNewCapture: true,

		isDone:   areNodesCurrent,
		omission: omittedWithRepair,
		summary:  "check a full capture to rule out a stale nodes_config",
	},
	// PreserveCluster applies while a start can lose writes. The disks of Args.Nodes may be needed.
	{
		kind: actions.PreserveCluster, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do:      "Leave the running nodes as they are. Do not let any other node start, not even automatically.",
		summary: "leave the running nodes as they are, and do not let another node start",

		vary: varyPreserveCluster,
	},
	// Recapture has the operator export or copy some input again.
	{
		kind: actions.Recapture, phase: phaseInvestigate, summary: "capture or copy the input again",
		isPassive: true, planned: independently, onlyPreserves: true,
	},
	// Inspect has the operator look something up, without changing anything.
	{
		kind: actions.Inspect, phase: phaseInvestigate,
		isPassive: true, planned: independently, onlyPreserves: true,
	},
	// ProbeNodes checks whether the unresponsive Args.Nodes are running behind a network partition.
	{
		kind: actions.ProbeNodes, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do:      probeInstruction + "restore connectivity first.",
		command: probeCommand,
		warning: noRestartWarning,

		vary:           varyProbeNodes,
		effect:         probesNodes,
		isDone:         areNodesProbed,
		forbidsRestart: ofAnyNode,
	},
	// DiagnoseCrashLoop has the operator find out whether Args.Nodes are in a crash loop, or were
	// restarted on purpose.
	{
		kind: actions.DiagnoseCrashLoop, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do: "Check whether {nodes} {was|were} restarted on purpose. If not, look for the cause of the exits in " +
			"{its server log|their server logs}. If there is no error, look for a second server with the same node id.",
		verification: "Once started, {nodes} {has|have} an UPTIME in `restatectl status` that keeps increasing.",
	},
	// IdentifyServer applies to Args.Nodes, which are down while other nodes run at their addresses.
	{
		kind: actions.IdentifyServer, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do: "Find out whether {nodes} still {has a server of its own|have servers of their own}. " +
			"Either another server took the address, as containers do, or one server changed its node-name. " +
			"A renamed server has a data directory for each of its names in base-dir.",
	},
	// IdentifyVolume has the operator find out whether Args.Nodes exit because they use the volumes of
	// removed nodes, or are new nodes that were merely stopped. See remedies.OnRetainedVolumes.
	{
		kind: actions.IdentifyVolume, phase: phaseInvestigate, isPassive: true, starts: asTheyAre,
		do: "Check whether {nodes} {exits|exit} on the volume of a removed node: " +
			`the server log then says "created by another node". Take the next steps only if it does. ` +
			"Otherwise, start the node with the volume that it has, and check a new capture.",

		effect: confirms,
	},
	// PreserveSnapshots applies to a capture that contains only partition snapshots.
	{
		kind: actions.PreserveSnapshots, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do: "If all disks of the cluster are lost, no repair is known. Keep these snapshots unchanged, " +
			"and any disk that is left.",
	},
	// CollectDataDirs applies to the log servers Args.Nodes, whose data directories are missing
	// from the captured ones.
	{
		kind: actions.CollectDataDirs, phase: phaseInvestigate, isPassive: true, onlyPreserves: true,
		do: "Add {a copy|copies} of the data {directory|directories} of {nodes}, and check again. " +
			"If {that disk is|those disks are} permanently lost, no repair is known: " +
			"keep all remaining disks and snapshots.",

		effect: leavesOutcomeOpen,
	},
}
