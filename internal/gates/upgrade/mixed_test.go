package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
)

// clusterFiles returns a nodes configuration with one node for each description, which is a release
// followed by roles.
func clusterFiles(descriptions ...string) map[string]string {
	var nodes []string
	for i, description := range descriptions {
		words := strings.Fields(description)
		nodes = append(nodes, fmt.Sprintf(
			`[%d,{"Node":{"name":"node-%[1]d","current_generation":[%[1]d,1],"binary_version":%q,"roles":["%s"],
			"log_server_config":{"storage_state":"provisioning"},"worker_config":{"worker_state":"provisioning"},
			"metadata_server_config":{"metadata_server_state":"provisioning"}}}]`,
			i+1, words[0], strings.Join(words[1:], `","`)))
	}
	return map[string]string{"nodes_config.json": `{"version":1,"cluster_name":"c","nodes":[` + strings.Join(nodes, ",") + `]}`}
}

func TestEvaluate_OrdersRolesAndWarnsOfMixedReleases(t *testing.T) {
	dedicated := func(ingress, admin, worker string) []string {
		return []string{ingress + " http-ingress", admin + " admin", worker + " worker", worker + " worker"}
	}
	for name, c := range map[string]struct {
		nodes           []string
		to, back        string
		order, warnings string
	}{
		"ingress last":  {dedicated("1.7.12", "1.7.12", "1.7.12"), "1.8.1", "", "[N2 N3 N4 N1]", "[issue-5416 issue-5425 scopes-too-early]"},
		"fixed patch":   {dedicated("1.7.13", "1.7.13", "1.7.13"), "1.8.1", "", "[N2 N3 N4 N1]", "[issue-5425 scopes-too-early]"},
		"workers done":  {dedicated("1.7.12", "1.7.12", "1.8.1"), "1.8.1", "", "[N1 N2]", "[]"},
		"admin last":    {dedicated("1.6.2", "1.6.2", "1.6.2"), "1.7.12", "", "[N1 N3 N4 N2]", "[issue-4566 sql-filters rules-too-early]"},
		"admin first":   {dedicated("1.7.12", "1.7.12", "1.7.12"), "", "1.6.2", "[N2 N1 N3 N4]", "[issue-4566 sql-filters rules-too-early]"},
		"ingress first": {[]string{"1.8.1 worker", "1.8.1 http-ingress"}, "", "1.7.12", "[N2 N1]", "[scopes-too-early]"},
		"patch":         {dedicated("1.7.10", "1.7.10", "1.7.10"), "1.7.12", "", "[N1 N2 N3 N4]", "[]"},
		"single node":   {[]string{"1.7.12 worker admin http-ingress"}, "1.8.1", "", "[N1]", "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			report, err := Evaluate("test", snapshotOf(t, clusterFiles(c.nodes...)), nil,
				Request{To: mustParseTarget(t, c.to), RollbackTo: mustParseTarget(t, c.back)})
			if err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(idsOf(report.Remaining)); got != c.order {
				t.Errorf("the nodes restart in the order %s, want %s", got, c.order)
			}
			if got := len(report.Done) + len(report.Remaining); got != len(c.nodes) {
				t.Errorf("%d nodes are done or remaining, want all %d", got, len(c.nodes))
			}
			faults := slices.DeleteFunc(report.ofClass(Warning), func(f Finding) bool {
				return f.Rule != lint.RuleReleaseWithKnownFault
			})
			if got := fmt.Sprint(findingIDs(faults)); got != c.warnings {
				t.Errorf("the warnings of known faults are %s, want %s", got, c.warnings)
			}
		})
	}
}

