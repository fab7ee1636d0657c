// Package analyze is the engine of restate-lint. A Checker runs rules on a capture, and groups their
// findings into problems. The engine contains no checks: the caller passes them in.
//
// The folders below it form four groups:
//
//   - The engine, on which the nodeset rules and golden files are built: lint, noderefs, outcome and
//     statediff.
//   - The diagnosis, which adds the health of the cluster, a plan and a verdict: integrity,
//     durability, sim, health, remediation and diagnosis.
//   - The commands other than check and golden: capturediff, describe, ruledocs, timeline, upgrade
//     and whatif.
//   - The output: message, page, report and format.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package analyze
