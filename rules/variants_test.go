package rules_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

// findCase returns the test case "rule/name".
func findCase(t *testing.T, name string) ruletest.Case {
	t.Helper()
	cases := loadCases(t)
	return cases[slices.IndexFunc(cases, func(c ruletest.Case) bool { return c.Rule+"/"+c.Name == name })]
}

// variantFindings returns the findings of the test case "rule/name", after replacing each old text
// in its files with the new one.
func variantFindings(t *testing.T, name string, oldNew ...string) []lint.Finding {
	t.Helper()
	c := findCase(t, name)
	files, changed := maps.Clone(c.Files), len(oldNew) == 0
	for file, content := range files {
		replaced := strings.NewReplacer(oldNew...).Replace(string(content.Data))
		files[file], changed = &fstest.MapFile{Data: []byte(replaced)}, changed || replaced != string(content.Data)
	}
	if !changed {
		t.Fatalf("%s has none of %q", name, oldNew)
	}
	result, _ := ruletest.Check(t, rules.Find(c.Rule), files, c.Target, c.Options)
	return result.Findings
}

func TestNoSnapshotInterval_FileNeedsDestinationAndNoInterval(t *testing.T) {
	const destination = `destination = "s3://bucket/snap"`
	for _, settings := range []string{
		"", destination + "\nsnapshot-interval = \"1h\"", destination + "\nsnapshot-interval-num-records = 1000",
	} {
		if got := variantFindings(t, "no-snapshot-interval/file", destination, settings); len(got) > 0 {
			t.Errorf("%q: %s", settings, got[0].Title)
		}
	}
}

func TestNoSnapshotRepository_NamesWorkersOnlyIfOthersAreUnknown(t *testing.T) {
	const ofN3 = `"N3:1","key":"worker.snapshots.destination"`
	all := variantFindings(t, "no-snapshot-repository/none")
	some := variantFindings(t, "no-snapshot-repository/none", ofN3, `"N3:1","key":"cluster-name"`)
	if len(all) != 1 || len(some) != 1 {
		t.Fatalf("got %d and %d findings", len(all), len(some))
	}
	if strings.Contains(all[0].Title, "N1") || !strings.Contains(some[0].Title, "N1") {
		t.Errorf("for all workers: %q, for some: %q", all[0].Title, some[0].Title)
	}
}

func TestLogRecordsLost_PointsAtSegmentWithFirstLostRecord(t *testing.T) {
	const trimmed = `[1,{"index":0,"kind":"replicated","params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",` +
		`\"replication\":{\"node\":2},\"nodeset\":[1,2]}"}],`
	second := strings.NewReplacer(`[1,{"index":0`, `[11,{"index":1`, `id\":0`, `id\":1`).Replace(trimmed)
	for _, stored := range []string{"1", "41"} { // none of the second segment's records, or some
		got := variantFindings(t, "log-records-lost/end-of-segment", trimmed, trimmed+second,
			`{"index":1`, `{"index":2`, `id\":1`, `id\":2`, `"0_0"`, `"0_1"`, `tail":61`, `tail":`+stored)
		if len(got) != 1 || !strings.HasPrefix(got[0].Pos.Pointer, "/logs/0/1/chain/1") {
			t.Errorf("local tail %s: got %+v", stored, got)
		}
	}
}

// changedFindings returns the findings of a rule for the capture of the test case "rule/name",
// after change has edited the capture.
func changedFindings(t *testing.T, rule, name string, change func(*evidence.Capture)) []lint.Finding {
	t.Helper()
	files := findCase(t, name).Files
	s, err := load.ReadFS("case", files, ruletest.FileNames(files)...)
	if err != nil {
		t.Fatal(err)
	}
	change(s)
	return invariant.Check(t, s, []*lint.Rule{rules.Find(rule)}, analyze.Options{}).Findings
}

