//go:build unix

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
	"strconv"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/snapshots/cluster"
)

// TestBrokenNetworkTrials breaks the network or a clock of random clusters, and compares what `restate-lint` says of a capture with what every partition
// answers. Then it either does what is printed, or ends one node more. See eachTrial for its settings; KEEP is a directory for the
// captures, each with a truth.json that says what was judged wrongly. FAULT is one of breakages.
func TestBrokenNetworkTrials(t *testing.T) {
	eachTrial(t, func(t *testing.T, seed uint64) {
		network := newNetwork(t, seed)
		if network == nil || !network.lose(nothing, 1, 2) {
			t.Skip("no link can be cut here: that takes root, on Linux, with the programs ip and nft")
		}
		b := &broken{trial: newTrial(t, seed, network)}
		b.run()
	})
}

// A broken cluster has nodes that run and do not reach each other, or not as they should.
type broken struct {
	*trial
	truth truth
}

// A truth is what was done to a cluster, and what its partitions did.
type truth struct {
	Done     []string   `json:"done"`
	Captured string     `json:"captured"` // where
	Answered through    `json:"answered"` // before and after the capture
	Silent   []uint64   `json:"silent"`   // partitions, before and after it
	Killed   string     `json:"killed,omitempty"`
	Then     through    `json:"then,omitempty"` // what answered without that node
	Steps    []followed `json:"steps,omitempty"`
	Wrong    []string   `json:"wrong"`
}

// through has the nodes through which each partition answered.
type through map[uint64][]int

// followed is a step that was done, and who answered behind it.
type followed struct {
	Do       string  `json:"do"`
	Answered through `json:"answered"`
}

// breakages are the ways to break a cluster. They return what was done.
var breakages = map[string]func(b *broken) string{
	"one-off": func(b *broken) string { return b.split(1) },
	"split":   func(b *broken) string { return b.split(len(b.nodes) / 2) },
	"link":    func(b *broken) string { return b.link(everything, "and N%d cannot send each other anything") },
	"one-way": func(b *broken) string {
		from, to := b.pair()
		b.lose(newConnections, from, to)
		return fmt.Sprintf("N%d cannot open connections to N%d; the other way works", from, to)
	},
	"large-packets": func(b *broken) string { return b.around(largePackets, "loses large packets to and from all others") },
	"loss": func(b *broken) string {
		return b.around(somePackets, "loses 15 % of the packets to and from all others")
	},
	"clock": func(b *broken) string {
		id, ahead := 1+b.IntN(len(b.nodes)), []time.Duration{3, 8, 40, -5, -60, 600}[b.IntN(6)]*time.Second
		b.node(id).ahead = ahead
		if err := b.SetAhead(id, ahead); err != nil {
			b.Skip(err)
		}
		return fmt.Sprintf("the clock of N%d is %v ahead", id, ahead)
	},
}

func (b *broken) lose(packets string, from, to int) {
	if !b.network.lose(packets, from, to) {
		b.Fatal("a link cannot be cut")
	}
}

func (b *broken) pair() (one, other int) {
	drawn := b.Perm(len(b.nodes))
	return drawn[0] + 1, drawn[1] + 1
}

func (b *broken) link(packets, done string) string {
	one, other := b.pair()
	other = b.witnessed(one, other)
	b.lose(packets, one, other)
	b.lose(packets, other, one)
	return fmt.Sprintf("N%d "+done, one, other)
}

func (b *broken) around(packets, done string) string {
	id := 1 + b.IntN(len(b.nodes))
	for other := range b.nodes {
		if other+1 != id {
			b.lose(packets, id, other+1)
			b.lose(packets, other+1, id)
		}
	}
	return fmt.Sprintf("N%d %s", id, done)
}

// split cuts some nodes off from the others.
func (b *broken) split(some int) string {
	drawn := b.Perm(len(b.nodes))
	slices.Sort(drawn[:some])
	for _, one := range drawn[:some] {
		for _, other := range drawn[some:] {
			b.lose(everything, one+1, other+1)
			b.lose(everything, other+1, one+1)
		}
	}
	return fmt.Sprintf("%v are cut off from the others", nodesAt(drawn[:some]))
}

func nodesAt(places []int) (names []cluster.NodeID) {
	for _, i := range places {
		names = append(names, cluster.NodeID(i+1))
	}
	return names
}

