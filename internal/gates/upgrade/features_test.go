package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

const (
	plainName   = "enable-tomorrow"
	unknownName = "experimental-" + plainName
)

// unknownNameAdders each add a name that ends in plainName to one place of a capture. They return
// false if the capture lacks that place.
var unknownNameAdders = map[string]func(*evidence.Capture) bool{
	"cluster feature": func(s *evidence.Capture) bool {
		if s.Nodes != nil {
			s.Nodes.Features = append(s.Nodes.Features, unknownName)
		}
		return s.Nodes != nil
	},
	"partition feature": changeLastProcessor(func(p *evidence.ProcessorStatus) { p.Features = append(p.Features, unknownName) }),
	"storage feature": changeLastProcessor(func(p *evidence.ProcessorStatus) {
		p.StorageFeatures = append(p.StorageFeatures, unknownName)
	}),
	"running option":            addLiveSetting("worker." + unknownName),
	"running option in a table": addLiveSetting("experimental." + plainName),
	"option in a file":          addConfigFile(unknownName + " = true\n"),
	"option in a table":         addConfigFile("[experimental]\n" + plainName + " = true\n"),
	"option in a list":          addConfigFile("[[ingress.kafka-clusters]]\nname = \"k\"\n" + unknownName + " = true\n"),
	"variable name": func(s *evidence.Capture) bool {
		s.EnvOverrides = append(s.EnvOverrides, unknownName)
		return true
	},
}

func addLiveSetting(key string) func(*evidence.Capture) bool {
	return func(s *evidence.Capture) bool {
		if s.Live == nil || len(s.Live.Settings) == 0 {
			return false
		}
		setting := s.Live.Settings[0]
		setting.Key, setting.Value = key, "true"
		s.Live.Settings = append(s.Live.Settings, setting)
		slices.SortStableFunc(s.Live.Settings, func(a, b evidence.Setting) int { return strings.Compare(a.Key, b.Key) })
		return true
	}
}

func addConfigFile(content string) func(*evidence.Capture) bool {
	return func(s *evidence.Capture) bool {
		s.Configs = append(s.Configs, serverconfig.ParseFile(&text.Source{Name: "restate.toml"}, []byte(content)))
		return true
	}
}

func changeLastProcessor(change func(*evidence.ProcessorStatus)) func(*evidence.Capture) bool {
	return func(s *evidence.Capture) bool {
		if s.Live == nil || len(s.Live.Processors) == 0 {
			return false
		}
		change(&s.Live.Processors[len(s.Live.Processors)-1])
		return true
	}
}

// No rules are run, because they could only hide a "go" that the gate itself must prevent.
func TestEvaluate_UnknownNameNeverLeavesGo(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	paths, _ := filepath.Glob(testpath.Captures("health/captures/*.txtar"))
	changed := make(map[string]int) // by adder
	for _, path := range sweep.Every(5, paths) {
		files := capturedFiles(t, strings.TrimSuffix(filepath.Base(path), ".txtar"))
		files["sql-config.json"] = `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":"true"}]`
		for place, add := range unknownNameAdders {
			s := snapshotOf(t, files)
			if !add(s) {
				continue
			}
			for _, known := range compat.KnownReleases() {
				for _, request := range []Request{{To: known.LatestPatch},
					{RollbackTo: known.LatestPatch, UsedFeatures: []string{NoFeature}}} {
					report, _ := Evaluate("test", s, nil, request)
					for ; report != nil; report = report.Alternative {
						changed[place]++
						isNamed := slices.ContainsFunc(report.ofClass(Unknown), func(f Finding) bool {
							return strings.Contains(f.Title, plainName)
						})
						if report.Verdict == VerdictGo {
							t.Errorf("%s with an unknown %s: Evaluate(%+v) = go, want another verdict",
								path, place, request)
						}
						if !isNamed {
							t.Errorf("%s with an unknown %s: Evaluate(%+v) has the unknowns %q, want one that names %s",
								path, place, request, findingIDs(report.ofClass(Unknown)), plainName)
						}
					}
				}
			}
		}
	}
	if len(changed) != len(unknownNameAdders) {
		t.Errorf("the tested places are %v, want all %d", changed, len(unknownNameAdders))
	}
}

func processorRow(columns string) string {
	return `[{"partition_id":0,"plain_node_id":"N1","gen_node_id":"N1:1","effective_mode":"leader","replay_status":"active",` + columns + `}]`
}

func markerFile(last, minCompatible string) string {
	return fmt.Sprintf(`{"cluster_name":"c","max_version":%q,"current_version":%[1]q,"min_forward_compatible_version":%q}`, last, minCompatible)
}

