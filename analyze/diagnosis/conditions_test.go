package diagnosis_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
)

// titlesOf returns the title of each finding.
func titlesOf(findings []lint.Finding) []string {
	return lists.Map(findings, func(f lint.Finding) string { return f.Title })
}

// reporting returns the body of a rule that always reports one finding with the given title.
func reporting(title string) func(*lint.Pass) {
	return func(pass *lint.Pass) { pass.Report(lint.Finding{Title: title}) }
}

// The clock of N3 is ahead, and N3 lacks the log-server role.
func TestCheck_NodeHasSeveralFaults(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Module("rules/nodes/testdata/node-clock-skew/ahead.txtar"))
	r := invariant.Check(t, s, rules.All(), analyze.Options{})
	want := []health.Kind{health.FaultClockSkew, health.FaultNoLogServerRole}
	if got := r.Health.ImpairmentsOf(3); !slices.Equal(got, want) {
		t.Errorf("ImpairmentsOf(N3) = %v, want %v", got, want)
	}
	fingerprints := lists.Map(r.Findings, func(f lint.Finding) string { return f.Fingerprint })
	if want := "node-clock-skew@node/N3"; !slices.Contains(fingerprints, want) {
		t.Errorf("Check() reports %q, want %q among them", fingerprints, want)
	}
}

func TestCheck_VerdictPutsHousekeepingLast(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/log-store-emptied.txtar"))
	housekeeping := &lint.Rule{ID: "untidy", Severity: lint.Warning, Run: reporting("Untidy")}
	r := invariant.Check(t, s, []*lint.Rule{housekeeping, rules.Find("log-server-data-loss")}, analyze.Options{})
	if got, want := r.Verdict.WithCaveats(), "may have lost records"; !strings.Contains(got, want) {
		t.Errorf("Verdict.WithCaveats() = %q, want %q in it", got, want)
	}
	if got, want := r.Verdict.Explanation, "untidy."; !strings.HasSuffix(got, want) {
		t.Errorf("Verdict.Explanation = %q, want it to end with %q", got, want)
	}
	isAboutWipe := func(f lint.Finding) bool { return health.Kind(f.Fault.Kind) == health.PossiblyWiped }
	if !slices.ContainsFunc(r.Findings, isAboutWipe) {
		t.Errorf("Check() reports %q, want a finding about a possibly wiped log server", titlesOf(r.Findings))
	}
}

