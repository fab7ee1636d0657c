package timeline

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// stagedTimeline returns a timeline of the nodes n1 to n4 and four partitions, with complete server
// logs of the first hour. n1 to n3 are the metadata servers. parts are the outages of the partitions.
func stagedTimeline(parts outage, downtimes ...Downtime) *Timeline {
	t := &Timeline{From: second, To: hour, logged: logFacts{
		totalPartitions: 4, downtimes: downtimes,
		voterChanges: []message{{Message: &serverlog.Message{Time: second, Nodes: []cluster.NodeID{1, 2, 3}}}},
	}}
	t.captured.partitions = 4
	for id := range cluster.PartitionID(4) {
		own := lists.Filter(parts, func(u unavailability) bool { return u.id == id })
		t.Partitions = append(t.Partitions,
			Partition{ID: id, Outages: lists.Map(own, func(u unavailability) Interval { return u.Interval })})
	}
	for id := cluster.NodeID(1); id <= 4; id++ {
		own := lists.Filter(downtimes, func(d Downtime) bool { return d.node == id })
		t.Nodes = append(t.Nodes, Node{ID: id, HasLog: true, Downtimes: own})
	}
	return t
}

// unavailable returns an interval for each of the given partitions. Its times are in seconds.
func unavailable(from, to Time, ids ...cluster.PartitionID) outage {
	return lists.Map(ids, func(id cluster.PartitionID) unavailability {
		return unavailability{inSeconds(from, to).interval(), id}
	})
}

// downBy returns a downtime whose times are in seconds.
func downBy(cause Cause, id cluster.NodeID, from, to Time) Downtime {
	return Downtime{Interval: inSeconds(from, to).interval(), Cause: cause, node: id, name: fmt.Sprintf("n%d", id)}
}

// summarizeStages lists the incidents of t, and returns its summary.
func summarizeStages(t *Timeline) Summary {
	t.Incidents = t.narrowAndListIncidents(Selection{})
	return t.summarize(nil)
}

func TestHeadline_OutageThatSpreads(t *testing.T) {
	const (
		first = "At least partitions 0 and 1 were unavailable for 60 s, starting at 00:01:00. n4 crashed. "
		all   = "All partitions were unavailable for up to 60 s, starting at 00:01:00. n4 crashed."
		later = "Later, the server logs also show partitions 2 and 3 unavailable "
		stop  = ", from 00:01:40, when n1 shut down on request."
	)
	unseen := unavailable(100, 100, 2, 3)
	unseen[0].endsBy, unseen[1].endsBy = 110*second, 110*second
	for _, row := range []struct {
		name        string
		others      outage // partitions 0 and 1 are unavailable from 60 to 120 s
		hasStoppage bool
		want        string
	}{
		{"the others follow", unavailable(100, 110, 2, 3), false, first + later + "for 10 s" + stop},
		{"they are down for longer", unavailable(100, 400, 2, 3), false, first + later + "for 5 min" + stop},
		{"their end is not logged", unseen, false, first + later + "for an unknown time" + stop},
		{"they stay down", unavailable(100, 0, 2, 3), false, first + later + "until the end" + stop},
		{"one failed over at first", slices.Concat(unavailable(60, 63, 2), unavailable(100, 110, 2, 3)), false,
			first + later + "for 10 s" + stop},
		{"no node fails then", unavailable(90, 100, 2, 3), false, first + later + "for 10 s, from 00:01:30."},
		{"they fail within seconds", unavailable(65, 110, 2, 3), false, all},
		{"they only fail over at first", unavailable(60, 63, 2, 3), false, all},
		{"most nodes were lost at first", unavailable(100, 110, 2, 3), true, all},
	} {
		t.Run(row.name, func(t *testing.T) {
			tl := stagedTimeline(append(unavailable(60, 120, 0, 1), row.others...),
				downBy(Crashed, 4, 60, 0), downBy(Stopped, 1, 100, 0))
			if row.hasStoppage {
				tl.logged.stoppages = []stoppage{{Interval: inSeconds(60, 115).interval()}}
			}
			if s := summarizeStages(tl); s.headline() != row.want {
				t.Errorf("headline() = %q, want %q", s.headline(), row.want)
			}
		})
	}
}

