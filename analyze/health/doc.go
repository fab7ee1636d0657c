// Package health assesses the availability and data safety of a captured Restate cluster,
// optionally with additional nodes assumed to have failed.
//
// Assess evaluates the metadata store, each log and each partition in all scenarios that package
// sim derives from the capture, and summarizes the result as a Status with typed conditions.
// Package remediation plans the steps that follow from a Status, and rules consult it instead of computing quorums
// themselves.
package health
