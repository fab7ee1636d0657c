// Package documents defines the kinds of documents in a capture, such as the nodes configuration or
// the result of a query. A Gap records that a document is missing or unreadable. A RawDocument
// holds the fields of a JSON object until package snapshots has detected its kind and decoded it.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package documents
