//go:build live && unix

package livecluster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// TestNetworkFaultTrials injects a network fault or clock skew into random clusters, and compares
// the report of a capture with the partitions that really respond. It then either follows the
// printed remediation steps, or kills one more node.
//
// See forEachSeed for TRIALS and SEED. KEEP names a directory for the captures, each with a
// truth.json that lists the wrong answers. FAULT selects keys of networkFaults.
func TestNetworkFaultTrials(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) {
		network := newNetwork(t, seed)
		if network == nil || !network.drop(noPackets, 1, 2) {
			skipMissing(t, "breaking links needs root on Linux, with ip and nft")
		}
		b := &networkTrial{trial: newTrial(t, seed, network)}
		b.run()
	})
}

// A networkTrial is a trial whose nodes are running but cannot all reach each other.
type networkTrial struct {
	*trial
	truth groundTruth
}

// A groundTruth records the injected faults and the measured availability of each partition.
type groundTruth struct {
	Faults    []string `json:"done"`
	Captured  string   `json:"captured"` // the host of the capture
	Available routes   `json:"answered"` // both before and after the capture
	// partitions that responded neither before nor after the capture
	Unavailable  []uint64       `json:"silent"`
	Killed       string         `json:"killed,omitempty"`
	AfterKill    routes         `json:"then,omitempty"` // availability after Killed was killed
	Steps        []executedStep `json:"steps,omitempty"`
	WrongAnswers []string       `json:"wrong"`
}

// routes maps a partition to the nodes through whose ingress it responded.
type routes map[uint64][]int

// An executedStep is a remediation step, with the availability measured after it.
type executedStep struct {
	Do        string `json:"do"`
	Available routes `json:"answered"`
}

// networkFaults inject one fault each, and return a description of it.
var networkFaults = map[string]func(b *networkTrial) string{
	"one-off": func(b *networkTrial) string { return b.isolate(1) },
	"split":   func(b *networkTrial) string { return b.isolate(len(b.nodes) / 2) },
	"link": func(b *networkTrial) string {
		return b.degradeLink(allPackets, "and N%d cannot send each other anything")
	},
	"one-way": func(b *networkTrial) string {
		from, to := b.randomPair()
		b.drop(newConnections, from, to)
		return fmt.Sprintf("N%d cannot open connections to N%d; the other way works", from, to)
	},
	"large-packets": func(b *networkTrial) string {
		return b.degradeNode(largePackets, "loses large packets to and from all others")
	},
	"loss": func(b *networkTrial) string {
		return b.degradeNode(somePackets, "loses 15 % of the packets to and from all others")
	},
	"clock": func(b *networkTrial) string {
		id, ahead := 1+b.IntN(len(b.nodes)), []time.Duration{3, 8, 40, -5, -60, 600}[b.IntN(6)]*time.Second
		b.node(id).clockSkew = ahead
		if err := b.SetClockSkew(id, ahead); err != nil {
			skipMissing(b.T, "%v", err)
		}
		return fmt.Sprintf("the clock of N%d is %v ahead", id, ahead)
	},
}

func (b *networkTrial) drop(packets string, from, to int) {
	if !b.network.drop(packets, from, to) {
		b.Fatal("cannot install a packet filter")
	}
}

func (b *networkTrial) randomPair() (one, other int) {
	drawn := b.Perm(len(b.nodes))
	return drawn[0] + 1, drawn[1] + 1
}

func (b *networkTrial) degradeLink(packets, done string) string {
	one, other := b.randomPair()
	other = b.observablePeer(one, other)
	b.drop(packets, one, other)
	b.drop(packets, other, one)
	return fmt.Sprintf("N%d "+done, one, other)
}

func (b *networkTrial) degradeNode(packets, done string) string {
	id := 1 + b.IntN(len(b.nodes))
	for other := range b.nodes {
		if other+1 != id {
			b.drop(packets, id, other+1)
			b.drop(packets, other+1, id)
		}
	}
	return fmt.Sprintf("N%d %s", id, done)
}

