package lookup

import (
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
)

// indexByCluster returns a function that selects the items that may be of a given cluster, in their
// order. It leaves out only those with another fingerprint, so the caller must still compare the
// identities. Its result must not be modified.
func indexByCluster[T any](items []T, identityOf func(T) statediff.Identity) func(statediff.Identity) []T {
	haveFingerprints := lists.All(items, func(item T) bool { return identityOf(item).Fingerprint != "" })
	byKey := make(map[statediff.FingerprintKey][]T)
	for _, item := range items {
		key := statediff.KeyOfFingerprint(identityOf(item).Fingerprint)
		byKey[key] = append(byKey[key], item)
	}
	return func(id statediff.Identity) []T {
		if !haveFingerprints || id.Fingerprint == "" {
			return items
		}
		return byKey[statediff.KeyOfFingerprint(id.Fingerprint)]
	}
}
