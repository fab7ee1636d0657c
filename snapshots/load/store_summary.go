package load

import (
	"bytes"
	"encoding/json"

	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// A storeSummary describes the stores (copies of databases and buckets) of a capture. Extract
// writes it as JSON in place of the stores, so that the documents from them can still be analyzed.
type storeSummary struct {
	SchemaVersion int
	Databases     []*stores.Store
}

// storeSummaryPrefix is the text with which every encoded storeSummary begins.
const storeSummaryPrefix = `{"SchemaVersion":2,"Databases":[`

// outdatedSummaryPrefix begins a store summary of schema version 1, which had no version field.
const outdatedSummaryPrefix = `{"Databases":[`

// isStoreSummary reports whether head is the start of a store summary of any schema version.
func isStoreSummary(head []byte) bool {
	return bytes.HasPrefix(head, []byte(storeSummaryPrefix)) || bytes.HasPrefix(head, []byte(outdatedSummaryPrefix))
}

// encodeStoreSummary returns the storeSummary of the given databases as JSON. It omits
// Store.History, which holds the superseded values. Of each other value, it keeps only the first
// byte of the payload, which identifies the codec.
func encodeStoreSummary(databases []*stores.Store) []byte {
	summary := storeSummary{SchemaVersion: 2}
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

// parseStoreSummary returns the stores that source describes, or nil if source is not a valid store
// summary.
func parseStoreSummary(source *text.Source) []*stores.Store {
	if source.Size > maxStoreSummarySize {
		return nil
	}
	content := source.Head(maxStoreSummarySize)
	if !bytes.HasPrefix(content, []byte(storeSummaryPrefix)) {
		return nil
	}
	var summary storeSummary
	if err := json.Unmarshal(content, &summary); err != nil {
		return nil
	}
	for _, store := range summary.Databases {
		if store == nil {
			return nil
		}
		if store.Raft != nil && !store.Raft.HasValidMemberIndexes() {
			return nil
		}
	}
	return summary.Databases
}

// maxStoreSummarySize is the largest store summary that is parsed, in bytes.
const maxStoreSummarySize = 4 << 20
