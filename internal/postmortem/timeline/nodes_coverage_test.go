package timeline_test

import (
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testincident"
)

// A gapClass groups the random gaps for which a timeline gives the same guarantees.
type gapClass struct {
	namesLeaders bool // the release logs each new partition leader (Restate 1.7.4 and later)
	inAllLogs    bool // the gap is in every log instead of one
}

// gapErrorRates is the measured fraction of gaps for which the timeline is wrong in any way.
var gapErrorRates = map[gapClass]float64{
	{namesLeaders: true}:                  0.0024,
	{namesLeaders: true, inAllLogs: true}: 0.042,
	{}:                                    0.021,
	{inAllLogs: true}:                     0.189,
}

// TestNew_RandomLogGaps removes a random period of 5 to 95 s from one log of an incident, or from
// all logs. For releases that log their leaders, it requires of every draw that
//   - each reported outage overlaps a real outage of the same partition, and
//   - a gap in one log never yields the headline that all partitions were available.
//
// Nothing more holds for every gap, which can remove all traces of an outage or the line that ends
// it. Such errors are counted, and their rate is compared with gapErrorRates. These shares of gaps
// led to a missed, an overstated or an invented outage with -rapid.seed 77 -rapid.checks 6000:
//
//	release   gap in     gaps   missed  overstated  invented  any
//	>= 1.7.4  one log    7500    0.2 %      0.04 %      none   0.24 %
//	>= 1.7.4  all logs   7500    4.1 %      0.08 %      none   4.2 %
//	older     one log    9000    1.6 %      0.3 %      0.4 %   2.1 %
//	older     all logs   9000   17.6 %      1.6 %      0.5 %  18.9 %
//
// An outage counts as missed only if the timeline has no caveat. The two requirements are
// empirical: neither failed in 40,000 gaps from the seeds 77 and 4242. After adding an incident,
// measure the rates again with -v.
func TestNew_RandomLogGaps(t *testing.T) {
	t.Parallel()
	tallies := make(map[gapClass]gapTally)
	forEachIncident(t, func(t *testing.T, incident string) {
		// Each incident has its own generator, so its gaps do not depend on the other incidents.
		random := property.Rand(uint64(crc32.ChecksumIEEE([]byte(incident))))
		messages, truth := readMessages(t, incident), readGroundTruth(t, incident)
		first, _ := time.Parse(time.RFC3339, messages[0].at)
		last, _ := time.Parse(time.RFC3339, messages[len(messages)-1].at)
		for i := range property.Cases(50) {
			class := gapClass{namesLeaders: minDetectableOutage(incident) == minDetectableOutage("orders"), inAllLogs: i%2 == 0}
			length := 5*time.Second + time.Duration(random.Int64N(int64(90*time.Second)))
			from := first.Add(time.Duration(random.Int64N(int64(last.Sub(first) - length))))
			since, until := from.Format(time.RFC3339Nano), from.Add(length).Format(time.RFC3339Nano)
			server := messages[random.IntN(len(messages))].server
			got := buildTimeline(t, slices.DeleteFunc(slices.Clone(messages), func(m rawMessage) bool {
				return (class.inAllLogs || m.server == server) && m.at > since && m.at < until
			}), saveUnchanged)
			if strings.HasPrefix(got.Headline, "Unknown") {
				got.Caveats = append(got.Caveats, got.Headline)
			}
			diff := truth.Diff(got, false, minDetectableOutage(incident))
			if class.namesLeaders {
				gap := fmt.Sprintf("gap from %s to %s (%s, %+v)", since, until, server, class)
				if len(diff.Invented) > 0 {
					t.Errorf("%s: invented outages = %q, want none", gap, diff.Invented)
				}
				if !class.inAllLogs && strings.HasPrefix(got.Headline, "All partitions were available") {
					t.Errorf("%s: Headline = %q, want no all-clear", gap, got.Headline)
				}
			}
			tally := tallies[class]
			tally.add(diff)
			tallies[class] = tally
		}
	})
	for class, tally := range tallies {
		t.Logf("%+v: %+v", class, tally)
		// An unlucky seed exceeds this limit with a probability below 1e-6 (Poisson tail).
		expected := gapErrorRates[class] * float64(tally.gaps)
		if limit := expected + 5*math.Sqrt(expected) + 4; float64(tally.wrong) > limit {
			t.Errorf("%+v: %d of %d timelines are wrong, want at most %.0f", class, tally.wrong, tally.gaps, limit)
		}
	}
}

// A log that ends where the gap begins is no proof of a crash.
func TestNew_InventsNoCrashFromGapInAllLogs(t *testing.T) {
	for _, c := range []struct{ name, incident, since, until string }{
		{"the isolated n1 has just declared both peers dead", "cut-off-1.8.1", "13:51:38.387", "13:52:12.579"},
		{"n2 has just lost its connections to the stalled n1", "outages-1.7.12", "13:29:08.632", "13:29:54.882"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := buildTimeline(t, slices.DeleteFunc(readMessages(t, c.incident), func(m rawMessage) bool {
				return m.at[11:] > c.since && m.at[11:] < c.until
			}), saveUnchanged)
			diff := readGroundTruth(t, c.incident).Diff(got, false, minDetectableOutage(c.incident))
			if wrong := diff.All(); len(wrong) > 0 {
				t.Errorf("differences from the ground truth = %q, want none:\n%s", wrong, renderTimeline(got))
			}
		})
	}
}

// The logs end while n1 and n3 are still down, so n2 is the only witness of their crash.
func TestNew_FindsOngoingCrashOfMostNodes(t *testing.T) {
	got := buildTimeline(t, slices.DeleteFunc(readMessages(t, "outages-1.7.12"), func(m rawMessage) bool {
		return m.at[11:] > "13:30:45"
	}), saveUnchanged)
	for _, n := range got.Nodes {
		last := n.Downtimes[len(n.Downtimes)-1]
		isOngoingCrash := last.To == 0 && last.Cause == timeline.Crashed
		if want := n.Name != "n2"; isOngoingCrash != want {
			t.Errorf("the last downtime of %s is %+v, want an ongoing crash: %t", n.Name, last, want)
		}
	}
}

// A gapTally counts gaps, and how many of them caused each kind of error or any error.
type gapTally struct{ gaps, missed, overstated, invented, wrong int }

func (t *gapTally) add(diff testincident.Diff) {
	t.gaps++
	t.missed += min(len(diff.Missed), 1)
	t.overstated += min(len(diff.Overstated), 1)
	t.invented += min(len(diff.Invented), 1)
	t.wrong += min(len(diff.All()), 1)
}
