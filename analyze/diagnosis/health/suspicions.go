package health

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
)

// The suspected kinds. Ordinary operation, such as a restart or a replacement, leaves the same
// evidence as these faults. Every other kind is shown: the capture has the fact itself, or the fact
// follows from observed liveness by quorum arithmetic.
//
// A suspected condition counts no node as down or impaired, and leaves Status.Service as it is. Its
// finding is a note. The verdict and the plan have it only beside a shown fault that it may explain.
const (
	// SelfProvisioned means that the only node has auto-provision on, and is configured with the
	// addresses of other metadata servers. Name is one of these.
	SelfProvisioned Kind = "self-provisioned"
	// CrashLoop means that Nodes have restarted often: see sim.Node.RestartsOften.
	CrashLoop Kind = "crash-loop"
	// SequencersIsolated means that the sequencers on Nodes wait to retry a write, although their
	// log servers show no fault.
	SequencersIsolated Kind = "sequencers-isolated"
)

// A suspicion defines a suspected kind. Its templates are clauses about the nodes of a condition.
type suspicion struct {
	// evidence is what the capture shows.
	evidence message.Template
	// fault and ordinary are the two readings of the evidence.
	fault, ordinary message.Template
	// effects are the shown kinds that the fault would explain. NodesDown counts only for its nodes.
	effects []Kind
}

var (
	selfProvisionedKind = suspectedKind(kindTraits{kind: SelfProvisioned}, suspicion{
		evidence: "{nodes} is the only node, and has auto-provision on",
		fault:    "it provisioned its own cluster beside that of the other servers",
		ordinary: "they have not started yet",
		effects:  []Kind{PartitionsUnavailable, LogsUnwritable, TooFewLogServers},
	})
	crashLoopKind = suspectedKind(kindTraits{kind: CrashLoop, isTransient: true}, suspicion{
		evidence: "{nodes} {has|have} restarted often",
		fault:    "that is a crash loop",
		ordinary: "the restarts were planned",
		effects:  []Kind{NodesDown, PartitionsUnavailable, LogsUnwritable, MetadataUnavailable},
	})
	sequencersIsolatedKind = suspectedKind(kindTraits{kind: SequencersIsolated}, suspicion{
		evidence: "Writes from {nodes} failed, although the log servers are up",
		fault:    "{nodes} cannot reach enough log servers",
		ordinary: "they were unavailable for a moment",
		effects:  []Kind{SequencersBackingOff},
	})
)

// suspectedKind completes the row of kindTable for a suspected kind.
func suspectedKind(traits kindTraits, guess suspicion) kindTraits {
	traits.topic = lint.TopicFault
	traits.suspicion = &guess
	traits.sentence = say(guess.evidence + ": either " + guess.fault + ", or " + guess.ordinary + ".")
	return traits
}

// IsSuspected reports whether ordinary operation leaves the same evidence as a fault of this kind.
// Otherwise the kind is shown.
func (k Kind) IsSuspected() bool { return k.traits().suspicion != nil }

// isMereSuspicion reports whether condition is suspected, and explains no condition that is shown.
func (st *Status) isMereSuspicion(condition *Condition) bool {
	guess := condition.Kind.traits().suspicion
	if guess == nil {
		return false
	}
	return !slices.ContainsFunc(st.Conditions, func(shown Condition) bool {
		concernsOtherNodes := shown.Kind == NodesDown && !lists.Overlap(shown.Nodes, condition.Nodes)
		return slices.Contains(guess.effects, shown.Kind) && !concernsOtherNodes
	})
}
