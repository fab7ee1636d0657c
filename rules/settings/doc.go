// Package settings has the rules about server settings, as running nodes report them, or as
// restate.toml, Compose files and Kubernetes manifests state them.
//
// Each rule has a file that is named after its id. If the input has only configurations,
// plannedClusters groups them by the cluster that they would form. A setting that may come from a
// source outside the input leaves a rule undecided. Read server_configs.go first.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package settings
