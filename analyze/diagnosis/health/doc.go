// Package health assesses the availability and data safety of a captured Restate cluster,
// optionally with additional nodes assumed to have failed.
//
// Assess evaluates the metadata store, each log and each partition in all scenarios that package
// sim derives from the capture, and summarizes the result as a Status with typed conditions.
// Package planner plans the steps that follow from a Status, and rules consult it instead of
// computing quorums themselves.
//
// Read assessor.go first: it has [Assess], and assessor.assess lists the stages. The prefixes of
// the other files name them:
//
//   - nodes_*.go find the [Liveness] of the nodes, and the faults of those that run.
//   - evidence_*.go list the evidence that each [Claim] needs, and find what failed requests lost.
//   - availability_*.go decide the [PartStates], and the conditions for outages and faults.
//   - data_*.go decide the [DataSafety], what a new replica would start from, and whether a start
//     can lose writes.
//   - tolerance.go decides the [FaultTolerance].
//
// Each stage records its facts in the [Status] (status.go), as a [Condition] (condition*.go). The
// table in condition_kind.go gives each kind its urgency, its sentence and its effect on the
// overall availability. unassessed.go explains a capture that allows no assessment.
//
// Given a Status, stop_*.go answer whether nodes may stop, beginning with [Status.Decide].
//
// The API of this package may change in any release. See docs/reference/stability.md.
package health
