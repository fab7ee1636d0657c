package whatif

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// N1 to N3 are the voters, and the newest view shows N2 as dead. If N1 fails too, the metadata store
// has a quorum only if N2 is back, so the survey must not count on N2.
func TestNewFailureSurvey_DeadNodeIsNoRedundancy(t *testing.T) {
	threeVoters := given.Metadata("standby", 4, 5)
	onlyN5HasIngress := given.LacksRole(cluster.RoleHTTPIngress, 1, 2, 3, 4)
	n2IsDead := given.Capture(func(c *evidence.Capture) {
		c.Live.Nodes = []evidence.NodeStatus{{ID: 2, State: evidence.Dead}}
	})
	capture := given.Cluster(t, threeVoters, onlyN5HasIngress, n2IsDead)

	survey, err := NewFailureSurvey("", capture, invariant.IdleRules(), nil)
	if err != nil {
		t.Fatal(err)
	}

	const metadataColumn = 2
	withoutN1 := surveyRow(survey.Before, &survey.Failures[0])
	if got := withoutN1[metadataColumn]; got != string(health.Unknown) {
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
		change, err := NewReplicationReport("", capture, invariant.IdleRules(), cluster.Replication{Node: 3}, nil)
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

// The cluster has five nodes, and two copies and two replicas of its only log and partition.
func TestNewReplicationReport_Decisions(t *testing.T) {
	type outcome struct {
		Answer                   health.Answer
		Obstacle                 health.Obstacle
		SetsLogs, SetsPartitions bool
	}
	singleCopy := given.OpenSegment(cluster.Replication{Node: 1}, 1, 2, 4)
	refused := func(obstacle health.Obstacle) outcome { return outcome{Answer: health.No, Obstacle: obstacle} }
	allowed := outcome{Answer: health.Yes, SetsLogs: true, SetsPartitions: true}
	for _, row := range []struct {
		name   string
		fact   given.Fact
		copies uint8
		down   []string
		want   outcome
	}{
		{"healthy", nil, 3, nil, allowed},
		{"a member is down, and the others can seal", given.Down(3), 3, nil, allowed},
		{"a seal needs all members", singleCopy, 3, nil, allowed},
		{"one of them is down", given.All(singleCopy, given.Down(4)), 3, nil, refused(health.FailedPrecondition)},
		{"one of them is down, and the replication falls", given.All(singleCopy, given.Down(4)), 1, nil,
			refused(health.FailedPrecondition)},
		{"one of them is assumed to be down", singleCopy, 3, []string{"N4"}, refused(health.FailedPrecondition)},
		{"no metadata quorum", given.Down(3, 4, 5), 1, nil, refused(health.FailedPrecondition)},
		{"a start is unsafe", given.All(given.Removed(3), given.Down(1)), 1, nil, refused(health.UnsafeStart)},
		{"a snapshot is ahead of its log", given.Snapshot(9000), 3, nil, refused(health.UnsafeStart)},
		{"the same, and the replication falls", given.Snapshot(9000), 1, nil, refused(health.UnsafeStart)},
		{"the log was trimmed, and no snapshot shows", given.TrimPoint(100), 3, nil,
			outcome{Answer: health.Yes, SetsLogs: true}},
		{"there is no repository", given.All(given.TrimPoint(100), given.NoRepository), 3, nil,
			refused(health.FailedPrecondition)},
		{"there is none, and the replication falls", given.All(given.TrimPoint(100), given.NoRepository), 1, nil, allowed},
	} {
		t.Run(row.name, func(t *testing.T) {
			r, err := NewReplicationReport("", given.Cluster(t, row.fact), invariant.IdleRules(), cluster.Replication{Node: row.copies}, row.down)
			if err != nil {
				t.Fatal(err)
			}
			var p page.Page
			addReplication(&p, r)
			text := string(page.RenderText(&p))
			got := outcome{r.Decide(), r.Obstacle,
				strings.Contains(text, "set --log-replication"), strings.Contains(text, "set --partition-replication")}
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("the answer mismatch (-want +got):\n%s\n%s", diff, text)
			}
		})
	}
}