// Each case adds one file to a single node, and expects one reason, or "go".
func TestEvaluate_JudgesFeaturesOptionsAndMarkers(t *testing.T) {
	const toml, processors = "restate.toml", "sql-partition_state.json"
	option := func(name string) string { return "cluster-name = \"c\"\nexperimental-" + name + " = true\n" }
	for _, c := range []struct {
		running, to, back, file, content string
		want                             Readiness
		reason                           string
	}{
		{"1.6.2", "", "1.5", toml, option("kafka-batch-ingestion"), VerdictNoGo, "kafka-batch-ingestion"},
		{"1.6.2", "", "1.5", toml, option("shuffler-batch-ingestion"), VerdictUnknown, "shuffler-batch-ingestion"},
		{"1.6.2", "1.7", "", toml, option("shuffler-batch-ingestion"), VerdictGo, ""},
		{"1.6.2", "1.7", "", toml, option("enable-vqueues"), VerdictNoGo, "option-not-upgradable"},
		{"1.7.6", "", "1.6", toml, option("enable-migrate-scoped-tables"), VerdictNoGo, "migrate-scoped-tables"},
		{"1.7.6", "", "1.6", processors, processorRow(`"storage_version":2`), VerdictNoGo, "storage-features"},
		{"1.7.6", "", "1.6", processors, processorRow(`"storage_version":1`), VerdictGo, ""},
		{"1.7.6", "1.8", "", processors, processorRow(`"storage_version":9`), VerdictUnknown, "unknown-feature"},
		{"1.7.12", "", "1.6", toml, option("enable-protocol-v7"), VerdictNoGo, "protocol-7"},
		{"1.7.12", "", "1.7.2", toml, option("enable-protocol-v7"), VerdictGo, ""},
		{"1.7.12", "", "1.6", toml, option("enable-unique-random-seeds"), VerdictNoGo, "unique-random-seeds"},
		{"1.7.12", "", "1.6", processors, processorRow(`"enabled_features":["vqueues"]`), VerdictNoGo, "vqueues"},
		{"1.7.12", "", "1.7.4", toml, option("enable-vqueues-migration-skip-completed"), VerdictNoGo, "vqueues-skip-completed"},
		{"1.7.12", "", "1.7.9", toml, option("enable-vqueue-obsolete-cleanup"), VerdictNoGo, "vqueue-cleanup"},
		{"1.7.12", "", "1.7.9", processors, processorRow(`"enabled_storage_features":["vqueue-metadata-cleanup-v1"]`),
			VerdictNoGo, "storage-features"},
		{"1.7.12", "1.8", "", toml, option("enable-vqueue-obsolete-cleanup"), VerdictGo, ""},
		{"1.7.12", "", "1.7.8", toml, option("enable-scoped-state-table-migration"), VerdictNoGo, "scoped-state-table-migration"},
		// 1.7 ignores it
		{"1.7.12", "", "1.7.10", toml, option("enable-preflight-signal-recording"), VerdictGo, ""},
		{"1.7.12", "1.8", "1.7", toml, option("enable-preflight-signal-recording"), VerdictNoGo, "preflight-signals"},
		{"1.8.1", "", "1.7", toml, option("enable-inconsistent-state-mutation-cleanup"), VerdictNoGo, "state-mutation-cleanup"},
		{"1.8.1", "", "1.8.0", toml, option("enable-preflight-signal-recording"), VerdictNoGo, "preflight-signals"},
		{"1.7.12", "", "1.6", toml, option("enable-invoker-yield"), VerdictNoGo, "invoker-yield"},
		{"1.7.12", "", "1.7.2", toml, option("enable-invoker-yield"), VerdictGo, ""},
		{"1.8.1", "", "1.7", toml, option("enable-invocation-source-ingestion"), VerdictNoGo, "invocation-source-ingestion"},
		{"1.8.1", "", "1.8.0", toml, option("enable-invocation-source-ingestion"), VerdictGo, ""},
		{"1.8.1", "", "1.7", toml, option("enable-gcp-workload-identity-federation"), VerdictNoGo, "gcp-workload-identity-federation"},
		{"1.8.2", "", "1.8.1", toml, option("enable-protocol-v8"), VerdictNoGo, "protocol-8"},
		{"1.8.2", "", "1.8.1", toml, option("enable-write-blob-table"), VerdictNoGo, "write-blob-table"},
		{"1.8.2", "", "1.8.1", toml, option("enable-query-operator-tables"), VerdictGo, ""},
		{"1.8.1", "1.8.2", "1.8.1", toml, option("enable-indexes"), VerdictNoGo, "indexes"},
		{"1.8.2", "", "1.8.1", processors,
			processorRow(`"enabled_features":[],"enabled_storage_features":["registry","scoped-state-table"]`), VerdictNoGo, "indexes"},
		{"1.7.12", "1.8", "", ".cluster-marker", markerFile("1.6.2", "1.5.0"), VerdictNoGo, "marker-refused"},
		{"1.7.12", "1.7.14", "", ".cluster-marker", markerFile("1.9.0", "1.8.0"), VerdictNoGo, "marker-refused"},
		{"1.7.12", "", "1.7.4", ".cluster-marker", markerFile("1.7.12", "1.7.9"), VerdictNoGo, "too-far-back"},
		{"1.7.12", "1.8", "", "partition_table.json", `{"version":1,"num_partitions":1,"partitions":[[0,`,
			VerdictUnknown, "failed-evidence"},
	} {
		t.Run(routeName(c.running, c.to, c.back)+" "+cmp.Or(c.reason, "go"), func(t *testing.T) {
			files := singleNodeFiles(c.running)
			without := mustEvaluate(t, files, c.to, c.back)
			files[c.file] = c.content
			report := mustEvaluate(t, files, c.to, c.back)
			assertVerdict(t, report, c.want)
			if c.reason == "" {
				return
			}
			if got := findingIDs(report.ofClass(Blocker, Unknown)); !slices.Contains(got, c.reason) {
				t.Errorf("with %s, the reasons are %q, want %s among them", c.file, got, c.reason)
			}
			if got := findingIDs(without.ofClass(Blocker, Unknown)); slices.Contains(got, c.reason) {
				t.Errorf("without %s, the reasons are %q, want no %s", c.file, got, c.reason)
			}
		})
	}
}

