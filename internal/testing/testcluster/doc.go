// Package testcluster generates the metadata of synthetic clusters of any size, formatted as
// restatectl prints it and optionally with injected faults. Tests and benchmarks use it where real
// captures are too small.
package testcluster
