//go:build live && unix

package livecluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/snapshots/cluster"
)

// TestAvailabilityScore scores the captures that TestAvailabilityTrials kept in the directory that
// SCORE names. It starts no server.
func TestAvailabilityScore(t *testing.T) {
	if os.Getenv("SCORE") == "" {
		t.Skip("set SCORE to a directory of TestAvailabilityTrials")
	}
	scoreTrials(t, os.Getenv("SCORE"))
}

// The limits of scoreTrials.
const (
	maxWrongPercent   = 2  // of the definite verdicts
	maxUnknownPercent = 10 // of all verdicts
	// minFaultsForRates is the number of faults from which percentages are meaningful. The
	// partitions of one fault fail together, so a single fault outweighs them in a smaller set.
	minFaultsForRates = 60
)

// A confusionTable counts partitions by their measured state and the reported one. Both are
// health.Available or health.Unavailable, and the reported state may be health.Unknown.
type confusionTable map[[2]health.State]int

func (c confusionTable) wrong() int {
	return c[[2]health.State{health.Available, health.Unavailable}] + c[[2]health.State{health.Unavailable, health.Available}]
}

func (c confusionTable) unknown() int {
	return c[[2]health.State{health.Available, health.Unknown}] + c[[2]health.State{health.Unavailable, health.Unknown}]
}

func (c confusionTable) total() (sum int) {
	for _, count := range c {
		sum += count
	}
	return sum
}

// String returns the counts of the reported states available, unavailable and unknown, for each
// measured state.
func (c confusionTable) String() string {
	var text strings.Builder
	for _, measured := range []health.State{health.Available, health.Unavailable} {
		count := func(reported health.State) int { return c[[2]health.State{measured, reported}] }
		fmt.Fprintf(&text, "%s: %3d / %3d / %3d   ", measured, count(health.Available), count(health.Unavailable), count(health.Unknown))
	}
	return text.String() + fmt.Sprintf("wrong: %d of %d   unknown: %d of %d", c.wrong(), c.total()-c.unknown(), c.unknown(), c.total())
}

// measuredState returns the state of a partition in both measurements, or health.Unknown if they
// differ.
func (truth *trialTruth) measuredState(id uint64) health.State {
	switch first, second := len(truth.First[id]) > 0, len(truth.Second[id]) > 0; {
	case first != second:
		return health.Unknown
	case first:
		return health.Available
	}
	return health.Unavailable
}

// reportedState returns the state of a partition in status, without regard to redundancy.
func reportedState(status *health.Status, id uint64) health.State {
	state := status.Partitions.State(cluster.PartitionID(id))
	switch {
	case status.Partitions.Total == 0:
		return health.Unknown
	case state == health.NoRedundancy:
		return health.Available
	}
	return state
}

// checkStatus returns the status that `restate-lint check` reports for a capture.
func checkStatus(t *testing.T, capture []byte) *health.Status {
	t.Helper()
	var report analyze.Report
	printed := runLint(capture, "check", "--format", "json", "-")
	if err := json.Unmarshal([]byte(printed), &report); err != nil || len(report.Captures) != 1 || report.Captures[0].Health == nil {
		t.Fatalf("check: %v: %s", err, printed)
	}
	return &report.Captures[0].Health.Status
}

// readTrial returns the truth of the fault that is stored in dir, and the status of its capture.
func readTrial(t *testing.T, dir string) (truth trialTruth, status *health.Status) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "truth.json"))
	if err == nil {
		err = json.Unmarshal(text, &truth)
	}
	if err != nil {
		t.Fatal(err)
	}
	capture, err := os.ReadFile(filepath.Join(dir, "capture.tar"))
	if err != nil {
		t.Fatal(err)
	}
	return truth, checkStatus(t, capture)
}

// scoreTrials logs the confusion table of the faults in dir. It fails the test if a healthy cluster
// raises an alarm, or if too many verdicts are wrong or unknown. A set of fewer than
// minFaultsForRates faults may have wrong verdicts for one fault. A partition whose state changed
// between the two measurements is not scored.
func scoreTrials(t *testing.T, dir string) {
	files, _ := filepath.Glob(filepath.Join(dir, "*", "truth.json"))
	if len(files) == 0 {
		t.Skipf("%s has no trials", dir)
	}
	const all = "all"
	tables := make(map[string]confusionTable)
	faults, wrongFaults, changed := 0, 0, 0
	for _, file := range files {
		name := filepath.Base(filepath.Dir(file))
		truth, status := readTrial(t, filepath.Dir(file))
		own := make(confusionTable)
		for id := range uint64(truth.Partitions) {
			cell := [2]health.State{truth.measuredState(id), reportedState(status, id)}
			if cell[0] == health.Unknown {
				changed++
				continue
			}
			own[cell]++
			for _, group := range []string{all, "fault " + truth.Kind, "traffic " + truth.Traffic} {
				if tables[group] == nil {
					tables[group] = make(confusionTable)
				}
				tables[group][cell]++
			}
		}
		if own.wrong()+own.unknown() > 0 {
			t.Logf("%s: %s; %s; %s; captured on %d\n%v", name, truth.Cluster, truth.Fault, truth.Traffic, truth.CapturedOn, own)
		}
		wrongFaults += min(own.wrong(), 1)
		if truth.Kind != faultNone {
			faults++
		} else if status.Service != health.ServiceAvailable {
			t.Errorf("%s: the cluster is healthy, but check reports %s: %s", name, status.Service, status.Headline)
		}
	}
	var summary strings.Builder
	for _, group := range slices.Sorted(maps.Keys(tables)) {
		fmt.Fprintf(&summary, "\n%-20s %v", group, tables[group])
	}
	t.Logf("%d faults and %d healthy captures; %d partitions changed state and are not scored.\n"+
		"For each measured state, the verdicts available / unavailable / unknown:%s", faults, len(files)-faults, changed, &summary)

	switch table := tables[all]; {
	case faults < minFaultsForRates:
		if wrongFaults > 1 {
			t.Errorf("%d of %d faults have wrong verdicts", wrongFaults, faults)
		}
	case 100*table.wrong() > maxWrongPercent*(table.total()-table.unknown()):
		t.Errorf("more than %d %% of the definite verdicts are wrong", maxWrongPercent)
	case 100*table.unknown() > maxUnknownPercent*table.total():
		t.Errorf("more than %d %% of the verdicts are unknown", maxUnknownPercent)
	}
}
