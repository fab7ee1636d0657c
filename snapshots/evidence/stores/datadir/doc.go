// Package datadir reads the RocksDB databases in the data directory of a stopped or killed Restate
// node. Read returns the stores of replicated metadata servers and log servers for a capture.
package datadir
