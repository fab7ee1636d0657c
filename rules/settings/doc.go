// Package settings contains the rules about server settings. The settings are either reported by
// running nodes, or read from restate.toml, Compose files and Kubernetes manifests.
//
// Each rule is in a file that is named after its id. If the input consists only of server
// configurations, plannedClusters groups them by the cluster that they would form. A rule is
// undecided if a setting may come from a source that is not part of the input. Read
// server_configs.go first.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package settings