func (b *broken) run() {
	b.Serve()
	b.findKeys()
	b.waitForAll()
	kinds := slices.Sorted(maps.Keys(breakages))
	if only := os.Getenv("FAULT"); only != "" {
		kinds = strings.Split(only, ",")
	}
	b.done(breakages[kinds[b.IntN(len(kinds))]](b))
	if len(b.nodes) > 3 && b.oneIn(3) {
		id := 1 + b.IntN(len(b.nodes))
		b.Kill(id)
		b.done(fmt.Sprintf("N%d is killed", id))
	}
	time.Sleep(30 * time.Second) // until all have noticed
	b.truth.Captured = "outside"
	if able := slices.DeleteFunc(b.running(), func(n *node) bool { return !strings.Contains(n.settings, `"admin"`) }); len(able) > 0 && b.oneIn(2) {
		b.witness = 1 + slices.Index(b.nodes, able[b.IntN(len(able))])
		b.truth.Captured = fmt.Sprintf("on N%d", b.witness)
	}
	before := b.through()
	capture := b.Capture("sh")
	b.truth.Answered = b.through()
	for id := range uint64(b.partitions) {
		switch {
		case len(before[id])+len(b.truth.Answered[id]) == 0:
			b.truth.Silent = append(b.truth.Silent, id)
		case len(before[id]) == 0:
			delete(b.truth.Answered, id)
		}
	}
	b.say("captured %s: %v answer, %v are silent", b.truth.Captured, b.truth.Answered, b.truth.Silent)
	defer b.keep(capture)
	var report analyze.Report
	b.runLint(capture, &report, "check")
	now := report.Captures[0].Condition
	b.say("%s: %s Undecided: %v", now.Service, now.Headline, now.Partitions.Undecided)
	seen := now.Partitions.Total > 0 // not if no node with the role admin answered, and no metadata server
	if seen {
		b.judge("check", now, b.truth.Answered, b.truth.Silent)
	} else if now.Service != health.Outage {
		b.wrong("nobody told of the cluster, and check says %s", now.Service)
	}
	b.seeDead(now.Headline.String())
	if seen && len(b.running()) > 2 && b.oneIn(2) {
		b.killOne(capture)
		return
	}
	steps := now.Steps
	for _, problem := range report.Captures[0].Problems() {
		if len(now.Steps) == 0 && len(problem.Causes[0].Steps) > 0 {
			steps = append(steps, problem.Causes[0].Steps[0])
		}
	}
	b.follow(steps)
}

func (b *broken) done(what string) {
	b.truth.Done = append(b.truth.Done, what)
	b.say("%s", what)
}

func (b *broken) wrong(format string, arguments ...any) {
	b.Errorf(format, arguments...)
	b.truth.Wrong = append(b.truth.Wrong, fmt.Sprintf(format, arguments...))
}

// lint asks restate-lint about a capture.
func (b *broken) runLint(capture []byte, answer any, question ...string) {
	printed := runLint(capture, append(question, "--format", "json", "-")...)
	if err := json.Unmarshal([]byte(printed), answer); err != nil {
		b.Fatalf("%v: %v: %s", question, err, printed)
	}
}

// judge compares what is said of each partition with the truth. Undecided is no mistake: one side of a cut cannot know the other.
func (b *broken) judge(question string, said *health.Status, answered through, silent []uint64) {
	for id := range uint64(b.partitions) {
		state := said.Partitions.State(cluster.PartitionID(id))
		switch {
		case len(answered[id]) > 0 && state == health.Stopped:
			b.wrong("%s says that partition %d stops, and it answers through %v", question, id, answered[id])
		case slices.Contains(silent, id) && state != health.Stopped && state != health.Undecided:
			b.wrong("%s says that partition %d works (%s), and it is silent", question, id, state)
		}
	}
}

var calledDead = regexp.MustCompile(`((?:N\d+(?:, | and )?)+) (?:is|are) dead`)

// seeDead looks for nodes that run, and are called dead.
func (b *broken) seeDead(headline string) {
	for _, called := range calledDead.FindAllStringSubmatch(headline, -1) {
		for _, id := range b.named(called[1]) {
			if b.runs(id) {
				b.wrong("check says that N%d is dead, and it runs", id)
			}
		}
	}
}

func (b *broken) named(text string) (ids []int) {
	for _, match := range nodeID.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.Atoi(match[1])
		ids = append(ids, id)
	}
	return ids
}

func (b *broken) runs(id int) bool { return slices.Contains(b.running(), b.node(id)) }

