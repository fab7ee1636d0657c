// Package diagnosis runs the rules on a capture, and adds to their findings the health of the
// cluster, the causes of the findings, a plan of repair steps and a verdict.
//
// # Terms
//
// The comments of this package use these terms:
//   - The engine is the part of package analyze that runs the rules. A finding is what a rule
//     reports. A problem groups a finding with the other findings that it causes, its effects.
//   - The status is the health.Status of the cluster. A condition is one fact in it, such as "N2 is
//     down", and a fault is a condition that is a defect in its own right.
//   - A goal lists the actions that would resolve one condition or finding. The planner merges all
//     goals into a plan of numbered steps. A plan can fork into two branches, depending on whether
//     the old disk of a node still exists.
//   - The [Verdict] is the conclusion at the top of a report. An all-clear is a verdict that
//     reports nothing wrong. The outcome is whether the check passed, failed, or could not decide.
//   - A restart ban forbids the restart of some or all nodes. A safeguard warns against any other
//     operation until the repair is complete. Together they are the prohibition of a verdict.
//   - A gate is a command that decides whether a change may go ahead, such as a restart.
//   - An export is a file with one metadata document, as restatectl prints it. A gap is a part of
//     the input that is missing or unreadable. A mistake is a gap in an export that the user has
//     to correct, or to export again.
//
// # Files
//
// Start with diagnosis.go. [Check] assesses the cluster once, and passes that status to the engine
// as its model of the cluster (model.go, pass.go). The model links findings to their causes
// (causes.go). The faults and findings then become goals for the planner (plan.go), a verdict
// (verdict.go, which builds on verdict_status.go) and an outcome (decide.go). The files print*.go
// and json.go present the [Result].
//
// The API of this package may change in any release. See docs/reference/stability.md.
package diagnosis
