package whatif

import (
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A sealed segment lists the removed N5, and the trim needs a restart of each worker. With N3 down,
// the restart of N2 would also end the metadata quorum.
func TestUngatedRestart_OutageComesFirst(t *testing.T) {
	capture := given.Cluster(t, given.Removed(5), given.SealedOn(1, 2, 5), given.Down(3), given.NoRepository,
		given.Capture(func(c *evidence.Capture) { c.Live.Settings = slices.Delete(c.Live.Settings, 2, 3) }))
	result, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N2"})
	if err != nil {
		t.Fatal(err)
	}
	if result.Obstacle != health.PredictedOutage {
		t.Errorf("Obstacle = %q, want %q", result.Obstacle, health.PredictedOutage)
	}
	if result.Ungated == nil {
		t.Fatalf("Ungated = nil, want a step after the start of N3 in %v", result.Steps)
	}
	const want = "N3 is still down, a restart causes an outage"
	if got := result.Ungated.Step.Warning.String(); !strings.Contains(got, want) {
		t.Errorf("the step warns %q, want %q in it", got, want)
	}
}

// manifest is what the capture script writes beside its samples and ingress reads.
var manifest = given.FailedQueries()

// ungatedAdvice is what the text of whatif offers for a restart that it refuses.
type ungatedAdvice struct{ allows, isConditional, waits, offersExit, hasPrice, namesLeavingNode bool }

func readUngatedAdvice(text string) ungatedAdvice {
	says := func(words string) bool { return strings.Contains(strings.Join(strings.Fields(text), " "), words) }
	return ungatedAdvice{
		allows:        says("restart without this gate"),
		isConditional: strings.Contains(text, "\nIf `check` asks for this node's restart"),
		waits:         says("Do not stop N1 yet"),
		offersExit:    says("asks for the restart, go on"),
		hasPrice:      says("Price:"),

		namesLeavingNode: says("If that is only a restart, do not stop N1"),
	}
}

// restartedOften gives the node id its ninth generation and the uptime. Its peers started two minutes ago.
func restartedOften(id cluster.NodeID, uptime time.Duration) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		c.Nodes.Get(id).Generation.Generation = 9
		for i := range c.Observations {
			observation := &c.Observations[i]
			observation.Uptime = 2 * time.Minute
			if observation.Target.ID == id {
				observation.Target.Generation, observation.Uptime = 9, uptime
			}
		}
	})
}

