package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/text"
)

// A versionRange is the first and the last version of a document in the history of the stores.
type versionRange struct{ first, last cluster.Version }

// addStoreHistory adds the changes between the old values that copies of a metadata store retain.
// Rules do not run on those values, because a store retains each document for a different time.
func (h *historian) addStoreHistory(samples []*Sample) {
	var parts [][]stores.Value
	for _, sample := range samples {
		parts = append(parts, sample.storeValues...)
	}
	values := slices.Concat(parts...)
	// All members of a metadata cluster use the same revision numbers. Object stores have none.
	slices.SortStableFunc(values, func(a, b stores.Value) int { return cmp.Compare(a.Revision, b.Revision) })
	latest := make(map[string]*observation)
	for _, value := range values {
		snapshot := decodeStoreValue(value)
		if snapshot == nil {
			continue
		}
		version := snapshot.Documents[0].Version
		known := h.storedVersions[value.Key]
		if version <= known.last {
			continue
		}
		now := newObservation(&analyze.Result{Snapshot: snapshot}, Window{})
		h.rememberNames(snapshot)
		if before := latest[value.Key]; before != nil {
			h.addEvents(h.changesOf(newStep(before, now))...)
		}
		latest[value.Key] = now
		h.storedVersions[value.Key] = versionRange{cmp.Or(known.first, version), version}
	}
}

// isInStoreHistory reports whether addStoreHistory has added the change of a step between
// two captures.
func (h *historian) isInStoreHistory(diff *step, change *statediff.Event) bool {
	key := documentOf(change)
	stored, isStored := h.storedVersions[key]
	before := diff.before.versionOf(key)
	after := diff.after.versionOf(key)
	return isStored && stored.first <= before && before < after && after <= stored.last
}

// decodeStoreValue returns a snapshot whose only document is a value of a metadata store, or nil if
// the value is undecodable or of a kind whose changes are not reported.
func decodeStoreValue(value stores.Value) *snapshots.Snapshot {
	if value.Payload == nil || documents.KindOf(value.Key) == documents.SchemaRegistry {
		return nil
	}
	printed, err := valuejson.Render(value.Key, value.Payload)
	if err != nil {
		return nil
	}
	reader := evidence.NewReader(value.Key)
	reader.ReadStoreValue(text.FromBytes(value.Key, printed.Text), value.Key, 0)
	snapshot := reader.Capture().Snapshot
	if len(snapshot.Documents) != 1 || !snapshot.Documents[0].Complete {
		return nil
	}
	return snapshot
}
