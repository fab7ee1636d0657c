package commands_test

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestTimeline_SaysThatOneUndatedCaptureCanHideARestore(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]int{"prod-20261231T101504Z": 0, "copy": 1, "prod-31.12.2026": 1} {
		root := t.TempDir()
		addHealthyExport(t, filepath.Join(root, "prod-20261230T101504Z"))
		addHealthyExport(t, filepath.Join(root, name))
		_, stdout, _ := runCLI(t, nil, "timeline", root+"/...")
		if got := strings.Count(strings.Join(strings.Fields(stdout), " "), "can hide a restore"); got != want {
			t.Errorf("with %s, the caveat appears %d times, want %d:\n%s", name, got, want, stdout)
		}
	}
}
