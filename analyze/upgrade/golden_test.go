package upgrade

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// What every captured cluster has to do for each release that it can go to, or back to. -update writes it anew.
func TestWaysOfRealClusters(t *testing.T) {
	var all []*snapshots.Snapshot
	for _, pattern := range []string{"../health/testdata/captures/*.txtar", "testdata/*.txtar"} {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Fatal(pattern, err)
		}
		for _, path := range paths {
			name := strings.TrimSuffix(filepath.Base(path), ".txtar")
			s := snapshotOf(t, captured(t, name))
			s.Name = text.Untrusted(name)
			all = append(all, s)
		}
	}
	found, err := load.Find(capturesDir + "...")
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range found {
		s, err := capture.Read()
		if err != nil {
			t.Fatal(err)
		}
		archived := strings.ReplaceAll(string(s.Name), "/", "-")
		if !slices.ContainsFunc(all, func(other *snapshots.Snapshot) bool { return string(other.Name) == archived }) {
			all = append(all, s)
		}
	}
	var text strings.Builder
	places := make(map[string]string)
	for _, s := range all {
		fmt.Fprintf(&text, "== %s\n", s.Name)
		for i, release := range releases {
			for _, request := range []Request{{RollbackTo: release.newest}, {To: release.newest}} {
				report, err := Evaluate("test", s, rules.All(), request)
				if err != nil || report.To.IsZero() && (i+1 == len(releases) || !strings.HasPrefix(report.From.String(), fmt.Sprintf("1.%d.", releases[i+1].newest.Minor))) {
					continue
				}
				if encoded, err := json.Marshal(report); err != nil || bytes.Contains(encoded, []byte(`":null`)) {
					t.Errorf("%v, or a list is none: %s", err, encoded)
				}
				for ; report != nil; report = report.Instead {
					title := fmt.Sprintf("%s to %s", report.From, report.To)
					if report.To.IsZero() {
						title = fmt.Sprintf("%s back to %s", report.From, report.RollbackTo)
					}
					fmt.Fprintf(&text, "%s: %s", title, report.Verdict)
					if answer := words(report, remediation.Diagnose(s)); places[answer] != "" {
						fmt.Fprintf(&text, ", as %s\n", places[answer])
					} else {
						places[answer] = string(s.Name) + " from " + title
						text.WriteString("\n" + answer)
					}
				}
			}
		}
	}
	goldie.New(t, goldie.WithFixtureDir("testdata/golden"), goldie.WithNameSuffix(".txt"), goldie.WithDiffEngine(goldie.ClassicDiff)).Assert(t, "captures", []byte(text.String()))
}

// words are an answer without what the condition says: that has goldens of its own.
func words(r *Report, now *remediation.Diagnosis) string {
	var text strings.Builder
	for mark, items := range [][]Item{r.Blockers, r.Warnings} {
		for _, item := range items {
			if item.Row == "skips-release" || item.Row == "too-far-back" || mark == 1 && item.Row == "condition" {
				item.Observed = item.Message // the others are always the same
			}
			fmt.Fprintf(&text, "  %s %s: %s\n", []string{"blocker", "warning"}[mark], cmp.Or(item.Row, item.Check), item.Observed)
		}
	}
	if len(r.Undecided) > 0 {
		fmt.Fprintf(&text, "  undecided: %s\n", strings.Join(slices.Compact(rows(r.Undecided)), ", "))
	}
	if r.WayBack != "" {
		fmt.Fprintf(&text, "  way back: %s\n", r.WayBack)
	}
	steps := r.Steps
	if len(now.Steps) > 0 && len(steps) >= len(now.Steps) && slices.EqualFunc(steps[:len(now.Steps)], now.Steps, remediation.Step.Equal) {
		steps = slices.Concat([]remediation.Step{{Do: message.New("All steps of the condition.")}}, steps[len(now.Steps):])
	}
	for i, step := range steps {
		fmt.Fprintf(&text, "%3d. %s\n", i+1, strings.Join(remediation.FormatSteps([]remediation.Step{step}, ""), "\n     "))
	}
	return text.String()
}
