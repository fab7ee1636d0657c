//go:build live && unix

package livecluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/recording"
	"restate-lint/internal/testing/testincident"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// TestRandomFaults is a measurement. For each seed, it injects a fault into a random cluster, and
// compares the answers of restate-lint with what a client sees. It prints the rates of wrong and
// unknown answers, and keeps the evidence of each counterexample. It fails only if no trial ran.
//
// See forEachSeed for SEED and TRIALS. FAULT and EXPERIMENT restrict the draw to some keys of faults
// and experiments, separated by commas. A seed fixes all draws, but not the timing of the servers.
func TestRandomFaults(t *testing.T) {
	skipIfShort(t)
	counts := make(tally)
	var counterexamples []string
	forEachSeed(t, func(t *testing.T, seed uint64) {
		d := drawTrial(t, seed)
		t.Logf("%+v", d)
		var own tally
		err := outcomeOf(t, func(t testing.TB) {
			own = make(tally)
			d.run(t, own)
		})
		if errors.Is(err, errNotRun) {
			counts[[2]string{"trials", "not run"}]++
			t.Skip(err)
		}
		own.judge("trials", err == nil)
		own.judge("trials with "+d.fault, err == nil)
		for cell, count := range own {
			counts[cell] += count
		}
		if err != nil {
			counterexamples = append(counterexamples, fmt.Sprintf("counterexample SEED=%d (%s, %s): %v", seed, d.fault, d.experiment, err))
		}
	})
	t.Logf("rates:\n%v%s", counts, strings.Join(counterexamples, "\n"))
	if counts[[2]string{"trials", "right"}]+len(counterexamples) == 0 {
		t.Error("no trial ran")
	}
}

// forEachSeed runs a subtest for each of TRIALS consecutive seeds (default 1), starting at SEED
// (default: the current time).
func forEachSeed(t *testing.T, run func(*testing.T, uint64)) {
	t.Helper()
	trials, seed := 1, uint64(time.Now().Unix())
	for name, read := range map[string]func(string) error{
		"TRIALS": func(value string) (err error) { trials, err = strconv.Atoi(value); return err },
		"SEED":   func(value string) (err error) { seed, err = strconv.ParseUint(value, 10, 64); return err },
	} {
		if value := os.Getenv(name); value != "" && read(value) != nil {
			t.Fatalf("%s is %q, not a number", name, value)
		}
	}
	for range trials {
		t.Run(fmt.Sprintf("SEED=%d", seed), func(t *testing.T) { run(t, seed) })
		seed++
	}
}

// A tally counts results by subject and kind, such as "trials" and "wrong".
type tally map[[2]string]int

func (t tally) judge(subject string, isRight bool) {
	if isRight {
		t[[2]string{subject, "right"}]++
	} else {
		t[[2]string{subject, "wrong"}]++
	}
}

