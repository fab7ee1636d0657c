package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

func TestAddCampaigns_Migration_Decisions(t *testing.T) {
	const migration = "10 migrates; 20 migrates; 30 migrates"
	for _, test := range []struct{ name, scripts, want string }{
		{"elected node", "10 wins e3; " + migration + "; 31 leads e3", "10-31"},
		{"as short as a handover", "10 wins e3; 10 migrates; 12 migrates; 12 leads e3", ""},
		{"follower", migration, ""},
		{"follower that is elected afterwards", migration + "; 31 leads e3", ""},
		{"node that had won an epoch long before", "1 wins e3; " + migration, ""},
		{"slow election, and an instant migration", "1 wins e3; 10 migrates; 10 leads e3", "1-10"},
		{"former leader", "1 is N1:2; 10 concedes N2:1 at epoch e3; " + migration, ""},
		{"only the former leader logs the election",
			"1 is N1:2; 10 concedes N2:1 at epoch e3|1 is N2:1; " + migration + "; 31 leads e3", "10-31"},
		{"excerpt begins during it", "30 migrates; 31 leads e3 campaign_duration=21s", "10-31"},
		{"logs end during it, after a slow campaign", "10 wins e3 campaign_duration=8s; " + migration, "2-"},
		{"logs end during it", "10 wins e3; " + migration, "10-"},
		{"only the log of the winner ends", "10 wins e3; " + migration + "|90 line", "10-30 or later"},
		{"another node takes over", "10 wins e3; " + migration + "; 31 leads e3|18 leads e4", "10-18"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := strings.Join(lists.Map(scriptedTimeline(t, test.scripts).Partitions[0].Outages, func(i Interval) string {
				return scriptInterval(i) + wording.If(i.hasOpenEnd(), " or later")
			}), ", ")
			if got != test.want {
				t.Errorf("outages of %q = %q, want %q", test.scripts, got, test.want)
			}
		})
	}
}

// scriptedTrio returns the timeline of three nodes that start a cluster, in which N1 leads
// partition 0. Each script continues the log of one node, and may be empty. The logs end at 200 s.
func scriptedTrio(t *testing.T, n1, n2, n3 string) *Timeline {
	t.Helper()
	node := func(id, script string) string {
		return wording.JoinNonEmpty("; ", "1 start; 1 members N1, N2, N3; 2 is "+id+"; 2 ready", script, "200 line")
	}
	n1 = wording.JoinNonEmpty("; ", "3 leads e2", n1)
	return New(scriptedLogs(t, node("N1:2", n1), node("N2:1", n2), node("N3:1", n3)))
}

// scriptAvailability lists the outages of partition 0, and then its unknown intervals.
func scriptAvailability(tl *Timeline) string {
	p := tl.Partitions[0]
	outages := lists.Map(p.Outages, func(i Interval) string {
		return wording.If(i.AtLeast, "at least ") + scriptInterval(i)
	})
	unknown := lists.Map(p.Unknown, func(i Interval) string { return "unknown " + scriptInterval(i) })
	return strings.Join(append(outages, unknown...), ", ")
}

