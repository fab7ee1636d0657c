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

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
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
	snapshot.AssumeHealthy = true // most cases are about releases, and have only metadata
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

// mustEvaluate evaluates a change, and declares that no delayed calls are sent.
func mustEvaluate(t testing.TB, files map[string]string, to, back string) *Report {
	t.Helper()
	report, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{
		To:           mustParseTarget(t, to),
		RollbackTo:   mustParseTarget(t, back),
		UsedFeatures: []string{NoDelayedCalls},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := report.Locate(); err != nil {
		t.Fatal(err)
	}
	return report
}

// assertVerdict checks the verdict of report. A failure lists the findings that decide it.
func assertVerdict(t *testing.T, report *Report, want Readiness) {
	t.Helper()
	if report.Verdict != want {
		t.Errorf("Verdict = %s, want %s; the blockers are %q, and the unknowns %q", report.Verdict, want,
			findingIDs(report.ofClass(Blocker)), findingIDs(report.ofClass(Unknown)))
	}
}

// routeName returns the name of a subtest, such as "1.7.12 to 1.8 back to 1.7". to and back may be
// empty.
func routeName(from, to, back string) string {
	name := from
	if to != "" {
		name += " to " + to
	}
	if back != "" {
		name += " back to " + back
	}
	return name
}

// findingIDs returns the hazard id of each item, or its rule id if it has no hazard.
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
		{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "1.8.1", "", VerdictGo, "", "Restart N2 and N3 with Restate 1.8.1"},
		{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "", "1.7", VerdictGo, "", "Restart N1 with Restate 1.7.14"},
		{"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1", "", "1.7.12", VerdictGo, "", "Restart N1 with Restate 1.7.12"},
		{"half-rolled-back", "", "1.7", VerdictGo, "", "experimental-enable-vqueues = true"},
		{"half-rolled-back", "1.8.1", "", VerdictGo, "", "with Restate 1.8.1"},
		{"healthy-3node-1.8.1-1-idle", "", "1.7.12", VerdictGo, "", "Restart N1, N2 and N3 with Restate 1.7.12"},
		{"healthy-3node-1.8.1-1-idle", "", "1.7.2", VerdictNoGo, "too-far-back", ""},
		{"healthy-3node-1.8.1-1-idle", "", "1.6", VerdictNoGo, "too-far-back", ""},
		{"healthy-3node-1.8.1-1-idle", "1.8.1", "", VerdictGo, "", ""},
		{"compact-schema", "", "1.7", VerdictNoGo, "schema-in-bilrost", ""},
		{"../gray/copies-without-bucket-1-n4-back", "", "1.7", VerdictNoGo, "health", "Search the server log of N4 for an error"},
		{"faults-1.8.1-20-rollback-outage", "1.8", "", VerdictGo, "", "Upgrade all nodes to Restate 1.8.1"},
		{"faults-1.8.1-20-rollback-outage", "", "1.7.11", VerdictNoGo, "health", "Upgrade all nodes to Restate 1.8.1"},
	} {
		t.Run(routeName(c.capture, c.to, c.back), func(t *testing.T) {
			files := withoutServices(capturedFiles(t, c.capture))
			// all were captured with this restatectl, but some archives omit the file
			files["capture.json"] = cmp.Or(files["capture.json"], `{"captured_at":"","restatectl_version":"1.7.12"}`)
			report := mustEvaluate(t, files, c.to, c.back)
			assertVerdict(t, report, c.want)
			if got := findingIDs(report.ofClass(Blocker)); c.blocker != "" && !slices.Contains(got, c.blocker) {
				t.Errorf("the blockers are %q, want %s among them", got, c.blocker)
			}
			steps := stepsText(report)
			if !strings.Contains(steps, c.step) {
				t.Errorf("want %q in the steps:\n%s", c.step, steps)
			}
			if isDone := c.step == "" && c.want == VerdictGo; isDone && steps != "" {
				t.Errorf("the steps are %q, want none", steps)
			}

			// A cluster with mixed releases may also go in the other direction.
			isMixed := strings.HasPrefix(c.capture, "upgrade") || c.capture == "half-rolled-back"
			if got := report.Alternative != nil; got != isMixed {
				t.Fatalf("the report has an alternative: %t, want %t", got, isMixed)
			}
			if !isMixed {
				return
			}
			assertVerdict(t, report.Alternative, VerdictGo)
			if got, want := report.Alternative.To.IsZero(), c.to != ""; got != want {
				t.Errorf("the alternative is a rollback: %t, want %t", got, want)
			}
		})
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

// Each hazard must trigger with its evidence, but neither without the evidence nor for a request
// that does not cross its release.
func TestHazards_TriggerOnlyWithEvidenceAndRelease(t *testing.T) {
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
		delayedCallsID:          table,
		"snapshots-end":         toml("[worker.snapshots]\ndestination = \"s3://b\"\nsnapshot-interval = \"0s\"\n"),
		"kafka-clusters": {"schema_registry.json",
			`{"version":2,"deployments_v2":[],"subscriptions":[],"kafka_clusters":[{"name":"k"}]}`},
		"retention-kept":           toml("default-idempotency-retention = \"30d\"\n"),
		"vqueues-migration":        table,
		"delayed-calls-order":      {"schema_registry.json", `{"version":2,"deployments_v2":[],"subscriptions":[]}`},
		"invocation-status-column": {"schema_registry.json", `{"version":2,"deployments_v2":[],"subscriptions":[]}`},
		"invocations-limit":        toml("[worker.invoker]\nconcurrent-invocations-limit = 50\n"),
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
	for i, h := range slices.Concat(upgradeHazards, rollbackHazards) {
		older, document := before(h.since), documents[h.id]
		running, there, past := older, Request{To: h.since}, Request{
			To:   maxRelease(compat.Lookup(h.since).LatestPatch, h.since),
			From: h.since,
		}
		if i >= len(upgradeHazards) {
			running, there, past = h.since, Request{RollbackTo: older}, Request{RollbackTo: older, From: older}
		}
		met := func(running cluster.Release, request Request, with bool) *Finding {
			files := singleNodeFiles(running.String())
			if h.id == "ipv6-advertised" || h.id == "metadata-in-gcs" {
				delete(files, "nodes_config.json") // which shows a host name and a replicated store
				request.From = running
			}
			// without a partition table, some hazards assume a pending migration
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
			request.UsedFeatures = []string{NoDelayedCalls}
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
		if got := met(running, there, false); got != nil {
			t.Errorf("%s reports %q without its evidence, want no finding", h.id, got.Title)
		}
		if got := met(past.From, past, true); got != nil {
			t.Errorf("%s reports %q for a request that does not cross %v, want no finding", h.id, got.Title, h.since)
		}
		item := met(running, there, true)
		if item == nil {
			t.Errorf("%s reports nothing with its evidence, want a finding", h.id)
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
	testoutput.AssertGolden(t, "gates.txt", []byte(text.String()))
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
		t.Run(c.feature+" from "+routeName(c.running, c.to, c.back), func(t *testing.T) {
			files := singleNodeFiles(c.running)
			files["sql-partition_state.json"] = processorRow(`"enabled_features":["` + c.feature + `"]`)
			report := mustEvaluate(t, files, c.to, c.back)
			wantBlocked := c.want != ""
			if (report.Verdict == VerdictNoGo) != wantBlocked {
				t.Errorf("Verdict = %s, want no-go: %t", report.Verdict, wantBlocked)
			}
			namesFeature := func(f Finding) bool { return strings.Contains(f.Title, c.want) }
			if blockers := report.ofClass(Blocker); wantBlocked && !slices.ContainsFunc(blockers, namesFeature) {
				t.Errorf("the blockers are %+v, want one with %q in its title", blockers, c.want)
			}
		})
	}
}

func TestEvaluate_EnforcesReleaseOrder(t *testing.T) {
	for _, c := range []struct {
		running, to string
		want        Readiness
		step        string
	}{
		{"1.7.2", "1.8", VerdictNoGo, "Upgrade to Restate 1.7.14 first"},
		{"1.7.3", "1.8", VerdictGo, "Restart N1 with Restate 1.8.2"},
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
		{"1.7.12", "1.8.2 back 1.7.8", VerdictGo, "Restart N1 with Restate 1.8.2"},
		{"1.7.12", "1.8.2 back 1.7.7", VerdictUnknown, "Stay on 1.7.8 or newer."},
		{"1.8.2", "back 1.7.7", VerdictUnknown, "Stay on 1.7.8 or newer."},
		{"1.7.12", "1.8.1 back 1.7.2", VerdictNoGo, "Choose 1.7.14 as the rollback target."},
		{"1.7.0", "back 1.6.0", VerdictGo, "Restart N1 with Restate 1.6.0"},
		{"1.7.0", "back 1.5.3", VerdictNoGo, "Choose 1.6.2 as the rollback target."},
		{"1.6.0", "back 1.5.0", VerdictGo, "Restart N1 with Restate 1.5.0"},
	} {
		t.Run(c.running+" "+c.to, func(t *testing.T) {
			to, back, _ := strings.Cut(c.to, "back ")
			report := mustEvaluate(t, withoutServices(singleNodeFiles(c.running)), strings.TrimSpace(to), back)
			assertVerdict(t, report, c.want)
			if steps := stepsText(report); !strings.Contains(steps, c.step) {
				t.Errorf("want %q in the steps:\n%s", c.step, steps)
			}
		})
	}
}

// Nodes before Restate 1.6 do not report their release. Only 1.5 and later create a cluster
// fingerprint.
func TestEvaluate_InfersReleaseOfOldNodes(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	config := strings.Replace(files["nodes_config.json"], `, "binary_version": "1.7.12"`, "", 1)
	for fingerprint, want := range map[string]struct{ from, running string }{
		"7":    {"1.5.0", "1.5.x on N1 (inferred from the metadata)"},
		"null": {"1.4.0", "1.4.x on N1 (inferred from the metadata)"},
	} {
		t.Run("fingerprint "+fingerprint, func(t *testing.T) {
			const key = `"cluster_fingerprint": `
			files["nodes_config.json"] = strings.Replace(config, key+"7", key+fingerprint, 1)
			report := mustEvaluate(t, files, "1.6", "")
			if got := wording.Join(report.Running, ";"); got != want.running {
				t.Errorf("Running = %q, want %q", got, want.running)
			}
			if got := report.From.String(); got != want.from {
				t.Errorf("From = %s, want %s", got, want.from)
			}
		})
	}
}

// With Request.From set, the release of old nodes is not marked as assumed.
func TestEvaluate_FromOverridesInferredRelease(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["nodes_config.json"] = strings.Replace(files["nodes_config.json"], `, "binary_version": "1.7.12"`, "", 1)
	request := Request{From: compat.Release(5, 3), To: compat.Release(6, 2)}
	report, err := Evaluate("test", snapshotOf(t, files), rules.All(), request)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := wording.Join(report.Running, ";"), "1.5.3 on N1"; got != want {
		t.Errorf("Running = %q, want %q", got, want)
	}
}

func TestEvaluate_RequiresKnownRunningRelease(t *testing.T) {
	files := map[string]string{"partition_table.json": `{"version":1,"num_partitions":1,
"partitions":[[0,{"log_id":0,"key_range":{"start":0,"end":18446744073709551615}}]]}`}
	from, to := compat.Release(6, 2), compat.Release(7, 12)
	t.Run("nothing shows it", func(t *testing.T) {
		_, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{To: to})
		if !errors.Is(err, ErrUnknownRelease) {
			t.Errorf("Evaluate() error = %v, want ErrUnknownRelease", err)
		}
	})
	t.Run("the request states it", func(t *testing.T) {
		report, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{From: from, To: to})
		if err != nil {
			t.Fatalf("Evaluate() failed: %v", err)
		}
		if report.From != from {
			t.Errorf("From = %v, want %v", report.From, from)
		}
		assertVerdict(t, report, VerdictUnknown)
	})
	t.Run("a marker shows it", func(t *testing.T) {
		files := maps.Clone(files)
		files[".cluster-marker"] = `{"cluster_name":"c","max_version":"1.6.2","current_version":"1.6.2"}`
		if _, err := Evaluate("test", snapshotOf(t, files), rules.All(), Request{To: to}); err != nil {
			t.Errorf("Evaluate() failed: %v", err)
		}
	})
}

var capturesDir = testpath.Captures("exports/")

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
