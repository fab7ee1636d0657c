// Package stores models the contents of a metadata store that was read from disk: an etcd database,
// the objects of a bucket, or the RocksDB directories of replicated metadata servers. A cluster
// that is down cannot export its metadata, but a copy of its store can still be read.
//
// The readers (package datadir, and internal packages for etcd and object stores) only read,
// through an fs.FS, and treat all input as untrusted. They return keys and encoded values, which
// package valuejson converts to JSON.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package stores