// hasText reports whether the title or the details of any of the findings contain text.
func hasText(findings []lint.Finding, text string) bool {
	return slices.ContainsFunc(findings, func(f lint.Finding) bool { return strings.Contains(f.Title+"\n"+f.Observed+"\n"+f.Why, text) })
}

// Each replacement changes the cause of a finding, and the finding must name the new cause.
func TestRules_NameCauseOfVariant(t *testing.T) {
	for _, test := range []struct {
		name, cause string
		oldNew      []string
	}{
		{"policy-frozen/frozen-on-a-dead-node", "empty replica set", []string{`"replica_set":[1]`, `"replica_set":[]`}},
		{"policy-frozen/frozen-on-a-dead-node", "there is no leader", []string{`{"partition_id":1,"node_id":[2,1]}`, "null"}},
		{"partition-not-working/ahead-of-log", "parked: disk_failure", []string{"ahead_of_log", "disk_failure"}},
		{"key-ranges-broken/one-partition", "No partition owns any key", []string{
			`"start":0,"end":18446744073709551615`, `"start":1,"end":0`,
		}},
		{"trim-gap/different-destinations", "newer than the log", []string{
			"bucket/b", "bucket/a", `"archived_log_lsn":100`, `"archived_log_lsn":9000`,
		}},
		{"trim-gap/different-destinations", evidence.SettingSnapshotEndpoint, []string{
			`bucket/b"}`, `bucket/a"},{"plain_node_id":"N2","gen_node_id":"N2:1","key":"` +
				evidence.SettingSnapshotEndpoint + `","value":"http://b"}`,
			`"durable_log_lsn":100,"archived_log_lsn":100`, `"durable_log_lsn":50,"archived_log_lsn":50`,
		}},
	} {
		got := variantFindings(t, test.name, test.oldNew...)
		if !hasText(got, test.cause) || hasText(variantFindings(t, test.name), test.cause) {
			t.Errorf("%s: only the variant should have %q: %+v", test.name, test.cause, got)
		}
	}
}

func TestLogNotWritable_PermanentSealIsErrorWithoutRepair(t *testing.T) {
	for permanent, want := range map[bool]lint.Severity{false: lint.Warning, true: lint.Error} {
		got := changedFindings(t, "log-not-writable", "snapshot-unusable/ahead", func(s *evidence.Capture) {
			s.Logs.Get(1).Seal.Permanent = permanent
		})
		if len(got) != 1 || got[0].Severity != want || needs(got[0], actions.NoKnownRepair) != permanent {
			t.Errorf("permanent %t: %+v", permanent, got)
		}
	}
}

func needs(f lint.Finding, kind actions.Kind) bool {
	return slices.ContainsFunc(f.Actions, func(action actions.Action) bool { return action.Kind == kind })
}

// The number of partitions can be set only once, and the old table may still be migrated.
func TestNoPartitions_DoesNotSetCountDuringMigration(t *testing.T) {
	normal := variantFindings(t, "no-partitions/zero")
	migrating := variantFindings(t, "no-partitions/zero", `"worker","log-server"]`, `"metadata-server"]`)
	setsCount := func(step actions.Step) bool { return step.Action == actions.SetPartitionCount }
	if !slices.ContainsFunc(normal[0].Steps, setsCount) || slices.ContainsFunc(migrating[0].Steps, setsCount) {
		t.Errorf("got %+v, and during a migration %+v", normal[0].Steps, migrating[0].Steps)
	}
}

func TestTrimGap_ReportsNothingFromTwoClusters(t *testing.T) {
	for name, want := range map[string]int{"c": 1, "another": 0} {
		got := variantFindings(t, "trim-gap/different-destinations",
			`bucket/b"}`, `bucket/b"},{"plain_node_id":"N2","gen_node_id":"N2:1","key":"cluster-name","value":"`+name+`"}`)
		if len(got) != want {
			t.Errorf("N2 belongs to the cluster %s: %+v", name, got)
		}
	}
}

