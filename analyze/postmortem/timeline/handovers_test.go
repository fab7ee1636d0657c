package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/property"
)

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
