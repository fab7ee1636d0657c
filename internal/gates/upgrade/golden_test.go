package upgrade

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// The golden file records the report for every real capture and every release that it can upgrade
// or roll back to. Run with -update to regenerate it.
func TestEvaluate_RealCaptures(t *testing.T) {
	var all []*evidence.Capture
	for _, pattern := range []string{testpath.Captures("health/captures/*.txtar"), testpath.Captures("upgrades/*.txtar")} {
		paths, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		if len(paths) == 0 {
			t.Fatalf("no capture matches %s", pattern)
		}
		for _, path := range paths {
			name := strings.TrimSuffix(filepath.Base(path), ".txtar")
			s := snapshotOf(t, capturedFiles(t, name))
			s.Name = text.Untrusted(name)
			all = append(all, s)
		}
	}
	found, err := load.Find(capturesDir + "...")
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range found {
		s, err := load.Read(capture)
		if err != nil {
			t.Fatal(err)
		}
		archived := strings.ReplaceAll(string(s.Name), "/", "-")
		if !slices.ContainsFunc(all, func(other *evidence.Capture) bool { return string(other.Name) == archived }) {
			all = append(all, s)
		}
	}
	var text strings.Builder
	places, known := make(map[string]string), compat.KnownReleases()
	for _, s := range all {
		fmt.Fprintf(&text, "== %s\n", s.Name)
		s.AssumeHealthy = true // so that the exports show their plans too
		diagnosis := health.Assess(s)
		for i, release := range known {
			for _, request := range []Request{{RollbackTo: release.LatestPatch}, {To: release.LatestPatch}} {
				request.UsedFeatures = []string{NoDelayedCalls}
				report, err := Evaluate("test", s, rules.All(), request)
				if err != nil {
					continue // the request is invalid for this cluster
				}
				runsNextMinor := i+1 < len(known) &&
					strings.HasPrefix(report.From.String(), fmt.Sprintf("1.%d.", known[i+1].LatestPatch.Minor))
				if report.To.IsZero() && !runsNextMinor {
					continue
				}
				for ; report != nil; report = report.Alternative {
					title := fmt.Sprintf("%s to %s", report.From, report.To)
					if report.To.IsZero() {
						title = fmt.Sprintf("%s back to %s", report.From, report.RollbackTo)
					}
					fmt.Fprintf(&text, "%s: %s", title, report.Verdict)
					if answer := summarizeReport(report, diagnosis, facts.KeepsProse(string(s.Name))); places[answer] != "" {
						fmt.Fprintf(&text, ", as %s\n", places[answer])
					} else {
						places[answer] = string(s.Name) + " from " + title
						text.WriteString("\n" + answer)
					}
				}
			}
		}
	}
	testoutput.AssertGolden(t, "captures.txt", []byte(text.String()))
}

// summarizeReport returns a compact text form of r. It abbreviates the remediation steps of the
// cluster status, which have their own golden files.
func summarizeReport(r *Report, now *health.Status, withProse bool) string {
	var text strings.Builder
	for mark, items := range [][]Finding{r.ofClass(Blocker), r.ofClass(Warning), r.ofClass(Unknown)} {
		for _, item := range items {
			isAboutReleases := item.Gate == "skips-release" || item.Gate == "too-far-back"
			if isAboutReleases || item.Class == Warning && slices.Contains([]string{healthID, onlyNodeID}, item.Gate) {
				item.Observed = item.Title // only these messages vary between captures
			}
			fmt.Fprintf(&text, "  %s %s", []string{"blocker", "warning", "unknown"}[mark], cmp.Or(item.Gate, item.Rule))
			if withProse {
				fmt.Fprintf(&text, ": %s", item.Observed)
			}
			text.WriteString("\n")
		}
	}
	if r.has(Undecided) {
		fmt.Fprintf(&text, "  undecided: %s\n", strings.Join(slices.Compact(findingIDs(r.ofClass(Undecided))), ", "))
	}
	if !withProse {
		return text.String() + strings.TrimRight("  steps: "+facts.OfSteps(r.Steps), " ") + "\n"
	}
	if r.RollbackOutlook != "" {
		fmt.Fprintf(&text, "  rollback: %s\n", r.RollbackOutlook)
	}
	steps, repairs := r.Steps, planner.Steps(now)
	if n := len(repairs); n > 0 && len(steps) >= n && slices.EqualFunc(steps[:n], repairs, actions.Step.Equal) {
		steps = slices.Concat([]actions.Step{{Do: message.New("All steps of the condition.")}}, steps[n:])
	}
	for i, step := range steps {
		fmt.Fprintf(&text, "%3d. %s\n", i+1, strings.Join(actions.FormatSteps([]actions.Step{step}, ""), "\n     "))
	}
	return text.String()
}
