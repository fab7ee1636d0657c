// Package serverconfig parses the configuration of Restate servers from restate.toml files,
// environment variables, compose files and Kubernetes manifests into a Server. Package
// snapshots calls the parsers, and the configuration rules check the result.
//
// The package also has a catalog, table.tsv, of the settings that each Restate release reads and
// the values that it accepts. The catalog was measured by running the releases.
// TestSettingsOfAllReleases in internal/testing/livecluster adds a release to it.
package serverconfig
