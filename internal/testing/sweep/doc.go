// Package sweep decides how many inputs a test takes that could run on a great many, such as all
// stored captures. The environment variable SWEEP selects one of three extents for the whole suite:
//
//   - By default, a sweep takes a fixed sample, so that `go test ./...` is quick.
//   - With SWEEP=full, it takes every input. .ci/run sets this, and the flag -update implies it, so
//     that no file of expectations is ever written from a sample.
//   - SWEEP=exhaustive adds the inputs that are too costly for every change. .ci/measure sets this.
//
// Go's test cache notices the variable only if it is read while a test runs, so do not call this
// package from an initializer. It imports nothing of this module, so any test can import it.
package sweep