// n4 crashes at 60 s, and n1 is restarted at 100 s.
func TestIncident_BeginsWithTheDoubtBeforeIt(t *testing.T) {
	const restart = "n1 shut down on request."
	for _, row := range []struct {
		name    string
		doubt   Window // of partition 0
		parts   outage
		served  []Window
		want    Window
		wantWhy string
	}{
		{"in doubt since the crash", inSeconds(60, 130), unavailable(100, 130, 0, 1), nil, inSeconds(60, 100),
			restart + " Partition 0 may already have been unavailable from 00:01:00, when n4 crashed."},
		{"the partition served in between", inSeconds(60, 90), unavailable(100, 130, 0, 1), nil, inSeconds(100, 100), restart},
		{"a capture saw it serve", inSeconds(60, 130), unavailable(100, 130, 0, 1), []Window{inSeconds(80, 85)},
			inSeconds(80, 100), restart},
		{"in doubt since the restart", inSeconds(99, 130), unavailable(100, 130, 0, 1), nil, inSeconds(100, 100), restart},
		{"another partition fails", inSeconds(60, 130), unavailable(100, 130, 1), nil, inSeconds(100, 100), restart},
		{"the restart is quick", inSeconds(60, 130), unavailable(100, 108, 0, 1), nil, inSeconds(100, 100), restart},
	} {
		t.Run(row.name, func(t *testing.T) {
			tl := stagedTimeline(row.parts, downBy(Crashed, 4, 60, 0), downBy(Stopped, 1, 100, 105))
			tl.Partitions[0].doubts, tl.captured.served = []Interval{row.doubt.interval()}, row.served
			if got := summarizeStages(tl).Why; got != row.wantWhy {
				t.Errorf("Why = %q, want %q", got, row.wantWhy)
			}
			if got := tl.Incidents[0].Began; got != row.want {
				t.Errorf("Began = %v, want %v", got, row.want)
			}
			tl.markUnobservedTimes(tl.Incidents)
			if got := unavailabilitiesOf(tl.Partitions)[0].AtLeast; got == row.want.IsExact() {
				t.Errorf("AtLeast = %t, want %t", got, !got)
			}
		})
	}
}

func TestIncident_TellsARepeatedCauseOnce(t *testing.T) {
	tl := stagedTimeline(unavailable(100, 130, 0), downBy(Stopped, 1, 60, 65), downBy(Stopped, 1, 100, 105))
	tl.Partitions[0].doubts = []Interval{inSeconds(60, 130).interval()}
	const want = "n1 shut down on request. Partition 0 may already have been unavailable from 00:01:00."
	if got := summarizeStages(tl).Why; got != want {
		t.Errorf("Why = %q, want %q", got, want)
	}
}

// n4 crashes at 60 s. Partition 0 is in doubt from then on, and fails over from 100 to 103 s.
func TestIncident_FailoverInADoubt_Decisions(t *testing.T) {
	for _, row := range []struct {
		name         string
		withoutLog   cluster.NodeID
		stop         Time // of n1
		wantEarliest Time
		wantLead     string
	}{
		{"all logs", 0, 100, 100, "At least partition 0 was unavailable"},
		{"all logs, and no node stops then", 0, 300, 100, "At least partition 0 was unavailable"},
		{"the log of a bystander is missing", 2, 100, 100, ""},
		{"the log of the stopped node is missing", 1, 100, 60, ""},
		{"a log is missing, and no node stops then", 2, 300, 60, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			tl := stagedTimeline(unavailable(100, 103, 0), downBy(Crashed, 4, 60, 0), downBy(Stopped, 1, row.stop, row.stop+5))
			tl.Partitions[0].doubts = []Interval{inSeconds(60, 103).interval()}
			tl.Partitions[1].Unknown = tl.Partitions[0].doubts
			if row.withoutLog != 0 {
				tl.Nodes[row.withoutLog-1].HasLog, tl.logged.unlogged = false, []Interval{{}}
			}
			if got := summarizeStages(tl).Verdict; got != row.wantLead {
				t.Errorf("Verdict = %q, want %q", got, row.wantLead)
			}
			if got := tl.Incidents[0].Began.Earliest / second; got != row.wantEarliest {
				t.Errorf("the outage began at %d s or later, want %d s", got, row.wantEarliest)
			}
		})
	}
}

// n2 is stopped at 100 s, and the metadata store loses its quorum.
func TestCause_NamesTheVoterThatWasAlreadyDown(t *testing.T) {
	for _, row := range []struct {
		name    string
		earlier Downtime
		want    string
	}{
		{"a voter is down", downBy(Crashed, 1, 30, 0), " while n1 was down"},
		{"a voter is cut off", downBy(Isolated, 1, 30, 0), " while n1 was down or unreachable"},
		{"it has returned", downBy(Crashed, 1, 30, 60), ""},
		{"it is no voter", downBy(Crashed, 4, 30, 0), ""},
		{"only its gossip is late", downBy(Slow, 1, 30, 0), ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			tl := stagedTimeline(unavailable(100, 130, 0), row.earlier, downBy(Stopped, 2, 100, 125))
			tl.MetadataQuorumLosses = []Interval{inSeconds(100, 125).interval()}
			want := "n2 shut down on request" + row.want + ", and the metadata store lost its quorum."
			if got := summarizeStages(tl).Why; got != want {
				t.Errorf("Why = %q, want %q", got, want)
			}
		})
	}
}