// through asks every partition through every node.
func (b *broken) through() through {
	type answer struct {
		partition uint64
		node      int
	}
	answers, asked := make(chan answer), 0
	for partition, keys := range b.keys {
		key := keys[0]
		for i, n := range b.nodes {
			if b.runs(i + 1) {
				asked++
				go func() {
					if _, err := b.ask(n, key); err != nil {
						answers <- answer{}
						return
					}
					answers <- answer{partition, i + 1}
				}()
			}
		}
	}
	answered := make(through)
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

// settled asks until all partitions answer that did so before, for two minutes at most. It returns those that do not.
func (b *broken) settled(before through) (now through, stopped []uint64) {
	for range 4 {
		time.Sleep(25 * time.Second)
		now, stopped = b.through(), nil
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

// killOne ends one node more, and compares what still answers with what whatif says.
func (b *broken) killOne(capture []byte) {
	running := b.running()
	id := 1 + slices.Index(b.nodes, running[b.IntN(len(running))])
	b.truth.Killed = fmt.Sprintf("N%d", id)
	b.Kill(id)
	var said struct{ After *health.Status }
	b.runLint(capture, &said, "whatif", "--without", b.truth.Killed)
	now, stopped := b.settled(b.truth.Answered)
	b.truth.Then = now
	b.say("without N%d %v answer, and %v stopped; whatif: %s Undecided: %v", id, now, stopped, said.After.Headline, said.After.Partitions.Undecided)
	b.judge("whatif --without "+b.truth.Killed, said.After, now, stopped)
}

// follow does what is printed, one step after the other. No step may stop a partition that answered.
func (b *broken) follow(steps []health.Step) {
	before := b.truth.Answered
	for i := range steps {
		step := steps[i].Words()
		if !b.do(step) {
			continue
		}
		now, stopped := b.settled(before)
		b.truth.Steps = append(b.truth.Steps, followed{step.Do, now})
		b.say("did this: %s %s Then %v answer", step.Do, step.Command, now)
		if len(stopped) > 0 {
			b.wrong("partitions %v stopped when this was done: %s", stopped, step.Do)
		}
		before = now
	}
}

var (
	onlyIf    = regexp.MustCompile(`^If (a node|the disk|no node|most disks)`)
	repairs   = regexp.MustCompile(`(?i)\b(network|link)\b`)
	setsClock = regexp.MustCompile(`(?i)\bclock`)
	ends      = regexp.MustCompile(`(?i)\bend (it|N\d)`)
	starts    = regexp.MustCompile(`(?i)\b(re)?start (N\d|it\b|them\b)`)
	ifEnded   = regexp.MustCompile(`^If the process(es)? of .* (has|have) ended`)
	changes   = regexp.MustCompile(`^restatectl (logs|partitions|nodes|config|snapshots) (reconfigure|set|create)`)
)

// do does what a step says. It reports whether that touches the cluster.
func (b *broken) do(step health.Words) bool {
	switch {
	case onlyIf.MatchString(step.Do):
		return false
	case repairs.MatchString(step.Do):
		for one := range b.nodes {
			for other := range one {
				b.network.mend(one+1, other+1)
			}
		}
	case setsClock.MatchString(step.Do):
		for i, n := range b.nodes {
			if n.ahead = 0; b.runs(i + 1) {
				_ = b.SetAhead(i+1, 0)
			}
		}
	case ends.MatchString(step.Do):
		for _, id := range b.named(step.Do) {
			b.Kill(id)
		}
	case starts.MatchString(step.Do):
		for _, id := range b.named(step.Do) {
			if ifEnded.MatchString(step.Do) && b.runs(id) {
				continue
			}
			b.Kill(id)
			b.Restart(id)
			if ahead := b.node(id).ahead; ahead != 0 {
				_ = b.SetAhead(id, ahead)
			}
		}
	case changes.MatchString(step.Command):
		words := append(b.network.enter(b.witness), "sh", "-c", step.Command)
		shell := exec.CommandContext(b.Context(), words[0], words[1:]...)
		shell.Env = append(os.Environ(), "CI=true", "RESTATECTL_ADDRESS="+addresses(b.running()), "PATH="+filepath.Dir(b.restatectl)+string(os.PathListSeparator)+os.Getenv("PATH"))
		_ = shell.Run()
	default:
		return false
	}
	return true
}

// keep saves the capture with the truth.
func (b *broken) keep(capture []byte) {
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
