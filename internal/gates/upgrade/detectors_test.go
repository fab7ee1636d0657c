package upgrade

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

func TestSettingEnabled_DetectsSettingOfRunningNode(t *testing.T) {
	for value, want := range map[string]int{"true": 1, "false": 0} {
		t.Run(value, func(t *testing.T) {
			files := singleNodeFiles("1.8.1")
			files["sql-config.json"] = `[{"plain_node_id":"N1","gen_node_id":"N1:1",` +
				`"key":"experimental-enable-vqueues","value":"` + value + `"}]`
			if got := settingEnabled("experimental-enable-vqueues")(snapshotOf(t, files)); len(got.observed) != want {
				t.Errorf("settingEnabled() = %+v, want %d observations", got, want)
			}
		})
	}
}

func TestAllPartitionsHave_NeedsEveryPartitionAndReplica(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*evidence.LiveState)
		want   bool
	}{
		"all replicas have it": {func(*evidence.LiveState) {}, true},
		"a replica lacks it":   {func(l *evidence.LiveState) { l.Processors[0].Features = nil }, false},
		"a partition is silent": {func(l *evidence.LiveState) {
			l.Processors = slices.DeleteFunc(l.Processors, func(p evidence.ProcessorStatus) bool { return p.Partition == 0 })
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, testpath.Captures("health/trials/A-1.txtar"))
			for i := range s.Live.Processors {
				s.Live.Processors[i].Features = []string{"f"}
			}
			s.Live.Processors[1].Features, s.Live.Processors[1].StorageFeatures = nil, []string{"f"}
			test.change(s.Live)
			if got := (&evaluator{Capture: s}).allPartitionsHave([]string{"f"}); got != test.want {
				t.Errorf("allPartitionsHave() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestNewestRuleBook_ComparesStoreWithReplicas(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/trials/A-1.txtar"))
	s.Documents = append([]*documents.Document{{Kind: documents.RuleBook, Version: 5, Source: s.Nodes.Document.Source}},
		slices.DeleteFunc(s.Documents, func(d *documents.Document) bool { return d.Kind == documents.RuleBook })...)
	for applied, want := range map[cluster.Version]cluster.Version{4: 5, 6: 6} {
		s.Live.Processors[0].RuleBookVersion = applied
		if got, _ := newestRuleBook(s); got != want {
			t.Errorf("with version %d on a replica, newestRuleBook() = %d, want %d", applied, got, want)
		}
	}
}
