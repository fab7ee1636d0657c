package whatif_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/internal/gates/whatif"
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
	command := regexp.MustCompile(`restatectl config set (.*) --address http://127.0.0.1:22010/`)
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
		t.Run(name, func(t *testing.T) {
			replication := cluster.Replication{Node: test.copies}
			capture := must(load.Open(healthyCapture))
			capture.AssumeHealthy = true
			r := must(whatif.NewReplicationReport("1", capture, invariant.IdleRules(), replication, nil))
			if test.change != nil {
				test.change(r)
			}
			var got []string
			text := page.Options{}.Render(whatif.PrintableReplication(r))
			for _, match := range command.FindAllStringSubmatch(text, -1) {
				got = append(got, match[1])
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the report sets %q, want %q", got, test.want)
			}
		})
	}
}

func TestReplication_HeadlineNamesEffectOfOneFailure(t *testing.T) {
	for _, nodes := range []whatif.ToleratedFailures{{}, {Writes: 1}, {Sealing: 1}, {Writes: 1, Sealing: 1}} {
		t.Run(fmt.Sprintf("%+v", nodes), func(t *testing.T) {
			answer := whatif.PrintableReplication(&whatif.ReplicationReport{Logs: whatif.NodeSelection{
				Possible: true, Size: 3, TargetSize: 17, Tolerance: &whatif.ToleranceByScope{Nodes: nodes},
			}})
			got := answer.Summary()
			if want := nodes.Writes == 0; strings.Contains(got, "writes") != want {
				t.Errorf("Summary() = %q, want it to mention writes: %t", got, want)
			}
			if want := nodes.Sealing == 0; strings.Contains(got, "sealing") != want {
				t.Errorf("Summary() = %q, want it to mention sealing: %t", got, want)
			}
			if text := (page.Options{}).Render(answer); !strings.Contains(text, "17") {
				t.Errorf("the report lacks the target size 17:\n%s", text)
			}
		})
	}
}

func TestWhatIf_PermitsRestartOnlyForYes(t *testing.T) {
	r := whatIf(t, must(load.Open(testpath.Captures("health/network/cut-one-node-1-whole.txtar"))), 1)
	for name, test := range map[string]struct {
		answer             health.Answer
		obstacle           health.Obstacle
		paused             []cluster.PartitionID
		permits, prohibits bool
	}{
		"yes":                {answer: health.Yes, permits: true},
		"a partition pauses": {answer: health.Yes, paused: []cluster.PartitionID{77}},
		"data at risk":       {answer: health.No, obstacle: health.DataAtRisk, prohibits: true},
		"restart forbidden":  {answer: health.No, obstacle: health.RestartForbidden, prohibits: true},
		"store defect":       {answer: health.No, obstacle: health.StoreDefect, prohibits: true},
		"missing evidence":   {answer: health.Undecided, obstacle: health.MissingEvidence},
	} {
		t.Run(name, func(t *testing.T) {
			r.Decision, r.PausedPartitions = health.Decision{Answer: test.answer, Obstacle: test.obstacle}, test.paused
			text := page.Options{}.Render(whatif.Printable(r))
			if got := strings.HasPrefix(text, "YES: you may stop N1"); got != test.permits {
				t.Errorf("the report permits the restart: %t, want %t:\n%s", got, test.permits, text)
			}
			if got := strings.HasPrefix(text, "NO: do not stop N1"); got != test.prohibits {
				t.Errorf("the report prohibits the restart: %t, want %t:\n%s", got, test.prohibits, text)
			}
			if got, want := strings.Contains(text, "partition 77"), test.paused != nil; got != want {
				t.Errorf("the report names partition 77: %t, want %t:\n%s", got, want, text)
			}
		})
	}
}

func TestSurvey_ClaimsToleranceOnlyAsFarAsSimulated(t *testing.T) {
	v := must(whatif.NewFailureSurvey("1", must(load.Open(healthyCapture)), invariant.IdleRules(), nil))
	v.Failures = nil
	for name, test := range map[string]struct {
		tried      int
		service    health.Service
		incomplete bool
		wantClaim  bool
	}{
		"complete":        {tried: 2, service: health.ServiceAvailable, wantClaim: true},
		"incomplete":      {tried: 2, service: health.ServiceAvailable, incomplete: true, wantClaim: true},
		"nothing tried":   {tried: 0, service: health.ServiceAvailable, incomplete: true},
		"service unknown": {tried: 2, service: health.ServiceUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			v.MaxSetSizeTried, v.Before.Service, v.Incomplete = test.tried, test.service, test.incomplete
			text := page.Options{}.Render(whatif.PrintableSurvey(v))
			if got := strings.Contains(text, "would cause no outage"); got != test.wantClaim {
				t.Errorf("the survey claims tolerance: %t, want %t:\n%s", got, test.wantClaim, text)
			}
			if got := strings.Contains(text, "--without"); got != test.incomplete {
				t.Errorf("the survey suggests --without: %t, want %t:\n%s", got, test.incomplete, text)
			}
		})
	}
}

func TestWhatIf_RestartPermissionNamesUnobservedLinks(t *testing.T) {
	for name, hasOneAdmin := range map[string]bool{"all nodes are admins": false, "only N1 is an admin": true} {
		t.Run(name, func(t *testing.T) {
			s := must(load.Open(testpath.Captures("health/network/cut-one-node-1-whole.txtar")))
			if hasOneAdmin {
				for _, node := range []*snapshots.Node{s.Nodes.Get(2), s.Nodes.Get(3)} {
					node.Roles = slices.DeleteFunc(slices.Clone(node.Roles),
						func(role cluster.Role) bool { return role == cluster.RoleAdmin })
				}
			}
			r := must(whatif.NewWhatIf("1", s, invariant.IdleRules(), []string{"N1"}))
			r.Decision = health.Decision{Answer: health.Yes}
			text := page.Options{}.Render(whatif.Printable(r))
			if got := strings.Contains(text, "This assumes that N2 and N3 can reach"); got != hasOneAdmin {
				t.Errorf("the report names the unobserved link: %t, want %t:\n%s", got, hasOneAdmin, text)
			}
		})
	}
}