// A replica that does not start is only a warning in check, and a failed request only a gap.
func TestEvaluate_NoGoWithoutWorkingReplicasAndEvidence(t *testing.T) {
	healthy := capturedFiles(t, "healthy-3node-1.7.12")
	const processors = "restatectl/sql-partition_state.json"
	for name, c := range map[string]struct {
		change func(files map[string]string)
		want   Readiness
	}{
		"unchanged": {func(map[string]string) {}, VerdictGo},
		"parked replica": {func(files map[string]string) {
			files[processors] = strings.Replace(files[processors], `"effective_mode":"Follower"`,
				`"effective_mode":"Follower","broken_reason":"ahead_of_log"`, 1)
		}, VerdictNoGo},
		"failed query": {func(files map[string]string) {
			delete(files, processors)
			files["capture.json"] = `{"captured_at":"2026-12-26T07:55:11Z","asked":[
{"command":"restatectl sql --json SELECT * FROM partition_state","seconds":3,"exit":1,"error":"Error: timed out"}]}`
		}, VerdictUnknown},
		"replica without a row": {func(files map[string]string) {
			rows := strings.Split(files[processors], "\n")
			i := slices.IndexFunc(rows, func(row string) bool { return strings.Contains(row, `"effective_mode":"Follower"`) })
			files[processors] = strings.Join(slices.Delete(rows, i, i+1), "\n")
		}, VerdictUnknown},
		"no settings": {func(files map[string]string) { files["sql-config.json"] = "[]" }, VerdictUnknown},
		"settings of one node only": {func(files map[string]string) {
			files["sql-config.json"] = `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":"true"}]`
		}, VerdictUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			files := maps.Clone(healthy)
			c.change(files)
			report, err := Evaluate("test", snapshotOf(t, files), rules.All(),
				Request{To: compat.Release(8, 1), UsedFeatures: []string{NoDelayedCalls}})
			if err != nil {
				t.Fatal(err)
			}
			assertVerdict(t, report, c.want)
		})
	}
}