// A sealed segment lists the removed N5. N1 is to restart. It leads the only partition, and N2
// follows.
func TestUngatedRestart_Decisions(t *testing.T) {
	var (
		unset     = given.NoRepository
		edited    = given.Setting(evidence.SettingSnapshotDestination, "s3://bucket")
		advancing = given.All(manifest, given.Samples([]int{900, 700}, []int{950, 800}))
		stalled   = given.All(manifest, given.Samples([]int{900, 700}, []int{950, 700}))
		parked    = given.Follower(func(p *evidence.ProcessorStatus) { p.BrokenReason = "trim_gap" })
		// N4 has no replica, no vote and no records, so the cluster could do without it.
		down = given.All(given.Down(4), given.Metadata("standby", 4),
			given.Capture(func(c *evidence.Capture) { c.Live.Settings = slices.Delete(c.Live.Settings, 3, 4) }))
		justStarted = given.Capture(func(c *evidence.Capture) {
			for i := range c.Observations {
				if c.Observations[i].Target.ID == 2 {
					c.Observations[i].Uptime = 2 * time.Second
				}
			}
		})
		drained = given.All(given.Storage("read-only", 4), given.Worker("draining", 4), given.Metadata("standby", 4))
		wait    = ungatedAdvice{waits: true}
	)
	for _, row := range []struct {
		name string
		fact given.Fact
		want ungatedAdvice
	}{
		{"settled", unset, ungatedAdvice{allows: true}},
		{"another node is down", given.All(unset, down), wait},
		{"that node has lost its disk", given.All(unset, down, given.Storage("data-loss", 4)), ungatedAdvice{allows: true}},
		{"that node is being removed", given.All(unset, down, drained), ungatedAdvice{allows: true, namesLeavingNode: true}},
		{"another node may be in a crash loop", given.All(unset, restartedOften(4, 30*time.Second)), wait},
		{"that node has run for a minute", given.All(unset, restartedOften(4, time.Minute)), ungatedAdvice{allows: true}},
		{"the node itself may be in a crash loop", given.All(unset, restartedOften(1, 30*time.Second)),
			ungatedAdvice{allows: true}},
		{"all ingresses respond", given.All(unset, manifest, given.IngressTimesOut()), ungatedAdvice{allows: true}},
		{"a link is broken", given.All(unset, manifest, given.IngressTimesOut(4)), wait},
		{"reads time out for no known reason", given.All(unset, manifest, given.IngressTimesOut(1)), wait},
		{"the follower advances", given.All(unset, advancing), wait},
		{"the follower stands still", given.All(unset, stalled), ungatedAdvice{waits: true, offersExit: true, hasPrice: true}},
		{"it stands still on a node that has just started", given.All(unset, stalled, justStarted), wait},
		{"it stands still while a node is down", given.All(unset, stalled, down), wait},
		{"the follower is parked", given.All(unset, parked), ungatedAdvice{allows: true, hasPrice: true}},
		{"the replicas were not captured", given.All(unset, given.Without(given.ReplicasFile)), wait},
		{"a second capture lies inside this one", given.All(unset, given.Capture(func(c *evidence.Capture) {
			c.Gaps = append(c.Gaps, documents.Gap{Source: "new.tar", Cause: documents.Skipped, MayBeCapture: true})
		})), wait},
		{"the files were edited first", edited, ungatedAdvice{allows: true, isConditional: true}},
		{"the settings were not captured", nil, ungatedAdvice{allows: true, isConditional: true}},
		{"edited files, and a node is down", given.All(edited, down), wait},
		{"edited files, and the follower advances", given.All(edited, advancing), wait},
		{"edited files, and a prohibition", given.All(edited, given.Nodesets([]int{1, 2, 5})), ungatedAdvice{}},
		{"a prohibition", given.All(unset, given.Nodesets([]int{1, 2, 5})), ungatedAdvice{}},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, given.Metadata("standby", 5), given.Removed(5), given.SealedOn(1, 2, 5), row.fact)
			result, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N1"})
			if err != nil {
				t.Fatal(err)
			}
			if result.Answer != health.No {
				t.Errorf("Answer = %q, want %q", result.Answer, health.No)
			}
			var p page.Page
			addWhatIf(&p, result)
			text := string(page.RenderText(&p))
			if got := readUngatedAdvice(text); got != row.want {
				t.Errorf("the answer has %+v, want %+v:\n%s", got, row.want, text)
			}
		})
	}
}

// The operator may have taken the other branch of the plan, whose steps need no restart.
func TestAddUngatedRestart_NamesBranchOfStep(t *testing.T) {
	for name, replicas := range map[string]given.Fact{
		"allowed":                   nil,
		"the follower stands still": given.All(manifest, given.Samples([]int{900, 700}, []int{950, 700})),
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, given.Metadata("standby", 5), given.Removed(5), given.SealedOn(1, 2, 5),
				given.NoRepository, replicas)
			result, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N1"})
			if err != nil {
				t.Fatal(err)
			}
			result.Ungated.Step.Branch, result.Ungated.Step.When = actions.DiskLost, message.New("If the disk is gone")
			var p page.Page
			addUngatedRestart(&p, result)
			const want = "applies only if the disk is gone."
			if got := strings.Join(strings.Fields(string(page.RenderText(&p))), " "); !strings.Contains(got, want) {
				t.Errorf("the answer is %q, want %q in it", got, want)
			}
		})
	}
}

