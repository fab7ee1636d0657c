package laws_test

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
)

// capturesWithOneWitness are captures in which a single file keeps some gate from saying yes.
var capturesWithOneWitness = []string{
	"gates/peer-dead-at-end.tar.gz",                          // sql-nodes.json
	"replication/nodes-behind-the-store/capture.tar.gz",      // sql-nodes.json
	"absent-members/removed-member-in-newest-segment.tar.gz", // sql-logs.json
	"traffic/replay-during-drain.tar.gz",                     // ingress-reads.json
	"stuck-trims/listing-has-only-latest-json.tar.gz",        // the listing of the bucket
}

// clusterOutputPattern matches the files in which the capture script saves what the cluster returns.
var clusterOutputPattern = regexp.MustCompile(`(^|/)(metadata/([a-z_]+|pp_epoch_0)\.json|restatectl/[^/]+|snapshots/[^/]+\.txt)$`)

func TestGates_LostFileNeverGivesConsent(t *testing.T) {
	t.Parallel()
	tried := 0
	for _, set := range testcapture.RealSets(t) {
		if !slices.ContainsFunc(capturesWithOneWitness, func(name string) bool { return strings.HasPrefix(name, set.Name) }) {
			continue
		}
		for _, input := range set.Find(t) {
			if slices.Contains(capturesWithOneWitness, input.Name) {
				tried++
				t.Run(input.Name, func(t *testing.T) { compareWithEachLostFile(t, filesOf(t, input)) })
			}
		}
	}
	if tried != len(capturesWithOneWitness) {
		t.Errorf("found %d captures, want %d", tried, len(capturesWithOneWitness))
	}
}

func compareWithEachLostFile(t *testing.T, original fstest.MapFS) {
	capture, err := read("prod", original)
	if err != nil {
		t.Fatal(err)
	}
	before := check(capture)
	for name, file := range original {
		if !clusterOutputPattern.MatchString(name) {
			continue
		}
		for damage, remainder := range map[string]*fstest.MapFile{
			"absent": nil, "empty": {}, "truncated": {Data: bytes.TrimRight(file.Data[:len(file.Data)/2], "\n")},
		} {
			if remainder != nil && !sweep.IsFull() {
				continue
			}
			files := maps.Clone(original)
			if files[name] = remainder; remainder == nil {
				delete(files, name)
			}
			damaged, err := read("prod", files)
			if err != nil {
				t.Fatalf("%s is %s: %v", name, damage, err)
			}
			for _, consent := range newConsents(before, check(damaged)) {
				t.Errorf("if %s is %s, %s", name, damage, consent)
			}
		}
	}
}
