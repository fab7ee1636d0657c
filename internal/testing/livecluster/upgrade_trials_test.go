//go:build live && unix

package livecluster

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/snapshots/cluster"
)

// changesPerSeed is the number of release changes that TestUpgradeTrials samples for each seed.
const changesPerSeed = 8

// A gateAnswer is the part of the upgrade command's JSON that a trial acts on.
type gateAnswer struct {
	Verdict     string
	Findings    []gateFinding
	Remaining   []struct{ ID cluster.NodeID }
	Alternative *gateAnswer

	text string // the default text report, which is all that an operator reads
}

// says reports whether the text has phrase, wherever its lines break.
func (a *gateAnswer) says(phrase string) bool {
	return strings.Contains(strings.Join(strings.Fields(a.text), " "), phrase)
}

// requiresVqueues reports whether a printed step sets the option for vqueues.
func (a *gateAnswer) requiresVqueues() bool { return a.says("Set " + vqueuesOption + " = true") }

type gateFinding struct {
	Class, Gate, Rule, Title string
}

// askGate captures the node and asks whether it may change from one release to another. It waits up
// to half a minute for a node that has just started to become healthy.
func (w *workload) askGate(from, to cluster.Release) (answer gateAnswer) {
	direction := "--to"
	if to.Compare(from) < 0 {
		direction = "--rollback-to"
	}
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(time.Second) {
		capture := w.Capture("sh")
		output := runLint(capture, "upgrade", direction, to.String(), noDelayedCalls, "--format", "json", "-")
		answer = gateAnswer{text: runLint(capture, "upgrade", direction, to.String(), noDelayedCalls, "-")}
		if err := json.Unmarshal([]byte(output), &answer); err != nil {
			w.t.Fatalf("cannot decode the output of upgrade: %v: %s", err, output)
		}
		isStarting := slices.ContainsFunc(answer.Findings, func(f gateFinding) bool {
			return f.Class == "blocker" && (f.Gate == "health" || f.Gate == "")
		})
		if !isStarting || time.Now().After(end) {
			return answer
		}
	}
}

// runUpgradeTrial replays h, asks the gate about target, and then starts target whatever the
// answer. With disableFirst, the node restarts without its options before the capture.
func runUpgradeTrial(t *testing.T, h history, target cluster.Release, disableFirst bool) (verdict string, result outcome) {
	w := startWorkload(t, h.origin.String())
	if result = w.work(); result != works {
		t.Fatalf("a new cluster of %v: %s, want %s", h.origin, result, works)
	}
	w.Stop(1)
	if result = w.replay(h); result != works {
		t.Skipf("%v itself %s with these options", h.release, result)
	}
	used := h.stages[len(h.stages)-1]
	options := slices.Clone(used)
	if disableFirst {
		w.Stop(1)
		w.restartOn(h.release.String(), working)
		options = nil
		if result = w.await(); result != works {
			t.Fatalf("%v without the options: %s, want %s", h.release, result, works)
		}
	}
	w.featureColumns() // waits until the leader reports its features
	answer := w.askGate(h.release, target)
	if target.Compare(h.release) < 0 {
		options = nil
	}
	if answer.requiresVqueues() {
		options = append(options, vqueuesOption)
		if slices.Contains(used, callingScopes) {
			options = append(options, scopedObjectsOption)
		}
	}
	w.Stop(1)
	result = w.verifyWithReplay(target.String(), options...)

	isAnnounced := disableFirst && slices.ContainsFunc(answer.Findings, func(f gateFinding) bool {
		return f.Class == "undecided" && slices.ContainsFunc(used, func(option string) bool { return strings.Contains(f.Title, option) && answer.says(option) })
	})
	t.Logf("the answer is %s, and %v %s; findings: %v", answer.Verdict, target, result, answer.Findings)
	if answer.Verdict == "go" && result != replays && !isAnnounced {
		t.Errorf("the gate allowed the change, and did not list its cause as not checked: %+v", answer)
	}
	return answer.Verdict, result
}

// TestUpgradeTrials samples a release, experimental options and a target release, asks the upgrade
// command, and makes the change. After a "go", the partition must run and keep its state, promises
// and invocations, also in a new replica, unless the report lists the option as not checked. The
// test logs how many other answers were needless.
func TestUpgradeTrials(t *testing.T) {
	skipIfShort(t)
	answers, needless := make(map[string]int), make(map[string]int)
	forEachSeed(t, func(t *testing.T, seed uint64) {
		random, releases := rand.New(rand.NewPCG(seed, 0)), measurableReleases()
		for range changesPerSeed {
			release := releases[random.IntN(len(releases))]
			histories := historiesOf(release)
			targets := slices.DeleteFunc(slices.Clone(releases), func(r cluster.Release) bool { return r == release })
			h, target, disableFirst := histories[random.IntN(len(histories))], targets[random.IntN(len(targets))], random.IntN(2) == 0
			t.Run(fmt.Sprint(release, "-to-", target), func(t *testing.T) {
				t.Logf("provisioned by %v; options: %s; disabled before the capture: %v", h.origin, h.options(), disableFirst)
				verdict, result := runUpgradeTrial(t, h, target, disableFirst)
				if answers[verdict]++; result == replays {
					needless[verdict]++
				}
			})
		}
	})
	t.Logf("go: %d; no-go: %d, of which %d were needless; unknown: %d, of which %d worked",
		answers["go"], answers["no-go"], needless["no-go"], answers["unknown"], needless["unknown"])
	if answers["go"] == 0 {
		t.Error("the gate allowed no change, so no answer was verified")
	}
}
