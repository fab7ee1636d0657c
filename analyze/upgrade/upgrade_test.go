package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sebdah/goldie/v2"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/upgrade/compat"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func snapshotOf(t testing.TB, files map[string]string) *evidence.Capture {
	t.Helper()
	fsys, names := fstest.MapFS{}, []string(nil)
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
		names = append(names, name)
	}
	slices.Sort(names)
	snapshot, err := load.ReadFS("case", fsys, names...)
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

// capturedFiles returns the files of the named txtar capture of a real cluster.
func capturedFiles(t testing.TB, name string) map[string]string {
	t.Helper()
	archive, err := txtar.ParseFile(testpath.Captures("health/captures/" + name + ".txtar"))
	if err != nil {
		archive, err = txtar.ParseFile(testpath.Captures("upgrades/" + name + ".txtar"))
	}
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string]string)
	for _, file := range archive.Files {
		files[file.Name] = string(file.Data)
	}
	return files
}

// withoutServices adds to files that the cluster has no schema registry, unless they show one. A
// rollback from Restate 1.8 then does not depend on its encoding.
func withoutServices(files map[string]string) map[string]string {
	for name := range files {
		if strings.Contains(name, "schema_registry") {
			return files
		}
	}
	files["schema_registry.json"] = "null"
	return files
}

