//go:build live && unix

package livecluster

import (
	"cmp"
	"context"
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
	"sync"
	"testing"
	"time"
)

// TestAvailabilityTrials injects a sequence of random faults into small clusters, one cluster for
// each seed, and captures the cluster during each fault. It then scores `check` against the
// partitions that really served requests. See scoreTrials for the limits.
//
// See forEachSeed for TRIALS and SEED; -parallel limits the clusters that run at once. FAULTS is
// the number of faults for each cluster (default 5), and FAULT selects keys of availabilityFaults.
// If KEEP names a directory, the captures are saved in its subdirectory TestAvailabilityTrials,
// which TestAvailabilityScore can score again.
func TestAvailabilityTrials(t *testing.T) {
	skipIfShort(t)
	faults, err := strconv.Atoi(cmp.Or(os.Getenv("FAULTS"), "5"))
	if err != nil {
		t.Fatalf("FAULTS: %v", err)
	}
	// other tests also write files named truth.json below KEEP, and these must not be scored
	dir := filepath.Join(cmp.Or(os.Getenv("KEEP"), t.TempDir()), t.Name())
	t.Run("collect", func(t *testing.T) {
		forEachSeed(t, func(t *testing.T, seed uint64) {
			t.Parallel()
			defer failOnPanic(t)
			a := newAvailabilityTrial(t, seed)
			for i := range faults {
				a.heal()
				a.collect(filepath.Join(dir, fmt.Sprintf("%d-%d", seed, i+1)))
			}
		})
	})
	scoreTrials(t, dir)
}

// Timing of the availability trials.
const (
	// settleTime is the time between a fault and its measurement, in which failover finishes.
	settleTime = 20 * time.Second
	// requestPatience is how long a request may take before it counts as failed.
	requestPatience = 6 * time.Second
	// recoveryPatience is how long a healed cluster may take to recover before it is restarted.
	recoveryPatience = 15 * time.Second
)

// The values of trialTruth.Traffic.
const (
	// trafficLoad is ten requests per second from the fault to the end of the capture.
	trafficLoad = "load"
	// trafficPaused is no request during the capture, but the measurement before it.
	trafficPaused = "paused"
	// trafficIdle is no request between the fault and the end of the capture.
	trafficIdle = "idle"
)

// faultNone is the key of availabilityFaults that leaves the cluster healthy.
const faultNone = "healthy"

// A trialTruth describes one fault, and the availability that requests measured. It is stored as
// truth.json next to the capture.
type trialTruth struct {
	Cluster    string `json:"cluster"`
	Partitions int    `json:"partitions"`
	Kind       string `json:"kind"` // key of availabilityFaults
	Fault      string `json:"fault"`
	Traffic    string `json:"traffic"`
	CapturedOn int    `json:"captured_on"` // see Cluster.captureNode
	// First and Second are two measurements, before and after the capture. With trafficIdle both
	// follow the capture, because a request would leave evidence in the log.
	First  routes `json:"first"`
	Second routes `json:"second"`
}

// An availabilityTrial is a cluster that suffers one fault after the other.
type availabilityTrial struct {
	networkTrial
	admins int // the first so many nodes have the admin role
}

// availabilityFaults inject one fault each, and return a description of it.
var availabilityFaults = map[string]func(a *availabilityTrial) string{
	faultNone: func(*availabilityTrial) string { return "no fault" },
	"kill": func(a *availabilityTrial) string {
		killed := a.Perm(len(a.nodes))[:1+a.IntN(2)]
		for _, i := range killed {
			a.Kill(i + 1)
		}
		return fmt.Sprintf("%v are killed", nodeIDs(killed))
	},
	"admin-dead": func(a *availabilityTrial) string {
		a.Kill(1)
		return "N1, the only admin node, is killed"
	},
	"freeze": func(a *availabilityTrial) string {
		id := 1 + a.IntN(len(a.nodes))
		a.Freeze(id)
		return fmt.Sprintf("N%d is frozen", id)
	},
	"link": func(a *availabilityTrial) string {
		one, other := a.randomPair()
		a.drop(allPackets, one, other)
		a.drop(allPackets, other, one)
		return fmt.Sprintf("the link between N%d and N%d is broken", one, other)
	},
	"large-packets": func(a *availabilityTrial) string {
		return a.degradeNode(largePackets, "loses large packets to and from all others")
	},
	"isolation": func(a *availabilityTrial) string { return a.isolate(1 + a.IntN(len(a.nodes)/2)) },
}

