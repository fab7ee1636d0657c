package lookup

import (
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
)

// indexByCluster returns a function that selects the files that may be of a given cluster, in their
// order. It leaves out only those with another fingerprint, so the caller must still compare the
// identities. Its result must not be modified.
func indexByCluster(files []*storedFile) func(statediff.Identity) []*storedFile {
	haveFingerprints := lists.All(files, func(file *storedFile) bool { return file.identity.Fingerprint != "" })
	byKey := make(map[statediff.FingerprintKey][]*storedFile)
	for _, file := range files {
		key := statediff.KeyOfFingerprint(file.identity.Fingerprint)
		byKey[key] = append(byKey[key], file)
	}
	return func(id statediff.Identity) []*storedFile {
		if !haveFingerprints || id.Fingerprint == "" {
			return files
		}
		return byKey[statediff.KeyOfFingerprint(id.Fingerprint)]
	}
}
