package blackbox_test

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// readProgressCapture reads a capture of testdata/progress. edit may change the content of each
// file, and removes the file by returning nil.
func readProgressCapture(t *testing.T, name string, edit func(file string, data []byte) []byte) *evidence.Capture {
	t.Helper()
	archive, err := txtar.ParseFile(testpath.Captures("health/progress/" + name + ".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	for i, file := range archive.Files {
		archive.Files[i].Data = edit(file.Name, file.Data)
	}
	archive.Files = slices.DeleteFunc(archive.Files, func(file txtar.File) bool { return file.Data == nil })
	return testcapture.ReadArchive(t, name, archive)
}

func unedited(_ string, data []byte) []byte { return data }

var sampleRequestPattern = regexp.MustCompile(`(?m)^.*AS sampled_by.*\n`)

// unobserved turns a capture into one that has neither samples nor reads.
func unobserved(file string, data []byte) []byte {
	if strings.Contains(file, "/sample-") || strings.Contains(file, "/ingress-reads") {
		return nil
	}
	return sampleRequestPattern.ReplaceAll(data, nil)
}

var letterByState = map[health.State]string{health.Available: "a", health.NoRedundancy: "a", health.Unavailable: "u", health.Unknown: "?"}

// summarizeStates returns a letter for each partition: "a" for available and "u" for unavailable,
// in upper case if the state was observed, and "?" for unknown.
func summarizeStates(st *health.Status) (letters string) {
	for id := range cluster.PartitionID(st.Partitions.Total) {
		letter := letterByState[st.Partitions.State(id)]
		if st.Observed != nil && slices.Contains(st.Observed.Partitions, id) {
			letter = strings.ToUpper(letter)
		}
		letters += letter
	}
	return letters
}

// unknownRules returns the rule of each reason why a state in st is unknown.
func unknownRules(st *health.Status) (rules []string) {
	for _, reason := range st.UnknownReasons {
		rules = append(rules, reason.Rule)
	}
	return rules
}

func TestAssess_ObservationOutranksInference(t *testing.T) {
	want := map[string]struct{ observed, inferred string }{
		"healthy":                     {"aAAAaa", "aaaaaa"},
		"just-trimmed":                {"AAAA", "aaaa"},
		"paused-observer":             {"aaaaaa", "aaaaaa"},
		"large-packets-short-backlog": {"aaUaUa", "??????"},
		"large-packets-sealed-logs":   {"aaaa??", "??????"},
		"large-packets-idle":          {"?aaaaa", "??????"},
		"large-packets-no-leader":     {"aaaaaa", "??????"},
		"only-admin-dead":             {"Uuuuuu", "??????"},
		"broken-link-1.6.2":           {"aaaaaa", "aaaaaa"},
		"leader-in-minority":          {"aaaaaa", "aaaaaa"},
		"leaders-change":              {"aaaa", "aaaa"},
		"reads-time-out":              {"AUAAUA", "auaa?a"},
	}
	for _, s := range loadSamples(t, "progress") {
		t.Run(s.name, func(t *testing.T) {
			st := health.Assess(s.read(t, false))
			if got := summarizeStates(st); got != want[s.name].observed {
				t.Errorf("partition states are %s, want %s: %s", got, want[s.name].observed, facts.ConditionTexts(st))
			}
			failing := slices.Sorted(slices.Values(slices.Concat(st.Partitions.Unavailable, st.Partitions.Unknown)))
			if got := formatIDs(failing); got != s.facts["stopped"] {
				t.Errorf("partitions %q are unavailable or unknown, but requests failed for %q",
					got, s.facts["stopped"])
			}
		})
		t.Run(s.name+" without observations", func(t *testing.T) {
			st := health.Assess(readProgressCapture(t, s.name, unobserved))
			if got := summarizeStates(st); got != want[s.name].inferred {
				t.Errorf("partition states are %s, want %s", got, want[s.name].inferred)
			}
			if st.Observed != nil {
				t.Errorf("Observed = %+v, want nil", st.Observed)
			}
			if st.Ingresses != nil {
				t.Errorf("Ingresses = %+v, want nil", st.Ingresses)
			}
		})
	}
}

// statusTimeOfN2Pattern matches a status of N2 up to the minute of its timestamp.
var statusTimeOfN2Pattern = regexp.MustCompile(`("gen_node_id":"N2:2"[^}]*"updated_at":"2026-12-26T14:)20`)

// A node that considers its peers dead for a moment raises no alarm, but only if the reads prove
// that they did not die at that moment.
func TestAssess_TransientDeadVerdicts(t *testing.T) {
	// withStates gives the nodes in a view the states a (alive) and d (dead), starting with N1.
	withStates := func(states map[string]string) func(string, []byte) []byte {
		return func(file string, data []byte) []byte {
			for i, letter := range states[path.Base(file)] {
				row := regexp.MustCompile(fmt.Sprintf(`("gen_node_id":"N%d:\d+","state":")[a-z]+`, i+1))
				data = row.ReplaceAll(data, []byte("${1}"+map[rune]string{'a': "alive", 'd': "dead"}[letter]))
			}
			return data
		}
	}
	const firstOfN1, firstOfN2, lastOfN1 = "seen-by-N1.json", "seen-by-N2.json", "sql-nodes.json"
	type views = map[string]string
	for name, test := range map[string]struct {
		states    views
		reads     []string
		clockStep bool // the clock of N2 is ahead by the time of its statuses
		available bool
	}{
		"all peers dead, and one died":     {reads: []string{`N2 \d`, "not-connected"}},
		"all peers dead at both ends":      {states: views{firstOfN1: "adddd"}},
		"all peers dead, and one skewed":   {states: views{firstOfN1: "aaada", firstOfN2: "aaada"}},
		"one peer dead after a clock step": {states: views{lastOfN1: "adaaa"}, clockStep: true},
		"all peers dead at the end":        {available: true},
		"all peers dead, and no reads":     {reads: []string{`N. \d`, "skipped"}},
		"all peers dead at the start":      {states: views{firstOfN2: "daddd", lastOfN1: "aaaaa"}, available: true},
		"one peer dead at the end":         {states: views{lastOfN1: "adaaa"}, available: true},
		"one peer dead, and without read":  {states: views{lastOfN1: "adaaa"}, reads: []string{`N2 \d`, "skipped"}},
		"one peer dead at both ends":       {states: views{firstOfN1: "adaaa", lastOfN1: "adaaa"}},
	} {
		t.Run(name, func(t *testing.T) {
			st := health.Assess(readProgressCapture(t, "paused-observer", func(file string, data []byte) []byte {
				if test.clockStep {
					data = statusTimeOfN2Pattern.ReplaceAll(data, []byte("${1}21"))
				}
				return withReads(test.reads...)(file, withStates(test.states)(file, data))
			}))
			if (st.Service == health.ServiceAvailable) != test.available {
				t.Errorf("service is %s, want available: %t; %s", st.Service, test.available, facts.ConditionTexts(st))
			}
		})
	}
}

// The leader of the minority may have been replaced, so its progress proves nothing.
func TestAssess_IgnoresSamplesFromMinority(t *testing.T) {
	const samples = `[{"sampled_by":"NODE","sample":1,"sampled_at":"2026-12-26T13:00:00Z",
		"partition_id":5,"gen_node_id":"N5:1","applied_log_lsn":1},
		{"sampled_by":"NODE","sample":2,"sampled_at":"2026-12-26T13:01:00Z",
		"partition_id":5,"gen_node_id":"N5:1","applied_log_lsn":200}]`
	for observer, want := range map[string]string{"N4": "aaaaaa", "N3": "aaaaaA"} {
		t.Run("sampled by "+observer, func(t *testing.T) {
			s := readProgressCapture(t, "leader-in-minority", func(file string, data []byte) []byte {
				if strings.Contains(file, "sample-2-by-N3") {
					return []byte(strings.ReplaceAll(samples, "NODE", observer))
				} else if strings.Contains(file, "sample-1-by-N3") {
					return nil
				}
				return data
			})
			if got := summarizeStates(health.Assess(s)); got != want {
				t.Errorf("partition states are %s, want %s", got, want)
			}
		})
	}
}

// Without the second sample, the capture is assessed like one that has no samples.
func TestAssess_MissingSampleFallsBackToInference(t *testing.T) {
	for name, want := range map[string]struct {
		states    string
		available bool
	}{
		"healthy":                     {states: "aaaaaa", available: true},
		"large-packets-short-backlog": {states: "??????"},
	} {
		t.Run(name, func(t *testing.T) {
			st := health.Assess(readProgressCapture(t, name, withoutFiles("sample-2")))
			if got := summarizeStates(st); got != want.states {
				t.Errorf("partition states are %s, want %s", got, want.states)
			}
			if (st.Service == health.ServiceAvailable) != want.available {
				t.Errorf("service is %s, want available: %t; %s", st.Service, want.available, facts.ConditionTexts(st))
			}
		})
	}
}

// withReads returns an edit that applies pairs of a pattern and a result to the reads. A pattern
// matches the node and the partition, as in "N1 0".
func withReads(pairs ...string) func(string, []byte) []byte {
	return func(_ string, data []byte) []byte {
		for pair := range slices.Chunk(pairs, 2) {
			pattern := `(` + strings.Replace(pair[0], " ", `","partition_id":`, 1) + `,"ingress_read":")[a-z-]+`
			data = regexp.MustCompile(pattern).ReplaceAll(data, []byte("${1}"+pair[1]))
		}
		return data
	}
}

// In the healthy capture, partitions 1 to 3 apply records and the others are idle.
func TestAssess_SkippedAndTimedOutReads(t *testing.T) {
	for _, test := range []struct {
		name             string
		reads            []string
		states, headline string
	}{
		{"all reads skipped", []string{`N. [01]`, "skipped"}, "?AAAaa", ""},
		{"only read of an idle partition times out", []string{`N. 0`, "skipped", `N1 0`, "timed-out"}, "?AAAaa", ""},
		{"only read of a busy partition times out", []string{`N. 1`, "skipped", `N1 1`, "timed-out"}, "aAAAaa",
			"through N1 time out for some"},
		{"all reads of a busy partition time out", []string{`N. 1`, "timed-out"}, "a?AAaa",
			"through N1, N2 and N3 time out for some"},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := health.Assess(readProgressCapture(t, "healthy", withReads(test.reads...)))
			if got := summarizeStates(d); got != test.states {
				t.Errorf("partition states are %s, want %s", got, test.states)
			}
			if got := plannedActions(d); slices.Contains(got, actions.RestartNodes) {
				t.Errorf("the steps are %v, want no restart", got)
			}
			if got := facts.ConditionTexts(d); !strings.Contains(got, test.headline) {
				t.Errorf("the headline is %q, want it to contain %q", got, test.headline)
			}
		})
	}
}