func TestAnalyzePartition_WholeLogs_Decisions(t *testing.T) {
	const (
		n2Restarts = "50 stop; 80 start; 80 is N2:2; 80 ready"
		n3Restarts = "50 stop; 80 start; 80 is N3:2; 80 ready"
		seesN2     = "50 leaves N2:1; 80 alive N2:2"
		losesBoth  = "51 dead N2:1; 51 dead N3:1; 70 alive N2:1; 70 alive N3:1"
		takesOver  = "51 dead N1:2; 60 leads e3; 70 alive N1:2"
	)
	for _, test := range []struct{ name, n1, n2, n3, want string }{
		{name: "calm cluster"},
		{name: "campaign of 4 s", n2: "54 leads e3 campaign_duration=4s"},
		{name: "campaign of 5 s", n2: "55 leads e3 campaign_duration=5s", want: "50-55"},
		{name: "campaign without an end", n2: "190 wins e3", want: "unknown 190-"},
		{name: "slow campaign without an end", n2: "190 wins e3 campaign_duration=20s",
			want: "at least 170-190, unknown 190-"},
		{name: "lost campaign, conceded late", want: "50-70",
			n2: "79 defeated N3:1 at epoch e4 campaign_duration=29s", n3: "70 leads e4 campaign_duration=1s"},
		{name: "lost campaign, and another leader before the winner", want: "50-60",
			n2: "79 defeated N3:1 at epoch e5 campaign_duration=29s", n3: "60 leads e4; 70 leads e5"},
		{name: "lost campaign without the line of the winner",
			n2: "79 defeated N3:1 at epoch e4 campaign_duration=29s", want: "at least 50-69, unknown 69-79"},
		{name: "short lost campaign without the line of the winner",
			n2: "59 defeated N3:1 at epoch e4 campaign_duration=9s", want: "at least 50-55, unknown 55-59"},
		{name: "leader stops at the end of the logs", n1: "190 drops", want: "unknown 190-"},
		{name: "one peer of an idle leader is down", n1: seesN2, n2: n2Restarts, n3: seesN2},
		{name: "another log lacks its quorum meanwhile", n1: seesN2, n2: n2Restarts,
			n3: "50 leaves N2:1; 55 retries [N2(ERROR)] log_id=1; 80 alive N2:2", want: "unknown 50-65"},
		{name: "both peers of an idle leader are down", n2: n2Restarts, n3: n3Restarts,
			n1: "50 leaves N3:1; " + seesN2 + "; 80 alive N3:2", want: "unknown 50-80"},
		{name: "network partition", n1: losesBoth, n2: takesOver, n3: "51 dead N1:2; 70 alive N1:2", want: "49-60"},
		{name: "gossip relapses as it heals", n1: losesBoth, n2: takesOver,
			n3: "51 dead N1:2; 69 relapses N1:2; 70 alive N1:2", want: "49-60"},
		{name: "gossip is late throughout", n1: losesBoth, n2: takesOver,
			n3:   "51 dead N1:2; 55 relapses N1:2; 61 relapses N1:2; 68 relapses N1:2; 70 alive N1:2",
			want: "unknown 49-60"},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := scriptedTrio(t, test.n1, test.n2, test.n3)
			if got := scriptAvailability(tl); got != test.want {
				t.Errorf("availability = %q, want %q", got, test.want)
			}
			if want := test.want == ""; strings.HasPrefix(tl.Headline, "All partitions were available") != want {
				t.Errorf("Headline = %q, want an all-clear: %t", tl.Headline, want)
			}
			tl.Select(Selection{Since: timeOf(scriptStart) + 100*second, Until: timeOf(scriptStart) + 150*second})
			if !strings.HasPrefix(tl.Headline, "All partitions were available") {
				t.Errorf("in a calm window, Headline = %q, want an all-clear", tl.Headline)
			}
		})
	}
}

func TestAddCampaigns_FirstLoggedLeader_Decisions(t *testing.T) {
	const slow = " campaign_duration=10s"
	for _, test := range []struct{ name, script, want string }{
		{"new cluster", "1 start; 2 is N1:2; 2 ready; 20 leads e2" + slow, ""},
		{"new cluster, after a failed campaign", "1 start; 2 is N1:2; 2 ready; 20 leads e3" + slow, ""},
		{"window of a new cluster", "2 is N1:2; 20 leads e2" + slow, ""},
		{"window of an old cluster", "2 is N1:2; 20 leads e3" + slow, "at least 10-20"},
		{"restart", "1 start; 2 is N1:3; 2 ready; 20 leads e3" + slow, "at least 10-20"},
		{"new node of an old cluster", "1 start; 1 members N1, N4; 2 is N4:1; 2 ready; 20 leads e9" + slow,
			"at least 10-20, unknown 1-"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := scriptAvailability(scriptedTimeline(t, test.script)); got != test.want {
				t.Errorf("availability in %q = %q, want %q", test.script, got, test.want)
			}
		})
	}
}

func TestDepartureOf_LateGossipIsNoDeparture(t *testing.T) {
	for script, want := range map[string]bool{
		"190 dead N3:1":                    true,
		"190 dead N3:1; 196 relapses N3:1": false,
	} {
		t.Run(script, func(t *testing.T) {
			node := func(id string) string {
				return "1 start; 1 members N1, N2, N3; 2 is " + id + "; 2 ready; " + script + "; 200 line"
			}
			caveats := New(scriptedLogs(t, node("N1:2"), node("N2:1"))).Caveats
			if strings.Contains(strings.Join(caveats, " "), "gone by") != want {
				t.Errorf("Caveats = %q, want N3 to be gone: %t", caveats, want)
			}
		})
	}
}

func TestIsFailedWrite_CountsNodeWithLateGossip(t *testing.T) {
	wave := message{Message: &serverlog.Message{
		Kind: serverlog.AppendWaveFailed, Time: 2 * second,
		Process: &serverlog.Process{Node: cluster.GenerationalNodeID{ID: 1}},
	}}
	for cause, want := range map[Cause]bool{Slow: true, Isolated: false} {
		writer := &nodeHistory{Node: Node{ID: 1, Downtimes: []Downtime{{Interval: Interval{From: second}, Cause: cause}}}}
		view := viewOf(logIndex{})
		view.nodes = map[cluster.NodeID]*nodeHistory{1: writer}
		if got := view.isFailedWrite(wave); got != want {
			t.Errorf("isFailedWrite() of a node that is %v = %t, want %t", cause, got, want)
		}
	}
}

