package whatif

import (
	"errors"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func drained(ids ...int) given.Fact {
	return given.All(given.Storage("read-only", ids...), given.Worker("draining", ids...),
		given.Metadata("standby", ids...))
}

// N5 is drained, so with live state every question has the answer yes.
func TestGates_LiveState_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want health.Answer
	}{
		"full capture":                {nil, health.Yes},
		"export":                      {given.OnlyMetadata, health.Undecided},
		"export, assumed healthy":     {given.All(given.OnlyMetadata, given.AssumedHealthy), health.Yes},
		"only the state of the nodes": {given.Without(given.ReplicasFile), health.Undecided},
		"only the state of replicas":  {given.Without(given.LivenessFile), health.Undecided},
		"nodes down, assumed healthy": {given.All(given.Down(1, 2), given.AssumedHealthy), health.No},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, drained(5), row.fact)
			stop, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if stop.Answer != row.want {
				t.Errorf("the answer on a stop is %s (%s), want %s", stop.Answer, stop.Obstacle, row.want)
			}
			change, err := NewReplicationReport("", capture, invariant.IdleRules(), cluster.Replication{Node: 2}, nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := change.Decide(); got != row.want {
				t.Errorf("the answer on the replication is %s (%s), want %s", got, change.Obstacle, row.want)
			}
			removal, err := removable.NewRemovalReport("", capture, invariant.IdleRules(), []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if got, reason := removal.Decide(); got != row.want {
				t.Errorf("the answer on a removal is %s (%s), want %s", got, reason, row.want)
			}
		})
	}
}

// A stop gives a log a new segment, and before Restate 1.8.1, the trim of a long log then panics.
func TestNewWhatIf_LongLog_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want health.Answer
	}{
		"the workers trim":        {nil, health.Undecided},
		"no worker trims":         {given.Setting(evidence.SettingDurabilityMode, "none"), health.Yes},
		"the release can trim it": {given.Release("1.8.1"), health.Yes},
	} {
		t.Run(name, func(t *testing.T) {
			stop, err := NewWhatIf("", given.Cluster(t, given.LongLog, row.fact), invariant.IdleRules(), []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if stop.Answer != row.want {
				t.Errorf("the answer is %s (%s), want %s", stop.Answer, stop.Obstacle, row.want)
			}
		})
	}
}

// reporting returns a rule with the given id that reports finding.
func reporting(id string, finding lint.Finding) *lint.Rule {
	finding.Title = "a fault"
	return &lint.Rule{ID: id, Severity: lint.Error, Run: func(pass *lint.Pass) { pass.Report(finding) }}
}

// A rule has one finding in an otherwise healthy cluster. The questions are about the drained N5.
func TestGates_UnassessedError_Decisions(t *testing.T) {
	type answers struct{ stop, role, replication, removal health.Answer }
	const yes, no, unknown = health.Yes, health.No, health.Undecided
	export := given.All(given.OnlyMetadata, given.AssumedHealthy)
	anError := reporting("any-rule", lint.Finding{})
	badFile := func(id cluster.NodeID) *lint.Rule {
		return reporting(lint.RuleSettingUnusable, lint.Finding{Unstartable: []cluster.NodeID{id}})
	}
	for _, row := range []struct {
		name  string
		fact  given.Fact
		rules []*lint.Rule
		want  answers
	}{
		{"an error in an export", export, []*lint.Rule{anError}, answers{unknown, unknown, unknown, yes}},
		{"an error beside the state of the nodes alone", given.All(given.Without(given.ReplicasFile), given.AssumedHealthy),
			[]*lint.Rule{anError}, answers{unknown, unknown, unknown, yes}},
		{"an error in a full capture", nil, []*lint.Rule{anError}, answers{yes, yes, yes, yes}},
		{"a warning", export, []*lint.Rule{reporting("any-rule", lint.Finding{Severity: lint.Warning})}, answers{yes, yes, yes, yes}},
		{"an error that a restart does not make worse", export,
			[]*lint.Rule{reporting("any-rule", lint.Finding{IsRestartSafe: true})}, answers{yes, yes, yes, yes}},
		{"a bad setting of another node", export, []*lint.Rule{badFile(4)}, answers{yes, yes, yes, yes}},
		{"a bad setting of the node", export, []*lint.Rule{badFile(5)}, answers{no, no, yes, yes}},
		{"a bad setting of the node, and another error", export, []*lint.Rule{badFile(5), anError}, answers{unknown, unknown, unknown, yes}},
		{"another node cannot start for a reason in the metadata", export,
			[]*lint.Rule{reporting("any-rule", lint.Finding{Unstartable: []cluster.NodeID{4}})}, answers{unknown, unknown, unknown, yes}},
		{"the replication is unsatisfiable", export,
			[]*lint.Rule{reporting(lint.RuleReplicationUnsatisfiable, lint.Finding{})}, answers{unknown, unknown, yes, yes}},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, drained(5), row.fact)
			stop, stopErr := NewWhatIf("", capture, row.rules, []string{"N5"})
			role, roleErr := removable.NewRoleReport("", capture, row.rules, []cluster.Role{cluster.RoleAdmin}, []string{"N5"})
			change, changeErr := NewReplicationReport("", capture, row.rules, cluster.Replication{Node: 2}, nil)
			removal, removalErr := removable.NewRemovalReport("", capture, row.rules, []string{"N5"})
			if err := errors.Join(stopErr, roleErr, changeErr, removalErr); err != nil {
				t.Fatal(err)
			}
			got := answers{stop: stop.Answer, replication: change.Decide()}
			got.role, _ = role.Decide()
			got.removal, _ = removal.Decide()
			if got != row.want {
				t.Errorf("the answers are %+v, want %+v", got, row.want)
			}
		})
	}
}