func TestRollback_RuleBookNeedsTrim(t *testing.T) {
	const secondWorker = `[2,{"Node":{"name":"n2","current_generation":[2,1],"binary_version":"1.7.12","roles":["worker"],"worker_config":{"worker_state":"provisioning"}}}]`
	for name, c := range map[string]struct {
		version, trimPoint int
		uses               []string
		want               Readiness
	}{
		"one worker":             {1, 0, nil, VerdictGo},
		"no rule":                {0, 0, nil, VerdictGo},
		"declared":               {0, 0, []string{"concurrency-rules"}, VerdictNoGo},
		"never trimmed":          {1, 0, []string{NoFeature}, VerdictNoGo},
		"refuted declaration":    {1, 0, []string{rulesTrimmed}, VerdictNoGo},
		"partly trimmed":         {1, 99, []string{NoFeature}, VerdictUnknown},
		"declared as trimmed":    {1, 99, []string{rulesTrimmed}, VerdictGo},
		"trimmed up to the rule": {1, 100, nil, VerdictGo},
	} {
		t.Run(name, func(t *testing.T) {
			files := singleNodeFiles("1.7.12")
			if name != "one worker" {
				files["nodes_config.json"] = strings.Replace(files["nodes_config.json"],
					`"nodes": [`, `"nodes": [`+secondWorker+",", 1)
			}
			files["partition_table.json"] = `{"version":1,"num_partitions":1,"replication":{"limit":"{node: 1}"},
"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":18446744073709551615}}]]}`
			files["bifrost_config.json"] = `{"version":1,"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated",
"params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}]]}]]}`
			files["sql-loglet_workers.json"] = fmt.Sprintf(
				`[{"plain_node_id":"N1","gen_node_id":"N1:1","log_id":0,"loglet_id":"0_0",
"local_tail":101,"known_global_tail":101,"trim_point":%d,"sealed":false}]`, c.trimPoint)
			files["sql-partition_state.json"] = processorRow(fmt.Sprintf(
				`"applied_log_lsn":100,"durable_log_lsn":100,"archived_log_lsn":100,
"applied_rule_book_version":%d,"enabled_features":[],"enabled_storage_features":[]`, c.version))
			request := Request{RollbackTo: compat.Release(6, 2), UsedFeatures: c.uses}
			report, err := Evaluate("test", snapshotOf(t, files), nil, request)
			if err != nil {
				t.Fatal(err)
			}
			assertVerdict(t, report, c.want)
			reasons := findingIDs(report.ofClass(Blocker, Unknown))
			if want := c.want != VerdictGo; slices.Contains(reasons, "concurrency-rules") != want {
				t.Errorf("the reasons are %q, want concurrency-rules among them: %t", reasons, want)
			}
		})
	}
}

// Logs on one disk survive a restart. Logs in memory do not.
func TestUpgrade_BlocksOnlyWeaknessesThatRestartsWorsen(t *testing.T) {
	for kind, want := range map[string]Readiness{"local": VerdictGo, "in-memory": VerdictNoGo} {
		t.Run(kind, func(t *testing.T) {
			files := clusterFiles("1.7.10 worker admin http-ingress", "1.7.10 worker")
			files["bifrost_config.json"] = fmt.Sprintf(
				`{"version":1,"logs":[[0,{"chain":[[1,{"index":0,"kind":%q,"params":"0"}]]}]]}`, kind)
			singleCopy := slices.DeleteFunc(rules.All(), func(r *lint.Rule) bool { return r.ID != "log-single-copy" })
			report, err := Evaluate("test", snapshotOf(t, files), singleCopy, Request{To: compat.Release(7, 12)})
			if err != nil {
				t.Fatal(err)
			}
			assertVerdict(t, report, want)
			if got := findingIDs(report.ofClass(Blocker, Warning)); !slices.Contains(got, "log-single-copy") {
				t.Errorf("the blockers and warnings are %q, want log-single-copy among them", got)
			}
		})
	}
}

// A node on 1.7 warns of partial results for a peer on 1.6, which lacks the table. The same warning
// about a peer on 1.7 is a failure.
func TestEvaluate_OlderNodeLacksTablesWithoutFailing(t *testing.T) {
	for release, want := range map[string]bool{"1.6.2": false, "1.7.10": true} {
		t.Run("N2 on "+release, func(t *testing.T) {
			files := clusterFiles("1.7.12 worker admin", release+" worker")
			files["bifrost_config.json"] = oneLog
			files["sql-config.json"] = `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":"true"}]`
			files["capture.json"] = `{"captured_at":"2026-12-26T07:55:11Z","asked":[` +
				`{"command":"restatectl sql --json SELECT * FROM config",
"seconds":1,"exit":0,"error":"WARNING (partial results): N2: Internal error: Unable to open a remote scanner."}]}`
			s := snapshotOf(t, files)
			report, err := Evaluate("test", s, nil, Request{To: compat.Release(7, 12)})
			if err != nil {
				t.Fatal(err)
			}
			hasGap := slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool { return g.Kind == documents.LiveConfig })
			if hasGap != want {
				t.Errorf("Gaps = %v, want one for the table config: %t", s.Gaps, want)
			}
			if got := s.LacksRows(documents.LiveConfig, 2); got != want {
				t.Errorf("LacksRows(config, N2) = %t, want %t", got, want)
			}
			if got := findingIDs(report.ofClass(Unknown)); slices.Contains(got, "failed-evidence") != want {
				t.Errorf("the unknowns are %q, want failed-evidence among them: %t", got, want)
			}
		})
	}
}
