package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/repair/remedies"
)

// connectivityActions repair the network and the configuration, and restore service meanwhile.
var connectivityActions = []definition{
	// RestoreMetadataStore applies to an unresponsive external metadata store. Args.Text names the
	// store.
	{
		kind: actions.RestoreMetadataStore, phase: phaseRestoreConnectivity,
		do:           "Restore the metadata store ({}), or the network connection to it.",
		restartBan:   "Do not restart any node until the metadata store responds.",
		warning:      "Do not restart any node until the metadata store responds: the node would fail to start.",
		verification: "`restatectl metadata get --key nodes_config` prints the nodes configuration.",

		effect:         leavesOutcomeOpen,
		forbidsRestart: ofAnyNode,
	},
	// RestoreNetwork applies to a network partition between the components Args.Groups. Args.Nodes
	// are the nodes that it impairs.
	{
		kind: actions.RestoreNetwork, phase: phaseRestoreConnectivity,
		do:           "Restore network connectivity. {network partition}",
		restartBan:   "Do not restart a running node while the network is split.",
		warning:      noRestartWarning,
		verification: "The report on a new capture shows no network partition.",

		effect:         effects(restoresNodes, leavesOutcomeOpen),
		forbidsRestart: ofAnyNode,
	},

	// RestoreClusterName applies to Args.Nodes, which are running, and have reloaded a file with
	// another cluster name. Their other settings may be wrong too, so a new capture has to follow.
	{
		kind: actions.RestoreClusterName, phase: phaseFixConfiguration,
		do: "In the configuration {file|files} of {nodes}, put cluster-name back to the name of this cluster{}. " +
			"If a file was emptied or replaced, restore all of it. Then check a new capture, and follow its report.",
		verification:    remedies.VerifyUndoneEdit,
		command:         checkCaptureCommand,
		readsNewCapture: true,
		restartBan:      "Do not restart any node before you have put cluster-name back.",
		warning: "Do not restart any node until the name is back: " +
			"the cluster refuses a node with another name.",

		vary:           varyClusterName,
		endsPlan:       true,
		effect:         leavesOutcomeOpen,
		forbidsRestart: ofUnresponsiveToo,
	},
	// EndMetadataMigration applies while all nodes run in metadata migration mode.
	{
		kind: actions.EndMetadataMigration, phase: phaseFixConfiguration, isMaintenance: true,
		do: "When the migration is complete, restart the nodes without --metadata-migration-mode.",

		takesDown: restartsNodes,
		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
	},
	// SetPartitionCount applies to a cluster that was provisioned with 0 partitions.
	{
		kind: actions.SetPartitionCount, phase: phaseFixConfiguration, isMaintenance: true, changesPlacement: true,
		do:           "Set the number of partitions. Replace COUNT with that number.",
		command:      "restatectl config set --num-partitions COUNT",
		warning:      "The number of partitions cannot be changed afterwards.",
		verification: verifyAllHaveLeaders,

		requires: requires(metadataIsWritable),
		effect:   leavesOutcomeOpen,

		replacesEverywhere: true,
	},
	// CheckSnapshotDestination applies when the snapshot repository may belong to another cluster. The
	// capture does not prove that, so no safeguard protects those snapshots, and the step needs its
	// own warning.
	{
		kind: actions.CheckSnapshotDestination, phase: phaseFixConfiguration, isMaintenance: true,
		do: "Check that the nodes can reach the snapshot repository (worker.snapshots.destination): " +
			"partitions need it to start. Also check whether the repository holds snapshots of another cluster. " +
			"If so, give this cluster its own repository, and restart the nodes.",
		warning:      "Do not delete any snapshot: another cluster may need it.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  restartPreconditions,
		effect:    leavesOutcomeOpen,
	},
	// ChangeSnapshotDestination applies when the snapshot repository is known to belong to another
	// cluster.
	{
		kind: actions.ChangeSnapshotDestination, phase: phaseFixConfiguration, isMaintenance: true,
		do: "Point worker.snapshots.destination to a new bucket or prefix that only this cluster uses. " +
			"Then restart the nodes.",
		verification: verifyAllHaveLeaders,

		takesDown: restartsNodes,
		requires:  requires(livenessIsKnown, restartIsAllowed),
		effect:    effects(sharesRepository, leavesOutcomeOpen),
	},
	// FixClock applies to Args.Nodes, which their peers consider dead because of clock skew.
	{
		kind: actions.FixClock, phase: phaseFixConfiguration,
		do: "Synchronize the {clock|clocks} of {nodes}, for example with NTP. " +
			"If the clocks already agree, look for an overload of {nodes}.",
		verifiesAtPeer: true,

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// DiagnoseDeadVerdict applies to Args.Nodes, which their peers consider dead for an unknown
	// reason, although connections succeed.
	{
		kind: actions.DiagnoseDeadVerdict, phase: phaseFixConfiguration, isPassive: true, onlyPreserves: true,
		do: "Capture again in a minute. If peers still consider {nodes} dead, compare the clocks of all nodes: " +
			"an offset of two seconds has this effect. " +
			"If the clocks agree, look for overload, and for pauses in the server {log|logs}.",
		verifiesAtPeer: true,

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// ProbeOtherServers checks whether other servers also provisioned their own clusters. Args.Text
	// is the address of one of them.
	{
		kind: actions.ProbeOtherServers, phase: phaseFixConfiguration, isPassive: true, onlyPreserves: true,
		do: "Check whether the other servers also provisioned their own clusters. " +
			"If they have never run, start them with auto-provision = false.",
		command: probeCommand,
		warning: "Do not change this cluster until you have checked: it may be the wrong cluster.",
	},
	// CompareLogMetadata applies when Args.Nodes agree with each other against the log metadata.
	// Any other step would rest on a document that may be wrong.
	{
		kind: actions.CompareLogMetadata, phase: phaseFixConfiguration, isPassive: true, onlyPreserves: true,
		do: "Export the log metadata again, and compare it with this capture. If the sequencer is the same, find out " +
			"whether the metadata was edited or restored, and ask Restate's developers: no tested repair is known.",
		command: "restatectl metadata get --key bifrost_config",
		warning: "Keep {nodes} running: stopping them can cause an outage.",

		planned: exclusively,
	},
	// AttachOwnDisks applies to the voters Args.Nodes, which run on empty data directories.
	{
		kind: actions.AttachOwnDisks, phase: phaseFixConfiguration, starts: asTheyAre,
		do: "Stop {nodes}, and keep {it|them} stopped while you attach {its|their} old {disk|disks}. " +
			"Then start {it|them} again.",
		warning:      "Keep the other nodes running. " + remedies.OldDiskWarning,
		verification: "`restatectl metadata-server list-servers` shows {nodes} as Member. " + ifNotStarted,

		vary:                varyAttachOwnDisks,
		effect:              restoresNodes,
		isExemptFromStopBan: true,
	},
	// SetAsideOtherCluster applies to Args.Nodes, at whose addresses a server of another cluster
	// responds. A capture does not show whether that server is the node itself, or has only taken its
	// address.
	{
		kind: actions.SetAsideOtherCluster, phase: phaseFixConfiguration, onlyPreserves: true,
		do: "Find out which server answers at the address of {|each of }{nodes}. If it is the node's own server, " +
			"it runs a separate cluster: stop it, keep it stopped so that no supervisor restarts it, " +
			"and move its data directory aside. If another server has only taken the address, leave that server alone.",
		warning: "Do not delete or empty that directory: it may hold acknowledged writes. " +
			"Never start {any} with it again, even if a later report says so.",

		effect:              setsOtherClusterAside,
		isExemptFromStopBan: true,
	},
	// KeepOneCluster applies when servers that were meant to form one cluster may have provisioned
	// several.
	{
		kind: actions.KeepOneCluster, phase: phaseFixConfiguration, starts: newServers,
		do: "Only if there are several clusters, keep the one that has your data. " +
			"Keep all other servers stopped while you move their data directories aside. " +
			"Then start them, so that they join that cluster.",
		warning:      "Do not delete or empty those directories: they may hold acknowledged writes.",
		verification: "`restatectl status` shows all nodes. " + ifNotStarted,

		planned: exclusively,
	},
	// SetAdvertisedHost applies to Args.Nodes, which have guessed their advertised addresses, but do
	// not listen there. They may be running although they count as down.
	{
		kind: actions.SetAdvertisedHost, phase: phaseFixConfiguration, isMaintenance: true,
		do: "Set advertised-host of {nodes} to a name or an IP address at which {the|each} node listens. " +
			"Then restart {it|them} with {its|their} existing data {directory|directories}.",
		verification: verifyNoFault,

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		requires:        restartPreconditions,
		effect:          restoresNodes,
	},
	// FixAddressPlaceholder applies to a node whose advertised address contains the unexpanded
	// placeholder Args.Text.
	{
		kind: actions.FixAddressPlaceholder, phase: phaseFixConfiguration, isMaintenance: true,
		do: "Correct the advertised-address of {nodes}, then restart the {node|nodes}. " +
			"The {address contains an unexpanded placeholder|addresses contain unexpanded placeholders}: {}.",
		verification: verifyNoFault,

		warnKeepRunning: true,
		takesDown:       restartsNodes,
		requires:        restartPreconditions,
		effect:          restoresNodes,
	},
	// EditConfiguration changes a configuration file, a manifest or the machines. It needs no
	// restart now.
	{
		kind: actions.EditConfiguration, phase: phaseFixConfiguration,
		isPassive: true, planned: independently,
	},
	// ManageServices changes deployments, invocations or subscriptions.
	{kind: actions.ManageServices, phase: phaseFixConfiguration, planned: independently},
	// ChooseRelease has the operator pick the release for an upgrade or a rollback.
	{
		kind: actions.ChooseRelease, phase: phaseFixConfiguration,
		isPassive: true, planned: independently,
	},
	// CheckVqueues has the operator find out, between the stop and the start of a node, whether its
	// partitions have migrated to vqueues.
	{
		kind: actions.CheckVqueues, phase: phaseFixConfiguration,
		isPassive: true, planned: independently,
	},
	// TurnOffTrims keeps the leaders of partitions from trimming by themselves: see trimsAreOff.
	{
		kind: actions.TurnOffTrims, phase: phaseFixConfiguration,
		isPassive: true, planned: independently,
	},

	// ConnectLogServers applies to Args.Nodes, whose sequencers may not reach their log servers.
	{
		kind: actions.ConnectLogServers, phase: phaseFixReachability,
		do: "Check whether {nodes} can connect to each log server. If not, restore network connectivity. " +
			"Otherwise the writes resume with the next retry, within 75 seconds.",
		verification: verifyAllHaveLeaders,

		effect: leavesOutcomeOpen,
	},
	// FixNodeReachability applies to Args.Nodes, to which peers cannot connect. If exactly one link
	// is broken, Args.OtherNodes are its ends.
	{
		kind: actions.FixNodeReachability, phase: phaseFixReachability,
		do:           "Check the advertised-address{} and the network link of {nodes}.",
		verification: verifyNoFault,

		warnKeepRunning: true,
		vary:            varyReachability,
		effect:          restoresNodes,
	},
	// DiagnoseHangingNode applies to Args.Nodes, which accept connections, but take too long to
	// respond or to store records.
	{
		kind: actions.DiagnoseHangingNode, phase: phaseFixReachability, isPassive: true, onlyPreserves: true,
		do: "Capture the cluster again. If {nodes} {is|are} still slow, check {that machine|those machines} " +
			"for a slow disk, low memory or an attached debugger.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// DiagnoseFlakyNode applies to Args.Nodes, which respond intermittently.
	{
		kind: actions.DiagnoseFlakyNode, phase: phaseFixReachability, isPassive: true, onlyPreserves: true,
		do: "Find out why requests to {nodes} fail intermittently. " +
			"Check for packet loss, which may affect only large packets, and for an overloaded machine.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},
	// ConnectMetadataStore applies to Args.Nodes, which cannot reach the external metadata store.
	{
		kind: actions.ConnectMetadataStore, phase: phaseFixReachability,
		do: "Restore network connectivity between {nodes} and the metadata store. " +
			"With etcd, also check metadata-client.addresses.",
		warning: "Do not restart a node that cannot reach the metadata store: the node would fail to start.",

		warnKeepRunning: true,
		effect:          restoresNodes,
		forbidsRestart:  ofOwnNodes,
	},
	// ConnectIngresses repairs the links from Args.Nodes, whose ingress reads timed out, to the
	// partition leaders.
	{
		kind: actions.ConnectIngresses, phase: phaseFixReachability, isPassive: true, onlyPreserves: true,
		do: "Find out why {nodes} cannot reach every partition leader. " +
			"Check for a broken network link and for an overloaded machine.",

		warnKeepRunning: true,
		effect:          leavesOutcomeOpen,
	},
	// CaptureOnNode applies when the machine that ran restatectl has no route to some nodes.
	{
		kind: actions.CaptureOnNode, phase: phaseFixReachability, isPassive: true, onlyPreserves: true,
		do: "Capture again, this time on a node of the cluster, and check the new file. " +
			"The capturing machine could not reach some of the addresses that the nodes advertise. " +
			"If it is a node already, look for a firewall that blocks new connections to those addresses.",
		command:    "restate-lint capture | ssh NODE sh",
		outputFile: "capture.tar",
	},
	// ReadCaptureError applies to Args.Nodes, to which a request failed for an unknown reason.
	{
		kind: actions.ReadCaptureError, phase: phaseFixReachability, isPassive: true, onlyPreserves: true,
		do: "Read the error that restatectl reported for {nodes} in capture.json. Then capture again.",

		warnKeepRunning: true,
		effect:          restoresNodes,
	},

	// StopRequests keeps client requests away from Args.Nodes, which their peers cannot reach.
	{
		kind: actions.StopRequests, phase: phaseMitigate, isPassive: true, onlyPreserves: true,
		do: "Until connectivity is restored, do not send client requests to {nodes}: the requests would hang.",
	},
	// RedirectRequests routes client requests around a broken link. Args.OtherNodes are the two
	// ends of the link, and Args.Nodes are the unaffected nodes with an ingress, if any.
	{
		kind: actions.RedirectRequests, phase: phaseMitigate, isPassive: true, onlyPreserves: true,
		do: "Until connectivity is restored, send client requests only to {nodes}. " +
			"{link start} and {link end} cannot forward requests to each other, so requests to them may hang.",

		vary: instructionWithoutNodes("Until connectivity is restored, expect some client requests to hang: " +
			"{link start} and {link end} cannot forward requests to each other."),
	},
	// UseWorkingIngresses routes client requests to Args.Nodes, whose ingress reads succeeded, and
	// away from Args.OtherNodes, whose reads timed out.
	{
		kind: actions.UseWorkingIngresses, phase: phaseMitigate, isPassive: true, onlyPreserves: true,
		do: "Until connectivity is restored, send client requests only to {nodes}. " +
			"Test requests through {other nodes} timed out.",
	},
	// ExpectTimeouts replaces UseWorkingIngresses if no ingress is known to reach all leaders.
	// Args.Text names the partitions that responded through each ingress.
	{
		kind: actions.ExpectTimeouts, phase: phaseMitigate, isPassive: true, onlyPreserves: true,
		do: "Until connectivity is restored, let clients retry through another node. " +
			"No node is known to reach all partitions. These responded: {}.",
	},
	// RestoreWritable applies to the read-only log servers Args.Nodes, without which no new log
	// segment can be written.
	{
		kind: actions.RestoreWritable, phase: phaseMitigate, isMaintenance: true, changesPlacement: true,
		do: "{nodes} {is|are} read-only, which now leaves too few writable log servers. " +
			"Make {nodes} writable again.",
		command: "restatectl nodes set-storage-state --nodes {ids} --storage-state read-write",

		requires: requires(metadataIsWritable),
		effect:   effects(restoresNodes, matchesLogServers),
		isDone:   areLogServersMatched,
		omission: omittedWithRepair,
	},
	// MoveToWritableServers applies to the stopped logs Args.Logs, after RestoreWritable.
	{
		kind: actions.MoveToWritableServers, phase: phaseMitigate, isMaintenance: true, changesPlacement: true,
		do:           "Reconfigure {log names}, so that new records go to the writable log servers.",
		command:      "restatectl logs reconfigure{logs}",
		listsRanges:  true,
		verification: verifyReconfigured,

		vary:     varyReconfigure,
		requires: sealPreconditions,
		effect:   movesLogs,
		omission: omittedWithRepair,
	},
	// UnfreezeLeadership applies to Args.Partitions, whose leader election is frozen.
	{
		kind: actions.UnfreezeLeadership, phase: phaseMitigate, isMaintenance: true, changesPlacement: true,
		do:          "Unfreeze leader election for {partition}.",
		command:     "restatectl partitions {} unfreeze{partition args}",
		listsRanges: true,

		vary:     varyLeadershipCommand,
		requires: requires(metadataIsWritable),
		effect:   unfreezesLeaders,
	},
	// KillInvocation applies to Args.Partitions, whose processors an invocation crashes repeatedly.
	// Args.Invocations has the invocations.
	{
		kind: actions.KillInvocation, phase: phaseMitigate,
		do: "Kill the invocation that repeatedly crashes {partition}, according to a server log. " +
			"If the command does not respond, stop the invocation's service and retry. " +
			"If that does not help, send the server log to Restate's developers.",
		command:      killInvocationCommand + "{}",
		verification: verifyAllHaveLeaders,

		effect:  leavesOutcomeOpen,
		vary:    varyKillInvocations,
		planned: onlyOnce,
	},
}