func TestNewLoggedOutage_LateGossipDoesNotDateCampaign(t *testing.T) {
	for _, test := range []struct{ name, before, want string }{
		{"peer shuts down", "50 leaves N2:1", "50"},
		{"peer is unreachable", "51 dead N2:1; 65 alive N2:1", "50"},
		{"gossip is late once", "51 dead N2:1; 52 alive N2:1", ""},
		{"gossip is late throughout", "51 dead N2:1; 55 relapses N2:1; 61 relapses N2:1; 63 alive N2:1", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := New(scriptedLogs(t, "1 is N1:2; "+test.before+"; 70 leads e5 campaign_duration=20s"))
			if got := scriptSeconds(tl.Incidents[0].Began.Earliest); got != test.want {
				t.Errorf("Began.Earliest = %q, want %q", got, test.want)
			}
		})
	}
}

// The log of N1 begins after N2 has declared it dead.
func TestClassifyDeath_SameGenerationIsNoCrash(t *testing.T) {
	for generation, want := range map[string]bool{"N1:2": false, "N1:3": true} {
		t.Run(generation, func(t *testing.T) {
			tl := New(scriptedLogs(t, "15 is "+generation+"; 40 line",
				"1 is N2:1; 11 dead N1:2; 12 loses N1:2; 20 alive "+generation+"; 40 line"))
			if got := tl.logged.downtimes[0].Cause; (got == Crashed) != want {
				t.Errorf("Cause = %q, want a crash: %t", got, want)
			}
		})
	}
}

func TestDowntimesOfLeader_StopAfterElectionIsNoOutage(t *testing.T) {
	for _, successor := range []string{"61 leads e3", "61 leads e4", "62 leads e3"} {
		t.Run(successor, func(t *testing.T) {
			tl := scriptedTrio(t, "60 stop; 63 drops; 64 exits 4s", "60 leaves N1:2; "+successor, "60 leaves N1:2")
			if got := tl.Partitions[0].Outages; len(got) > 0 {
				t.Errorf("Outages = %v, want none", got)
			}
		})
	}
}

// Clocks differ and lines get lost, so the lines of a handover can come in any order.
func TestNew_IntervalsRunForwardInAnyOrderOfLines(t *testing.T) {
	lines := []string{
		"leads EPOCH", "leads EPOCH campaign_duration=6s", "wins EPOCH", "wins EPOCH campaign_duration=6s",
		"concedes PEER at epoch EPOCH", "defeated PEER at epoch EPOCH campaign_duration=9s",
		"stop", "drops", "exits 3s", "start", "fails", "migrates", "lags 6s",
		"leaves PEER", "dead PEER", "alive PEER", "retries [N2(ERROR)] log_id=0",
	}
	nodes := []string{"N1:2", "N2:1", "N3:1"}
	for seed := range property.Seeds(2000) {
		random := property.Rand(seed)
		script := func() string {
			var steps []string
			for at := 50 + random.IntN(4); at < 62; at += random.IntN(4) {
				fill := strings.NewReplacer("EPOCH", fmt.Sprint("e", 3+random.IntN(4)), "PEER", nodes[random.IntN(3)])
				steps = append(steps, fmt.Sprint(at, " ", fill.Replace(lines[random.IntN(len(lines))])))
			}
			return strings.Join(steps, "; ")
		}
		n1, n2, n3 := script(), script(), script()
		partition := scriptedTrio(t, n1, n2, n3).Partitions[0]
		for _, span := range slices.Concat(partition.Outages, partition.Unknown) {
			if span.length() < 0 {
				t.Errorf("seed %d: the interval %s (%s) ends before it begins:\n%s\n%s\n%s",
					seed, scriptInterval(span), span.Explanation, n1, n2, n3)
			}
		}
	}
}

// N2 stops at 50 s for good. At 105 s, the leader N1 logs that an append has failed.
func TestAppendBackoff_BeginsWithTheLastFailure(t *testing.T) {
	const restart = " start; 91 is N3:2; 91 ready"
	for _, test := range []struct {
		name, refused, n3 string
		want              Time
	}{
		{"only the stopped node refuses it", "N2(ERROR)", "90 stop; 91" + restart, 50},
		{"a node that restarted later refuses it too", "N2(ERROR), N3(ERROR)", "90 stop; 91" + restart, 90},
		{"that node restarted earlier", "N2(ERROR), N3(ERROR)", "20 stop; 21 start; 21 is N3:2; 21 ready", 50},
		{"no node that refuses it is down", "N3(ERROR)", "90 stop; 91" + restart, 100},
	} {
		t.Run(test.name, func(t *testing.T) {
			tl := scriptedTrio(t, "50 leaves N2:1; 105 retries ["+test.refused+"] log_id=0", "50 stop", test.n3)
			if got := tl.Partitions[0].Outages[0].From % hour / second; got != test.want {
				t.Errorf("the outage begins at %d s, want %d s", got, test.want)
			}
		})
	}
}