// isolate creates a network partition between some random nodes and the others.
func (b *networkTrial) isolate(some int) string {
	drawn := b.Perm(len(b.nodes))
	slices.Sort(drawn[:some])
	for _, one := range drawn[:some] {
		for _, other := range drawn[some:] {
			b.drop(allPackets, one+1, other+1)
			b.drop(allPackets, other+1, one+1)
		}
	}
	return fmt.Sprintf("%v are isolated from the others", nodeIDs(drawn[:some]))
}

func nodeIDs(places []int) (names []cluster.NodeID) {
	for _, i := range places {
		names = append(names, cluster.NodeID(i+1))
	}
	return names
}

func (b *networkTrial) run() {
	b.Serve()
	b.findKeys()
	b.waitForAll()
	kinds := slices.Sorted(maps.Keys(networkFaults))
	if only := os.Getenv("FAULT"); only != "" {
		kinds = strings.Split(only, ",")
	}
	b.recordFault(networkFaults[kinds[b.IntN(len(kinds))]](b))
	if len(b.nodes) > 3 && b.oneIn(3) {
		id := 1 + b.IntN(len(b.nodes))
		b.Kill(id)
		b.recordFault(fmt.Sprintf("N%d is killed", id))
	}
	time.Sleep(30 * time.Second) // let the failure detectors converge
	b.truth.Captured = "outside"
	if able := slices.DeleteFunc(b.running(), func(n *node) bool {
		return !strings.Contains(n.settings, `"admin"`)
	}); len(able) > 0 && b.oneIn(2) {
		b.captureNode = 1 + slices.Index(b.nodes, able[b.IntN(len(able))])
		b.truth.Captured = fmt.Sprintf("on N%d", b.captureNode)
	}
	before := b.probeRoutes()
	capture := b.Capture("sh")
	b.truth.Available = b.probeRoutes()
	for id := range uint64(b.partitions) {
		switch {
		case len(before[id])+len(b.truth.Available[id]) == 0:
			b.truth.Unavailable = append(b.truth.Unavailable, id)
		case len(before[id]) == 0:
			delete(b.truth.Available, id)
		}
	}
	b.record("captured %s: available %v, unavailable %v", b.truth.Captured, b.truth.Available, b.truth.Unavailable)
	defer b.saveCapture(capture)
	var report analyze.Report
	b.lintJSON(capture, &report, "check")
	now := report.Captures[0].Health
	b.record("%s: %s Undecided: %v", now.Service, now.Headline, now.Partitions.Unknown)
	seen := now.Partitions.Total > 0 // false if no admin node and no metadata server responded
	if seen {
		b.compareWithTruth("check", now, b.truth.Available, b.truth.Unavailable)
	} else if now.Service != health.Outage {
		b.recordWrongAnswer("no control-plane node responded, but check reports %s", now.Service)
	}
	b.checkDownClaims(&now.Status)
	if seen && len(b.running()) > 2 && b.oneIn(2) {
		b.killOne(capture)
		return
	}
	b.follow(planOf(report.Captures[0]))
}

func (b *networkTrial) recordFault(what string) {
	b.truth.Faults = append(b.truth.Faults, what)
	b.record("%s", what)
}

func (b *networkTrial) recordWrongAnswer(format string, arguments ...any) {
	b.Errorf(format, arguments...)
	b.truth.WrongAnswers = append(b.truth.WrongAnswers, fmt.Sprintf(format, arguments...))
}

// lintJSON runs a restate-lint command on capture and decodes its JSON output into answer.
func (b *networkTrial) lintJSON(capture []byte, answer any, question ...string) {
	printed := runLint(capture, append(question, "--format", "json", "-")...)
	if err := json.Unmarshal([]byte(printed), answer); err != nil {
		b.Fatalf("%v: %v: %s", question, err, printed)
	}
}

