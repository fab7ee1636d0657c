// Package testalloc measures the allocations of code that reuses buffers through a sync.Pool.
//
// A pool loses its buffers when garbage is collected, and when a goroutine moves to another
// processor. A plain measurement therefore varies by megabytes. This package measures on one
// processor and without collections, so it must not be used in parallel tests.
package testalloc