func TestAssess_LostSettingsOfAdvancingLeader(t *testing.T) {
	const rule = "scheduler-not-captured"
	for release, want := range map[string]struct {
		states  string
		hasRule bool
	}{
		"1.8.1": {states: "??????", hasRule: true},
		"1.7.5": {states: "?AAA??"},
	} {
		t.Run(release, func(t *testing.T) {
			st := health.Assess(readProgressCapture(t, "healthy", func(file string, data []byte) []byte {
				if strings.Contains(file, "sql-config") {
					return nil
				}
				return regexp.MustCompile(`1\.[78]\.\d+`).ReplaceAll(data, []byte(release))
			}))
			if got := summarizeStates(st); got != want.states {
				t.Errorf("partition states are %s, want %s", got, want.states)
			}
			if got := unknownRules(st); slices.Contains(got, rule) != want.hasRule {
				t.Errorf("the reasons for unknown states are %v, want %s among them: %t", got, rule, want.hasRule)
			}
		})
	}
}

// N4 leads no partition, so its missing rows matter only after a failover.
func TestAssess_LostRowsOfFollower(t *testing.T) {
	st := health.Assess(readProgressCapture(t, "large-packets-no-leader", unedited))
	if st.Service != health.ServiceAvailable {
		t.Errorf("service is %s, want available: %s", st.Service, facts.ConditionTexts(st))
	}
	if !st.LacksEvidence(health.ClaimFaultTolerant) {
		t.Error("LacksEvidence(ClaimFaultTolerant) = false, want true")
	}
}