// newAvailabilityTrial starts a random cluster of 3 to 5 nodes with 6 partitions.
func newAvailabilityTrial(test *testing.T, seed uint64) *availabilityTrial {
	network := newNetwork(test, seed)
	if network == nil || !network.drop(noPackets, 1, 2) {
		skipMissing(test, "breaking links needs root on Linux, with ip and nft")
	}
	t := &trial{
		T: test, Rand: rand.New(rand.NewPCG(seed, 1)), seed: seed,
		partitions: 6, keys: make(map[uint64][]string), patience: requestPatience,
	}
	nodes := []int{3, 3, 4, 5}[t.IntN(4)]
	a := &availabilityTrial{networkTrial{trial: t}, []int{1, 2, nodes, nodes}[t.IntN(4)]}
	version := []string{"1.8.1", "1.8.1", "1.8.1", "1.8.1", "1.7.12", "1.6.2"}[t.IntN(6)]
	copies := []int{2, 2, 2, 3}[t.IntN(4)]
	var settings []string
	for i := range nodes {
		roles := []string{"http-ingress", "worker", "log-server"}
		if i < a.admins {
			roles = append(roles, "admin")
		}
		if i < 3 {
			roles = append(roles, "metadata-server")
		}
		settings = append(settings, fmt.Sprintf("roles = [\"%s\"]\n", strings.Join(roles, `", "`)))
	}
	t.record("Restate %s, %d nodes, admins N1 to N%d, log replication %d", version, nodes, a.admins, copies)
	t.Cluster = launchOn(network, test, version, 3, settings,
		"--num-partitions", fmt.Sprint(t.partitions), "--log-replication", fmt.Sprint(copies), "--partition-replication", "2")
	t.Serve()
	t.findKeys()
	return a
}

// collect injects a random fault, and writes capture.tar and truth.json to dir.
func (a *availabilityTrial) collect(dir string) {
	kinds := slices.Sorted(maps.Keys(availabilityFaults))
	if only := os.Getenv("FAULT"); only != "" {
		kinds = strings.Split(only, ",")
	} else if a.admins > 1 {
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == "admin-dead" })
	}
	truth := trialTruth{
		Cluster: a.history[0], Partitions: a.partitions, Kind: kinds[a.IntN(len(kinds))],
		Traffic: []string{trafficLoad, trafficLoad, trafficPaused, trafficIdle}[a.IntN(4)],
	}
	stopLoad := func() {}
	if truth.Traffic == trafficLoad {
		stopLoad = a.startLoad()
	}
	truth.Fault = availabilityFaults[truth.Kind](a)
	a.captureNode = 0
	if running := a.running(); a.oneIn(2) {
		a.captureNode = 1 + slices.Index(a.nodes, running[a.IntN(len(running))])
	}
	truth.CapturedOn = a.captureNode
	time.Sleep(settleTime)

	if truth.Traffic != trafficIdle {
		truth.First = a.probeRoutes()
	}
	// the script fails if no node responds, and its archive then records that
	capture, failure := a.runScript("sh", os.Getenv("PATH"), a.captureScript())
	if len(capture) == 0 {
		a.Fatal(failure)
	}
	stopLoad()
	if truth.Traffic == trafficIdle {
		truth.First = a.probeRoutes()
	}
	truth.Second = a.probeRoutes()
	a.record("%s (%s): available %v, then %v", truth.Fault, truth.Traffic, truth.First, truth.Second)

	text, err := json.MarshalIndent(truth, "", " ")
	if err = errors.Join(err, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "capture.tar"), capture, 0o600),
		os.WriteFile(filepath.Join(dir, "truth.json"), text, 0o600)); err != nil {
		a.Fatal(err)
	}
}

// startLoad sends ten requests per second, spread over all partitions and nodes, until stop is
// called.
func (a *availabilityTrial) startLoad() (stop func()) {
	ctx, cancel := context.WithCancel(a.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			keys, through := a.keys[uint64(i%a.partitions)], a.nodes[i/a.partitions%len(a.nodes)]
			// requests may fail during a fault
			go func() { _, _ = a.invoke(through, keys[len(keys)-1]) }()
			time.Sleep(100 * time.Millisecond)
		}
	})
	return func() { cancel(); sending.Wait() }
}

// heal ends all faults, and waits until every partition responds through every node. It restarts
// the cluster if that takes too long: a sequencer can back off for a minute.
func (a *availabilityTrial) heal() {
	for link := range maps.Clone(a.network.filters) {
		a.drop(noPackets, link[0], link[1])
	}
	for i, n := range a.nodes {
		if n.frozen {
			a.Thaw(i + 1)
		} else if !a.hasProcess(i + 1) {
			a.Restart(i + 1)
		}
	}
	restartAt := time.Now().Add(recoveryPatience)
	a.Eventually("heal the cluster", func() error {
		err := a.checkHealed()
		if err == nil {
			return nil
		}
		if time.Now().After(restartAt) {
			for i := range a.nodes {
				a.Kill(i + 1)
			}
			for i := range a.nodes {
				a.Restart(i + 1)
			}
			restartAt = time.Now().Add(4 * recoveryPatience)
		}
		time.Sleep(time.Second)
		return err
	})
}

func (a *availabilityTrial) checkHealed() error {
	if running := len(a.running()); running < len(a.nodes) {
		return fmt.Errorf("only %d nodes run", running)
	}
	available := a.probeRoutes()
	for id := range uint64(a.partitions) {
		if len(available[id]) < len(a.nodes) {
			return fmt.Errorf("partition %d responds only through %v", id, available[id])
		}
	}
	return a.checkStable()
}
