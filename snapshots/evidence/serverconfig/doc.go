// Package serverconfig parses the configuration of Restate servers from restate.toml files,
// environment variables, compose files and Kubernetes manifests into a Server. Package
// evidence calls the parsers, and the configuration rules check the result.
//
// Read server.go first. file.go turns TOML into a Server directly. manifest.go passes YAML to
// compose.go and kubernetes.go, which describe each container as a workload. workload.go then
// merges the container's files, variables and flags, of which the later override the earlier.
//
// The package also has a catalog, table.tsv, of the settings that each Restate release reads and
// the values that it accepts. The catalog was measured by running the releases.
// TestSettingsOfAllReleases in internal/testing/livecluster adds a release to it.
// table_from_source.tsv adds the releases of which no server was available.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package serverconfig