func TestPlan_RecommendsOnlyIngressesThatReachedAllLeaders(t *testing.T) {
	for name, test := range map[string]struct {
		reads []string
		want  string
	}{
		"one ingress reached all": {reads: []string{`N1 0`, "timed-out", `N2 [^0]`, "failed"}, want: "only to N3."},
		"no ingress reached all": {
			reads: []string{`N1 0`, "timed-out", `N[23] [^0]`, "failed"},
			want:  "These responded: partition 0 through N2 and N3; partitions 1-5 through N1.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := health.Assess(readProgressCapture(t, "healthy", withReads(test.reads...)))
			var steps []string
			for _, step := range planner.Steps(d) {
				steps = append(steps, step.Do.String())
			}
			if got := strings.Join(steps, "\n"); !strings.Contains(got, test.want) {
				t.Errorf("the steps lack %q:\n%s", test.want, got)
			}
		})
	}
}

// A read through one ingress shows nothing about those at the ends of a broken link.
func TestPlan_RedirectsByLinksWhereReadsAreMissing(t *testing.T) {
	archive, err := txtar.ParseFile(testpath.Captures("health/network/link-cut-1-from-outside.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	archive.Files = append(archive.Files, txtar.File{
		Name: "restatectl/ingress-reads.json",
		Data: []byte(`[{"plain_node_id":"N2","partition_id":0,"ingress_read":"responded"}]`),
	})
	d := health.Assess(testcapture.ReadArchive(t, "broken-link", archive))
	if len(d.Ingresses) != 1 {
		t.Errorf("the ingresses with reads are %+v, want one", d.Ingresses)
	}
	if got := plannedActions(d); !slices.Contains(got, actions.RedirectRequests) {
		t.Errorf("the steps are %v, want %s among them", got, actions.RedirectRequests)
	}
}

