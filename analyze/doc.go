// Package analyze is the engine of restate-lint. A Checker runs rules on a capture, and groups their
// findings into problems. The engine contains no checks: the caller passes them in.
//
// Package diagnosis builds on it, and adds the health of the cluster, a plan and a verdict.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package analyze
