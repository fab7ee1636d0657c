package health_test

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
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
		st := health.Assess(s.read(t, false))
		if got := summarizeStates(st); got != want[s.name].observed {
			t.Errorf("%s: got %s, want %s: %s", s.name, got, want[s.name].observed, facts.ConditionTexts(st))
		}
		failing := slices.Sorted(slices.Values(slices.Concat(st.Partitions.Unavailable, st.Partitions.Unknown)))
		if got := strings.Trim(fmt.Sprint(failing), "[]"); got != s.facts["stopped"] {
			t.Errorf("%s: partitions %s are unavailable or unknown, but requests failed for %s", s.name, got, s.facts["stopped"])
		}
		st = health.Assess(readProgressCapture(t, s.name, unobserved))
		if got := summarizeStates(st); got != want[s.name].inferred || st.Observed != nil || st.Ingresses != nil {
			t.Errorf("%s without observations: got %s, want %s", s.name, got, want[s.name].inferred)
		}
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
	for name, test := range map[string]struct {
		states    map[string]string
		reads     []string
		clockStep bool // the clock of N2 is ahead by the time of its statuses
		available bool
	}{
		"all peers dead, and one died":     {reads: []string{`N2 \d`, "not-connected"}},
		"all peers dead at both ends":      {states: map[string]string{firstOfN1: "adddd"}},
		"all peers dead, and one skewed":   {states: map[string]string{firstOfN1: "aaada", firstOfN2: "aaada"}},
		"one peer dead after a clock step": {states: map[string]string{lastOfN1: "adaaa"}, clockStep: true},
		"all peers dead at the end":        {available: true},
		"all peers dead, and no reads":     {reads: []string{`N. \d`, "skipped"}},
		"all peers dead at the start":      {states: map[string]string{firstOfN2: "daddd", lastOfN1: "aaaaa"}, available: true},
		"one peer dead at the end":         {states: map[string]string{lastOfN1: "adaaa"}, available: true},
		"one peer dead, and without read":  {states: map[string]string{lastOfN1: "adaaa"}, reads: []string{`N2 \d`, "skipped"}},
		"one peer dead at both ends":       {states: map[string]string{firstOfN1: "adaaa", lastOfN1: "adaaa"}},
	} {
		st := health.Assess(readProgressCapture(t, "paused-observer", func(file string, data []byte) []byte {
			if test.clockStep {
				data = statusTimeOfN2Pattern.ReplaceAll(data, []byte("${1}21"))
			}
			return withReads(test.reads...)(file, withStates(test.states)(file, data))
		}))
		if (st.Service == health.ServiceAvailable) != test.available {
			t.Errorf("%s: %s: %s", name, st.Service, facts.ConditionTexts(st))
		}
	}
}

// The leader of the minority may have been replaced, so its progress proves nothing.
func TestAssess_IgnoresSamplesFromMinority(t *testing.T) {
	const samples = `[{"sampled_by":"NODE","sample":1,"sampled_at":"2026-12-26T13:00:00Z","partition_id":5,"gen_node_id":"N5:1","applied_log_lsn":1},
		{"sampled_by":"NODE","sample":2,"sampled_at":"2026-12-26T13:01:00Z","partition_id":5,"gen_node_id":"N5:1","applied_log_lsn":200}]`
	for observer, want := range map[string]string{"N4": "aaaaaa", "N3": "aaaaaA"} {
		s := readProgressCapture(t, "leader-in-minority", func(file string, data []byte) []byte {
			if strings.Contains(file, "sample-2-by-N3") {
				return []byte(strings.ReplaceAll(samples, "NODE", observer))
			} else if strings.Contains(file, "sample-1-by-N3") {
				return nil
			}
			return data
		})
		if got := summarizeStates(health.Assess(s)); got != want {
			t.Errorf("sampled by %s: got %s, want %s", observer, got, want)
		}
	}
}

// Without the second sample, the capture is assessed like one that has no samples.
func TestAssess_MissingSampleFallsBackToInference(t *testing.T) {
	for name, want := range map[string]string{"healthy": "aaaaaa", "large-packets-short-backlog": "??????"} {
		st := health.Assess(readProgressCapture(t, name, func(file string, data []byte) []byte {
			if strings.Contains(file, "sample-2") {
				return nil
			}
			return data
		}))
		if got := summarizeStates(st); got != want || (st.Service == health.ServiceAvailable) != (name == "healthy") {
			t.Errorf("%s: %s, %s: %s", name, got, st.Service, facts.ConditionTexts(st))
		}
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
		reads            []string
		states, headline string
	}{
		{[]string{`N. [01]`, "skipped"}, "?AAAaa", ""},
		{[]string{`N. 0`, "skipped", `N1 0`, "timed-out"}, "?AAAaa", ""},
		{[]string{`N. 1`, "skipped", `N1 1`, "timed-out"}, "aAAAaa", "through N1 time out for some"},
		{[]string{`N. 1`, "timed-out"}, "a?AAaa", "through N1, N2 and N3 time out for some"},
	} {
		d := health.Assess(readProgressCapture(t, "healthy", withReads(test.reads...)))
		restarts := slices.ContainsFunc(remediation.Steps(d), func(step actions.Step) bool { return step.Action == actions.RestartNodes })
		if got := summarizeStates(d); got != test.states || restarts || !strings.Contains(facts.ConditionTexts(d), test.headline) {
			t.Errorf("%v: %s, restarts: %t: %s", test.reads, got, restarts, facts.ConditionTexts(d))
		}
	}
}

