package whatif

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestNewScaleDownReport_NoNodeIsDropped(t *testing.T) {
	probe := lint.Finding{Actions: actions.List{actions.ProbeNodes.For(message.Nodes(1))}}
	for name, row := range map[string]struct {
		run  func(*lint.Pass)
		want health.Answer
	}{
		"healthy":        {func(*lint.Pass) {}, health.Yes},
		"a precaution":   {func(p *lint.Pass) { p.Report(probe) }, health.No},
		"a rule crashes": {func(*lint.Pass) { panic("bug") }, health.Undecided},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t)
			report, err := NewScaleDownReport("", capture, capture, []*lint.Rule{{ID: "test", Severity: lint.Warning, Run: row.run}})
			if err != nil {
				t.Fatal(err)
			}
			report.Manifest = &ManifestMatch{Started: []cluster.NodeID{1, 2, 3, 4, 5}}
			if got, reason := report.Decide(); got != row.want {
				t.Errorf("Decide() = %s, %q, want %s", got, reason, row.want)
			}
		})
	}
}

// N1 to N3 are the voters, N2 is dead in the newest view, and N5 has the only ingress.
func TestNewFailureSurvey_DeadNodeIsNoRedundancy(t *testing.T) {
	capture := given.Cluster(t, given.Metadata("standby", 4, 5), given.LacksRole(cluster.RoleHTTPIngress, 1, 2, 3, 4),
		given.Capture(func(c *evidence.Capture) { c.Live.Nodes = []evidence.NodeStatus{{ID: 2, State: evidence.Dead}} }))
	survey, err := NewFailureSurvey("", capture, invariant.IdleRules(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := surveyRow(survey.Before, &survey.Failures[0])[2]; got != string(health.Unknown) {
		t.Errorf("without N1, the metadata store is %q, want %q", got, health.Unknown)
	}
	if got := survey.Before.NodesWith(health.CriticalNodes); !slices.Contains(got, 1) {
		t.Errorf("the critical nodes are %v, want N1 among them", got)
	}
}

func TestNewReplicationReport_RefusesAtSizeLimit(t *testing.T) {
	for size, want := range map[int64]health.Obstacle{1 << 19: "", 2 << 20: health.StoreDefect} {
		capture := given.Cluster(t, given.Setting("networking.message-size-limit", "1.0 MiB"))
		capture.Logs.Document.CompactSize, capture.Logs.Document.Source.Size = size, size
		change, err := NewReplicationReport("", capture, cluster.Replication{Node: 3}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if change.Obstacle != want {
			t.Errorf("with %d bytes, Obstacle = %q, want %q", size, change.Obstacle, want)
		}
		if got := change.Decide(); (got == health.No) != (want != "") {
			t.Errorf("with %d bytes, Decide() = %v, want a refusal: %t", size, got, want != "")
		}
	}
}