// String returns one line for each count, with its share of the subject.
func (t tally) String() string {
	totals := make(map[string]int)
	for cell, count := range t {
		totals[cell[0]] += count
	}
	var lines []string
	for cell, count := range t {
		total := totals[cell[0]]
		lines = append(lines, fmt.Sprintf("%-36s %-8s %3d of %3d (%d %%)\n", cell[0], cell[1], count, total, 100*count/total))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// A fault is something that happens to the first of victims, which lists all nodes in random order.
type fault struct {
	needsNetwork bool
	// isTransient is true if trial.heal ends the fault.
	isTransient bool
	inject      func(t *trial, victims []int)
}

var faults = map[string]fault{
	"none":       {false, true, func(*trial, []int) {}},
	"killed":     {false, true, func(t *trial, v []int) { t.killTogether(v[:1]) }},
	"two-killed": {false, true, func(t *trial, v []int) { t.killTogether(v[:2]) }},
	"all-killed": {false, true, (*trial).killTogether},
	"stopped":    {false, true, func(t *trial, v []int) { t.Stop(v[0]) }},
	"frozen":     {false, true, func(t *trial, v []int) { t.Freeze(v[0]) }},

	"isolated":      {true, true, func(t *trial, v []int) { t.separate(allPackets, v[:1], v[1:]) }},
	"split":         {true, true, func(t *trial, v []int) { t.separate(allPackets, v[:len(v)/2], v[len(v)/2:]) }},
	"broken-link":   {true, true, func(t *trial, v []int) { t.separate(allPackets, v[:1], v[1:2]) }},
	"one-way":       {true, true, func(t *trial, v []int) { t.drop(newConnections, v[0], v[1]) }},
	"large-packets": {true, true, func(t *trial, v []int) { t.separate(largePackets, v[:1], v[1:]) }},
	"packet-loss":   {true, true, func(t *trial, v []int) { t.separate(somePackets, v[:1], v[1:]) }},

	"clock-skew": {inject: func(t *trial, v []int) { t.skewClock(v[0], t.skew) }},
	"full-disk":  {inject: func(t *trial, v []int) { t.exhaustDisk(v[0]) }},
	"no-role":    {inject: func(t *trial, v []int) { t.dropRole(v[0], "log-server") }},
	"wiped":      {inject: func(t *trial, v []int) { t.restartWiped(v[0]) }},
	"lost": {inject: func(t *trial, v []int) {
		t.killTogether(v[:1])
		t.loseNode(v[0])
	}},
	"removed": {inject: func(t *trial, v []int) {
		t.mustRun(fmt.Sprint("metadata-server remove-node N", v[0]))
		t.killTogether(v[:1])
		t.lost[v[0]] = true
		t.forceRemoval(v[0])
	}},
	"wrong-address": {inject: func(t *trial, v []int) {
		t.node(v[0]).advertised = fmt.Sprintf("http://%s:%d/", t.node(v[0]).host, freePort(t.t))
		t.reconfigure(v[0])
	}},
}

// experiments inject the fault of a trial, and measure one kind of answer.
var experiments = map[string]func(*trial){
	"whatif": (*trial).measureWhatIf, "plan": (*trial).measurePlan, "timeline": (*trial).measureTimeline,
}

// A draw has all random choices of a trial. They are made before a server starts.
type draw struct {
	seed                       uint64
	fault, experiment, release string
	victims                    []int // all nodes, in random order
	admins, voters             int   // the first so many nodes have the role
	zones                      int   // 0 means no locations
	copies, replicas           string
	nodesetSize                int // 0 is Restate's default
	isTrimmed, hadFailover     bool
	isIdle                     bool // no request is sent between the fault and the end of the capture
	isCapturedOnNode           bool
	powersOff                  bool // killTogether switches the hosts off
	kills                      int  // nodes that whatif is asked about
	skew, duration             time.Duration
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// allowedKeys returns the keys of table that the environment variable lists, or all if it is empty.
func allowedKeys[V any](t *testing.T, variable string, table map[string]V) []string {
	all := slices.Sorted(maps.Keys(table))
	if os.Getenv(variable) == "" {
		return all
	}
	keys := strings.Split(os.Getenv(variable), ",")
	if slices.ContainsFunc(keys, func(key string) bool { return !slices.Contains(all, key) }) {
		t.Fatalf("%s must list some of %v", variable, all)
	}
	return keys
}

func drawTrial(t *testing.T, seed uint64) draw {
	r := rand.New(rand.NewPCG(seed, 0))
	nodes := oneOf(r, 3, 3, 4, 5)
	d := draw{
		seed: seed, fault: oneOf(r, allowedKeys(t, "FAULT", faults)...), experiment: oneOf(r, allowedKeys(t, "EXPERIMENT", experiments)...),
		release: oneOf(r, "1.8.1", "1.8.1", "1.8.1", "1.7.12", "1.6.2"),
		admins:  oneOf(r, 1, 2, nodes, nodes), voters: oneOf(r, 1, 3, 3, nodes), zones: oneOf(r, 0, 0, 0, 2, 3),
		copies: oneOf(r, "1", "2", "2", "3"), replicas: oneOf(r, "1", "2", "2", "3"), nodesetSize: oneOf(r, 0, nodes),
		isTrimmed: r.IntN(3) == 0, hadFailover: r.IntN(2) == 0, isIdle: r.IntN(3) == 0, isCapturedOnNode: r.IntN(2) == 0,
		kills: oneOf(r, 1, 1, 2), skew: oneOf[time.Duration](r, 3, 8, 40, 600, -5, -60) * time.Second,
		duration: time.Duration(3+r.IntN(25)) * time.Second,
	}
	for _, i := range r.Perm(nodes) {
		d.victims = append(d.victims, i+1)
	}
	d.powersOff = r.IntN(2) == 0
	if d.experiment == "timeline" && !faults[d.fault].isTransient {
		d.experiment = "plan"
	}
	// Without redundancy, the fault itself could lose writes, and no plan would end in an all-clear.
	if d.experiment == "plan" || !faults[d.fault].isTransient {
		d.admins, d.voters, d.zones, d.copies, d.replicas = nodes, nodes, 0, max(d.copies, "2"), max(d.replicas, "2")
	}
	if d.zones > 0 {
		d.copies, d.replicas = "{zone: 2}", "{zone: 2}"
	}
	return d
}

// newNodes returns the nodes of the drawn cluster, which all have settings.
func (d draw) newNodes(settings string) (nodes []*node) {
	for i := range d.victims {
		n := &node{settings: settings, roles: []string{"http-ingress", "worker", "log-server"}}
		if i < d.admins {
			n.roles = append(n.roles, "admin")
		}
		if i < d.voters {
			n.roles = append(n.roles, "metadata-server")
		}
		n.fixedSettings = fmt.Sprintf("log-format = %q\n", []string{"pretty", "json", "compact"}[i%3])
		if d.zones > 0 {
			n.fixedSettings += fmt.Sprintf("location = \"region.z%d\"\n", i%d.zones)
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// A trial is the running cluster of a draw.
type trial struct {
	*operator
	draw
	counts tally
}

// run starts the drawn cluster, gives it a history, and adds the results of the experiment to counts.
func (d draw) run(t testing.TB, counts tally) {
	var network *network
	if faults[d.fault].needsNetwork || d.powersOff {
		network = newNetwork(t, d.seed)
	}
	repository := newBucket(t, network.host(gateway)).settings() + rareSnapshots
	c := newCluster(network, t, d.release, d.voters)
	c.addNodes(d.newNodes(repository))
	c.provision("--num-partitions", fmt.Sprint(partitions), "--log-replication", d.copies, "--partition-replication", d.replicas,
		"--log-default-nodeset-size", fmt.Sprint(d.nodesetSize))
	trial := &trial{newOperator(c, repository), d, counts}
	if d.isTrimmed {
		trial.trimLogs()
	}
	if d.hadFailover && d.experiment != "timeline" { // the logs would show an outage that no client saw
		trial.killTogether(d.victims[1:2])
		c.settle()
		trial.heal()
	}
	c.settle()
	experiments[d.experiment](trial)
}

// killTogether kills the given nodes at the same time. In half of the trials it switches their hosts
// off, unless the machine cannot create network namespaces.
func (t *trial) killTogether(ids []int) {
	if t.powersOff && t.network != nil {
		t.PowerOff(ids...)
		return
	}
	for _, id := range ids {
		_ = t.node(id).process().Kill() // it may have exited already
	}
	for _, id := range ids {
		t.Kill(id)
	}
}

// heal ends a transient fault, and waits until all partitions respond.
func (t *trial) heal() {
	t.restoreConnectivity()
	for i, n := range t.nodes {
		if n.frozen {
			t.Thaw(i + 1)
		}
	}
	t.startIfDown(t.nodeIDs()...)
	t.Eventually("write to all partitions", t.ledger.offer)
	t.settle()
}

// failoverTime is the time between a fault and its measurement.
const failoverTime = 25 * time.Second

// count adds the reported states of the partitions that the client is sure about to the tally.
func (t *trial) count(command string, reported *recording.Health, client recording.ClientView) {
	for state, ids := range map[health.State][]cluster.PartitionID{health.Available: client.Available, health.Unavailable: client.Unavailable} {
		for _, id := range ids {
			if subject := fmt.Sprintf("%s, %s partitions", command, state); reported.State(id) == health.Unknown {
				t.counts[[2]string{subject, "unknown"}]++
			} else {
				t.counts.judge(subject, reported.State(id) == state)
			}
		}
	}
}

// measureCheck injects the fault, compares the report of check with the cluster, and returns the
// capture.
func (t *trial) measureCheck() []byte {
	faults[t.fault].inject(t, t.victims)
	time.Sleep(failoverTime)
	if running := t.running(); t.isCapturedOnNode && len(running) > 0 {
		t.captureNode = 1 + slices.Index(t.nodes, running[0])
	}
	entry := &recording.Entry{Question: check}
	if t.isIdle {
		entry.Capture = t.capture()
		entry.Client, _ = t.ledger.watch(func() {})
	} else {
		entry.Client, _ = t.ledger.watch(func() { entry.Capture = t.capture() })
	}
	t.captureNode, t.isSetUp = 0, true
	if answer, err := recording.Ask(entry.Capture, check...); err == nil { // judge reports an error
		t.count("check", &answer.Health, entry.Client)
	}
	reported := t.judge(entry).Health
	if t.fault == "none" && reported.Service != health.ServiceAvailable {
		productFault("a healthy cluster is reported as %s", reported.Service)
	}
	for _, id := range reported.Unresponsive {
		isCertain := !slices.Contains(reported.PossiblyRunning, id) &&
			!slices.ContainsFunc(reported.Impaired, func(impaired diagnosis.Impairment) bool { return impaired.Node == id })
		if isCertain && slices.Contains(t.running(), t.node(int(id))) {
			productFault("%s is running, but reported as down", id)
		}
	}
	return entry.Capture
}

// measureWhatIf kills further nodes, and compares the result with the prediction of whatif.
func (t *trial) measureWhatIf() {
	capture := t.measureCheck()
	if len(t.running()) <= t.kills {
		return
	}
	killed := t.victims[len(t.victims)-t.kills:]
	question := []string{"whatif"}
	for _, id := range killed {
		question = append(question, "--without", fmt.Sprint("N", id))
	}
	predicted := t.judge(&recording.Entry{Question: question, Capture: capture}).Predicted
	t.killTogether(killed)
	time.Sleep(failoverTime)
	client, _ := t.ledger.watch(func() {})
	t.count("whatif", &predicted, client)
	if wrong := predicted.RefutedBy(client); len(wrong) > 0 {
		productFault("%v is wrong about partitions %v: the client saw %+v", question, wrong, client)
	}
	_, err := t.try("metadata", "get", "--key", "nodes_config")
	if state := predicted.Metadata.State; t.fault == "none" && state != health.Unknown && (err != nil) != (state == health.Unavailable) {
		productFault("%v calls the metadata store %s, and reading it gives: %v", question, state, fmt.Sprint(err))
	}
}

// measurePlan follows the steps for the fault to their end.
func (t *trial) measurePlan() {
	t.measureCheck()
	result := "wrong" // if follow ends the attempt
	defer func() { t.counts[[2]string{"plans", result}]++ }()
	if t.follow(check, recording.Expectation{}) {
		result = "right"
	} else {
		result = "unknown"
	}
}

// measureTimeline injects and ends the fault under load, and compares the outages that the client
// saw with those in the timeline of the server logs. It saves the former as truth.json.
func (t *trial) measureTimeline() {
	began := time.Now()
	t.ledger.watch(func() {
		faults[t.fault].inject(t, t.victims)
		time.Sleep(t.duration)
		t.heal()
		time.Sleep(failoverTime)
	})
	truth := make(testincident.GroundTruth)
	for id := range cluster.PartitionID(partitions) {
		writes := t.ledger.acknowledged[id]
		for i := 1; i < len(writes); i++ {
			if from, to := writes[i-1].acknowledgedAt, writes[i].acknowledgedAt; from.After(began) && to.Sub(from) > testincident.MinRecordedOutage {
				truth[id] = append(truth[id], testincident.Outage{From: from.UTC(), To: to.UTC()})
			}
		}
	}
	saved, err := json.Marshal(truth)
	err = errors.Join(err, os.WriteFile(filepath.Join(t.dir, "truth.json"), saved, 0o600))
	var logs []*serverlog.Log
	for _, id := range t.nodeIDs() {
		content, failure := os.ReadFile(t.Log(id))
		if err := errors.Join(err, failure); err != nil {
			t.t.Fatal(err)
		}
		logs = append(logs, testincident.File{Name: filepath.Base(t.Log(id)), Content: content}.Parse(t.t)...)
	}
	differences := truth.Diff(timeline.New(logs), true, testincident.MinDetectableOutage(t.release)).All()
	t.counts.judge("timelines", len(differences) == 0)
	if len(differences) > 0 {
		productFault("the timeline differs from what the client saw: %q", differences)
	}
}