// Each case adds files to a single node. reason is among the blockers or the unknown reasons, or
// for "go" among the checks that lack evidence.
func TestEvaluate_NoGoWithoutMeasurement(t *testing.T) {
	const toml, settings, processors, variables = "restate.toml", "sql-config.json", "sql-partition_state.json", "env-names.txt"
	type files = map[string]string
	inFile := func(name string) string { return "cluster-name = \"c\"\nexperimental-enable-" + name + " = true\n" }
	live := func(name, value string) string {
		return fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"experimental-enable-%s","value":%q}]`, name, value)
	}
	with := func(feature string) string {
		return processorRow(`"enabled_features":["` + feature + `"],"enabled_storage_features":[]`)
	}
	const table = `{"version":1,"num_partitions":2,"replication":{"limit":"{node: 1}"},"partitions":[
[0,{"log_id":0,"key_range":{"start":0,"end":9}}],[1,{"log_id":1,"key_range":{"start":10,"end":18446744073709551615}}]]}`
	for name, c := range map[string]struct {
		running, to, back string
		files             files
		want              Readiness
		reason            string
	}{
		"later option, live": {"1.8.1", "", "1.7", files{settings: live("retire-journal-v1", "true")},
			VerdictNoGo, "journal-v1-retired"},
		"later option, in a file": {"1.8.1", "", "1.7", files{toml: inFile("retire-journal-v1")}, VerdictGo, ""},
		"later option, newer patch runs": {"1.7.20", "", "1.7", files{toml: inFile("retire-journal-v1")},
			VerdictNoGo, "journal-v1-retired"},
		"later option, newer patch will run": {"1.7.12", "1.7.20", "1.7.12", files{toml: inFile("retire-journal-v1")},
			VerdictNoGo, "journal-v1-retired"},
		"rollback stalls": {"1.7.12", "", "1.7.2", files{toml: inFile("vqueues"), processors: with("journal_v2")},
			VerdictNoGo, "option-not-startable"},
		"upgrade stalls": {"1.7.0", "1.7.2", "", files{toml: inFile("vqueues"), processors: with("journal_v2")},
			VerdictNoGo, "option-not-startable"},
		"upgrade may stall":            {"1.7.0", "1.7.2", "", files{toml: inFile("vqueues")}, VerdictUnknown, "option-not-startable"},
		"already migrated":             {"1.7.12", "", "1.7.4", files{toml: inFile("vqueues"), processors: with("vqueues")}, VerdictGo, ""},
		"migration cannot be replayed": {"1.7.12", "", "1.7.2", files{processors: with("vqueues")}, VerdictNoGo, "vqueues"},
		"partition without a row": {"1.7.12", "1.8", "", files{"partition_table.json": table, processors: with("journal_v2")},
			VerdictUnknown, "failed-evidence"},
		"no storage column": {"1.7.12", "", "1.7.6", files{processors: processorRow(`"enabled_features":["journal_v2"]`)},
			VerdictUnknown, "failed-evidence"},
		"no feature column": {"1.8.1", "", "1.7", files{processors: processorRow(`"enabled_storage_features":[]`)},
			VerdictUnknown, "failed-evidence"},
		"columns not selected": {"1.8.1", "", "1.7", files{processors: processorRow(`"leader_epoch":1`)}, VerdictGo, "partition-features"},
		"column may be NULL": {"1.7.6", "", "1.7.4", files{processors: processorRow(`"storage_version":1`)},
			VerdictGo, "partition-features"},
		"variable without a value": {"1.6.2", "1.7", "", files{variables: "RESTATE_EXPERIMENTAL_ENABLE_VQUEUES\n"},
			VerdictUnknown, "option-value-unknown"},
		"variable is false": {"1.7.12", "1.8", "", files{variables: "RESTATE_EXPERIMENTAL_ENABLE_ZZ\n", settings: live("zz", "false")},
			VerdictGo, ""},
		"variable of a known option that is off": {"1.7.12", "1.8", "",
			files{variables: "RESTATE_EXPERIMENTAL_ENABLE_VQUEUES\n", settings: live("protocol-v7", "true")}, VerdictGo, ""},
	} {
		t.Run(name, func(t *testing.T) {
			maps.Copy(c.files, singleNodeFiles(c.running))
			withoutServices(c.files)
			report, err := Evaluate("test", snapshotOf(t, c.files), nil, Request{
				To:           mustParseTarget(t, c.to),
				RollbackTo:   mustParseTarget(t, c.back),
				UsedFeatures: []string{NoDelayedCalls},
			})
			if err != nil {
				t.Fatal(err)
			}
			assertVerdict(t, report, c.want)
			reasons := findingIDs(report.ofClass(Blocker, Unknown))
			if report.Verdict == VerdictGo {
				reasons = findingIDs(report.ofClass(Undecided))
			}
			if c.reason != "" && !slices.Contains(reasons, c.reason) {
				t.Errorf("the reasons are %q, want %s among them", reasons, c.reason)
			}
		})
	}
}

// The table config exists since Restate 1.7, so its query must fail on older releases.
func TestIsFailedEvidence_IgnoresConfigTableOfOldReleases(t *testing.T) {
	for _, c := range []struct {
		kind   documents.Kind
		newest string
		want   bool
	}{
		{documents.LiveConfig, "1.6.2", false},
		{documents.LiveConfig, "1.7.0", true},
		{documents.LiveProcessors, "1.6.2", true},
	} {
		t.Run(fmt.Sprintf("%s on %s", c.kind, c.newest), func(t *testing.T) {
			e := &evaluator{Capture: snapshotOf(t, singleNodeFiles(c.newest))}
			e.newest = mustParseTarget(t, c.newest)
			if got := e.isFailedEvidence(documents.Gap{Kind: c.kind, Cause: documents.FailedRequest}); got != c.want {
				t.Errorf("isFailedEvidence() = %t, want %t", got, c.want)
			}
		})
	}
}

// Without a replica set in the epoch metadata, the replication determines how many rows a partition
// must have.
func TestUnreportedReplicas_CountsRowsWithoutReplicaSet(t *testing.T) {
	for name, isTooFew := range map[string]bool{"enough rows": false, "too few rows": true} {
		t.Run(name, func(t *testing.T) {
			s := snapshotOf(t, capturedFiles(t, "healthy-3node-1.7.12"))
			s.Epoch(0).Current = nil
			s.Partitions.Replication.Node = uint8(len(s.Live.ProcessorsOf(0)))
			if isTooFew {
				s.Partitions.Replication.Node++
			}
			report, err := Evaluate("test", s, nil, Request{To: compat.Release(8, 1)})
			if err != nil {
				t.Fatal(err)
			}
			if got := slices.ContainsFunc(report.ofClass(Unknown), func(f Finding) bool {
				return strings.HasSuffix(f.Observed, "fewer rows than replicas for partition 0")
			}); got != isTooFew {
				t.Errorf("the unknowns are %+v, want one about missing rows: %t", report.ofClass(Unknown), isTooFew)
			}
		})
	}
}

// A variable overrides restate.toml, so only a captured environment shows the value of the option.
// The step must ask for a file that is read as part of a capture, which a lone .env file is not.
func TestEvaluate_VariableValueIsKnownOnlyFromEnvironment(t *testing.T) {
	const variable = "RESTATE_EXPERIMENTAL_ENABLE_VQUEUES"
	const compose = "services:\n  n1:\n    image: restatedev/restate:1.6.2\n    environment:\n      RESTATE_CLUSTER_NAME: c\n"
	for _, c := range []struct {
		name, file, content string
		want                Readiness
	}{
		{"false in the environment", "config/compose.yaml", compose + "      " + variable + ": \"false\"\n", VerdictGo},
		{"not in the environment", "config/compose.yaml", compose, VerdictUnknown},
		{"false in a file", "restate.toml", "cluster-name = \"c\"\nexperimental-enable-vqueues = false\n", VerdictUnknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := singleNodeFiles("1.6.2")
			files["env-names.txt"], files[c.file] = variable+"\n", c.content
			report := mustEvaluate(t, files, "1.7", "")
			assertVerdict(t, report, c.want)
			wantUnknown := c.want == VerdictUnknown
			if got := findingIDs(report.ofClass(Unknown)); slices.Contains(got, "option-value-unknown") != wantUnknown {
				t.Errorf("the unknowns are %q, want option-value-unknown among them: %t", got, wantUnknown)
			}
			if steps, want := stepsText(report), "Copy the compose file"; wantUnknown && !strings.Contains(steps, want) {
				t.Errorf("want %q in the steps:\n%s", want, steps)
			}
		})
	}
}

// A rollback past an option that only a measurement permits is not proven for every workload.
func TestRollback_MeasuredOptionNeedsOwnTest(t *testing.T) {
	for _, c := range []struct {
		option, back string
		want         bool
	}{
		{"kafka-scope", "1.6.2", true},
		{"kafka-scope", "1.7.4", false}, // the target has the option
	} {
		t.Run("back to "+c.back, func(t *testing.T) {
			files := singleNodeFiles("1.7.12")
			files["restate.toml"] = "cluster-name = \"c\"\nexperimental-enable-" + c.option + " = true\n"
			report := mustEvaluate(t, files, "", c.back)
			assertVerdict(t, report, VerdictGo)
			got := slices.ContainsFunc(report.ofClass(Undecided), func(f Finding) bool {
				return strings.Contains(f.Missing, "your own workload") && strings.Contains(f.Title, c.option)
			})
			if got != c.want {
				t.Errorf("the report asks for a test of %s: %t, want %t", c.option, got, c.want)
			}
		})
	}
}
