package cases_test

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
)

// logMetadataFile matches the names of the stored log metadata, and of the nodes' copy of it.
var logMetadataFile = regexp.MustCompile(`(bifrost_config|sql-logs)\.json$`)

// If a log server is lost or disabled, and the log metadata is missing in whole or in part, no step
// gives up a disk. If a start is unsafe, no step then reconfigures a log or brings back an absent id.
func checkUnreadLogsGiveUpNoDisk(t *testing.T, r *checkedCapture) bool {
	isOutOfService := func(node *snapshots.Node) bool { return node.StorageState.IsOutOfService() }
	isStartUnsafe := r.Health.Has(health.StartUnsafe)
	isDamaged := isStartUnsafe || len(r.Snapshot.Nodes.Registered(isOutOfService)) > 0
	if !isDamaged || len(r.Capture.Stores) > 0 {
		return false
	}
	for name, damage := range map[string]func([]byte) []byte{
		"missing": func([]byte) []byte { return nil },
		"empty":   func([]byte) []byte { return []byte{} },
		"cut off": func(data []byte) []byte { return data[:len(data)/2] },
	} {
		files := withDamagedLogMetadata(t, r.path, damage)
		capture, err := load.ReadFS(name, files, slices.Sorted(maps.Keys(files))...)
		if capture == nil {
			t.Fatal(err)
		}
		result := invariant.Check(t, capture, rules.All(), analyze.Options{})
		for _, step := range slices.Concat(result.Steps, result.LaterSteps) {
			if invariant.GivesUpDisk(step) {
				t.Errorf("the log metadata is %s, and step %d is %s: want every disk kept", name, step.Number, step.Action)
			}
			seals := step.Action == actions.MoveLogWrites || step.Action == actions.StartRemovedNode
			if seals && isStartUnsafe {
				t.Errorf("the log metadata is %s, and step %d is %s: want no seal", name, step.Number, step.Action)
			}
		}
	}
	return true
}

// withDamagedLogMetadata returns the files of the capture at path. It omits those for which damage
// returns nil.
func withDamagedLogMetadata(t *testing.T, path string, damage func([]byte) []byte) fstest.MapFS {
	if strings.HasSuffix(path, ".tar.gz") {
		path = testcapture.Unpack(t, path)
	}
	dir, files := os.DirFS(path), fstest.MapFS{}
	err := fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(dir, name)
		if logMetadataFile.MatchString(name) {
			data = damage(data)
		}
		if data != nil {
			files[name] = &fstest.MapFile{Data: data}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
