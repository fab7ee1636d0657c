// Package settings has the rules about server settings, as running nodes report them, or as
// restate.toml, Compose files and Kubernetes manifests state them.
package settings
