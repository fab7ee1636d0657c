// Package health assesses the availability and data safety of a captured Restate cluster,
// optionally with additional nodes assumed to have failed.
//
// [Assess] evaluates the metadata store, each log and each partition in all scenarios that package
// sim derives from the capture, and summarizes the result as a [Status]. Package planner plans the
// steps that follow from a Status, and rules consult the Status instead of computing quorums
// themselves.
//
// # Terms
//
// The comments of this package use these terms:
//   - A part of the cluster is the metadata store, one log, or one partition.
//   - A scenario is one state of all nodes and network links that fits the capture. The model is
//     the simulation of package sim, which predicts the availability of the parts in a scenario.
//   - A [Condition] is one fact about the cluster, such as "N2 is down". The headline is the text
//     at the top of a report, which states the most urgent conditions.
//   - A node is up if the capture shows it running, and unresponsive otherwise. A capture without
//     live state shows neither, so its registered nodes are assumed to be up. An impaired node is
//     up, but has a fault such as a full disk. An absent node is removed from the nodes
//     configuration, or unknown to it.
//   - Lost evidence is information that the capture lacks because one of its requests failed.
//   - The sequencer of a log is the process that numbers new records and sends them to the members
//     of the nodeset. The tail is the position at which the records end. To seal a segment is to
//     fix its tail, which loses acknowledged writes if the tail is found too early.
//   - A voter is a metadata server that counts toward the metadata quorum.
//   - A spare is a follower replica that could take over as leader of its partition at once. An
//     unready spare, or a spare that is behind, is a follower that would have to take over, but
//     cannot do so yet. A parked replica has given up, and reports the reason.
//   - A gate is a command that decides whether a change may go ahead, such as the restart of a
//     node. A stop is the shutdown of a node that keeps its disk, as in a restart.
//
// # Files
//
// Read assessor.go first: it contains [Assess], and assessor.assess lists the stages. The prefixes
// of the other files correspond to the stages:
//   - nodes_*.go find the [Liveness] of the nodes, and the faults of the running nodes.
//   - evidence_*.go list the evidence that each [Claim] needs, and find the lost evidence.
//   - availability_*.go decide the [PartStates], and the conditions for outages and faults.
//   - data_*.go decide the [DataSafety], what a new replica would start from, and whether starting
//     a node can lose writes.
//   - tolerance.go decides the [FaultTolerance].
//
// Each stage records its facts in the [Status] (status.go), as a [Condition] (condition*.go). The
// table in condition_kind.go gives each kind of condition its urgency, its sentence and its effect
// on the overall availability. unassessed.go explains a capture that allows no assessment.
//
// Given a Status, stop_*.go decide whether nodes may stop, beginning with [Status.Decide].
// [Status.JudgeList] decides whether a node would find the metadata store at its next start.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package health