func mustParseTarget(t testing.TB, text string) (r cluster.Release) {
	t.Helper()
	if text != "" {
		var err error
		if r, err = compat.ParseTarget(text); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func mustEvaluate(t testing.TB, files map[string]string, to, back string) *Report {
	t.Helper()
	report, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{
		To:         mustParseTarget(t, to),
		RollbackTo: mustParseTarget(t, back),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := report.Locate(); err != nil {
		t.Fatal(err)
	}
	return report
}

// findingIDs returns the gate id of each item, or its rule id if it has no gate.
func findingIDs(items []Finding) (names []string) {
	for _, item := range items {
		if item.Gate == "" {
			item.Gate = item.Rule
		}
		names = append(names, item.Gate)
	}
	return names
}

func stepsText(r *Report) string {
	var all []string
	for _, step := range r.Steps {
		// most of these captures have no liveness data
		all = append(all, strings.TrimSuffix(step.Do.String(), " All nodes must be up."), step.Command.String())
	}
	return strings.Join(all, "\n")
}

func TestEvaluate_MatchesObservedOutcomes(t *testing.T) {
	for _, c := range []struct {
		capture, to, back string
		want              Readiness
		blocker, step     string
	}{
		{"healthy-3node-1.7.12", "1.8.1", "", VerdictGo, "", "Restart N1, N2 and N3 with Restate 1.8.1"},
		{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "1.8", "", VerdictGo, "", "Restart N2 and N3 with Restate 1.8.1"},
		{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "", "1.7", VerdictGo, "", "Restart N1 with Restate 1.7.14"},
		{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "", "1.7.12", VerdictGo, "", "Restart N1 with Restate 1.7.12"},
		{"half-rolled-back", "", "1.7", VerdictGo, "", "experimental-enable-vqueues = true"},
		{"half-rolled-back", "1.8", "", VerdictGo, "", "with Restate 1.8.1"},
		{"healthy-3node-1.8.1-1-idle", "", "1.7.12", VerdictGo, "", "Restart N1, N2 and N3 with Restate 1.7.12"},
		{"healthy-3node-1.8.1-1-idle", "", "1.7.2", VerdictNoGo, "too-far-back", ""},
		{"healthy-3node-1.8.1-1-idle", "", "1.6", VerdictNoGo, "too-far-back", ""},
		{"healthy-3node-1.8.1-1-idle", "1.8.1", "", VerdictGo, "", ""},
		{"compact-schema", "", "1.7", VerdictNoGo, "schema-in-bilrost", ""},
		{"../gray/copies-without-bucket-1-n4-back", "", "1.7", VerdictNoGo, "health", "Search the server log of N4 for the error"},
		{"faults-1.8.1-20-rollback-outage", "1.8", "", VerdictGo, "", "Upgrade all nodes to Restate 1.8.1"},
		{"faults-1.8.1-20-rollback-outage", "", "1.7.11", VerdictNoGo, "health", "Upgrade all nodes to Restate 1.8.1"},
	} {
		name := fmt.Sprintf("%s to %s%s", c.capture, c.to, c.back)
		files := withoutServices(capturedFiles(t, c.capture))
		// all were captured with this restatectl, but some archives omit the file
		files["capture.json"] = cmp.Or(files["capture.json"], `{"captured_at":"","restatectl_version":"1.7.12"}`)
		report := mustEvaluate(t, files, c.to, c.back)
		if report.Verdict != c.want || c.blocker != "" && !slices.Contains(findingIDs(report.ofClass(Blocker)), c.blocker) {
			t.Errorf("%s: %s, want %s: %q", name, report.Verdict, c.want, findingIDs(report.ofClass(Blocker)))
		}
		if text := stepsText(report); !strings.Contains(text, c.step) || c.step == "" && c.want == VerdictGo && text != "" {
			t.Errorf("%s: the steps are\n%s\nwithout %q", name, text, c.step)
		}
		half := strings.HasPrefix(c.capture, "upgrade") || c.capture == "half-rolled-back"
		if (report.Alternative != nil) != half ||
			half && (report.Alternative.Verdict != VerdictGo || (report.Alternative.To.IsZero()) != (c.to != "")) {
			t.Errorf("%s: the other way out is %+v", name, report.Alternative)
		}
	}
}

// singleNodeFiles returns the nodes configuration of a single-node cluster that runs release.
func singleNodeFiles(release string) map[string]string {
	return map[string]string{"nodes_config.json": strings.Replace(`{"version": 5, "cluster_name": "c", "cluster_fingerprint": 7, "name_lookup": {"n1": 1}, "nodes": [[1, {"Node": {"name": "n1",
"address": "http://n1:5122/", "current_generation": [1, 1], "location": "", "roles": ["worker", "admin", "metadata-server", "log-server", "http-ingress"], "log_server_config": {"storage_state": "read-write"},
"metadata_server_config": {"metadata_server_state": "member"}, "worker_config": {"worker_state": "active"}, "binary_version": "RELEASE"}}]]}`, "RELEASE", release, 1),
		"bifrost_config.json": oneLog}
}

// oneLog is log metadata with one segment, on N1.
const oneLog = `{"version": 2, "logs": [[0, {"chain": [[1, {"index": 0, "kind": "replicated",
"params": "{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}]]}]]}`

// One node was rolled back to a release that cannot read the schema registry. The other nodes still
// work.
func TestUpgrade_RestartsOnlyNodeThatCannotReadRegistry(t *testing.T) {
	files := capturedFiles(t, "compact-schema")
	files["metadata/nodes_config.json"] = strings.Replace(files["metadata/nodes_config.json"], `"1.8.1"`, `"1.7.12"`, 1)
	report := mustEvaluate(t, files, "1.8", "")
	if report.Verdict != VerdictGo || !strings.Contains(stepsText(report), "Restart n2 (N8) with Restate 1.8.1.") ||
		report.Alternative.Verdict != VerdictNoGo {
		t.Errorf("%s\n%s\nor %s", report.Verdict, stepsText(report), report.Alternative.Verdict)
	}
}

// No patch of 1.7 can read the compact schema registry. This must be detected even without liveness
// tables.
func TestUpgrade_BlockedIfTargetCannotReadRegistry(t *testing.T) {
	files := capturedFiles(t, "faults-1.8.1-20-rollback-outage")
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.Contains(name, "sql-") })
	report := mustEvaluate(t, files, "1.7", "")
	if !slices.Equal(findingIDs(report.ofClass(Blocker)), []string{"schema-unreadable"}) ||
		!slices.ContainsFunc(report.ofClass(Blocker)[0].Steps, func(step actions.Step) bool { return step.Action == actions.StartNewerRelease }) {
		t.Errorf("%s because of %q:\n%s", report.Verdict, findingIDs(report.ofClass(Blocker)), stepsText(report))
	}
}

// Nodes that were rolled back from 1.8 to 1.7 without experimental-enable-vqueues must restart with
// it.
func TestRollback_RequiresVqueuesSetting(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["sql-partition_state.json"] = `[{"partition_id":0,"plain_node_id":"N1","gen_node_id":"N1:1","target_mode":"leader","effective_mode":"leader","replay_status":"active","enabled_features":["vqueues"],"enabled_storage_features":[]}]`
	for setting, want := range map[string]string{
		"auto-provision":              enableVqueues.Do.String() + "\n\nRestart N1 with Restate 1.7.12. For pods, see `restate-lint explain kubernetes`.\n",
		"experimental-enable-vqueues": "",
	} {
		files["sql-config.json"] = fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":"true"}]`, setting)
		if text := stepsText(mustEvaluate(t, files, "", "1.7.12")); text != want {
			t.Errorf("with %s: %q, want %q", setting, text, want)
		}
	}
}

// Each gate must trigger with its evidence, but neither without the evidence nor for a request that
// does not cross its release.
func TestGates_TriggerOnlyWithEvidenceAndRelease(t *testing.T) {
	toml := func(line string) [2]string { return [2]string{"restate.toml", "cluster-name = \"c\"\n" + line} }
	epoch := func(policy string) [2]string {
		return [2]string{"pp_epoch_0.json",
			`{"version":3,"leader_metadata":{"partition_id":0,"node_id":[1,1]},"epoch":2,"current":{"version":2,"replication":"{node: 1}","replica_set":[1],"modified_at":1,"context":{}},"next":null,` + policy + `}`}
	}
	table := [2]string{"partition_table.json",
		`{"version":1,"num_partitions":1,"replication":{"limit":"{node: 1}"},"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":18446744073709551615}}]]}`}
	documents := map[string][2]string{
		"local-metadata-store":  {"data.txt", "data/n1/db\ndata/n1/log-store\ndata/n1/local-metadata-store\n"},
		"snapshots-to-files":    toml("[worker.snapshots]\ndestination = \"file:///snapshots\"\n"),
		"ipv6-advertised":       toml("bind-ip = \"0.0.0.0\"\n"),
		"tls":                   toml("advertised-address = \"https://n1:5122/\"\n"),
		"metadata-in-gcs":       toml("[metadata-client]\ntype = \"object-store\"\npath = \"gs://bucket/path\"\n"),
		"state-changes-dropped": table,
		"backing-off-hidden":    table,
		"kafka-clusters": {"schema_registry.json",
			`{"version":2,"deployments_v2":[],"subscriptions":[],"kafka_clusters":[{"name":"k"}]}`},
		"retention-kept":      toml("default-idempotency-retention = \"30d\"\n"),
		"vqueues-migration":   table,
		"delayed-calls-order": {"schema_registry.json", `{"version":2,"deployments_v2":[],"subscriptions":[]}`},
		"invocations-limit":   toml("[worker.invoker]\nconcurrent-invocations-limit = 50\n"),
		"old-protocols": {"schema_registry.json",
			`{"version":2,"deployments_v2":[{"id":"dp_1","ty":{"Http":{"address":"http://s:9080/"}},"supported_protocol_versions":{"start":3,"end":5},"sdk_version":"x","services":[]}],"subscriptions":[]}`},
		"latest-json-v2": {"0/latest.json",
			`{"version":"V2","partition_id":0,"cluster_name":"c","node_name":"n1","created_at":"2026-11-23T02:14:01Z","snapshot_id":"snap_1","min_applied_lsn":10,"path":"x","latest_snapshot_id":"snap_1","retained_snapshots":[]}`},
		"multi-db-layout": {".cluster-marker",
			`{"cluster_name":"c","max_version":"1.7.12","current_version":"1.7.12","min_forward_compatible_version":"1.6.0","use_multi_db_layout":true}`},
		"partition-policies":     epoch(`"placement_policy":{"freeze":{"reason":"x"}}`),
		"schema-in-bilrost":      {"schema_registry.json.stderr", "failed reading codec: unknown discriminant '8'"},
		"schema-in-bilrost-soon": toml("experimental-enable-schema-bilrost-encoding = true\n"),
		"grace-period": {"partition_table.json",
			`{"version":1,"num_partitions":1,"replication":{"limit":"{node: 2}"},"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":18446744073709551615}}]]}`},
		"journal-v1-option": toml("experimental-enable-retire-journal-v1 = true\n"),
		"journal-v1": {"schema_registry.json",
			`{"version":2,"deployments_v2":[{"id":"dp_1","ty":{"Http":{"address":"http://s:9080/"}},"supported_protocol_versions":{"start":3,"end":5},"sdk_version":"x","services":[]}],"subscriptions":[]}`},
	}
	before := func(r cluster.Release) cluster.Release {
		if r.Patch > 0 {
			return compat.Release(r.Minor, r.Patch-1)
		}
		return compat.KnownReleases()[r.Minor-6].LatestPatch
	}
	var text strings.Builder
	for i, h := range slices.Concat(upgradeGates, rollbackGates) {
		older, document := before(h.since), documents[h.id]
		running, there, past := older, Request{To: h.since}, Request{
			To:   maxRelease(compat.Lookup(h.since).LatestPatch, h.since),
			From: h.since,
		}
		if i >= len(upgradeGates) {
			running, there, past = h.since, Request{RollbackTo: older}, Request{RollbackTo: older, From: older}
		}
		met := func(running cluster.Release, request Request, with bool) *Finding {
			files := singleNodeFiles(running.String())
			if h.id == "ipv6-advertised" || h.id == "metadata-in-gcs" {
				delete(files, "nodes_config.json") // which shows a host name and a replicated store
				request.From = running
			}
			// without a partition table, some gates assume a pending migration
			if document == table {
				files[table[0]] = table[1]
				if !with {
					files["sql-partition_state.json"] = processorRow(`"enabled_features":["vqueues"]`)
				}
			} else if with {
				files[document[0]] = strings.ReplaceAll(document[1], "1.7.12", running.String())
			} else {
				files = withoutServices(files)
			}
			report, err := Evaluate("test", snapshotOf(t, files), rules.All(), request)
			if err == nil {
				err = report.Locate()
			}
			if err != nil {
				t.Fatal(err)
			}
			items := report.ofClass(Warning)
			if h.isBlocker {
				items = report.ofClass(Blocker)
			}
			if i := slices.Index(findingIDs(items), h.id); i >= 0 {
				return &items[i]
			}
			return nil
		}
		item := met(running, there, true)
		if item == nil || met(running, there, false) != nil || met(past.From, past, true) != nil {
			t.Errorf("%s: with its document %+v, without %+v, elsewhere %+v", h.id, item, met(running, there, false),
				met(past.From, past, true))
			continue
		}
		fmt.Fprintf(&text, "== %s: %s\nfrom %v to %v: %s", h.id, item.Title, running,
			maxRelease(there.To, there.RollbackTo), item.Observed)
		for _, at := range analyze.FindingPositions(&item.Finding) {
			if at.File == "" {
				continue
			}
			fmt.Fprintf(&text, " (%s:%d%s)", at.File, at.Line, at.Pointer)
		}
		fmt.Fprintf(&text, "\n  %s\n", strings.Join(actions.FormatSteps(item.Steps, "- "), "\n  "))
	}
	goldie.New(t, goldie.WithFixtureDir("testdata/golden"), goldie.WithNameSuffix(".txt"),
		goldie.WithDiffEngine(goldie.ClassicDiff)).Assert(t, "gates", []byte(text.String()))
}

// A partition feature that the target release does not support blocks both upgrades and rollbacks.
func TestEvaluate_UnsupportedPartitionFeatureBlocks(t *testing.T) {
	for _, c := range []struct {
		running, feature, to, back string
		want                       string // substring of the blocker's message
	}{
		{"1.7.12", "journal_v2", "1.8", "", ""},
		{"1.8.1", "unique_random_seeds", "", "1.7", ""},
		{"1.8.1", "unique_random_seeds", "", "1.6", "unique random seeds"},
		{"1.8.1", "journal_v1_retired", "", "1.7", "journal_v1_retired"},
		{"1.8.1", "byte_offsets", "", "1.7.12", "Restate 1.7.12 does not support the partition feature byte_offsets"},
		{"1.7.12", "byte_offsets", "1.8.1", "", "Restate 1.8.1 does not support the partition feature byte_offsets"},
		{"1.8.2", "journal_v1_retired", "", "1.8.1", "retired journal v1"},
		{"1.9.0", "journal_v1_retired", "", "1.8.1", "retired journal v1"},
	} {
		files := singleNodeFiles(c.running)
		files["sql-partition_state.json"] = `[{"partition_id":0,"plain_node_id":"N1","gen_node_id":"N1:1","effective_mode":"leader","replay_status":"active","enabled_features":["` + c.feature + `"]}]`
		report := mustEvaluate(t, files, c.to, c.back)
		found := slices.ContainsFunc(report.ofClass(Blocker), func(i Finding) bool { return c.want != "" && strings.Contains(i.Title, c.want) })
		if found != (c.want != "") || (report.Verdict == VerdictNoGo) != found {
			t.Errorf("%+v: %s, %+v", c, report.Verdict, report.ofClass(Blocker))
		}
	}
}

// The rollback outlook is about the running release or, after the upgrade, the latest patch of the
// previous minor release. A blocked upgrade has no outlook.
func TestUpgrade_RollbackOutlookRespectsPartitionFeatures(t *testing.T) {
	for _, c := range []struct{ running, feature, to, want string }{
		{"1.7.12", "journal_v2", "1.8", "possible to 1.7.12. Once"},
		// a feature that 1.7.3 does not support
		{"1.7.12", "vqueues_skip_completed", "1.8", "possible to 1.7.12. Once"},
		{"1.8.1", "preflight_signal_recording", "1.8",
			"not possible to 1.7.14. Restate 1.7.14 does not support the partition feature preflight"},
		{"1.6.0", "journal_v2", "1.6", "possible to 1.6.0"},
		{"1.6.2", "journal_v2", "1.6", "not possible to 1.5.3. Restate 1.5.3 does not support the partition feature journal_v2"},
		{"1.8.1", "byte_offsets", "1.8", ""},
		{"1.8.1", "tomorrow", "1.8", ""},
	} {
		files := singleNodeFiles(c.running)
		files["sql-partition_state.json"] = `[{"partition_id":0,"plain_node_id":"N1","gen_node_id":"N1:1","effective_mode":"leader","replay_status":"active","enabled_features":["` + c.feature + `"]}]`
		if got := mustEvaluate(t, files, c.to, "").RollbackOutlook; !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// Restate ignores setting names with underscores and the [common] table, although its release notes
// show both.
func TestRollback_IgnoredSettingDoesNotBlock(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["restate.toml"] = "cluster-name = \"c\"\nexperimental_enable_vqueues = true\n[common]\nexperimental-enable-vqueues = true\n"
	if report := mustEvaluate(t, files, "", "1.6"); report.Verdict != VerdictGo {
		t.Errorf("%q", findingIDs(report.ofClass(Blocker)))
	}
}

func TestEvaluate_EnforcesReleaseOrder(t *testing.T) {
	for _, c := range []struct {
		running, to string
		want        Readiness
		step        string
	}{
		{"1.7.2", "1.8", VerdictNoGo, "Upgrade to Restate 1.7.14 first"},
		{"1.7.3", "1.8", VerdictGo, "Restart N1 with Restate 1.8.1"},
		{"1.6.2", "1.8", VerdictNoGo, "Upgrade to Restate 1.7.14 first"},
		{"1.6.2", "1.7", VerdictGo, "Restart N1 with Restate 1.7.14"},
		{"1.7.12", "1.7.13", VerdictGo, "Restart N1 with Restate 1.7.13"},
		{"1.7.12", "1.7.12", VerdictGo, ""},
		{"1.5.0", "1.6", VerdictGo, "Restart N1 with Restate 1.6.2"},
		{"1.6.0", "1.7", VerdictGo, "Restart N1 with Restate 1.7.14"},
		{"1.4.4", "1.5", VerdictUnknown, ""},
		{"1.4.0", "1.6", VerdictNoGo, ""},
		{"1.8.0", "back 1.7.3", VerdictGo, "Set experimental-enable-vqueues = true in restate.toml on all nodes,"},
		{"1.8.0", "back 1.7.2", VerdictNoGo, "Choose 1.7.14 as the rollback target."},
		{"1.7.12", "back 1.7.3", VerdictGo, "Restart N1 with Restate 1.7.3"},
		{"1.7.12", "1.8.1 back 1.7.3", VerdictGo, "Restart N1 with Restate 1.8.1"},
		{"1.7.12", "1.8.1 back 1.7.2", VerdictNoGo, "Choose 1.7.14 as the rollback target."},
		{"1.7.0", "back 1.6.0", VerdictGo, "Restart N1 with Restate 1.6.0"},
		{"1.7.0", "back 1.5.3", VerdictNoGo, "Choose 1.6.2 as the rollback target."},
		{"1.6.0", "back 1.5.0", VerdictGo, "Restart N1 with Restate 1.5.0"},
	} {
		to, back, _ := strings.Cut(c.to, "back ")
		report := mustEvaluate(t, withoutServices(singleNodeFiles(c.running)), strings.TrimSpace(to), back)
		if text := stepsText(report); report.Verdict != c.want || !strings.Contains(text, c.step) {
			t.Errorf("%s to %s: %s, want %s: %q\n%s", c.running, c.to, report.Verdict, c.want, findingIDs(report.ofClass(Blocker)), text)
		}
	}
}

// An old restate-lint may be run during an upgrade to a release that it does not know.
func TestEvaluate_UnknownReleaseIsUnknown(t *testing.T) {
	for _, running := range []string{"1.4.0", "1.8.1", "1.9.0", "2.0.0"} {
		s := snapshotOf(t, map[string]string{"nodes_config.json": `{"version":1,"cluster_name":"c","nodes":[
[1,{"Node":{"name":"a","roles":[],"current_generation":[1,1],"binary_version":"` + running +
			`"}}],[2,{"Node":{"name":"b","roles":[],"current_generation":[2,1],"binary_version":"1.8.1"}}]]}`})
		for _, request := range []Request{{RollbackTo: compat.Release(8, 1)}, {RollbackTo: compat.Release(7, 14)},
			{To: compat.Release(8, 1)}, {To: compat.Release(10, 0)}, {To: compat.Release(10, 0), RollbackTo: compat.Release(8, 1)}} {
			report, err := Evaluate("test", s, rules.All(), request)
			if err != nil {
				continue // the request is invalid for this cluster
			}
			for _, r := range []*Report{report, report.Alternative} {
				if r != nil && (r.To.String() == "1.9.0" || r.To.String() == "2.0.0" || r.To.String() == "1.10.0" ||
					r.To.IsZero() && running > "1.9") &&
					(r.Verdict == VerdictGo || !slices.Contains(findingIDs(r.ofClass(Unknown)), "unknown-release")) {
					t.Errorf("%s to %s, or back to %s: unknown is %q", running, r.To, r.RollbackTo, findingIDs(r.ofClass(Unknown)))
				}
			}
		}
	}
}

func TestEvaluate_RejectsInvalidRequests(t *testing.T) {
	for want, request := range map[string]Request{
		"specify a release to upgrade to or to roll back to": {},
		"cannot roll back to 1.8.1: it is newer than 1.7.13": {
			To:         compat.Release(7, 13),
			RollbackTo: compat.Release(8, 1),
		},
		"the cluster already runs 1.7.12: use --rollback-to to check a rollback to 1.7.3":  {To: compat.Release(7, 3)},
		"1.8.1 is newer than 1.7.12, which the cluster runs: use --to to check an upgrade": {RollbackTo: compat.Release(8, 1)},
	} {
		if report, err := Evaluate("test", snapshotOf(t, singleNodeFiles("1.7.12")), rules.All(), request); err == nil || err.Error() != want {
			t.Errorf("%+v, %v, want %s", report, err, want)
		}
	}
}

// Nodes before Restate 1.6 do not report their release. Only 1.5 and later create a cluster
// fingerprint.
func TestEvaluate_InfersReleaseOfOldNodes(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	config := strings.Replace(files["nodes_config.json"], `, "binary_version": "1.7.12"`, "", 1)
	for fingerprint, want := range map[string]string{
		"7": "1.5.x on N1 (inferred from the metadata)",
		"0": "1.4.x on N1 (inferred from the metadata)",
	} {
		files["nodes_config.json"] = strings.Replace(config, `"cluster_fingerprint": 7`, `"cluster_fingerprint": `+fingerprint, 1)
		if report := mustEvaluate(t, files, "1.6", ""); wording.Join(report.Running, ";") != want ||
			report.From.String() != want[:3]+".0" {
			t.Errorf("%s, and runs %q", report.From, report.Running)
		}
	}
}

// With Request.From set, the release of old nodes is not marked as assumed.
func TestEvaluate_FromOverridesInferredRelease(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["nodes_config.json"] = strings.Replace(files["nodes_config.json"], `, "binary_version": "1.7.12"`, "", 1)
	report, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{From: compat.Release(5, 3), To: compat.Release(6, 2)})
	if err != nil || wording.Join(report.Running, ";") != "1.5.3 on N1" {
		t.Errorf("%v, and runs %q", err, report.Running)
	}
}

// The limit that running servers report takes precedence over restate.toml.
func TestUpgrade_DefaultInvocationLimitDoesNotWarn(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["restate.toml"] = "cluster-name = \"c\"\n[worker.invoker]\nconcurrent-invocations-limit = 60\n"
	for value, want := range map[string]string{"50": "50 on N1", "1000": "", "24000": ""} {
		files["sql-config.json"] = fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"worker.invoker.concurrent-invocations-limit","value":%q}]`, value)
		observed := ""
		for _, warning := range mustEvaluate(t, files, "1.8", "").ofClass(Warning) {
			if warning.Gate == "invocations-limit" {
				observed = warning.Observed
			}
		}
		if observed != want {
			t.Errorf("%s: %q, want %q", value, observed, want)
		}
	}
}

func TestEvaluate_RequiresKnownRunningRelease(t *testing.T) {
	files := map[string]string{"partition_table.json": `{"version":1,"num_partitions":1,
"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":18446744073709551615}}]]}`}
	if report, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{To: compat.Release(7, 12)}); !errors.Is(err, ErrUnknownRelease) {
		t.Errorf("%v, %+v", err, report)
	}
	if report, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{
		To:   compat.Release(7, 12),
		From: compat.Release(6, 2),
	}); err != nil || report.From != compat.Release(6, 2) || report.Verdict != VerdictUnknown {
		t.Errorf("%v, %+v", err, report)
	}
	files[".cluster-marker"] = `{"cluster_name":"c","max_version":"1.6.2","current_version":"1.6.2"}`
	if _, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{To: compat.Release(7, 12)}); err != nil {
		t.Error(err)
	}
}

// A setting that is absent from one restate.toml may be set in that of another node.
func TestRollback_SettingsUndecidedUntilEveryNodeHasConfig(t *testing.T) {
	files := capturedFiles(t, "healthy-3node-1.7.12")
	for _, c := range []struct {
		names []string
		known bool
	}{{nil, false}, {[]string{"n1", "n2"}, false}, {[]string{"n1", "n2", "n3"}, true}, {[]string{""}, true}} {
		for i, name := range c.names {
			files[fmt.Sprintf("config/%d/restate.toml", i)] = fmt.Sprintf("cluster-name = \"c\"\nnode-name = %q\n", name)
		}
		if report := mustEvaluate(t, files, "", "1.6"); slices.Contains(findingIDs(report.ofClass(Undecided)), "options") == c.known {
			t.Errorf("with those of %q: undecided is %q", c.names, findingIDs(report.ofClass(Undecided)))
		}
	}
}

// Missing evidence prevents a "go" only with RequireComplete. Features that the operator declares
// count as evidence.
func TestRollback_MissingEvidenceIsUndecided(t *testing.T) {
	s := snapshotOf(t, singleNodeFiles("1.7.12"))
	for _, c := range []struct {
		request Request
		want    Readiness
	}{
		{Request{RollbackTo: compat.Release(6, 2)}, VerdictGo},
		{Request{RollbackTo: compat.Release(6, 2), RequireComplete: true}, VerdictUnknown},
		{Request{RollbackTo: compat.Release(6, 2), UsedFeatures: []string{"vqueues"}}, VerdictNoGo},
		{Request{RollbackTo: compat.Release(6, 2), UsedFeatures: []string{NoFeature}}, VerdictGo},
	} {
		report, err := Evaluate("test", s, rules.All(), c.request)
		if err != nil || report.Verdict != c.want {
			t.Errorf("%+v: %v, %s, want %s", c.request, err, report.Verdict, c.want)
		}
		if none := slices.Contains(c.request.UsedFeatures, NoFeature); none == slices.Contains(findingIDs(report.ofClass(Undecided)), "options") {
			t.Errorf("%+v: %q", c.request, findingIDs(report.ofClass(Undecided)))
		}
	}
}

var capturesDir = testpath.Captures("exports/")

// An upgrade is blocked if the cluster cannot tolerate a restart, or if a restarted server could
// not read the metadata. Each cause is reported once.
func TestUpgrade_BlockedByCapturedFaults(t *testing.T) {
	for capture, want := range map[string][]string{
		"patched-faults-1.7.12/02-partition_table-overlap":       {"key-ranges-broken"},
		"patched-faults-1.7.12/09-bifrost-bad-index":             {"metadata-corrupt"},
		"patched-faults-1.7.12/14-nodes_config-name_lookup":      {"node-name-conflict"},
		"impossible-replication-1.7.12/1-after-config-set":       {"health"},
		"removed-node-1.7.12/4-tombstone":                        {"nodeset-removed-node"},
		"storage-dataloss-1.7.12/3-data-loss-state":              {"health", "log-server-data-loss"},
		"placement-policies-1.7.12/1-policies":                   {"leadership-frozen"},
		"healthy-3node-1.7.12":                                   nil,
		"upgrade-single-local-1.5.3-to-1.7.12/4-mixed-providers": nil,
	} {
		s, err := load.Open(capturesDir + capture)
		if err != nil {
			t.Fatal(err)
		}
		report, err := Evaluate("test", s, rules.All(), Request{To: compat.Release(8, 1)})
		if err != nil {
			t.Fatal(err)
		}
		if got := findingIDs(report.ofClass(Blocker)); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", capture, got, want)
		}
		for _, violation := range invariant.CheckSteps(report.checked.Health, report.Steps) {
			t.Errorf("%s: %s", capture, violation)
		}
		for i, step := range report.Steps {
			if step.Do.String() == "" || slices.ContainsFunc(report.Steps[:i], step.Equal) {
				t.Errorf("%s: no actionable step: %+v", capture, step)
			}
		}
		if len(report.Steps) == 0 {
			t.Errorf("%s: no actionable step", capture)
		}
	}
}

// A healthy cluster without redundancy can be upgraded, with a warning about what is unavailable
// during each restart.
func TestEvaluate_WarnsOfRestartsWithoutRedundancy(t *testing.T) {
	for capture, want := range map[string]string{
		"faults-1.8.1-3-n2-removed": "Restarting N1 or N3 causes a partial outage. The cluster lacks redundancy: the metadata store has only 2 voters: " +
			"unavailable without N1: the metadata store; unavailable without N3: the metadata store and partition 2",
		"single-node-default-1.5.3-idle": "N1 is the only node. The cluster is unavailable while it restarts.: ",
		"healthy-3node-1.8.1-1-idle":     "",
	} {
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
		if report.Verdict != VerdictGo || got != want {
			t.Errorf("%s: %s, %q", capture, report.Verdict, got)
		}
		if hasLoop := len(report.RestartLoop) > 0; hasLoop != (want == "") {
			t.Errorf("%s: the loop waits for redundancy, so only a cluster that has it may get one: %q", capture, report.RestartLoop)
		}
	}
}

func TestUpgrade_MergesSimilarProblemsIntoOneBlocker(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	delete(files, "bifrost_config.json") // it has a log for only one of the partitions
	files["partition_table.json"] = `{"version":1,"num_partitions":3,"replication":{"limit":"{node: 1}"},"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":9}}],