func TestAssess_LostSettingsOfAdvancingLeader(t *testing.T) {
	for release, want := range map[string]string{"1.8.1": "??????", "1.7.5": "?AAA??"} {
		st := health.Assess(readProgressCapture(t, "healthy", func(file string, data []byte) []byte {
			if strings.Contains(file, "sql-config") {
				return nil
			}
			return regexp.MustCompile(`1\.[78]\.\d+`).ReplaceAll(data, []byte(release))
		}))
		explained := slices.ContainsFunc(st.UnknownReasons, func(r health.UnknownReason) bool { return r.Rule == "scheduler-not-captured" })
		if got := summarizeStates(st); got != want || explained != (release == "1.8.1") {
			t.Errorf("%s: %s, %+v", release, got, st.UnknownReasons)
		}
	}
}

// N4 leads no partition, so its missing rows matter only after a failover.
func TestAssess_LostRowsOfFollower(t *testing.T) {
	st := health.Assess(readProgressCapture(t, "large-packets-no-leader", unedited))
	if st.Service != health.ServiceAvailable || !st.LacksEvidence(health.ClaimFaultTolerant) {
		t.Errorf("%s, %s: %s", st.Service, summarizeStates(st), facts.ConditionTexts(st))
	}
}

func TestPlan_RecommendsOnlyIngressesThatReachedAllLeaders(t *testing.T) {
	for want, reads := range map[string][]string{
		"only to N3.": {`N1 0`, "timed-out", `N2 [^0]`, "failed"},
		"These responded: partition 0 through N2 and N3; partitions 1-5 through N1.": {`N1 0`, "timed-out", `N[23] [^0]`, "failed"},
	} {
		d := health.Assess(readProgressCapture(t, "healthy", withReads(reads...)))
		if !slices.ContainsFunc(remediation.Steps(d), func(step actions.Step) bool { return strings.Contains(step.Do.String(), want) }) {
			t.Errorf("no step says %q: %+v", want, remediation.Steps(d))
		}
	}
}

// A read through one ingress shows nothing about those at the ends of a broken link.
func TestPlan_RedirectsByLinksWhereReadsAreMissing(t *testing.T) {
	archive, err := txtar.ParseFile(testpath.Captures("health/network/link-cut-1-from-outside.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	archive.Files = append(archive.Files, txtar.File{
		Name: "restatectl/ingress-reads.json", Data: []byte(`[{"plain_node_id":"N2","partition_id":0,"ingress_read":"responded"}]`),
	})
	d := health.Assess(testcapture.ReadArchive(t, "broken-link", archive))
	redirects := slices.ContainsFunc(remediation.Steps(d), func(step actions.Step) bool { return step.Action == actions.RedirectRequests })
	if len(d.Ingresses) != 1 || !redirects {
		t.Errorf("ingresses %+v, steps %+v", d.Ingresses, remediation.Steps(d))
	}
}

// Reads that fail without reaching a leader show nothing, and neither does a timeout through a
// single ingress.
func TestAssess_ReadsOfHealthyCluster(t *testing.T) {
	for _, test := range []struct {
		pattern, result string
		service         health.Service
		states          string
		kind            actions.Kind
	}{
		{`N\d","partition_id":\d`, "not-connected", health.ServiceAvailable, "aAAAaa", ""},
		{`N\d","partition_id":\d`, "failed", health.ServiceAvailable, "aAAAaa", ""},
		{`N2","partition_id":0`, "timed-out", health.Degraded, "aAAAaa", actions.FixNodeReachability},
		// N1 is the leader
		{`N1","partition_id":0`, "timed-out", health.Degraded, "aAAAaa", actions.ConnectIngresses},
		{`N\d","partition_id":0`, "timed-out", health.Outage, "UAAAaa", actions.RestartNodes},
	} {
		d := health.Assess(readProgressCapture(t, "healthy", func(_ string, data []byte) []byte {
			return regexp.MustCompile(`(`+test.pattern+`,"ingress_read":")responded`).ReplaceAll(data, []byte("${1}"+test.result))
		}))
		var kind actions.Kind
		if len(remediation.Steps(d)) > 0 {
			kind = remediation.Steps(d)[0].Action
		}
		if got := summarizeStates(d); d.Service != test.service || got != test.states || kind != test.kind {
			t.Errorf("%s %s: %s, %s, first step %q: %s", test.pattern, test.result, d.Service, got, kind, facts.ConditionTexts(d))
		}
	}
}