// A slow replica may advance only between two captures. The operator sees that by comparing the lists.
func TestDescribeStalled_ShowsProgressBeyondTheLimit(t *testing.T) {
	replicas := append(slices.Repeat([]health.Replica{{Node: 1}}, maxStalledReplicas), health.Replica{Node: 2})
	listAt := func(applied cluster.LSN) []string {
		capture := given.Cluster(t, given.Follower(func(p *evidence.ProcessorStatus) { p.LastAppliedLSN = applied }))
		result, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N3"})
		if err != nil {
			t.Fatal(err)
		}
		return describeStalled(result.Before, replicas)
	}
	if before, after := listAt(700), listAt(701); slices.Equal(before, after) {
		t.Errorf("the list is still %q, although the last replica has advanced", after)
	}
}

// The rule on unfinished drains adds a step towards the removal of N2, whose restart has just begun.
func TestUngatedRestart_AwaitsDrainedNodeThatShutsDown(t *testing.T) {
	capture := given.Cluster(t, given.Metadata("standby", 5), given.Removed(5), given.SealedOn(1, 2, 5),
		given.NoRepository, given.Worker("draining", 2),
		given.Capture(func(c *evidence.Capture) {
			c.Live.Nodes = []evidence.NodeStatus{{ID: 2, State: evidence.FailingOver}}
		}))
	result, err := NewWhatIf("", capture, rules.All(), []string{"N1"})
	if err != nil {
		t.Fatal(err)
	}
	if result.Ungated == nil {
		t.Fatalf("Ungated = nil, want a restart for one of %v", result.Steps)
	}
	const want = "Wait until N2 is alive."
	if got := describeWaits(result.Before, result.Ungated); !strings.HasPrefix(strings.Join(got, " "), want) {
		t.Errorf("describeWaits() = %q, want %q first", got, want)
	}
}

// A script may act on the key, so it is absent wherever a person has to read the text.
func TestNewWhatIf_Exception_Decisions(t *testing.T) {
	leaving := given.All(given.Down(4), given.Metadata("standby", 4), given.Storage("read-only", 4),
		given.Worker("draining", 4),
		given.Capture(func(c *evidence.Capture) { c.Live.Settings = slices.Delete(c.Live.Settings, 3, 4) }))
	parked := given.Follower(func(p *evidence.ProcessorStatus) { p.BrokenReason = "trim_gap" })
	for _, row := range []struct {
		name string
		fact given.Fact
		want actions.Kind
	}{
		{"settled", given.NoRepository, actions.ConfigureSnapshots},
		{"the follower advances", given.All(given.NoRepository, given.Samples([]int{900, 700}, []int{950, 800})), ""},
		{"the follower stands still", given.All(given.NoRepository, given.Samples([]int{900, 700}, []int{950, 700})), ""},
		{"the follower is parked", given.All(given.NoRepository, parked), ""},
		{"a node is being removed", given.All(given.NoRepository, leaving), ""},
		{"the files were edited first", given.Setting(evidence.SettingSnapshotDestination, "s3://bucket"), ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, given.Metadata("standby", 5), given.Removed(5), given.SealedOn(1, 2, 5), row.fact)
			result, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N1"})
			if err != nil {
				t.Fatal(err)
			}
			if result.Exception != row.want {
				t.Errorf("Exception = %q, want %q", result.Exception, row.want)
			}
		})
	}
}

// The plan restarts N2 and N3 with their role, and does not ask the gate.
func TestWhatIf_DefersToPlanDuringOutage(t *testing.T) {
	capture := given.Cluster(t, given.LacksRole(cluster.RoleLogServer, 2, 3))
	for _, node := range []string{"N1", "N2", "N3"} {
		result, err := NewWhatIf("", capture, rules.All(), []string{node})
		if err != nil {
			t.Fatal(err)
		}
		if result.Obstacle != health.CurrentOutage {
			t.Fatalf("the obstacle for %s is %q, want %q", node, result.Obstacle, health.CurrentOutage)
		}
		if result.Ungated != nil {
			t.Errorf("the answer on %s judges the step %s, want it to defer to the plan", node, result.Ungated.Step.Action)
		}
		if got, want := restartAdvice(result), "Only a step of `check` may stop a node now."; !strings.Contains(got, want) {
			t.Errorf("the answer on %s is %q, want %q in it", node, got, want)
		}
	}
}
