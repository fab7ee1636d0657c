// Package nodes has the rules about nodes: their liveness, identity, roles, addresses and releases.
package nodes
