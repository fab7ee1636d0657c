package rules_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/serverlog"
)

// findCase returns the test case "rule/name".
func findCase(t *testing.T, name string) testCase {
	t.Helper()
	cases := loadCases(t)
	return cases[slices.IndexFunc(cases, func(c testCase) bool { return c.rule+"/"+c.name == name })]
}

// variantFindings returns the findings of the test case "rule/name", after replacing each old text
// in its files with the new one.
func variantFindings(t *testing.T, name string, oldNew ...string) []lint.Finding {
	t.Helper()
	c := findCase(t, name)
	files, changed := maps.Clone(c.files), len(oldNew) == 0
	for file, content := range files {
		replaced := strings.NewReplacer(oldNew...).Replace(string(content.Data))
		files[file], changed = &fstest.MapFile{Data: []byte(replaced)}, changed || replaced != string(content.Data)
	}
	if !changed {
		t.Fatalf("%s has none of %q", name, oldNew)
	}
	result, _ := runRule(t, rules.Find(c.rule), files, c.target, c.options)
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
func changedFindings(t *testing.T, rule, name string, change func(*snapshots.Snapshot)) []lint.Finding {
	t.Helper()
	files := findCase(t, name).files
	s, err := load.Read("case", files, fileNames(files)...)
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
		{"trim-gap/different-destinations", snapshots.SettingSnapshotEndpoint, []string{
			`bucket/b"}`, `bucket/a"},{"plain_node_id":"N2","gen_node_id":"N2:1","key":"` +
				snapshots.SettingSnapshotEndpoint + `","value":"http://b"}`,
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
		got := changedFindings(t, "log-not-writable", "snapshot-unusable/ahead", func(s *snapshots.Snapshot) {
			s.Logs.Get(1).Seal.Permanent = permanent
		})
		if len(got) != 1 || got[0].Severity != want || needs(got[0], remediation.NoKnownRepair) != permanent {
			t.Errorf("permanent %t: %+v", permanent, got)
		}
	}
}

func needs(f lint.Finding, action remediation.ActionID) bool {
	return slices.ContainsFunc(f.Needs, func(n lint.Need) bool { return n.Action == action })
}

// The number of partitions can be set only once, and the old table may still be migrated.
func TestNoPartitions_DoesNotSetCountDuringMigration(t *testing.T) {
	normal := variantFindings(t, "no-partitions/zero")
	migrating := variantFindings(t, "no-partitions/zero", `"worker","log-server"]`, `"metadata-server"]`)
	if !needs(normal[0], remediation.SetPartitionCount) || needs(migrating[0], remediation.SetPartitionCount) {
		t.Errorf("got %+v, and during a migration %+v", normal[0].Needs, migrating[0].Needs)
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

func TestUnknownNode_IgnoresLeadershipPin(t *testing.T) {
	got := variantFindings(t, "unknown-node/unknown-leader", `[4,1]`, `[1,1]`,
		`"next":null`, `"next":null,"leadership_policy":{"affinity":{"Node":4}}`)
	if len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}

// logged returns a change that adds an unresolved error of N1 about partition 2.
func logged(m serverlog.Message) func(*snapshots.Snapshot) {
	return func(s *snapshots.Snapshot) {
		m.ID, m.Count, m.Source, m.Process = 2, 1, s.Nodes.Document.Source, new(serverlog.Process)
		m.Process.Node.ID = 1
		s.UnresolvedErrors = append(s.UnresolvedErrors, m)
	}
}

func TestPartitionNotWorking_LoggedErrorSelectsRemediation(t *testing.T) {
	for reason, want := range map[serverlog.Reason]remediation.ActionID{
		serverlog.ReasonDiskFull:         remediation.FreeDiskSpace,
		serverlog.ReasonNewerMetadata:    remediation.UndoDowngrade,
		serverlog.ReasonForeignSnapshots: remediation.ChangeSnapshotDestination,
		"":                               remediation.FixReplicaError,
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
