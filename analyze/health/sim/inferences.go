package sim

// An inference is a step that derives facts about nodes or links. It reads the observations and the
// results of earlier inferences, and never modifies the observations.
type inference struct {
	rule  *ModelRule
	apply func(*ClusterEvidence)
}

// inferences lists the steps of NewEvidence. Their order is part of the model: identity comes
// first, because it decides which node an observation is about; then the age of processes, whose
// symptoms resemble those of network faults; then liveness; then links, which depend on liveness.
var inferences = []inference{
	{ruleUnjoinedServer, (*ClusterEvidence).markUnjoinedServers},
	{ruleReplacedNode, (*ClusterEvidence).markReplacedNodes},
	{ruleCrashLoop, (*ClusterEvidence).suspectCrashLoops},
	{ruleRestart, (*ClusterEvidence).markRestartedNodes},
	{ruleDirectObservation, (*ClusterEvidence).adoptObservations},
	{ruleJustStarted, (*ClusterEvidence).markJustStartedNodes},
	{ruleDeparture, (*ClusterEvidence).markDepartedNodes},
	{ruleReusedGeneration, (*ClusterEvidence).markReusedGenerations},
	{ruleUnresponsiveNode, (*ClusterEvidence).inferRunningNodes},
	{ruleLossyNode, (*ClusterEvidence).markLossyNodes},
	{ruleUnobservedLink, (*ClusterEvidence).inferUnobservedLinks},
	{ruleIngressLink, (*ClusterEvidence).inferLinksFromReads},
	{ruleTransientVerdict, (*ClusterEvidence).dropTransientVerdicts},
	{ruleSharedGossip, (*ClusterEvidence).propagateGossip},
	{ruleClockSkew, (*ClusterEvidence).detectClockSkew},
	{ruleIsolatedView, (*ClusterEvidence).discountIsolatedViews},
	{ruleSymmetricFault, (*ClusterEvidence).buildConnectivity},
	{ruleRoleState, (*ClusterEvidence).inferRoleStates},
	{ruleMaintenanceMode, (*ClusterEvidence).inferMaintenanceModes},
}

// The rules that belong to the steps in the list inferences. The function of each step documents
// the details.
var (
	ruleUnjoinedServer = &ModelRule{
		Name: "unjoined-server", MeasuredOn: on181,
		Source: "A server that was restarted under a name without a data directory " +
			"responded at the address of two dead nodes.",
	}
	ruleReplacedNode = &ModelRule{
		Name: "replaced-node", MeasuredOn: on181,
		Source: "A renamed server responded at the address of its former node, which its peers considered dead.",
	}
	ruleRestart = &ModelRule{
		Name: "restart-during-capture", MeasuredOn: []string{"1.7.12"},
		Source: "A node responded to the first requests of a capture, refused later ones, " +
			"and ended at a new generation.",
	}
	ruleDirectObservation = &ModelRule{
		Name: "direct-observation", MeasuredOn: on181,
		Source: "Admin nodes report which peers they consider alive, and to which peers their requests failed.",
		Doubt:  "A request to {nodes} failed for an unknown reason.",
	}
	ruleJustStarted = &ModelRule{
		Name: "just-started", MeasuredOn: on1712And181,
		Source: "One second after its start, a node considered itself dead.",
	}
	ruleDeparture = &ModelRule{
		Name: "departure-during-capture", MeasuredOn: on181,
		Source: "A node that was stopped during a capture responded to the first requests, and refused later ones.",
	}
	ruleReusedGeneration = &ModelRule{
		Name: "reused-generation", MeasuredOn: on181,
		Source: "A removed node that returned with force-node-id stayed dead for its peers until it restarted.",
	}
	ruleUnresponsiveNode = &ModelRule{
		Name: "unresponsive-node", MeasuredOn: on181,
		Source: "Nodes behind a network partition looked like dead ones, " +
			"except that no connection to them was refused.",
		Doubt: "{nodes} may be down, or running behind a network partition.",
	}
	ruleLossyNode = &ModelRule{
		Name: "lossy-node", MeasuredOn: on181,
		Source: "Closed connections were the only symptom of a node whose network dropped large packets.",
		Doubt:  "{nodes} {responds|respond} only intermittently.",
	}
	ruleUnobservedLink = &ModelRule{
		Name: "unobserved-link", MeasuredOn: on181,
		Source: "A query that a node sends to all peers names each peer that it cannot reach, so the other links work.",
	}
	ruleIngressLink = &ModelRule{
		Name: "ingress-link", MeasuredOn: []string{"1.6.2", "1.8.1"},
		Source: "An ingress sends each read directly to the leader. Behind a broken link, " +
			"only the reads of that leader timed out.",
	}
	ruleTransientVerdict = &ModelRule{
		Name: "transient-verdict", MeasuredOn: []string{"1.7.12"},
		Source: "An overloaded node of a healthy cluster considered all its peers dead for a moment, " +
			"and reached them before and after.",
	}
	ruleSharedGossip = &ModelRule{
		Name: "shared-gossip", MeasuredOn: on181,
		Source: "Nodes that consider each other alive share their verdicts on other nodes.",
		Doubt:  "The nodes disagree on whether {nodes} {is|are} alive, although no connection failed.",
	}
	ruleClockSkew = &ModelRule{
		Name: "clock-skew", MeasuredOn: on181,
		Source: "A clock 5 s ahead or 10 minutes behind did no harm, " +
			"8 s ahead stopped some partitions once another node was down, " +
			"and 40 s ahead stopped all.",
		Doubt: "The clock of {nodes} may be too far ahead for peers to use {it|them}.",
	}
	ruleIsolatedView = &ModelRule{
		Name:   "isolated-view",
		Source: "A short process pause can make gossip show a node as isolated although all its connections work.",
		Doubt:  "Gossip shows {nodes} as isolated, which a short process pause can also cause.",
	}
	ruleSymmetricFault = &ModelRule{
		Name: "symmetric-fault", MeasuredOn: on181,
		Source: "Most network faults affect both directions of a link, " +
			"but gossip still arrives from a node that accepts no connections.",
		Doubt: "Some peers cannot connect to {nodes}, and the capture does not show whether the others can.",
	}
	ruleCrashLoop = &ModelRule{
		Name: "crash-loop", MeasuredOn: on181,
		Source: "A node that exited soon after each start had many more generations than its peers.",
	}
	ruleRoleState = &ModelRule{
		Name: "role-state", MeasuredOn: on181,
		Source: "Running nodes had a metadata server on standby, or a log server that rejected writes.",
		Doubt:  "The capture does not show whether {nodes} {votes|vote} in the metadata store.",
	}
	ruleMaintenanceMode = &ModelRule{
		Name: "maintenance-mode", MeasuredOn: on181,
		Source: "With worker.disable-scheduler, 0 of 24 requests got a response. " +
			"In metadata migration mode no node is a worker.",
		Doubt: "A node with worker.disable-scheduler may lead the partition, and may then not run any invocations.",
		// the leader that has the option may be the node that fails
		MayImprove: true,
	}
)
