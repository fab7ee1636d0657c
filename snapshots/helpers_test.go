package snapshots_test

import (
	"maps"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

const smallNodes = `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`

// sourceGaps returns the text of each gap that refers to a source, as opposed to a document that is
// simply absent.
func sourceGaps(s *evidence.Capture) []string {
	var list []string
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			list = append(list, gap.String())
		}
	}
	return list
}

// readFiles reads the metadata in files, which are keyed by name.
func readFiles(files map[string]string) *snapshots.Snapshot {
	reader := evidence.NewReader("test")
	for _, name := range slices.Sorted(maps.Keys(files)) {
		reader.ReadFile(text.FromBytes(name, []byte(files[name])), "", true)
	}
	return reader.Capture().Snapshot
}
