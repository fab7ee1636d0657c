// Package wire decodes protobuf and Bilrost messages without a schema. The store readers use it for
// protobuf in etcd and Raft databases, and for Bilrost in Restate's rule book, compact schema
// registry and object store envelopes.
package wire
