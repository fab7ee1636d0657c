package upgrade

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/rules"
	"restate-lint/snapshots/compat"
)

// Nodes that were rolled back from 1.8 to 1.7 without experimental-enable-vqueues must restart with
// it.
func TestRollback_RequiresVqueuesSetting(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["sql-partition_state.json"] = `[{"partition_id":0,"plain_node_id":"N1","gen_node_id":"N1:1","target_mode":"leader","effective_mode":"leader","replay_status":"active","enabled_features":["vqueues"],"enabled_storage_features":[]}]`
	for setting, want := range map[string]string{
		"auto-provision":              enableVqueues.Do.String() + "\n\nRestart N1 with Restate 1.7.12. For pods, see `restate-lint explain kubernetes/steps`.\n",
		"experimental-enable-vqueues": "",
	} {
		t.Run(setting, func(t *testing.T) {
			files["sql-config.json"] = fmt.Sprintf(
				`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":"true"}]`, setting)
			if text := stepsText(mustEvaluate(t, files, "", "1.7.12")); text != want {
				t.Errorf("the steps are %q, want %q", text, want)
			}
		})
	}
}

// The rollback outlook is about the running release or, after the upgrade, the latest patch of the
// previous minor release. A blocked upgrade has no outlook.
func TestUpgrade_RollbackOutlookRespectsPartitionFeatures(t *testing.T) {
	for _, c := range []struct{ running, feature, to, want string }{
		{"1.7.12", "journal_v2", "1.8", "possible to 1.7.12, or better to 1.7.14"},
		// a feature that 1.7.3 does not support
		{"1.7.12", "vqueues_skip_completed", "1.8", "possible to 1.7.12, or better to 1.7.14"},
		{"1.8.1", "preflight_signal_recording", "1.8.1",
			"not possible to 1.7.14. Restate 1.7.14 does not support the partition feature preflight"},
		{"1.6.0", "journal_v2", "1.6", "possible to 1.6.0"},
		{"1.6.2", "journal_v2", "1.6", "not possible to 1.5.3. Restate 1.5.3 does not support the partition feature journal_v2"},
		{"1.8.1", "byte_offsets", "1.8.1", ""},
		{"1.7.20", "journal_v2", "1.8", "unknown for 1.7.20"},
		{"1.8.1", "tomorrow", "1.8", ""},
	} {
		t.Run(c.feature+" from "+routeName(c.running, c.to, ""), func(t *testing.T) {
			files := singleNodeFiles(c.running)
			files["sql-partition_state.json"] = processorRow(`"enabled_features":["` + c.feature + `"]`)
			got := mustEvaluate(t, files, c.to, "").RollbackOutlook
			if c.want == "" && got != "" {
				t.Errorf("RollbackOutlook = %q, want none", got)
			}
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("RollbackOutlook = %q, want it to begin with %q", got, c.want)
			}
		})
	}
}

// Restate ignores setting names with underscores and the [common] table, although its release notes
// show both.
func TestRollback_IgnoredSettingDoesNotBlock(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["restate.toml"] = "cluster-name = \"c\"\nexperimental_enable_vqueues = true\n" +
		"[common]\nexperimental-enable-vqueues = true\n"
	assertVerdict(t, mustEvaluate(t, files, "", "1.6"), VerdictGo)
}

// A setting that is absent from one restate.toml may be set in that of another node.
func TestRollback_SettingsUndecidedUntilEveryNodeHasConfig(t *testing.T) {
	healthy := capturedFiles(t, "healthy-3node-1.7.12")
	for _, c := range []struct {
		name          string
		nodeNames     []string // one for each restate.toml
		wantUndecided bool
	}{
		{"no file", nil, true},
		{"two of three nodes", []string{"n1", "n2"}, true},
		{"all nodes", []string{"n1", "n2", "n3"}, false},
		{"a shared file", []string{""}, false},
		{"a shared file and two nodes", []string{"", "n2", "n3"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := maps.Clone(healthy)
			for i, name := range c.nodeNames {
				path := fmt.Sprintf("config/%d/restate.toml", i)
				files[path] = fmt.Sprintf("cluster-name = \"c\"\nnode-name = %q\n", name)
			}
			got := findingIDs(mustEvaluate(t, files, "", "1.6").ofClass(Undecided))
			if slices.Contains(got, "options") != c.wantUndecided {
				t.Errorf("the undecided checks are %q, want options among them: %t", got, c.wantUndecided)
			}
		})
	}
}

// Missing evidence prevents a "go" only with RequireComplete. Features that the operator declares
// count as evidence.
func TestRollback_MissingEvidenceIsUndecided(t *testing.T) {
	s := snapshotOf(t, singleNodeFiles("1.7.12"))
	back := compat.Release(6, 2)
	for _, c := range []struct {
		name          string
		request       Request
		want          Readiness
		wantUndecided bool
	}{
		{"by default", Request{RollbackTo: back}, VerdictGo, true},
		{"complete evidence required", Request{RollbackTo: back, RequireComplete: true}, VerdictUnknown, true},
		{"declared to use vqueues", Request{RollbackTo: back, UsedFeatures: []string{"vqueues"}}, VerdictNoGo, true},
		{"declared to use nothing", Request{RollbackTo: back, UsedFeatures: []string{NoFeature}}, VerdictGo, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			report, err := Evaluate("test", s, rules.All(), c.request)
			if err != nil {
				t.Fatal(err)
			}
			assertVerdict(t, report, c.want)
			if got := findingIDs(report.ofClass(Undecided)); slices.Contains(got, "options") != c.wantUndecided {
				t.Errorf("the undecided checks are %q, want options among them: %t", got, c.wantUndecided)
			}
		})
	}
}

// The operator can declare what the capture does not show. A declaration applies only to the hazard
// that it names.
func TestRollback_DeclarationTriggersItsHazard(t *testing.T) {
	s := snapshotOf(t, singleNodeFiles("1.7.12"))
	for declared, want := range map[string][]string{
		"multi-db-layout": {"multi-db-layout"}, "kafka-clusters": nil, NoFeature: nil,
	} {
		t.Run(declared, func(t *testing.T) {
			request := Request{RollbackTo: compat.Release(6, 2), UsedFeatures: []string{declared}}
			report, err := Evaluate("test", s, nil, request)
			if err != nil {
				t.Fatal(err)
			}
			if got := findingIDs(report.ofClass(Blocker)); !slices.Equal(got, want) {
				t.Errorf("the blockers are %q, want %q", got, want)
			}
			wantWarning := declared == "kafka-clusters"
			if got := findingIDs(report.ofClass(Warning)); slices.Contains(got, "kafka-clusters") != wantWarning {
				t.Errorf("the warnings are %q, want kafka-clusters among them: %t", got, wantWarning)
			}
		})
	}
}
