package removable_test

import (
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
)

// After every step that removable suggests, a majority of the metadata servers must still be able
// to vote, because a metadata quorum that depends on dead members may never come back.
func TestRemoval_StepsPreserveMetadataQuorum(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	var (
		member  = regexp.MustCompile(`"current_generation":\[(\d+),[^}]*\}?[^}]*"metadata_server_state":"member"`)
		standby = regexp.MustCompile(`(?m)^ (N\d+)\S* .* Standby `)
		change  = regexp.MustCompile(`metadata-server (remove|add)-node (N[\dN,]+)`)
	)
	samples, err := filepath.Glob(testpath.Captures("health/*/*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	asked := 0
	for _, sample := range samples {
		archive, err := txtar.ParseFile(sample)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		nodes, err := fs.ReadFile(files, "metadata/nodes_config.json")
		if err != nil {
			continue
		}
		s := testcapture.ReadArchive(t, sample, archive)
		status, _ := fs.ReadFile(files, "restatectl/status.txt") // not all have one
		votes := make(map[string]bool)                           // of the members
		for _, found := range member.FindAllStringSubmatch(string(nodes), -1) {
			votes["N"+found[1]] = true
		}
		for _, found := range standby.FindAllStringSubmatch(string(status), -1) {
			votes[found[1]] = false
		}
		for _, silent := range health.Assess(s).Unresponsive {
			votes[silent.String()] = false
		}
		for node := range votes {
			report, err := removable.NewRemovalReport("", s, rules.All(), []string{node})
			if err != nil {
				continue // the capture lacks a document
			}
			asked++
			steps := strings.Join(actions.FormatSteps(report.Nodes[0].Steps, ""), "\n")
			left := maps.Clone(votes)
			for _, found := range change.FindAllStringSubmatch(steps, -1) {
				for _, one := range strings.Split(found[2], ",") {
					if delete(left, one); found[1] == "add" {
						left[one] = true
					}
				}
				voting := 0
				for _, vote := range left {
					if vote {
						voting++
					}
				}
				if len(left) > 0 && voting <= len(left)/2 {
					t.Errorf("%s: to remove %s, the metadata store loses its majority: %s\n%v",
						filepath.Base(sample), node, found[0], left)
				}
			}
		}
	}
	if asked < 100 {
		t.Errorf("the test covered %d removals, want at least 100", asked)
	}
}
