// Package documents defines the kinds of documents in a capture, and the gaps that record missing
// or unreadable ones. Its RawDocument holds the fields of a JSON object until package snapshots has
// detected its kind and decodes it.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package documents
