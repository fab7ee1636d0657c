package load

import (
	"bytes"
	"encoding/json"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// A storeSummary describes the stores (copies of databases and buckets) of a capture. Extract
// writes it as JSON in place of the stores, so that the documents from them can still be analyzed.
type storeSummary struct {
	SchemaVersion int
	Databases     []*stores.Store
	// Unread keeps the extracted files from passing a check that the capture fails.
	Unread []unreadInput `json:",omitempty"`
}

// An unreadInput is the gap of an archive, a store or a file that Extract could not copy.
type unreadInput struct {
	Source                text.Untrusted
	Cause                 documents.GapCause
	Damaged, MayBeCapture bool
	IsTruncatedArchive    bool `json:",omitempty"`
}

func (u unreadInput) gap() documents.Gap {
	gap := documents.GapForFile(string(u.Source), "could not be read in the original of this redacted capture").WithHint()
	gap.Cause, gap.Damaged, gap.MayBeCapture = u.Cause, u.Damaged, u.MayBeCapture
	if u.IsTruncatedArchive {
		gap.IsTruncatedArchive, gap.Reason = true, "the original archive is truncated: redact a whole copy"
	}
	return gap
}

func (u unreadInput) isValid() bool {
	return u.Cause == "" || u.Cause == documents.Skipped || u.Cause.PreventsReading()
}

// storeSummaryPrefix is the text with which every encoded storeSummary begins.
const storeSummaryPrefix = `{"SchemaVersion":2,"Databases":[`

// outdatedSummaryPrefix begins a store summary of schema version 1, which had no version field.
const outdatedSummaryPrefix = `{"Databases":[`

// isStoreSummary reports whether head is the start of a store summary of any schema version.
func isStoreSummary(head []byte) bool {
	return bytes.HasPrefix(head, []byte(storeSummaryPrefix)) || bytes.HasPrefix(head, []byte(outdatedSummaryPrefix))
}

// encodeStoreSummary returns the storeSummary of the given databases and gaps as JSON. It omits
// Store.History, which holds the superseded values. Of each other value, it keeps only the first
// byte of the payload, which identifies the codec.
func encodeStoreSummary(databases []*stores.Store, unread []documents.Gap) []byte {
	summary := storeSummary{SchemaVersion: 2, Databases: []*stores.Store{}}
	for _, gap := range unread {
		summary.Unread = append(summary.Unread,
			unreadInput{gap.Source, gap.Cause, gap.Damaged, gap.MayBeCapture, gap.IsTruncatedArchive})
	}
	for _, store := range databases {
		stripped := *store
		stripped.Values = truncatePayloads(store.Values)
		stripped.Deleted = truncatePayloads(store.Deleted)
		stripped.History = nil
		summary.Databases = append(summary.Databases, &stripped)
	}
	printed, _ := json.Marshal(summary) // cannot fail: only strings and numbers
	return printed
}

// truncatePayloads returns a copy of values in which each payload is cut to its first byte, which
// identifies the codec.
func truncatePayloads(values []stores.Value) (truncated []stores.Value) {
	for _, v := range values {
		v.Size = v.PayloadSize()
		v.Payload = v.Payload[:min(len(v.Payload), 1)]
		truncated = append(truncated, v)
	}
	return truncated
}

// parseStoreSummary decodes source, and reports whether it is a valid store summary. If not, the
// summary is empty.
func parseStoreSummary(source *text.Source) (summary storeSummary, ok bool) {
	if source.Size > maxStoreSummarySize {
		return summary, false
	}
	content := source.Head(maxStoreSummarySize)
	if !bytes.HasPrefix(content, []byte(storeSummaryPrefix)) {
		return summary, false
	}
	isValidStore := func(store *stores.Store) bool {
		return store != nil && (store.Raft == nil || store.Raft.HasValidMemberIndexes())
	}
	if json.Unmarshal(content, &summary) != nil || !lists.All(summary.Databases, isValidStore) ||
		!lists.All(summary.Unread, unreadInput.isValid) {
		return storeSummary{}, false
	}
	return summary, true
}

// maxStoreSummarySize is the largest store summary that is parsed, in bytes.
const maxStoreSummarySize = 4 << 20
