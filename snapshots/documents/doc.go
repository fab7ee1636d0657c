// Package documents defines the kinds of documents in a capture, and the gaps that record missing
// or unreadable ones. Its RawDocument holds the fields of a JSON object until package snapshots has
// detected its kind and decodes it.
package documents
