package analyze_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots"
)

// readSampledCapture returns a healthy capture with progress samples, in which from is replaced by
// to in the files whose names contain part.
func readSampledCapture(t *testing.T, part, from, to string) *snapshots.Snapshot {
	t.Helper()
	archive, err := txtar.ParseFile("health/testdata/progress/healthy.txtar")
	if err != nil {
		t.Fatal(err)
	}
	changed := false
	for i, file := range archive.Files {
		if strings.Contains(file.Name, part) && bytes.Contains(file.Data, []byte(from)) {
			archive.Files[i].Data, changed = bytes.ReplaceAll(file.Data, []byte(from), []byte(to)), true
		}
	}
	if !changed {
		t.Fatalf("no file %s contains %s", part, from)
	}
	return testcapture.ReadArchive(t, "sampled", archive)
}

// A snapshot that only the later sample knows counts, but not beyond the captured end of the log.
func TestCheck_AdoptsSnapshotFromLaterSample(t *testing.T) {
	s := readSampledCapture(t, "sample-2", `"applied_log_lsn"`, `"archived_log_lsn":999999,"applied_log_lsn"`)
	for partition := range s.Partitions.All() {
		if latest := s.Live.LatestArchived(partition.ID); latest == nil || latest.ArchivedLSN != latest.LastAppliedLSN {
			t.Errorf("partition %d: the newest snapshot is that of %+v", partition.ID, latest)
		}
	}
}

func TestCheck_AcceptsCachedSecondLeaderOfSampledPartition(t *testing.T) {
	s := readSampledCapture(t, "sql-partition_state", `"effective_mode":"follower"`, `"effective_mode":"leader"`)
	isAboutLeaders := func(f lint.Finding) bool { return strings.Contains(f.Title, " leaders") }
	if result := analyze.Check(s, rules.All(), analyze.Options{}); slices.ContainsFunc(result.Findings, isAboutLeaders) {
		t.Errorf("with samples: %s", result.Verdict.Text)
	}
	s.Progress = nil
	if result := analyze.Check(s, rules.All(), analyze.Options{}); !slices.ContainsFunc(result.Findings, isAboutLeaders) {
		t.Errorf("without samples: %s", result.Verdict.Text)
	}
}