// An outage of 100 s has ended. n1 to n3 stop at 3599 s, one second before the server logs end.
func TestRank_FinalShutdownCountsByItsLength(t *testing.T) {
	const remark = "The server logs end with the cluster down since "
	failedStart := downBy(Stopped, 4, 3599, 0)
	failedStart.FailedStarts = 1
	for _, row := range []struct {
		name        string
		n4          Downtime // begins the last outage
		wantFirst   Time     // when the worst incident began
		wantRemarks string
	}{
		{"all nodes stop at once", downBy(Stopped, 4, 3599, 0), 60, remark + "00:59:59, after a shutdown on request."},
		{"they stop in turn", downBy(Stopped, 4, 3580, 0), 60, remark + "00:59:40, after a shutdown on request."},
		{"they stop during an outage", downBy(Stopped, 4, 3540, 0), 3540, ""},
		{"one crashes", downBy(Crashed, 4, 3599, 0), 3599, ""},
		{"one fails to start", failedStart, 3599, ""},
		{"one has started again", downBy(Stopped, 4, 3580, 3590), 3580, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			tl := stagedTimeline(slices.Concat(unavailable(60, 160, 0), unavailable(row.n4.From/second, 0, 0, 1, 2, 3)),
				row.n4, downBy(Stopped, 1, 3599, 0), downBy(Stopped, 2, 3599, 0), downBy(Stopped, 3, 3599, 0))
			tl.logged.stoppages = []stoppage{{Interval: Interval{From: 3599 * second}, isTotal: true}}
			if got := summarizeStages(tl).Remarks; got != row.wantRemarks {
				t.Errorf("Remarks = %q, want %q", got, row.wantRemarks)
			}
			if got := tl.Incidents[0].Began.Latest / second; got != row.wantFirst {
				t.Errorf("the worst incident began at %d s, want %d s", got, row.wantFirst)
			}
		})
	}
}

// The log of n4 ends early, so that the final outage has no certain length. Its peers report its stop.
func TestRank_FinalShutdownWithShortLogCountsByItsLength(t *testing.T) {
	last := unavailable(3599, 3599, 0, 1, 2, 3)
	for i := range last {
		last[i].endsBy = endOfTime
	}
	tl := stagedTimeline(slices.Concat(unavailable(60, 160, 0), last),
		downBy(Stopped, 1, 3599, 0), downBy(Stopped, 2, 3599, 0), downBy(Stopped, 3, 3599, 0), downBy(Stopped, 4, 3599, 0))
	summarizeStages(tl)
	if got := tl.Incidents[0].Began.Latest / second; got != 60 || len(tl.Incidents) != 2 {
		t.Errorf("the worst of %d incidents began at %d s, want the worst of 2 at 60 s", len(tl.Incidents), got)
	}
}

// A server log shows that N4 lost its disk between 100 and 110 s.
func TestAddLostDisks_KeepsTheTimeOfARemoval(t *testing.T) {
	for _, row := range []struct {
		name      string
		isRemoval bool
		began     Window // of the error in the captures
		want      []string
	}{
		{"the removal follows", true, inSeconds(105, 130), []string{
			"began between 00:01:40 and 00:01:50: disk", "then between 00:01:45 and 00:02:10: error"}},
		{"the removal came first", true, inSeconds(50, 60), []string{"began between 00:00:50 and 00:01:00: error"}},
		{"the captures show the same loss", false, inSeconds(105, 130), []string{"began between 00:01:45 and 00:01:50: error"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			period := seenIn("error", ImpactData, 1, 2, 10, 11).Period
			period.Began = row.began
			captured := (&ErrorPeriod{Period: period, Node: 4, isAboutMember: row.isRemoval}).newIncident()
			lost := Incident{Nodes: []cluster.NodeID{4}, Period: Period{
				Title: "disk", Impact: ImpactData, Ending: Undecided, Began: inSeconds(100, 110), LastSeen: 110 * second,
			}}
			stages := summaryOf(addLostDisks([]*Incident{captured}, []Incident{lost})...).Stages
			got := lists.Map(stages, func(s Stage) string { return s.Verb + " " + s.When + ": " + s.What })
			if diff := cmp.Diff(append(row.want, "ended between 00:10:00 and 00:11:00: "), got); diff != "" {
				t.Errorf("Stages mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
