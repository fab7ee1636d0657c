package upgrade

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/load"
)

// An upgrade is blocked if the cluster cannot tolerate a restart, or if a restarted server could
// not read the metadata. Each cause is reported once.
func TestUpgrade_BlockedByCapturedFaults(t *testing.T) {
	for capture, want := range map[string][]string{
		"patched-faults-1.7.12/02-partition_table-overlap":       {"key-ranges-broken"},
		"../damaged/bad-index":                                   {"metadata-corrupt"},
		"patched-faults-1.7.12/14-nodes_config-name_lookup":      {"node-name-conflict"},
		"impossible-replication-1.7.12/1-after-config-set":       {"health"},
		"removed-node-1.7.12/4-tombstone":                        {"nodeset-removed-node"},
		"storage-dataloss-1.7.12/3-data-loss-state":              {"health", "log-server-data-loss"},
		"placement-policies-1.7.12/1-policies":                   {"leadership-frozen"},
		"healthy-3node-1.7.12":                                   nil,
		"upgrade-single-local-1.5.3-to-1.7.12/4-mixed-providers": nil,
	} {
		t.Run(capture, func(t *testing.T) {
			s, err := load.Open(capturesDir + capture)
			if err != nil {
				t.Fatal(err)
			}
			report, err := Evaluate("test", s, rules.All(), Request{To: compat.Release(8, 1)})
			if err != nil {
				t.Fatal(err)
			}
			if got := findingIDs(report.ofClass(Blocker)); !slices.Equal(got, want) {
				t.Errorf("the blockers are %q, want %q", got, want)
			}
			for _, violation := range invariant.CheckSteps(report.checked.Health, report.Steps) {
				t.Errorf("the steps violate an invariant: %s", violation)
			}
			for i, step := range report.Steps {
				if step.Do.String() == "" {
					t.Errorf("step %d has no instruction: %+v", i+1, step)
				}
				if slices.ContainsFunc(report.Steps[:i], step.Equal) {
					t.Errorf("step %d repeats an earlier step: %s", i+1, step.Do)
				}
			}
			if len(report.Steps) == 0 {
				t.Error("the report has no steps, want at least one")
			}
		})
	}
}

// A healthy cluster without redundancy can be upgraded, with a warning about what is unavailable
// during each restart.
func TestEvaluate_WarnsOfRestartsWithoutRedundancy(t *testing.T) {
	for capture, want := range map[string]string{
		"faults-1.8.1-3-n2-removed": "Restarting N1 or N3 causes a partial outage. " +
			"The cluster lacks redundancy: the metadata store has only 2 voters: " +
			"unavailable without N1: the metadata store; unavailable without N3: the metadata store and partition 2",
		"single-node-default-1.5.3-idle": "N1 is the only node. The cluster is unavailable while it restarts.: ",
		"healthy-3node-1.8.1-1-idle":     "",
	} {
		t.Run(capture, func(t *testing.T) {
			to, back := "", "1.7"
			if strings.Contains(capture, "1.5.3") {
				to, back = "1.6", ""
			}
			report, got := mustEvaluate(t, withoutServices(capturedFiles(t, capture)), to, back), ""
			for _, warning := range report.ofClass(Warning) {
				if strings.Contains(strings.ToLower(warning.Title), "restart") {
					got += warning.Title + ": " + warning.Observed
				}
			}
			assertVerdict(t, report, VerdictGo)
			if got != want {
				t.Errorf("the warnings about restarts are %q, want %q", got, want)
			}
			// The loop waits for redundancy, so only a cluster that has it may get one.
			if hasLoop, wantLoop := len(report.RestartLoop) > 0, want == ""; hasLoop != wantLoop {
				t.Errorf("RestartLoop = %q, want a loop: %t", report.RestartLoop, wantLoop)
			}
		})
	}
}

func TestUpgrade_MergesSimilarProblemsIntoOneBlocker(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	delete(files, "bifrost_config.json") // it has a log for only one of the partitions
	files["partition_table.json"] = `{"version":1,"num_partitions":3,"replication":{"limit":"{node: 1}"},"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":9}}],
[1,{"log_id":1,"key_range":{"start":8,"end":20}}],[2,{"log_id":2,"key_range":{"start":19,"end":18446744073709551615}}]]}`
	blockers := mustEvaluate(t, files, "1.8", "").ofClass(Blocker)
	if len(blockers) != 1 {
		t.Fatalf("the blockers are %q, want exactly one", findingIDs(blockers))
	}
	if got, want := blockers[0].Title, "(restate-lint check lists 1 more)"; !strings.HasSuffix(got, want) {
		t.Errorf("Title = %q, want it to end with %q", got, want)
	}
}

func TestEvaluate_ListsOnlyCrashedRules(t *testing.T) {
	checks := []*lint.Rule{
		{ID: "crashes", Severity: lint.Error, Run: func(*lint.Pass) { panic("out of range") }},
		{ID: "passes", Severity: lint.Error, Run: func(*lint.Pass) {}},
	}
	report, err := Evaluate("test", snapshotOf(t, singleNodeFiles("1.7.12")), checks, Request{To: compat.Release(8, 1)})
	if err != nil {
		t.Fatal(err)
	}
	if len(report.CrashedRules) != 1 {
		t.Fatalf("CrashedRules = %q, want exactly one", report.CrashedRules)
	}
	got := report.CrashedRules[0]
	if want := "crashes: "; !strings.HasPrefix(got, want) {
		t.Errorf("the crash is %q, want it to begin with %q", got, want)
	}
	if want := "out of range"; !strings.Contains(got, want) {
		t.Errorf("the crash is %q, want %q in it", got, want)
	}
}

// An error that follows from a harmless cause makes a restart unsafe. A warning does not, unless it
// is about a replica that does not start.
func TestIsWeakness_ConsidersEffects(t *testing.T) {
	onNode := lint.Subject{Node: new(cluster.NodeID)}
	for name, c := range map[string]struct {
		effect lint.Finding
		want   bool
	}{
		"unsafe error":   {lint.Finding{Severity: lint.Error}, false},
		"safe error":     {lint.Finding{Severity: lint.Error, IsRestartSafe: true}, true},
		"unsafe warning": {lint.Finding{Severity: lint.Warning, Subject: onNode}, true},
		"stuck replica":  {lint.Finding{Severity: lint.Warning, IsRestartSafe: true, Rule: "replica-not-ready", Subject: onNode}, false},
		"no node named":  {lint.Finding{Severity: lint.Warning, Rule: "replica-not-ready"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			p := &analyze.Problem{
				Causes:  []*lint.Finding{{IsRestartSafe: true}},
				Effects: []analyze.Group{{Findings: []*lint.Finding{&c.effect}}},
			}
			if got := isWeakness(p); got != c.want {
				t.Errorf("isWeakness() = %t, want %t", got, c.want)
			}
		})
	}
}