// The capture script reads the documents and the tables at different times, and the version of each
// document again at its end.
func TestCheck_ChangeDuringCaptureIsNoFault(t *testing.T) {
	capture := testpath.Captures("health/progress/healthy.txtar")
	changed := func(key string) edit { return edit{`("final_versions": ?\{[^}]*"` + key + `": ?)`, "${1}9"} }
	for name, test := range map[string]struct {
		document, rule string
		edits          []edit
	}{
		"a node restarts": {"nodes_config", "node-id-reused", []edit{{`("sequencer\\?": ?\\?"N\d:)`, "${1}9"}}},
		"a node joins": {"nodes_config", "nodeset-unknown-node", []edit{
			{`(\\"nodeset\\":\[)`, "${1}4,"},
			{`(sql-nodes.json --\n\[)`, `${1}{"plain_node_id":"N4","gen_node_id":"N4:1","state":"alive"},`},
		}},
		"the partition table changes": {"partition_table", "metadata-views-differ", []edit{
			{`(?s)(partition_table.json --\n.*?"version": ?)\d+`, "${1}2"},
			{`("partition_table":)1,`, "${1}2,"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			selected := []*lint.Rule{rules.Find(test.rule)}
			steady := readEditedCapture(t, capture, test.edits...)
			if got := invariant.Check(t, steady, selected, analyze.Options{}).Findings; len(got) == 0 {
				t.Errorf("%s reports nothing although %s did not change, want a finding", test.rule, test.document)
			}
			changing := readEditedCapture(t, capture, append(test.edits, changed(test.document))...)
			if got := invariant.Check(t, changing, selected, analyze.Options{}).Findings; len(got) > 0 {
				t.Errorf("%s reports %q although %s changed, want nothing", test.rule, titlesOf(got), test.document)
			}
		})
	}
}

// Three log servers can hold new records, and the old segment depends on N1 alone.
func TestCheck_FaultToleranceIncludesOldSegments(t *testing.T) {
	replicated := func(copies int, nodeset string) string {
		params := fmt.Sprintf(`{"loglet_id":0,"sequencer":"N1:1","replication":{"node":%d},"nodeset":%s}`, copies, nodeset)
		return fmt.Sprintf(`"kind":"replicated","params":%q`, params)
	}
	for name, test := range map[string]struct {
		segment string
		want    health.FaultTolerance
	}{
		"two copies":                {replicated(2, "[1,2]"), health.ToleratesAnyNode},
		"one member":                {replicated(1, "[1]"), health.ToleratesNone},
		"one copy on two members":   {replicated(1, "[1,2]"), health.ToleranceUnknown},
		"a member without the role": {replicated(2, "[1,4]"), health.ToleratesNone},
		"the local provider":        {`"kind":"local","params":"0"`, health.ToleranceUnknown},
	} {
		var nodes []string
		for id := 1; id <= 3; id++ {
			nodes = append(nodes, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://n%[1]d:5122/","current_generation":[%[1]d,1],`+
				`"roles":["admin","worker","log-server","http-ingress"],"log_server_config":{"storage_state":"read-write"},`+
				`"metadata_server_config":{"metadata_server_state":"provisioning"},"worker_config":{"worker_state":"active"}}}]`, id))
		}
		open := strings.Replace(replicated(2, "[1,2,3]"), `id\":0`, `id\":1`, 1)
		s := testcapture.ReadArchive(t, name, txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":5,"cluster_name":"c","name_lookup":{},"nodes":[%s,[4,{"Node":{"name":"n4","address":"http://n4:5122/",
"current_generation":[4,1],"roles":["http-ingress"],"log_server_config":{"storage_state":"read-only"}}}]]}
-- bifrost_config.json --
{"version":7,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},
"logs":[[0,{"chain":[[1,{"index":0,%s}],[50,{"index":1,%s}]]}]]}
`, strings.Join(nodes, ","), test.segment, open)))
		if got := invariant.Check(t, s, nil, analyze.Options{}).Health; got.FaultTolerance != test.want {
			t.Errorf("%s: the fault tolerance is %s, want %s: %s", name, got.FaultTolerance, test.want, facts.ConditionTexts(got))
		}
	}
}

// The two documents alone show whether the absent members may have been a write quorum.
func TestCheck_VerdictNamesRecordsWithoutCopy(t *testing.T) {
	segment := func(index, copies int, nodeset string) string {
		const params = `{"loglet_id":%d,"sequencer":"N1:1","replication":{"node":%d},"nodeset":%s}`
		return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`,
			1+50*index, index, fmt.Sprintf(params, index, copies, nodeset))
	}
	node := func(id int) string {
		return fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://n%[1]d:5122/","current_generation":[%[1]d,1],`+
			`"roles":["admin","worker","log-server","http-ingress"],"log_server_config":{"storage_state":"read-write"}}}]`, id)
	}
	for name, test := range map[string]struct {
		copies  int
		nodeset string
		want    bool
	}{
		"one copy, one member removed":      {1, "[1,3]", true},
		"two copies, one member removed":    {2, "[1,2,3]", false},
		"two copies, two members removed":   {2, "[1,3,4]", true},
		"three copies, two members removed": {3, "[1,3,4]", false},
		"one copy, one member erased":       {1, "[1,9]", true}, // an erased member may have records
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadArchive(t, "capture", txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":5,"cluster_name":"c","name_lookup":{"n1":1,"n2":2},"nodes":[%s,%s,[3,"Tombstone"],[4,"Tombstone"]]}
-- bifrost_config.json --
{"version":7,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},"logs":[[0,{"chain":[%s,%s]}]]}
`, node(1), node(2), segment(0, test.copies, test.nodeset), segment(1, 2, "[1,2]"))))
			r := invariant.Check(t, s, rules.All(), analyze.Options{})
			if got := r.Health.Has(health.LastCopiesMissing); got != test.want {
				t.Fatalf("Has(LastCopiesMissing) = %t, want %t; the verdict is %q", got, test.want, r.Verdict.Text())
			}
			if !test.want {
				return
			}
			want := r.Health.Find(health.LastCopiesMissing).Text.String()
			if got := r.Verdict.Text(); !strings.Contains(got, want) {
				t.Errorf("Verdict.Text() = %q, want %q in it", got, want)
			}
		})
	}
}

// Both captures show one outage, which cannot be repaired if the disks of N2 and N3 are gone.
func TestCheck_HeadlineMentionsDisksOnlyOfStoppedNodes(t *testing.T) {
	for name, want := range map[string]bool{"processes-killed.tar.gz": true, "hosts-off.tar.gz": false} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.Open(t, "hosts-off/two-log-servers-lost/"+name)
			label := invariant.Check(t, s, rules.All(), analyze.Options{}).Verdict.Label
			if got := strings.Contains(label, "DISKS"); got != want {
				t.Errorf("Verdict.Label = %q; it mentions disks: %t, want %t", label, got, want)
			}
		})
	}
}
