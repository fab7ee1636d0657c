package reading

import (
	"fmt"

	"restate-lint/snapshots"
)

// Open reads the one snapshot that a path names: a file, a directory or an archive, as for Find.
func Open(path string) (*snapshots.Snapshot, error) {
	captures, err := Find(path)
	switch {
	case err != nil:
		return nil, err
	case len(captures) != 1:
		return nil, fmt.Errorf("%s: holds %d captures where one is wanted", path, len(captures))
	}
	s, err := captures[0].Read()
	if err != nil {
		return s, fmt.Errorf("%s: %w", path, err)
	}
	return s, nil
}
