package whatif_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

var healthyCapture = testpath.Captures("exports/healthy-3node-1.7.12")

// The cluster has three nodes, and a replication of {node: 2} for both logs and partitions.
func TestReplication_GivesCommandOnlyForPossibleChange(t *testing.T) {
	const logs, partitions = "--log-replication '{node: 3}'", "--partition-replication '{node: 3}'"
	command := regexp.MustCompile(`restatectl config set (.*)`)
	for name, test := range map[string]struct {
		copies uint8
		change func(*whatif.ReplicationReport)
		want   []string
	}{
		"possible":         {3, nil, []string{logs, partitions}},
		"already in force": {2, nil, nil},
		"too few nodes":    {4, nil, nil},
		"default unknown":  {3, func(r *whatif.ReplicationReport) { r.Logs.CurrentReplication = "" }, []string{partitions}},
		"no worker":        {3, func(r *whatif.ReplicationReport) { r.Partitions = nil }, []string{logs}},
		"unreliable": {3, func(r *whatif.ReplicationReport) {
			r.Logs.Possible, r.Logs.MayBeRejected = false, true
		}, []string{partitions}},
	} {
		r := must(whatif.NewReplicationReport("1", must(load.Open(healthyCapture)), cluster.Replication{Node: test.copies}, nil))
		if test.change != nil {
			test.change(r)
		}
		var got []string
		for _, match := range command.FindAllStringSubmatch(page.Options{}.Render(whatif.PrintableReplication(r)), -1) {
			got = append(got, match[1])
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got the commands %q, want %q", name, got, test.want)
		}
	}
}

func TestReplication_HeadlineNamesEffectOfOneFailure(t *testing.T) {
	for _, nodes := range []whatif.ToleratedFailures{{}, {Writes: 1}, {Sealing: 1}, {Writes: 1, Sealing: 1}} {
		answer := whatif.PrintableReplication(&whatif.ReplicationReport{
			Logs: whatif.NodeSelection{Possible: true, Size: 3, TargetSize: 17, Tolerance: &whatif.ToleranceByScope{Nodes: nodes}},
		})
		got := answer.Summary()
		if strings.Contains(got, "writes") != (nodes.Writes == 0) || strings.Contains(got, "sealing") != (nodes.Sealing == 0) {
			t.Errorf("%+v: %s", nodes, got)
		}
		if text := (page.Options{}).Render(answer); !strings.Contains(text, "17") {
			t.Errorf("the target size is missing:\n%s", text)
		}
	}
}

func TestWhatIf_PermitsRestartOnlyForYes(t *testing.T) {
	for _, test := range []struct {
		decision           health.Decision
		paused             []cluster.PartitionID
		permits, prohibits bool
	}{
		{health.Decision{Answer: health.Yes}, nil, true, false},
		{health.Decision{Answer: health.Yes}, []cluster.PartitionID{77}, false, false},
		{health.Decision{Answer: health.No, Obstacle: health.DataAtRisk}, nil, false, true},
		{health.Decision{Answer: health.No, Obstacle: health.RestartForbidden}, nil, false, true},
		{health.Decision{Answer: health.No, Obstacle: health.StoreDefect}, nil, false, true},
		{health.Decision{Answer: health.Undecided, Obstacle: health.MissingEvidence}, nil, false, false},
	} {
		r := must(whatif.NewWhatIf("1", must(load.Open(testpath.Captures("health/network/cut-one-node-1-whole.txtar"))), invariant.IdleRules(), []string{"N1"}))
		r.Decision, r.PausedPartitions = test.decision, test.paused
		got := page.Options{}.Render(whatif.Printable(r))
		if strings.HasPrefix(got, "YES: you may stop N1") != test.permits || strings.HasPrefix(got, "NO: do not stop N1") != test.prohibits ||
			strings.Contains(got, "partition 77") != (test.paused != nil) {
			t.Errorf("%+v:\n%s", test, got)
		}
	}
}

func TestSurvey_ClaimsToleranceOnlyAsFarAsSimulated(t *testing.T) {
	for _, test := range []struct {
		tried      int
		service    health.Service
		incomplete bool
	}{
		{2, health.ServiceAvailable, false}, {2, health.ServiceAvailable, true},
		{0, health.ServiceAvailable, true}, {2, health.ServiceUnknown, false},
	} {
		v := must(whatif.NewFailureSurvey("1", must(load.Open(healthyCapture)), invariant.IdleRules(), nil))
		v.Failures, v.MaxSetSizeTried, v.Before.Service, v.Incomplete = nil, test.tried, test.service, test.incomplete
		got := page.Options{}.Render(whatif.PrintableSurvey(v))
		if strings.Contains(got, "would cause no outage") != (test.tried > 0 && test.service == health.ServiceAvailable) ||
			strings.Contains(got, "--without") != test.incomplete {
			t.Errorf("%+v:\n%s", test, got)
		}
	}
}

func TestWhatIf_RestartPermissionNamesUnobservedLinks(t *testing.T) {
	for _, hasOneAdmin := range []bool{false, true} {
		s := must(load.Open(testpath.Captures("health/network/cut-one-node-1-whole.txtar")))
		if hasOneAdmin {
			for _, node := range []*snapshots.Node{s.Nodes.Get(2), s.Nodes.Get(3)} {
				node.Roles = slices.DeleteFunc(slices.Clone(node.Roles), func(role cluster.Role) bool { return role == cluster.RoleAdmin })
			}
		}
		r := must(whatif.NewWhatIf("1", s, invariant.IdleRules(), []string{"N1"}))
		r.Decision = health.Decision{Answer: health.Yes}
		if got := (page.Options{}).Render(whatif.Printable(r)); strings.Contains(got, "This assumes that N2 and N3 can reach") != hasOneAdmin {
			t.Errorf("only N1 is an admin node: %t\n%s", hasOneAdmin, got)
		}
	}
}