func TestAbsentNodeReferenced_IgnoresLeadershipPin(t *testing.T) {
	got := variantFindings(t, "absent-node-referenced/unknown-leader", `[4,1]`, `[1,1]`,
		`"next":null`, `"next":null,"leadership_policy":{"affinity":{"Node":4}}`)
	if len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}

// logged returns a change that adds an unresolved error of N1 about partition 2.
func logged(m serverlog.Message) func(*evidence.Capture) {
	return func(s *evidence.Capture) {
		m.ID, m.Count, m.Source, m.Process = 2, 1, s.Nodes.Document.Source, new(serverlog.Process)
		m.Process.Node.ID = 1
		s.UnresolvedErrors = append(s.UnresolvedErrors, m)
	}
}

func TestPartitionNotWorking_LoggedErrorSelectsRemediation(t *testing.T) {
	for reason, want := range map[serverlog.Reason]actions.Kind{
		serverlog.ReasonDiskFull:         actions.FreeDiskSpace,
		serverlog.ReasonNewerMetadata:    actions.UndoDowngrade,
		serverlog.ReasonForeignSnapshots: actions.ChangeSnapshotDestination,
		"":                               actions.FixReplicaError,
	} {
		got := changedFindings(t, "partition-not-working", "partition-not-working/starting",
			logged(serverlog.Message{Kind: serverlog.ProcessorFailed, Reason: reason, Quote: "the quote"}))
		if len(got) != 1 || !needs(got[0], want) || hasText(got, "the quote") != (reason == "") {
			t.Errorf("%q: %+v", reason, got)
		}
	}
}

func TestSnapshotUnusable_DistinguishesFailedReadFromFailedWrite(t *testing.T) {
	for kind, want := range map[serverlog.Kind]string{
		serverlog.SnapshotFailed: "cannot write", serverlog.RepositoryUnreadable: "cannot read",
	} {
		got := changedFindings(t, "snapshot-unusable", "partition-not-working/all-work", logged(serverlog.Message{Kind: kind}))
		if len(got) != 1 || !hasText(got, want) {
			t.Errorf("want %q: %+v", want, got)
		}
	}
}

// onlyAction returns the single action of the single finding, and fails the test if there are others.
func onlyAction(t *testing.T, findings []lint.Finding) actions.Action {
	t.Helper()
	if len(findings) != 1 || len(findings[0].Actions) != 1 {
		t.Fatalf("want one finding with one need: %+v", findings)
	}
	return findings[0].Actions[0]
}

// findingsWithFiles is like variantFindings, but adds or replaces whole files.
func findingsWithFiles(t *testing.T, rule, name string, contents map[string]string) []lint.Finding {
	t.Helper()
	files := maps.Clone(findCase(t, name).Files)
	for file, content := range contents {
		files[file] = &fstest.MapFile{Data: []byte(content)}
	}
	result, _ := ruletest.Check(t, rules.Find(rule), files, cluster.Release{}, nil)
	return result.Findings
}

// nodesConfig returns a nodes configuration with a worker and read-write log server for each
// element of nodes. An element is a worker state, optionally followed by a space and a location.
func nodesConfig(nodes ...string) string {
	var entries []string
	for i, node := range nodes {
		state, location, _ := strings.Cut(node, " ")
		entries = append(entries, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://n%[1]d:5122/",`+
			`"current_generation":[%[1]d,1],"roles":["worker","log-server"],"location":%q,`+
			`"log_server_config":{"storage_state":"read-write"},"worker_config":{"worker_state":%q}}}]`, i+1, location, state))
	}
	return `{"version":5,"cluster_name":"c","nodes":[` + strings.Join(entries, ",") + "]}"
}

// logsConfig returns log metadata without logs and with the given default replication.
func logsConfig(replication string) string {
	return `{"version":7,"config":{"default_provider":{"replicated":{"replication_property":"` + replication + `"}}},"logs":[]}`
}