// Reads that fail without reaching a leader show nothing, and neither does a timeout through a
// single ingress.
func TestAssess_ReadsOfHealthyCluster(t *testing.T) {
	for _, test := range []struct {
		name            string
		pattern, result string
		service         health.Service
		states          string
		kind            actions.Kind
	}{
		{"no ingress is connected", `N\d","partition_id":\d`, "not-connected",
			health.ServiceAvailable, "aAAAaa", ""},
		{"all reads fail", `N\d","partition_id":\d`, "failed", health.ServiceAvailable, "aAAAaa", ""},
		{"timeout through another node", `N2","partition_id":0`, "timed-out",
			health.Degraded, "aAAAaa", actions.FixNodeReachability},
		{"timeout through the leader", `N1","partition_id":0`, "timed-out",
			health.Degraded, "aAAAaa", actions.ConnectIngresses},
		{"timeout through all nodes", `N\d","partition_id":0`, "timed-out",
			health.Outage, "UAAAaa", actions.RestartNodes},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := health.Assess(readProgressCapture(t, "healthy", func(_ string, data []byte) []byte {
				reads := regexp.MustCompile(`(` + test.pattern + `,"ingress_read":")responded`)
				return reads.ReplaceAll(data, []byte("${1}"+test.result))
			}))
			if d.Service != test.service {
				t.Errorf("service is %s, want %s: %s", d.Service, test.service, facts.ConditionTexts(d))
			}
			if got := summarizeStates(d); got != test.states {
				t.Errorf("partition states are %s, want %s", got, test.states)
			}
			var first actions.Kind
			if planned := plannedActions(d); len(planned) > 0 {
				first = planned[0]
			}
			if first != test.kind {
				t.Errorf("the first step is %q, want %q", first, test.kind)
			}
		})
	}
}

// A read can time out while its partition changes leaders. That shows no fault of the ingress, but
// a timeout of a partition that keeps its leader still does.
func TestAssess_TimeoutDuringElection(t *testing.T) {
	stableLeaderTimesOut := func(_ string, data []byte) []byte {
		return bytes.Replace(data, []byte(`"N3","partition_id":1,"ingress_read":"responded"`),
			[]byte(`"N3","partition_id":1,"ingress_read":"timed-out"`), 1)
	}
	for name, test := range map[string]struct {
		edit    func(string, []byte) []byte
		service health.Service
		hanging []cluster.NodeID
	}{
		"partition changes its leader": {edit: unedited, service: health.ServiceAvailable},
		"partition keeps its leader": {
			edit: stableLeaderTimesOut, service: health.Degraded, hanging: []cluster.NodeID{3},
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := health.Assess(readProgressCapture(t, "leaders-change", test.edit))
			if d.Service != test.service {
				t.Errorf("service is %s, want %s: %s", d.Service, test.service, facts.ConditionTexts(d))
			}
			if got := d.HangingIngresses(); !slices.Equal(got, test.hanging) {
				t.Errorf("HangingIngresses() = %v, want %v", got, test.hanging)
			}
		})
	}
}

// Across a network partition, observers can disagree about a leader although none sees it change.
func TestLeadership_ComparesSamplesOfOneObserver(t *testing.T) {
	for files, want := range map[string]bool{"-by-N3-leaders": false, "sample-2-by-N3-leaders": true} {
		t.Run("later epoch in "+files, func(t *testing.T) {
			s := readProgressCapture(t, "broken-link-1.6.2", func(file string, data []byte) []byte {
				if !strings.Contains(file, files) {
					return data
				}
				return bytes.ReplaceAll(data, []byte(`"leader_epoch":`), []byte(`"leader_epoch":1`))
			})
			if got := s.Leadership(0).HasChanged; got != want {
				t.Errorf("Leadership(0).HasChanged = %t, want %t", got, want)
			}
		})
	}
}

