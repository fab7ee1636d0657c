package diagnosis_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
)

// readSampledCapture returns the named capture with progress samples, in which from is replaced by
// to in the files whose names contain part.
func readSampledCapture(t *testing.T, name, part, from, to string) *evidence.Capture {
	t.Helper()
	archive, err := txtar.ParseFile(testpath.Captures("health/progress/" + name + ".txtar"))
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

// Right after a trim, the cached statuses know no snapshot. The later sample proves that one
// exists. Without it, that is unknown, and never a trim gap.
func TestCheck_OutdatedStatusesAreNoTrimGap(t *testing.T) {
	for column, want := range map[string]durability.Safety{
		"archived_log_lsn": durability.Safe,
		"omitted":          durability.Undecided,
	} {
		t.Run(column, func(t *testing.T) {
			s := readSampledCapture(t, "just-trimmed", "sample-2", "archived_log_lsn", column)
			result := invariant.Check(t, s, rules.All(), analyze.Options{})
			if got := result.Health.Evidence().Durability.Partition(0).Safety(); got != want {
				t.Errorf("Safety() of partition 0 = %d, want %d", got, want)
			}
			for _, f := range result.Findings {
				if f.Severity > lint.Note {
					t.Errorf("Check() reports the %v %q, want only notes", f.Severity, f.Title)
				}
			}
		})
	}
}

// A snapshot that was created during the capture is beyond the end of the log that the tables show.
// That does not mean that the cluster was restored from a backup.
func TestCheck_SampledSnapshotIsNotAheadOfLog(t *testing.T) {
	s := readSampledCapture(t, "just-trimmed", "sample-2", `_log_lsn":19`, `_log_lsn":80`)
	p := invariant.Check(t, s, rules.All(), analyze.Options{}).Health.Evidence().Durability.Partition(1)
	if p.SnapshotLSN != 80 {
		t.Errorf("the snapshot is at LSN %d, want 80", p.SnapshotLSN)
	}
	if p.SnapshotAheadOfLog {
		t.Errorf("SnapshotAheadOfLog = true with the tail at LSN %d, want false", p.Tail)
	}
}

func TestCheck_AcceptsCachedSecondLeaderOfSampledPartition(t *testing.T) {
	s := readSampledCapture(t, "healthy", "sql-partition_state", `"effective_mode":"follower"`, `"effective_mode":"leader"`)
	isAboutLeaders := func(f lint.Finding) bool { return strings.Contains(f.Title, " leaders") }
	findings := invariant.Check(t, s, rules.All(), analyze.Options{}).Findings
	if slices.ContainsFunc(findings, isAboutLeaders) {
		t.Errorf("with samples, Check() reports %q, want nothing about leaders", titlesOf(findings))
	}
	s.Progress = nil
	findings = invariant.Check(t, s, rules.All(), analyze.Options{}).Findings
	if !slices.ContainsFunc(findings, isAboutLeaders) {
		t.Errorf("without samples, Check() reports %q, want a finding about leaders", titlesOf(findings))
	}
}
