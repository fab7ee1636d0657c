package timeline

import (
	"strings"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// scriptedWithoutN3 is like scriptedTrio, but the log of N3 is missing.
func scriptedWithoutN3(t *testing.T, n1, n2 string) *Timeline {
	t.Helper()
	const start = "1 start; 1 members N1, N2, N3; 2 is "
	return New(scriptedLogs(t,
		wording.JoinNonEmpty("; ", start+"N1:2; 2 ready; 3 leads e2", n1, "200 line"),
		wording.JoinNonEmpty("; ", start+"N2:1; 2 ready", n2, "200 line")))
}

// N1 leads partition 0, but N3 may have replaced it at any time.
func TestFindWorstDoubt_Decisions(t *testing.T) {
	const (
		crash   = "50 loses N2:1; 51 dead N2:1; "
		seesN2  = "50 leaves N2:1; 92 alive N2:2"
		returns = "90 start; 90 is N2:2; 90 ready"
	)
	for _, test := range []struct{ name, n1, n2, want string }{
		{"a crash, and the recovery from it", crash + "92 alive N2:2", returns, "50-130"},
		{"nothing happens", "", "", ""},
		{"the node is back after 10 s", crash + "62 alive N2:2", "60 start; 60 is N2:2; 60 ready", ""},
		{"an election shows that the partition served", crash + "92 alive N2:2; 120 leads e4", returns, "50-120"},
		{"a restart on request", seesN2, "50 stop; " + returns, ""},
		{"a retired node", "50 leaves N2:1", "50 stop; 51 exits 1s", ""},
		{"a restart with a failed start", seesN2, "50 stop; 60 start; 61 full; " + returns, "50-130"},
		{"a restart in which writes keep failing", "50 leaves N2:1; 55 retries [N2(ERROR)] log_id=1; " +
			"61 retries [N2(ERROR)] log_id=1; 67 retries [N2(ERROR)] log_id=1; 92 alive N2:2", "50 stop; " + returns, "50-130"},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := scriptedWithoutN3(t, test.n1, test.n2)
			doubts := lists.Filter(tl.findWorstDoubt(nil), func(u unavailability) bool { return u.id == 0 })
			got := strings.Join(lists.Map(doubts, func(u unavailability) string { return scriptInterval(u.Interval) }), ", ")
			if got != test.want {
				t.Errorf("findWorstDoubt() = %q, want %q", got, test.want)
			}
		})
	}
}

// N2 is down from 50 to 90 s. At 55 s, the leader N1 logs that it will retry an append at 65 s.
func TestApplyDoubts_EndOfARetry_Decisions(t *testing.T) {
	const (
		fails   = "50 leaves N2:1; 55 retries [N2(ERROR)] log_id=0"
		seesN2  = "50 leaves N2:1; 92 alive N2:2"
		n2      = "1 start; 1 members N1, N2, N3; 2 is N2:1; 2 ready; 50 stop; 90 start; 90 is N2:2; 90 ready"
		leader  = "1 start; 1 members N1, N2, N3; 2 is N1:2; 2 ready; 3 leads e2; "
		witness = "1 start; 1 members N1, N2, N3; 2 is N3:1; 2 ready; " + seesN2
	)
	for _, test := range []struct{ name, scripts, want string }{
		{"all logs", leader + fails + "; 92 alive N2:2; 200 line|" + n2 + "; 200 line|" + witness + "; 200 line", "65-68"},
		{"the log of the leader ends", leader + fails + "; 67 line|" + n2 + "; 200 line|" + witness + "; 200 line", "-"},
		{"an election follows", leader + fails + "; 67 line|" + n2 + "; 200 line|" + witness + "; 150 leads e3; 200 line", "65-150"},
	} {
		t.Run(test.name, func(t *testing.T) {
			incidents := scriptedTimeline(t, test.scripts).Incidents
			if len(incidents) != 1 {
				t.Fatalf("there are %d incidents, want 1", len(incidents))
			}
			if got := scriptInterval(incidents[0].Ended.interval()); got != test.want {
				t.Errorf("Ended = %q, want %q", got, test.want)
			}
		})
	}
}

// N3 is restarted at 20 s, and N2 is down from 50 to 90 s.
func TestFindMetadataQuorumLosses_Decisions(t *testing.T) {
	const restart = "20 stop; 22 start; 22 is N3:2; "
	for _, test := range []struct{ name, n2, n3, want string }{
		{"N3 votes", "ready", restart + "22 ready", ""},
		{"N3 has dropped the role", "ready", restart + "22 demoted", "50-90"},
		{"N3 gets the role back", "ready", restart + "22 demoted; 68 stop; 70 start; 70 is N3:3; 70 ready", "50-70"},
		{"both start without the role, after a migration", "demoted", restart + "22 demoted", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := scriptedTrio(t, "", "50 stop; 90 start; 90 is N2:2; 90 "+test.n2, test.n3)
			if got := strings.Join(lists.Map(tl.MetadataQuorumLosses, scriptInterval), ", "); got != test.want {
				t.Errorf("MetadataQuorumLosses = %q, want %q", got, test.want)
			}
		})
	}
}

func TestDowntimeEvents_StartAfterFailedStartsIsListed(t *testing.T) {
	tl := scriptedTrio(t, "", "50 stop; 52 start; 53 full; 55 start; 55 is N2:2; 55 ready", "")
	got := strings.Join(lists.Map(tl.Events, func(e Event) string { return scriptSeconds(e.Time) + " " + e.Kind }), ", ")
	if want := "50 stopped, 53 start-failed, 55 started"; got != want {
		t.Errorf("Events = %q, want %q", got, want)
	}
}

// Only the leader of an idle partition logs more about it than the start of its processor.
func TestAnalyzePartitions_PartitionOfAMissingLeaderIsUnknown(t *testing.T) {
	partitions := scriptedWithoutN3(t, "", "3 follows 1").Partitions
	if len(partitions) != 2 {
		t.Fatalf("there are %d partitions, want 2", len(partitions))
	}
	if got := strings.Join(lists.Map(partitions[1].Unknown, scriptInterval), ", "); got != "1-" {
		t.Errorf("Unknown = %q, want all the time", got)
	}
}
