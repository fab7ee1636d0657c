package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// servingAlone is the script of the first start of a single node.
const servingAlone = "1 start; 1 members N1; 2 is N1:2; 2 ready; 3 leads e2"

// scriptedTimeline returns the timeline of scripts that are separated by "|".
func scriptedTimeline(t *testing.T, scripts string) *Timeline {
	t.Helper()
	return New(scriptedLogs(t, strings.Split(scripts, "|")...))
}

func scriptInterval(i Interval) string { return scriptSeconds(i.From) + "-" + scriptSeconds(i.To) }

func scriptDowntimes(downtimes []Downtime) string {
	return strings.Join(lists.Map(downtimes, func(d Downtime) string {
		return fmt.Sprintf("%v %s %s%s", d.node, d.Cause, scriptInterval(d.Interval),
			wording.If(d.FailedStarts > 0, " with failed starts"))
	}), ", ")
}

func TestFindDowntimes_Decisions(t *testing.T) {
	const (
		stopping = servingAlone + "; 10 stop; 10 quits"
		stopped  = stopping + "; 11 exits 1s"
		restart  = "; 90 start; 91 is N1:4; 92 ready"
		awakes   = "1 is N1:2; 100 misses N2:1; 100 misses N3:1"
	)
	for _, test := range []struct{ name, scripts, want string }{
		{"last lines of a shutdown", stopped + "; 12 line", "N1 stopped 10-"},
		{"work after the exit", stopped + "; 12 leads e3", "N1 stopped 10-12"},
		{"work in a file with another name", stopped + "|50 leads e3", "N1 stopped 10-50"},
		{"other line after the exit", stopped + "; 50 line", "N1 stopped 10-50"},
		{"that process fails to start", stopped + "; 50 line; 51 full", "N1 stopped 10- with failed starts"},
		{"that process cannot join", stopped + "; 50 waits", "N1 stopped 10-"},
		{"that process is replaced", stopped + "; 50 line" + restart, "N1 stopped 10-90"},
		{"that process works and stops", stopped + "; 50 leads e3; 55 stop", "N1 stopped 10-50, N1 stopped 55-"},
		{"work during the shutdown", stopping + "; 12 leads e3", "N1 stopped 10-"},
		{"pause during the shutdown", stopping + "; 30 lags 10s", "N1 stopped 10-"},
		{"pause of a later process", stopped + "; 50 lags 10s", "N1 stopped 10-40, N1 paused 40-50"},
		{"shutdown hangs", stopping + "; 50 line", "N1 stopped 10-"},
		{"work long after an unfinished shutdown", stopping + "; 50 leads e3", "N1 stopped 10-50"},
		{"a peer dates the return", stopped + "; 50 leads e3|1 is N2:1; 40 alive N1:3", "N1 stopped 10-40"},

		{"directory is locked", servingAlone + "; 50 start; 51 locked", ""},
		{"directory is locked, in another file", servingAlone + "|50 start; 51 locked", ""},
		{"port is in use", servingAlone + "; 50 start; 51 unbound", ""},
		{"port is in use, and no start is logged", servingAlone + "; 51 unbound", ""},
		{"start fails for another reason", servingAlone + "; 50 start; 51 full", "N1 crashed 50- with failed starts"},
		{"port is in use after joining", servingAlone + "; 50 start; 50 is N1:3; 51 unbound",
			"N1 crashed 50- with failed starts"},
		{"blocked start after a stop", stopped + "; 50 start; 51 unbound", "N1 stopped 10- with failed starts"},
		{"second process takes over", servingAlone + "; 80 stop|50 start; 51 locked" + restart, "N1 stopped 80-90"},

		{"high gossip age alone", awakes, ""},
		{"a peer had missed the writer", awakes + "|1 is N2:1; 71 dead N1:2; 110 line", "N1 paused 70-100"},
		{"two writers agree on a high age", "1 is N1:2; 100 misses N3:1|1 is N2:1; 100 misses N3:1|1 is N3:1",
			"N3 crashed 70-"},
		{"a broken connection dates it", "1 is N1:2; 55 loses N2:1; 100 misses N2:1|1 is N2:1", "N2 crashed 55-"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := scriptDowntimes(scriptedTimeline(t, test.scripts).logged.downtimes); got != test.want {
				t.Errorf("downtimes of %q = %q, want %q", test.scripts, got, test.want)
			}
		})
	}
}