// The partition replication is 3 in every case.
func TestReplicationUnsatisfiable_ReactivatesThenLowersThenAddsWorker(t *testing.T) {
	for _, test := range []struct {
		workers string
		kind    actions.Kind
		nodes   []cluster.NodeID
		copies  int
	}{
		{"active disabled draining", actions.ReactivateWorker, []cluster.NodeID{2, 3}, 0},
		{"active active draining", actions.ReactivateWorker, []cluster.NodeID{3}, 0},
		{"active active", actions.LowerPartitionReplication, nil, 2},
		{"active", actions.LowerPartitionReplication, nil, 1},
		{"active draining", actions.AddWorker, nil, 0},
	} {
		got := onlyAction(t, findingsWithFiles(t, "replication-unsatisfiable", "replication-unsatisfiable/workers-are-drained",
			map[string]string{"nodes_config.json": nodesConfig(strings.Fields(test.workers)...), "bifrost_config.json": logsConfig("{node: 1}")}))
		if got.Kind != test.kind || !slices.Equal(got.Args.Nodes, test.nodes) || got.Args.Replication.Copies() != test.copies {
			t.Errorf("%s: got %+v", test.workers, got)
		}
	}
}

// logReplicationFindings returns the findings of replication-unsatisfiable for the given default
// log replication, and log servers at the given locations.
func logReplicationFindings(t *testing.T, replication string, locations ...string) []lint.Finding {
	t.Helper()
	var nodes []string
	for _, location := range locations {
		nodes = append(nodes, "active "+location)
	}
	return findingsWithFiles(t, "replication-unsatisfiable", "replication-unsatisfiable/log-server-without-a-zone",
		map[string]string{"nodes_config.json": nodesConfig(nodes...), "bifrost_config.json": logsConfig(replication)})
}

func TestReplicationUnsatisfiable_DrainsServerWithoutZoneOnlyIfOthersSuffice(t *testing.T) {
	for replication, want := range map[string]actions.Kind{
		"{zone: 2}": actions.DrainUnlocatedServers, "{node: 3, zone: 2}": actions.RestartWithChange,
	} {
		got := onlyAction(t, logReplicationFindings(t, replication, "eu.a", "eu.b", ""))
		if got.Kind != want || !slices.Equal(got.Args.Nodes, []cluster.NodeID{3}) {
			t.Errorf("%s: got %+v, want %s for N3", replication, got, want)
		}
	}
}

func TestReplicationUnsatisfiable_DropsZonesFromReplicationThatMayBeRejected(t *testing.T) {
	for _, test := range []struct {
		replication, locations, zones string
		want                          cluster.Replication
	}{
		{"{zone: 3, region: 2}", "eu.a eu.a eu.a eu.a eu.b us.a us.a us.a us.a", "3 zones (eu.a, eu.b and us.a)", cluster.Replication{Node: 3, Region: 2}},
		// {zone: 2} would be unsatisfiable, because some log servers have no zone.
		{"{zone: 2, region: 1}", "eu.a eu eu eu eu.b", "2 zones (eu.a and eu.b)", cluster.Replication{Node: 2, Region: 1}},
	} {
		findings := logReplicationFindings(t, test.replication, strings.Fields(test.locations)...)
		got := onlyAction(t, findings)
		if got.Kind != actions.LowerLogReplication || got.Args.Replication != test.want ||
			findings[0].Severity != lint.Warning || !hasText(findings, test.zones) {
			t.Errorf("%s: got %+v", test.replication, findings)
		}
	}
}