[1,{"log_id":1,"key_range":{"start":8,"end":20}}],[2,{"log_id":2,"key_range":{"start":19,"end":18446744073709551615}}]]}`
	report := mustEvaluate(t, files, "1.8", "")
	if len(report.ofClass(Blocker)) != 1 || !strings.HasSuffix(report.ofClass(Blocker)[0].Title, "(restate-lint check lists 1 more)") {
		t.Errorf("%+v", report.ofClass(Blocker))
	}
}

func FuzzEvaluate(f *testing.F) {
	for _, name := range []string{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "faults-1.8.1-20-rollback-outage"} {
		for _, text := range capturedFiles(f, name) {
			f.Add([]byte(text), uint8(8))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte, minor uint8) {
		s, _ := load.ReadFS("case", fstest.MapFS{"a.json": {Data: data}, "b": {Data: data}}, "a.json", "b")
		target := compat.Release(int(minor), 0)
		for _, request := range []Request{{To: target}, {RollbackTo: target}, {To: target, RollbackTo: target}} {
			_, _ = Evaluate("test", s, rules.All(), request)
		}
	})
}

// The operator can declare what the capture does not show. A declaration applies only to the gate
// that it names.
func TestRollback_DeclarationTriggersItsGate(t *testing.T) {
	s := snapshotOf(t, singleNodeFiles("1.7.12"))
	for declared, want := range map[string][]string{"multi-db-layout": {"multi-db-layout"}, "kafka-clusters": nil, NoFeature: nil} {
		report, err := Evaluate("test", s, nil, Request{RollbackTo: compat.Release(6, 2), UsedFeatures: []string{declared}})
		if err != nil {
			t.Fatal(err)
		}
		if got := findingIDs(report.ofClass(Blocker)); !slices.Equal(got, want) {
			t.Errorf("--uses %s: the blockers are %q, want %q", declared, got, want)
		}
		if warns := slices.Contains(findingIDs(report.ofClass(Warning)), "kafka-clusters"); warns != (declared == "kafka-clusters") {
			t.Errorf("--uses %s: the warnings are %q", declared, findingIDs(report.ofClass(Warning)))
		}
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
	if got := report.CrashedRules; len(got) != 1 || !strings.HasPrefix(got[0], "crashes: ") || !strings.Contains(got[0], "out of range") {
		t.Errorf("got %q", got)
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
		p := &analyze.Problem{Causes: []*lint.Finding{{IsRestartSafe: true}}, Effects: []analyze.Group{{Findings: []*lint.Finding{&c.effect}}}}
		if got := isWeakness(p); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