func TestFindDowntimes_WithCapture_Decisions(t *testing.T) {
	for _, test := range []struct {
		name  string
		taken Time // in seconds
		alive []cluster.NodeID
		want  string
	}{
		{"alive after the shutdown", 60, []cluster.NodeID{1}, "N1 stopped 10-60"},
		{"alive during the shutdown", 30, []cluster.NodeID{1}, "N1 stopped 10-"},
		{"only its peer is alive", 60, []cluster.NodeID{2}, "N1 stopped 10-"},
	} {
		t.Run(test.name, func(t *testing.T) {
			logs := scriptedLogs(t, "1 is N1:2; 10 stop; 40 exits 30s", "1 is N2:1; 90 line")
			rosters := []roster{{taken: exactly(timeOf(scriptStart) + test.taken*second), alive: test.alive}}
			nodes := findNodeStates(indexLogs(serverlog.Merge(logs)), history{rosters: rosters})
			if got := scriptDowntimes(nodes.downtimes); got != test.want {
				t.Errorf("downtimes = %q, want %q", got, test.want)
			}
		})
	}
}

func TestNew_StopWithUnloggedReturnIsOneIncident(t *testing.T) {
	for rest, want := range map[string]Ending{
		"12 exits 2s":                   Ongoing,
		"12 exits 2s; 50 line":          Undecided,
		"12 exits 2s; 50 line; 51 full": Ongoing,
		"12 exits 2s; 50 leads e3":      Undecided, // the missing lines may be about further partitions
		"50 leads e3":                   Undecided,
	} {
		t.Run(rest, func(t *testing.T) {
			incidents := scriptedTimeline(t, servingAlone+"; 10 stop; 10 quits; 11 drops; "+rest).Incidents
			if got := lists.Map(incidents, func(i *Incident) Ending { return i.Ending }); !slices.Equal(got, []Ending{want}) {
				t.Errorf("the incidents end as %q, want only %q", got, want)
			}
		})
	}
}

func TestNew_UnexplainedEvidenceIsNoAllClear(t *testing.T) {
	for _, test := range []struct {
		name, scripts string
		wantUnknown   bool
	}{
		{"directory is locked", servingAlone + "; 50 start; 51 locked", false},
		{"port is in use", servingAlone + "; 50 start; 51 unbound", true},
		{"port is in use, and the node logs again", servingAlone + "; 50 start; 51 unbound; 70 line", false},
		{"high gossip age", servingAlone + "; 100 misses N2:1|1 start; 2 is N2:1; 2 ready; 100 misses N1:2", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := scriptedTimeline(t, test.scripts).Headline; (got == unknownAvailability) != test.wantUnknown {
				t.Errorf("Headline = %q, want it unknown: %t", got, test.wantUnknown)
			}
		})
	}
}

func TestLoggedNodeEvents_LateRegistrationIsTheSameStart(t *testing.T) {
	tl := scriptedTimeline(t, servingAlone+"; 10 stop; 50 start; 60 is N1:3; 61 ready")
	for registered, want := range map[Time]bool{60: true, 80: false} {
		at := exactly(timeOf(scriptStart) + registered*second)
		if got := tl.loggedNodeEvents().last(nodeEvent{1, restarted}, at) != 0; got != want {
			t.Errorf("the logs show the restart that a capture dates at %d s: %t, want %t", registered, got, want)
		}
	}
}
