// Package settings has the rules about server settings, as running nodes report them, or as
// restate.toml, Compose files and Kubernetes manifests state them.
//
// Each rule has a file that is named after its id. If the input has only configurations,
// plannedClusters groups them by the cluster that they would form. A setting that may come from a
// source outside the input leaves a rule undecided. Read server_configs.go first.
package settings