// A read can time out while its partition changes leaders. That shows no fault of the ingress, but
// a timeout of a partition that keeps its leader still does.
func TestAssess_TimeoutDuringElection(t *testing.T) {
	d := health.Assess(readProgressCapture(t, "leaders-change", unedited))
	if d.Service != health.ServiceAvailable || len(d.HangingIngresses()) > 0 {
		t.Errorf("%s, requests hang at %v: %s", d.Service, d.HangingIngresses(), facts.ConditionTexts(d))
	}
	d = health.Assess(readProgressCapture(t, "leaders-change", func(_ string, data []byte) []byte {
		return bytes.Replace(data, []byte(`"N3","partition_id":1,"ingress_read":"responded"`),
			[]byte(`"N3","partition_id":1,"ingress_read":"timed-out"`), 1)
	}))
	if d.Service != health.Degraded || !slices.Equal(d.HangingIngresses(), []cluster.NodeID{3}) {
		t.Errorf("after a timeout of partition 1: %s, requests hang at %v: %s", d.Service, d.HangingIngresses(), facts.ConditionTexts(d))
	}
}

// Across a network partition, observers can disagree about a leader although none sees it change.
func TestLeadership_ComparesSamplesOfOneObserver(t *testing.T) {
	for files, want := range map[string]bool{"-by-N3-leaders": false, "sample-2-by-N3-leaders": true} {
		s := readProgressCapture(t, "broken-link-1.6.2", func(file string, data []byte) []byte {
			if !strings.Contains(file, files) {
				return data
			}
			return bytes.ReplaceAll(data, []byte(`"leader_epoch":`), []byte(`"leader_epoch":1`))
		})
		if got := s.Leadership(0).HasChanged; got != want {
			t.Errorf("a later epoch in %s: got %t, want %t", files, got, want)
		}
	}
}

// Timeouts through fewer than half of the ingresses prove no outage, but forbid an all-clear.
func TestAssess_TimeoutsThroughFewIngressesAreUnknown(t *testing.T) {
	s := readProgressCapture(t, "healthy", func(_ string, data []byte) []byte {
		data = bytes.Replace(data, []byte(`"N1","partition_id":0,"ingress_read":"responded"`),
			[]byte(`"N1","partition_id":0,"ingress_read":"timed-out"`), 1)
		return bytes.ReplaceAll(data, []byte(`"responded"`), []byte(`"not-connected"`))
	})
	if st := health.Assess(s); summarizeStates(st) != "?AAAaa" || len(st.UnknownReasons) != 1 ||
		st.UnknownReasons[0].Rule != "reads-time-out" {
		t.Errorf("%s, %+v", summarizeStates(st), st.UnknownReasons)
	}
}

func TestPlan_RedirectsRequestsByReads(t *testing.T) {
	d := health.Assess(readProgressCapture(t, "broken-link-1.6.2", unedited))
	i := slices.IndexFunc(remediation.Steps(d), func(step actions.Step) bool { return step.Action == actions.UseWorkingIngresses })
	if i < 0 || fmt.Sprint(remediation.Steps(d)[i].Args.Nodes, remediation.Steps(d)[i].Args.OtherNodes) != "[N1] [N3]" {
		t.Errorf("ingresses %+v, steps %+v", d.Ingresses, remediation.Steps(d))
	}
}

// Progress before a failure proves nothing about the cluster after it, and a stall outlasts it.
func TestAssess_PredictionsAreInferred(t *testing.T) {
	if st := health.Assess(readProgressCapture(t, "healthy", unedited), 2); summarizeStates(st) != "uuuuuu" || st.Observed != nil {
		t.Errorf("logs with three copies, without one of three nodes: %s", summarizeStates(st))
	}
	st := health.Assess(readProgressCapture(t, "large-packets-short-backlog", unedited), 4)
	if st.Partitions.State(2) != health.Unavailable || st.Partitions.State(4) != health.Unavailable {
		t.Errorf("without N4: %s", summarizeStates(st))
	}
}

// Requests to all partitions succeeded while this capture was taken.
func TestAssess_RecentProgressContradictsUnwritableLog(t *testing.T) {
	st := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/network/zones-3-zone-dead-third-just-started.txtar")))
	if st.Service == health.Outage || st.Logs.State(0) != health.Unknown || len(st.UnknownReasons) == 0 {
		t.Errorf("%s: %s", st.Service, facts.ConditionTexts(st))
	}
}

func TestBootstraps_NeedNodesConfigurationOfTheSameCluster(t *testing.T) {
	for name, edit := range map[string]func(string, []byte) []byte{
		"":                       unedited,
		"no nodes configuration": withoutFiles("nodes_config|sql-nodes"),
		"two clusters": func(file string, data []byte) []byte {
			if file == "restatectl/sql-config.json" {
				return []byte(`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"other"}]`)
			}
			return data
		},
	} {
		if got := health.Assess(readProgressCapture(t, "healthy", edit)).Bootstraps(); got == nil || (len(got) > 0) != (name == "") {
			t.Errorf("%q: got %#v", name, got)
		}
	}
}

// withoutFiles returns an edit that removes the files whose names match pattern.
func withoutFiles(pattern string) func(string, []byte) []byte {
	return func(file string, data []byte) []byte {
		if regexp.MustCompile(pattern).MatchString(file) {
			return nil
		}
		return data
	}
}