// A node that provisioned its own cluster lacks peers. Lowering the replication would hide that.
func TestReplicationUnsatisfiable_IgnoresSelfProvisionedNode(t *testing.T) {
	for autoProvision, want := range map[string]int{"true": 0, "false": 1} {
		got := findingsWithFiles(t, "replication-unsatisfiable", "replication-unsatisfiable/workers-are-drained", map[string]string{
			"nodes_config.json": nodesConfig("active"), "bifrost_config.json": logsConfig("{node: 1}"),
			"sql-config.json": fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":%q},
				{"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":"[\"http://n2:5122/\"]"}]`,
				autoProvision, evidence.SettingMetadataAddresses),
		})
		if len(got) != want {
			t.Errorf("auto-provision = %s: %+v", autoProvision, got)
		}
	}
}

func TestLogRecordsLost_ReportsNothingFromTwoClusters(t *testing.T) {
	for name, want := range map[string]int{"c": 1, "another": 0} {
		got := findingsWithFiles(t, "log-records-lost", "log-records-lost/ahead-of-log", map[string]string{
			"sql-config.json": `[{"plain_node_id":"N2","gen_node_id":"N2:1","key":"cluster-name","value":"` + name + `"}]`,
		})
		if len(got) != want {
			t.Errorf("N2 belongs to the cluster %s: %+v", name, got)
		}
	}
}

// N3 is down, and N1 is running.
func TestRoleStateMismatch_RestartCannotBringBackDisabledLogServer(t *testing.T) {
	for id, want := range map[cluster.NodeID]string{1: "cannot restart", 3: "cannot be brought back"} {
		got := changedFindings(t, "role-state-mismatch", "node-dead/one-of-three-down", func(s *evidence.Capture) {
			s.Nodes.Get(id).StorageState = cluster.StorageDisabled
		})
		if len(got) != 1 || !hasText(got, want) {
			t.Errorf("%v: want %q: %+v", id, want, got)
		}
	}
}

// N1 runs with a shutdown-timeout of 5m, and N2 with 1m.
func TestSettingNotApplied_UnnamedFileMayBelongToNodeWithItsValue(t *testing.T) {
	for file, want := range map[string]int{
		`shutdown-timeout = "5m"`: 0, `shutdown-timeout = "9m"`: 2, "node-name = \"n2\"\nshutdown-timeout = \"5m\"": 1,
	} {
		got := findingsWithFiles(t, "setting-not-applied", "setting-not-applied/changed",
			map[string]string{"n1/restate.toml": file, "n2/restate.toml": `node-name = "n2"`})
		if len(got) != want {
			t.Errorf("%s: want %d findings: %+v", file, want, got)
		}
	}
}

// A replica with the lost records can create a snapshot. If no replica has them, and the capture
// cannot rule out a snapshot, the data is not known to be lost.
func TestLogRecordsLost_LooksForOldDiskIfNoReplicaHasRecords(t *testing.T) {
	const rows = `"applied_log_lsn":150,"durable_log_lsn":120`
	for lsn, want := range map[string]actions.Kind{"100": actions.CreateMissingSnapshots, "99": actions.Inspect} {
		got := variantFindings(t, "log-records-lost/end-of-segment", rows, `"applied_log_lsn":`+lsn+`,"durable_log_lsn":`+lsn)[0].Steps
		if len(got) == 0 || got[len(got)-1].Action != want {
			t.Errorf("replicas at LSN %s: got %+v, want %s", lsn, got, want)
		}
	}
}

// The simulation reaches its limit only with thousands of nodes, so the test sets the flag itself.
func TestSinglePointOfFailure_ReportsIncompleteSimulation(t *testing.T) {
	files, original := findCase(t, "single-point-of-failure/two-of-three").Files, rules.Find("single-point-of-failure")
	s, err := load.ReadFS("case", files, ruletest.FileNames(files)...)
	if err != nil {
		t.Fatal(err)
	}
	for _, incomplete := range []bool{false, true} {
		checker := diagnosis.NewChecker(s, []*lint.Rule{original}, analyze.Options{})
		checker.Health.RedundancyIncomplete = incomplete
		if got := checker.Check(cluster.Release{}).Findings; hasText(got, "too large") != incomplete {
			t.Errorf("incomplete %t: %+v", incomplete, got)
		}
	}
}

// Each node stores the only copy of one log, so each failure affects another partition.
func TestSinglePointOfFailure_ListsAtMostEightImpacts(t *testing.T) {
	for nodes, suffix := range map[int]string{8: "N8: partition 7", 9: "N8: partition 7; and 1 more"} {
		var logs, partitions []string
		for i := range nodes {
			logs = append(logs, fmt.Sprintf(`[%d,{"chain":[[1,{"index":0,"kind":"replicated","params":`+
				`"{\"loglet_id\":%d,\"sequencer\":\"N%d:1\",\"replication\":{\"node\":1},\"nodeset\":[%[3]d]}"}]]}]`, i, uint64(i)<<32, i+1))
			partitions = append(partitions, fmt.Sprintf(`[%d,{"key_range":{"start":%[1]d,"end":%[1]d},"log_id":%[1]d}]`, i))
		}
		result, _ := ruletest.Check(t, rules.Find("single-point-of-failure"), fstest.MapFS{
			"nodes_config.json":   {Data: []byte(nodesConfig(slices.Repeat([]string{"active"}, nodes)...))},
			"bifrost_config.json": {Data: []byte(strings.Replace(logsConfig("{node: 1}"), "[]", "["+strings.Join(logs, ",")+"]", 1))},
			"partition_table.json": {Data: fmt.Appendf(nil, `{"version":1,"num_partitions":%d,"replication":{"limit":2},"partitions":[%s]}`,
				nodes, strings.Join(partitions, ","))},
		}, cluster.Release{Major: 1, Minor: 8}, nil)
		if got := result.Findings; len(got) != 1 || !strings.HasSuffix(got[0].Observed, suffix) {
			t.Errorf("%d nodes: %+v", nodes, got)
		}
	}
}

// A frozen election keeps a partition without a leader. All leaders are also pinned to an absent node.
func TestPolicyFrozen_PinExplainsNoOutage(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/gray/leadership-frozen.txtar"))
	for _, epoch := range s.Epochs {
		epoch.Affinity = &snapshots.Affinity{Node: 9, Pos: lint.DocumentPos(epoch.Document)}
	}
	result := invariant.Check(t, s, rules.All(), analyze.Options{})
	pins := 0
	for _, problem := range result.Problems {
		for _, f := range problem.Causes {
			if f.Subject.Part != "affinity" {
				continue
			}
			if pins++; problem.Severity != lint.Note || health.Kind(f.Fault.Kind) != "" {
				t.Errorf("%s is part of a problem of severity %v, with the condition %q", f.Fingerprint, problem.Severity, health.Kind(f.Fault.Kind))
			}
		}
	}
	if pins == 0 {
		t.Error("no pin is reported")
	}
}

// No partition starts. All nodes record Restate 1.7.12, and the capture has no cluster marker.
func TestPartitionNotWorking_SuspectsDowngradeOnlyOnEvidence(t *testing.T) {
	newer := cluster.Release{Major: 1, Minor: 8, Patch: 1}
	for name, addEvidence := range map[string]func(*evidence.Capture){
		"none": nil,
		"node": func(s *evidence.Capture) { s.Nodes.Get(1).Release = newer },
		"marker": func(s *evidence.Capture) {
			s.Markers = []*disks.Marker{{Document: s.Nodes.Document, CurrentRelease: s.Release().Exact(), MaxRelease: newer}}
		},
	} {
		series := testcapture.FindAll(t, testpath.Captures("series/faults-1.8.1.txtar"))
		s := series[slices.IndexFunc(series, func(s *evidence.Capture) bool { return strings.HasSuffix(string(s.Name), "rollback-outage") })]
		if addEvidence != nil {
			addEvidence(s)
		}
		steps := invariant.Check(t, s, []*lint.Rule{rules.Find("partition-not-working")}, analyze.Options{}).Steps
		advised := slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == actions.UndoDowngrade })
		if advised != (addEvidence != nil) {
			t.Errorf("evidence: %s; advises a newer release: %t", name, advised)
		}
	}
}
