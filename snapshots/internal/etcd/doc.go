// Package etcd reads Restate's metadata from an etcd backend, for package storescan. It accepts a
// bbolt database file, either written by `etcdctl snapshot save` or copied from a member's data
// directory (member/snap/db), and the output of `etcdctl get --prefix "" -w json`.
//
// Restate stores each metadata key as two etcd keys, written in one transaction: <key> holds the
// value and, since Restate 1.2, <key>::version holds its version as a little-endian uint32. Restate
// treats a key without the version key as missing. The two keys may have different revisions,
// because `etcdctl make-mirror` copies them one by one. Behind `etcd grpc-proxy --namespace`, all
// keys of a cluster have a common prefix.
//
// Start with etcd.go, whose replayer applies writes in revision order. They come from the pages of
// a database (bbolt.go) or from the output of etcdctl (range.go).
package etcd
