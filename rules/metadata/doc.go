// Package metadata has the rules about the metadata store, its documents, and the capture itself.
package metadata
