// Package health assesses the availability and data safety of a captured Restate cluster,
// optionally with additional nodes assumed to have failed.
//
// Assess evaluates the metadata store, each log and each partition in all scenarios that package
// sim derives from the capture, and summarizes the result as a Status with typed conditions.
// Package planner plans the steps that follow from a Status, and rules consult it instead of
// computing quorums themselves.
//
// Read assess.go first. It finds the [Liveness] of the nodes (liveness.go), and assessor.assess
// lists the other stages. They find the impaired nodes (assessor.go) and the evidence that failed
// requests lost (requirements.go). They then return the [PartStates] (states.go), the [DataSafety]
// (data.go) and the fault tolerance (tolerance.go), and record each fact as a [Condition]. The
// table in conditions.go gives each kind its urgency, its sentence and its effect on the overall
// availability. [Status.Decide] answers whether nodes may stop.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package health
