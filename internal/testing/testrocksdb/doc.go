// Package testrocksdb builds small in-memory RocksDB databases for tests, in every format that
// package rocksdb reads. It can also build the database of a replicated metadata server.
package testrocksdb