// Timeouts through fewer than half of the ingresses prove no outage, but forbid an all-clear.
func TestAssess_TimeoutsThroughFewIngressesAreUnknown(t *testing.T) {
	s := readProgressCapture(t, "healthy", func(_ string, data []byte) []byte {
		data = bytes.Replace(data, []byte(`"N1","partition_id":0,"ingress_read":"responded"`),
			[]byte(`"N1","partition_id":0,"ingress_read":"timed-out"`), 1)
		return bytes.ReplaceAll(data, []byte(`"responded"`), []byte(`"not-connected"`))
	})
	st := health.Assess(s)
	if got, want := summarizeStates(st), "?AAAaa"; got != want {
		t.Errorf("partition states are %s, want %s", got, want)
	}
	if got, want := unknownRules(st), []string{"reads-time-out"}; !slices.Equal(got, want) {
		t.Errorf("the reasons for unknown states are %v, want %v", got, want)
	}
}

func TestPlan_RedirectsRequestsByReads(t *testing.T) {
	d := health.Assess(readProgressCapture(t, "broken-link-1.6.2", unedited))
	steps := planner.Steps(d)
	i := slices.IndexFunc(steps, func(step actions.Step) bool { return step.Action == actions.UseWorkingIngresses })
	if i < 0 {
		t.Fatalf("the steps are %v, want %s among them", plannedActions(d), actions.UseWorkingIngresses)
	}
	if got, want := steps[i].Args.Nodes, []cluster.NodeID{1}; !slices.Equal(got, want) {
		t.Errorf("the step has the nodes %v, want %v", got, want)
	}
	if got, want := steps[i].Args.OtherNodes, []cluster.NodeID{3}; !slices.Equal(got, want) {
		t.Errorf("the step has the other nodes %v, want %v", got, want)
	}
}

// Progress before a failure proves nothing about the cluster after it, and a stall outlasts it.
func TestAssess_PredictionsAreInferred(t *testing.T) {
	t.Run("progress is discarded", func(t *testing.T) {
		// The logs need three copies, and the cluster has three nodes.
		st := health.Assess(readProgressCapture(t, "healthy", unedited), 2)
		if got, want := summarizeStates(st), "uuuuuu"; got != want {
			t.Errorf("without N2, partition states are %s, want %s", got, want)
		}
		if st.Observed != nil {
			t.Errorf("without N2, Observed = %+v, want nil", st.Observed)
		}
	})
	t.Run("stall remains", func(t *testing.T) {
		st := health.Assess(readProgressCapture(t, "large-packets-short-backlog", unedited), 4)
		for _, id := range []cluster.PartitionID{2, 4} {
			if got := st.Partitions.State(id); got != health.Unavailable {
				t.Errorf("without N4, partition %d is %s, want unavailable", id, got)
			}
		}
	})
}

// Requests to all partitions succeeded while this capture was taken.
func TestAssess_RecentProgressContradictsUnwritableLog(t *testing.T) {
	file := testpath.Captures("health/network/zones-3-zone-dead-third-just-started.txtar")
	st := health.Assess(testcapture.ReadFile(t, file))
	if st.Service == health.Outage {
		t.Errorf("Assess reports an outage, want none: %s", facts.ConditionTexts(st))
	}
	if got := st.Logs.State(0); got != health.Unknown {
		t.Errorf("log 0 is %s, want unknown", got)
	}
	if len(st.UnknownReasons) == 0 {
		t.Error("there is no reason for the unknown state, want at least one")
	}
}

func TestBootstraps_NeedNodesConfigurationOfTheSameCluster(t *testing.T) {
	for name, edit := range map[string]func(string, []byte) []byte{
		"complete":               unedited,
		"no nodes configuration": withoutFiles("nodes_config|sql-nodes"),
		"two clusters": func(file string, data []byte) []byte {
			if file == "restatectl/sql-config.json" {
				return []byte(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"other"}]`)
			}
			return data
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := health.Assess(readProgressCapture(t, "healthy", edit)).Bootstraps()
			if got == nil {
				t.Error("Bootstraps() = nil, want a list even if it is empty")
			}
			if wantAny := name == "complete"; (len(got) > 0) != wantAny {
				t.Errorf("Bootstraps() = %+v, want entries: %t", got, wantAny)
			}
		})
	}
}

// withoutFiles returns an edit that removes the files whose names match pattern.
func withoutFiles(pattern string) func(string, []byte) []byte {
	names := regexp.MustCompile(pattern)
	return func(file string, data []byte) []byte {
		if names.MatchString(file) {
			return nil
		}
		return data
	}
}
