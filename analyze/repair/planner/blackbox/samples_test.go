package blackbox_test

import (
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
)

// A sample is a capture of a real cluster from the test data of package health.
type sample struct{ name, path string }

// findSamples returns the samples in the given subdirectories of the captures on health.
func findSamples(t *testing.T, dirs ...string) (samples []sample) {
	t.Helper()
	for _, dir := range dirs {
		paths, err := filepath.Glob(testpath.Captures("health/" + dir + "/*.txtar"))
		if err != nil {
			t.Fatal(err)
		}
		if len(paths) == 0 {
			t.Fatalf("health/%s has no samples", dir)
		}
		for _, path := range paths {
			samples = append(samples, sample{strings.TrimSuffix(filepath.Base(path), ".txtar"), path})
		}
	}
	return samples
}

func (s sample) read(t *testing.T) *evidence.Capture {
	t.Helper()
	return testcapture.ReadFile(t, s.path)
}
