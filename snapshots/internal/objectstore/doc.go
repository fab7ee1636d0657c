// Package objectstore reads metadata values that are stored one per file, for package storescan:
// objects copied from an object store bucket (Restate 1.2), and raw values as printed by `etcdctl
// get --print-value-only`.
//
// The first byte of an object is 'e' if its key exists. The object of a deleted key is the single
// byte 'd'. After 'e' comes an envelope with the version and the value, in CBOR up to Restate 1.5
// and in Bilrost since. The bucket records the encoding as the object's Content-Encoding, which a
// copy lacks, so the encoding is detected from the content. The metadata key is stored only as the
// last element of the object's name.
package objectstore
