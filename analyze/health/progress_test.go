package health_test

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// readProgressCapture reads a capture of testdata/progress. edit may change the content of each
// file, and removes the file by returning nil.
func readProgressCapture(t *testing.T, name string, edit func(file string, data []byte) []byte) *snapshots.Snapshot {
	t.Helper()
	archive, err := txtar.ParseFile("testdata/progress/" + name + ".txtar")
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
		"large-packets-short-backlog": {"aaUaUa", "??????"},
		"large-packets-sealed-logs":   {"aaaa??", "??????"},
		"large-packets-idle":          {"?aaaaa", "??????"},
		"only-admin-dead":             {"Uuuuuu", "??????"},
		"broken-link-1.6.2":           {"aaaaaa", "aaaaaa"},
		"leader-in-minority":          {"aaaaaa", "aaaaaa"},
		"reads-time-out":              {"AUAAUA", "auaaaa"},
	}
	for _, s := range loadSamples(t, "progress") {
		st := health.Assess(s.read(t, false))
		if got := summarizeStates(st); got != want[s.name].observed {
			t.Errorf("%s: got %s, want %s: %s", s.name, got, want[s.name].observed, st.Headline)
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

// Without the second sample, the stalled partitions would look like the others.
func TestAssess_MissingSampleIsLostEvidence(t *testing.T) {
	for name, want := range map[string]string{"healthy": "a progress sample", "large-packets-short-backlog": "whether partitions 2, 4"} {
		st := health.Assess(readProgressCapture(t, name, func(file string, data []byte) []byte {
			if strings.Contains(file, "sample-2") {
				return nil
			}
			return data
		}))
		if st.Service != health.ServiceUnknown || !strings.Contains(st.Headline.String(), want) {
			t.Errorf("%s: %s: %s", name, st.Service, st.Headline)
		}
	}
}

// Reads that fail without reaching a leader show nothing, and neither does a timeout through a
// single ingress.
func TestAssess_ReadsOfHealthyCluster(t *testing.T) {
	for _, test := range []struct {
		pattern, result string
		service         health.Service
		states          string
		action          remediation.ActionID
	}{
		{`N\d","partition_id":\d`, "not-connected", health.ServiceAvailable, "aAAAaa", ""},
		{`N\d","partition_id":\d`, "failed", health.ServiceAvailable, "aAAAaa", ""},
		{`N2","partition_id":0`, "timed-out", health.Degraded, "aAAAaa", remediation.FixNodeReachability},
		// N1 is the leader
		{`N1","partition_id":0`, "timed-out", health.Degraded, "aAAAaa", remediation.ConnectIngresses},
		{`N\d","partition_id":0`, "timed-out", health.Outage, "UAAAaa", remediation.AwaitNewLeaders},
	} {
		d := remediation.Diagnose(readProgressCapture(t, "healthy", func(_ string, data []byte) []byte {
			return regexp.MustCompile(`(`+test.pattern+`,"ingress_read":")responded`).ReplaceAll(data, []byte("${1}"+test.result))
		}))
		var action remediation.ActionID
		if len(d.Steps) > 0 {
			action = d.Steps[0].Action
		}
		if got := summarizeStates(&d.Status); d.Service != test.service || got != test.states || action != test.action {
			t.Errorf("%s %s: %s, %s, first step %q: %s", test.pattern, test.result, d.Service, got, action, d.Headline)
		}
	}
}

// Timeouts through fewer than half of the ingresses prove no outage, but forbid an all-clear.
func TestAssess_TimeoutsThroughFewIngressesAreUnknown(t *testing.T) {
	s := readProgressCapture(t, "healthy", func(_ string, data []byte) []byte {
		data = bytes.Replace(data, []byte(`"N1","partition_id":0,"ingress_read":"responded"`), []byte(`"N1","partition_id":0,"ingress_read":"timed-out"`), 1)
		return bytes.ReplaceAll(data, []byte(`"responded"`), []byte(`"not-connected"`))
	})
	if st := health.Assess(s); summarizeStates(st) != "?AAAaa" || len(st.UnknownReasons) != 1 || st.UnknownReasons[0].Rule != "reads-time-out" {
		t.Errorf("%s, %+v", summarizeStates(st), st.UnknownReasons)
	}
}

func TestPlan_RedirectsRequestsByReads(t *testing.T) {
	d := remediation.Diagnose(readProgressCapture(t, "broken-link-1.6.2", unedited))
	i := slices.IndexFunc(d.Steps, func(step remediation.Step) bool { return step.Action == remediation.UseWorkingIngresses })
	if i < 0 || fmt.Sprint(d.Steps[i].Args.Nodes, d.Steps[i].Args.OtherNodes) != "[N1] [N3]" {
		t.Errorf("ingresses %+v, steps %+v", d.Ingresses, d.Steps)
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
