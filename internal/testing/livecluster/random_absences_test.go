//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"restate-lint/internal/testing/recording"
)

// The fixed seed of TestRandomAbsences, and the number of states that it draws.
const (
	absenceSeed   = 1
	absenceStates = 8
)

// TestRandomAbsences stops random nodes under traffic, and removes or erases some of them. All
// disks are kept. The printed steps must lose no write, also after a rebuild of the partition
// stores. They must end with a true all-clear, or with a report that knows no repair.
//
// The seed fixes all draws, but not the timing of the servers.
func TestRandomAbsences(t *testing.T) {
	skipIfShort(t)
	for number := 1; number <= absenceStates; number++ {
		t.Run(fmt.Sprint(number), func(t *testing.T) {
			state := drawAbsence(number)
			t.Logf("%+v", state)
			_, err := state.scenario().play(t)
			if errors.Is(err, errNotRun) {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
		})
	}
}

// A fate is what happens to the entry of a stopped node in the nodes configuration.
type fate string

const (
	staysRegistered fate = "registered"
	getsRemoved     fate = "removed"
	getsErased      fate = "erased"
)

// A departure is the stop of one node.
type departure struct {
	id           int
	isKilled     bool // or else stopped gracefully
	pauseSeconds int  // of traffic before the stop
	fate         fate
}

// An absence is a state of a cluster of absenceNodes nodes with all roles.
type absence struct {
	release    string
	departures []departure // in order
	// isSplit puts two logs on the nodes that stop and two on the others, so that only some
	// partitions become unavailable.
	isSplit bool
}

const absenceNodes = 4

// drawAbsence returns the state with the given number. Two or three nodes stop, and at least one of
// them becomes absent. Every fourth state is split, and two nodes are killed in it at once.
func drawAbsence(number int) absence {
	random := rand.New(rand.NewPCG(absenceSeed, uint64(number)))
	state := absence{release: []string{"1.7.12", "1.8.1"}[random.IntN(2)], isSplit: number%4 == 0}
	count := 2
	if !state.isSplit {
		count += random.IntN(2)
	}
	fates := []fate{getsRemoved, getsErased, staysRegistered}
	for _, index := range random.Perm(absenceNodes)[:count] {
		next := departure{id: index + 1, isKilled: true, fate: fates[random.IntN(len(fates))]}
		if !state.isSplit {
			next.isKilled = random.IntN(2) == 0
			next.pauseSeconds = random.IntN(10)
		}
		state.departures = append(state.departures, next)
	}
	if !slices.ContainsFunc(state.departures, func(d departure) bool { return d.fate != staysRegistered }) {
		state.departures[random.IntN(count)].fate = fates[random.IntN(2)]
	}
	return state
}

func (a absence) scenario() scenario {
	drawn := scenario{nodes: absenceNodes, release: a.release, setUp: a.setUp, run: a.run}
	if a.isSplit {
		drawn.settings = "bifrost.disable-auto-improvement = true\n" // or leaders would choose other nodesets
	}
	return drawn
}

func (a absence) setUp(op *operator) {
	var stopping []int
	for _, d := range a.departures {
		stopping = append(stopping, d.id)
		op.mustRun(fmt.Sprint("metadata-server remove-node N", d.id)) // a removal needs the metadata quorum
		op.writeTo(d.id)
	}
	if a.isSplit {
		op.splitLogs(stopping)
	}
	op.ledger.watch(func() {
		for _, d := range a.departures {
			time.Sleep(time.Duration(d.pauseSeconds) * time.Second)
			if d.isKilled {
				op.Kill(d.id)
			} else {
				op.Stop(d.id)
			}
		}
		for _, d := range a.departures {
			switch d.fate {
			case getsRemoved:
				op.forceRemoval(d.id)
			case getsErased:
				op.erase(d.id)
			}
		}
	})
	if a.isSplit {
		op.awaitPartialOutage()
	}
}

// splitLogs moves logs 2 and 3 to the given nodes, and logs 0 and 1 to the others.
func (op *operator) splitLogs(ids []int) {
	others := slices.DeleteFunc(op.nodeIDs(), func(id int) bool { return slices.Contains(ids, id) })
	moveOff := func(logs string, avoided []int) { // --nodeset states only a preference
		op.mustRun("nodes set-storage-state --storage-state read-only --nodes " + nodeList(avoided))
		op.mustRun("logs reconfigure --log-id " + logs)
		op.mustRun("nodes set-storage-state --storage-state read-write --nodes " + nodeList(avoided))
	}
	moveOff("0-1", ids)
	moveOff("2-3", others)
	op.writeRounds(4)
}

// awaitPartialOutage waits until some partitions acknowledge writes, and others do not.
func (op *operator) awaitPartialOutage() {
	op.Eventually("see a partial outage", func() error {
		view, _ := op.ledger.watch(func() {})
		if len(view.Available) == 0 || len(view.Unavailable) == 0 {
			return fmt.Errorf("the client saw %+v", view)
		}
		return nil
	})
}

func (a absence) run(op *operator) {
	_ = op.ledger.verify() // a loss at this point is not caused by a step
	op.mustProgress = true
	if !op.follow(check, recording.Expectation{Verdict: recording.NotClear}) {
		op.logf("the report knows no repair")
	}
}
