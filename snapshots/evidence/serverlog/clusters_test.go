package serverlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/text"
)

// runIn returns the log of a process that starts at the second first, joins the cluster with the
// given fingerprint, and writes until the second last. Its node id equals the fingerprint.
func runIn(fingerprint, first, last int) string {
	join := fmt.Sprintf("My Node ID is N%[1]d:2 cluster_fingerprint=Some(ClusterFingerprint(%[1]d))", fingerprint)
	return excerpt(first, first, ".123456", "Starting Restate Server 1.8.1") +
		excerpt(first+1, first+1, ".123456", join) + routineLines(first+2, last)
}

// founding is like runIn, for the first start in a new cluster.
func founding(fingerprint, first, last int) string {
	return strings.Replace(runIn(fingerprint, first, last), " cluster_f", " nodes_config_version=v2 cluster_f", 1)
}

// leading returns the log of a process that started earlier, and wins an election at the second first.
func leading(first, last int) string {
	return excerpt(first, first, ".654321", "Processor became leader of epoch e3 partition_id=0") + routineLines(first+1, last)
}

func routineLines(first, last int) string {
	return excerpt(first, last, ".123456", "an unknown message")
}

func TestSplitByCluster_Decisions(t *testing.T) {
	warnings := strings.NewReplacer("INFO", "WARN", ".123456", ".654321").Replace(routineLines(4, 5) + routineLines(14, 15))
	for _, test := range []struct {
		name  string
		files [][2]string // the name and the content of each
		want  []string    // the fingerprint and the seconds of each part
	}{
		{"a restart", [][2]string{{"n1.log", runIn(7, 1, 9) + runIn(7, 11, 19)}}, []string{"7: 1-19"}},
		{"an empty volume", [][2]string{{"n1.log", runIn(7, 1, 9) + runIn(8, 11, 19)}}, []string{"7: 1-9", "8: 11-19"}},
		{"the old volume returns", [][2]string{{"n1.log", runIn(7, 1, 9) + runIn(8, 11, 19) + runIn(7, 21, 29)}},
			[]string{"7: 1-9", "7: 21-29", "8: 11-19"}},
		{"a rotated file has the old start",
			[][2]string{{"n1.log", routineLines(6, 9) + runIn(8, 11, 19)}, {"n1.log.1", runIn(7, 1, 5)}},
			[]string{"7: 1-5", "7: 6-9", "8: 11-19"}},
		{"standard error spans both", [][2]string{{"n1.log", runIn(7, 1, 9) + runIn(8, 11, 19)}, {"n1.err", warnings}},
			[]string{"7: 1-9", "7: 4-5 (warnings)", "8: 11-19", "8: 14-15 (warnings)"}},
		{"a copy was saved before", [][2]string{{"a/n1.log", runIn(7, 1, 5)}, {"b/n1.log", runIn(7, 1, 9) + runIn(8, 11, 19)}},
			[]string{"7: 1-9", "8: 11-19"}},
		{"a later copy lacks the old start",
			[][2]string{{"b/n1.log", routineLines(4, 9) + runIn(8, 11, 19)}, {"a/n1.log", runIn(7, 1, 5)}},
			[]string{"7: 1-9", "8: 11-19"}},
		{"a rotated file lacks a start", [][2]string{{"n1.log", routineLines(6, 9)}, {"n1.log.1", runIn(7, 1, 5)}},
			[]string{"7: 1-5", "7: 6-9"}},
		{"a restart, and the earlier start is missing", [][2]string{{"n1.log", leading(1, 9) + runIn(8, 11, 19)}},
			[]string{"8: 1-19"}},
		{"an empty volume, and the old start is missing", [][2]string{{"n1.log", leading(1, 9) + founding(8, 11, 19)}},
			[]string{"0: 1-9 before 8", "8: 11-19"}},
		{"a server waits for the provisioning", [][2]string{{"n1.log", routineLines(1, 9) + founding(8, 11, 19)}},
			[]string{"8: 1-19"}},
		{"another server creates the cluster",
			[][2]string{{"n1.log", founding(8, 11, 19)}, {"n2.log", leading(1, 9) + runIn(8, 21, 29)}},
			[]string{"0: 1-9 before 8", "8: 11-19", "8: 21-29"}},
		{"another server stays in the old cluster", [][2]string{{"n1.log", founding(8, 11, 19)}, {"n2.log", strings.ReplaceAll(leading(1, 15), ".123456", ".654321")}},
			[]string{"0: 1-15 before 8", "8: 11-19"}},
		{"another server restarts in the new cluster",
			[][2]string{{"n1.log", founding(8, 1, 3)}, {"n2.log", leading(5, 9) + runIn(8, 13, 19)}},
			[]string{"8: 1-3", "8: 5-19"}},
		{"two servers have similar file names",
			[][2]string{{"restate.eu.log", runIn(7, 1, 19)}, {"restate.us.log", runIn(8, 5, 15)}},
			[]string{"7: 1-19", "8: 5-15"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var logs []*Log
			for _, file := range test.files {
				read, err := Read(text.FromBytes(file[0], []byte(file[1])))
				if err != nil {
					t.Fatal(err)
				}
				logs = Append(logs, read...)
			}
			var got []string
			for _, part := range SplitByCluster(logs) {
				description := fmt.Sprintf("%d: %d-%d", uint64(part.Fingerprint),
					part.FirstTime.UTC().Second(), part.LastTime.UTC().Second())
				if part.Precedes != nil {
					description += fmt.Sprint(" before ", uint64(part.Precedes.Fingerprint))
				}
				if part.IsStderrOnly() {
					description += " (warnings)"
				}
				got = append(got, description)
			}
			slices.Sort(got)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("SplitByCluster() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSplitByCluster_LimitsTheNumberOfClusters(t *testing.T) {
	var logs []*Log
	for i := range maxClusters {
		read, err := Read(text.FromBytes(fmt.Sprintf("n%d.log", i), []byte(runIn(2*i+1, 1, 3)+runIn(2*i+2, 5, 7))))
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, read...)
	}
	if got := len(SplitByCluster(logs)); got != len(logs) {
		t.Errorf("SplitByCluster() returned %d parts, want the %d logs uncut", got, len(logs))
	}
}
