//go:build bench

package diagnosis_test

import (
	"fmt"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
)

// A report can have any number of problems, so Problems must scale linearly: 20 times as many
// must take about 20 times as long, not 400 times.
func BenchmarkManyProblems(b *testing.B) {
	each := func(problems int) float64 {
		var result diagnosis.Result
		for i := range problems {
			cause := fmt.Sprint("setting-ignored@", i)
			result.Findings = append(result.Findings,
				lint.Finding{
					Rule:        "setting-ignored",
					Fingerprint: cause,
					Subject:     lint.Subject{Document: "restate.toml"},
					Actions:     actions.List{actions.EditConfiguration.Described("Take {} out.", i)},
				},
				lint.Finding{Rule: "node-dead", Fingerprint: fmt.Sprint("node-dead@", i), CausedBy: []string{cause}})
		}
		fastest := time.Hour
		for range 5 {
			start := time.Now()
			if found := len(analyze.GroupProblems(result.Findings)); found != problems {
				b.Fatalf("GroupProblems() returns %d problems, want %d", found, problems)
			}
			fastest = min(fastest, time.Since(start))
		}
		return float64(fastest) / float64(problems)
	}
	for b.Loop() {
		ratio := each(10_000) / each(500)
		b.ReportMetric(ratio, "x-few")
		if ratio > 4 {
			b.Errorf("each of many problems takes %.1f times as long as one of a few, want at most 4", ratio)
		}
	}
}