// compareWithTruth compares the reported state of each partition with its measured availability. An
// unknown state is not a wrong answer: one component of a network partition cannot see the other.
func (b *networkTrial) compareWithTruth(question string, status *remediation.Diagnosis, answered routes, failed []uint64) {
	for id := range uint64(b.partitions) {
		state := status.Partitions.State(cluster.PartitionID(id))
		switch {
		case len(answered[id]) > 0 && state == health.Unavailable:
			b.recordWrongAnswer("%s says that partition %d stops, and it answers through %v", question, id, answered[id])
		case slices.Contains(failed, id) && state != health.Unavailable && state != health.Unknown:
			b.recordWrongAnswer("%s says that partition %d works (%s), but it is unavailable", question, id, state)
		}
	}
}

// checkDownClaims fails the trial if status reports a running node as certainly down.
func (b *networkTrial) checkDownClaims(status *health.Status) {
	for _, id := range status.Unresponsive {
		if !slices.Contains(status.PossiblyRunning, id) && !status.IsImpaired(id) && b.isRunning(int(id)) {
			b.recordWrongAnswer("check reports %s as down, but it is running", id)
		}
	}
}

func (b *networkTrial) isRunning(id int) bool { return slices.Contains(b.running(), b.node(id)) }

// probeRoutes sends a request to every partition through every running node.
func (b *networkTrial) probeRoutes() routes {
	type answer struct {
		partition uint64
		node      int
	}
	answers, asked := make(chan answer), 0
	for partition, keys := range b.keys {
		key := keys[0]
		for i, n := range b.nodes {
			if b.isRunning(i + 1) {
				asked++
				go func() {
					if _, err := b.invoke(n, key); err != nil {
						answers <- answer{}
						return
					}
					answers <- answer{partition, i + 1}
				}()
			}
		}
	}
	answered := make(routes)
	for range asked {
		if a := <-answers; a.node > 0 {
			answered[a.partition] = append(answered[a.partition], a.node)
		}
	}
	for _, nodes := range answered {
		slices.Sort(nodes)
	}
	return answered
}

// awaitRecovery probes up to four times, 25 s apart, until every partition in before responds
// again. It returns the last result and the partitions that stayed unavailable.
func (b *networkTrial) awaitRecovery(before routes) (now routes, stopped []uint64) {
	for range 4 {
		time.Sleep(25 * time.Second)
		now, stopped = b.probeRoutes(), nil
		for _, id := range slices.Sorted(maps.Keys(before)) {
			if len(now[id]) == 0 {
				stopped = append(stopped, id)
			}
		}
		if len(stopped) == 0 {
			break
		}
	}
	return now, stopped
}

// killOne kills one more node, and compares availability with the prediction of whatif.
func (b *networkTrial) killOne(capture []byte) {
	running := b.running()
	id := 1 + slices.Index(b.nodes, running[b.IntN(len(running))])
	b.truth.Killed = fmt.Sprintf("N%d", id)
	b.Kill(id)
	var prediction struct{ After *remediation.Diagnosis }
	b.lintJSON(capture, &prediction, "whatif", "--without", b.truth.Killed)
	now, stopped := b.awaitRecovery(b.truth.Available)
	b.truth.AfterKill = now
	b.record("without N%d %v answer, and %v stopped; whatif: %s Undecided: %v", id, now, stopped,
		prediction.After.Headline, prediction.After.Partitions.Unknown)
	b.compareWithTruth("whatif --without "+b.truth.Killed, prediction.After, now, stopped)
}

// follow executes steps in order. No step may make an available partition unavailable.
func (b *networkTrial) follow(steps []remediation.Step) {
	before := b.truth.Available
	for i := range steps {
		step := steps[i].Text()
		if !b.execute(steps[i]) {
			continue
		}
		now, stopped := b.awaitRecovery(before)
		b.truth.Steps = append(b.truth.Steps, executedStep{step.Do, now})
		b.record("did this: %s %s Then %v answer", step.Do, step.Command, now)
		if len(stopped) > 0 {
			b.recordWrongAnswer("partitions %v stopped when this was done: %s", stopped, step.Do)
		}
		before = now
	}
}

