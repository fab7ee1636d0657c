// Package datadir reads the RocksDB databases in the data directory of a stopped or killed Restate
// node. Read returns the stores of replicated metadata servers and log servers for a capture.
//
// Read (read.go, the file to read first) classifies each database by its keys. member.go replays
// the Raft snapshot and log of one metadata server, and raft.go compares the members to select the
// newest state and to find conflicts. log_server.go reads the tail and seal of each loglet.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package datadir