// mutatingCommandPattern matches the commands that change a cluster.
var mutatingCommandPattern = regexp.MustCompile(`^restatectl (logs|partitions|nodes|config|snapshots) (reconfigure|set|create)`)

// equivalentActions map words in the instruction of a step with a general action, which a rule
// words itself, to an action that has the same effect.
var equivalentActions = []struct {
	words  *regexp.Regexp
	action remediation.ActionID
}{
	{regexp.MustCompile(`(?i)\b(network|link)\b`), remediation.RestoreNetwork},
	{regexp.MustCompile(`(?i)\bclock`), remediation.FixClock},
	{regexp.MustCompile(`(?i)\b(re)?start (N\d|it\b|them\b|the nodes?\b)`), remediation.RestartNodes},
}

// generalActions are the actions to which equivalentActions apply.
var generalActions = actions{remediation.Inspect, remediation.EditConfiguration, remediation.RestartWithChange}

// execute carries out a step, and reports whether it changed the cluster.
func (b *networkTrial) execute(step remediation.Step) bool {
	if step.Branch == remediation.DiskLost {
		return false // no disk is lost in these trials
	}
	for _, equivalent := range equivalentActions {
		if slices.Contains(generalActions, step.Action) && equivalent.words.MatchString(step.Do.String()) {
			step.Action = equivalent.action
		}
	}
	switch step.Action {
	case remediation.ReplaceLostNode, remediation.RecreateLostNode:
		return false // no node is permanently lost in these trials
	case remediation.RestoreNetwork, remediation.ProbeNodes, remediation.FixNodeReachability, remediation.DiagnoseFlakyNode,
		remediation.ConnectLogServers, remediation.ConnectMetadataStore, remediation.ConnectRemainingNodes, remediation.ConnectIngresses:
		for one := range b.nodes {
			for other := range one {
				b.network.reconnect(one+1, other+1)
			}
		}
	case remediation.FixClock:
		for i, n := range b.nodes {
			if n.clockSkew = 0; b.isRunning(i + 1) {
				_ = b.SetClockSkew(i+1, 0)
			}
		}
	case remediation.KillHungProcess:
		for _, id := range stepNodes(step) {
			b.Kill(id)
		}
	case remediation.StartNodes, remediation.StartAnyNode, remediation.StartIfExited, remediation.RestartNodes,
		remediation.AddLogServerRole, remediation.AddMetadataAddresses:
		for _, id := range nodesIn(step.Do.String()) {
			if step.Action == remediation.StartIfExited && b.isRunning(id) {
				continue
			}
			b.Kill(id)
			b.Restart(id)
			if ahead := b.node(id).clockSkew; ahead != 0 {
				_ = b.SetClockSkew(id, ahead)
			}
		}
	default:
		if !mutatingCommandPattern.MatchString(step.Command.String()) {
			return false
		}
		words := append(b.network.execPrefix(b.captureNode), "sh", "-c", step.Command.String())
		shell := exec.CommandContext(b.Context(), words[0], words[1:]...)
		shell.Env = append(os.Environ(), "CI=true", "RESTATECTL_ADDRESS="+addresses(b.running()),
			"PATH="+filepath.Dir(b.restatectl)+string(os.PathListSeparator)+os.Getenv("PATH"))
		_ = shell.Run()
	}
	return true
}

// saveCapture writes the capture and its ground truth to the directory that KEEP names, if any.
func (b *networkTrial) saveCapture(capture []byte) {
	place := os.Getenv("KEEP")
	if place == "" {
		return
	}
	dir := filepath.Join(place, fmt.Sprint(b.seed))
	text, err := json.MarshalIndent(b.truth, "", " ")
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "truth.json"), text, 0o600)
	}
	unpack := exec.Command("tar", "-xf", "-", "-C", dir)
	unpack.Stdin = bytes.NewReader(capture)
	if err == nil {
		err = unpack.Run()
	}
	if err != nil {
		b.Error(err)
	}
}
