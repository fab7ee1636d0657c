package planner

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

// advised gives the model the bans of findings that have the given actions.
func advised(advice ...actions.Action) change {
	return func(m *model) {
		bans := FindRestartBans(m.status, advice)
		m.bans = func() health.RestartBans { return bans }
	}
}

func unrepairable(ids ...cluster.NodeID) actions.Action {
	return actions.Action{Kind: actions.NoKnownRepair, Risk: actions.RiskRestart, Args: message.Nodes(ids...)}
}

func TestFindRestartBans_Decisions(t *testing.T) {
	const forbidden, unsafe = health.RestartForbidden, health.UnsafeStart
	onN1 := func(kind actions.Kind) actions.Action { return kind.For(message.Nodes(1)) }
	all, probeN5 := given.All, actions.ProbeNodes.For(message.Nodes(5))
	readOnly, standby := given.Storage("read-only", 5), given.Metadata("standby", 5)
	type outcome struct {
		ofN1, ofN2 health.Obstacle
		isStated   bool
	}
	for _, row := range []struct {
		name   string
		fact   given.Fact
		advice actions.Action
		want   outcome
	}{
		{"healthy", nil, onN1(actions.Inspect), outcome{}},
		{"a node is down", given.Down(5), onN1(actions.Inspect), outcome{}},
		{"N1 is starting", nil, onN1(actions.AwaitStartup), outcome{forbidden, "", false}},
		{"N1 cannot reach the store", nil, onN1(actions.ConnectMetadataStore), outcome{forbidden, "", false}},
		{"the network may be split", nil, onN1(actions.ProbeNodes), outcome{forbidden, forbidden, false}},
		{"the host of a node is off", given.HostOff(5), onN1(actions.Inspect), outcome{forbidden, forbidden, false}},
		{"that node is drained", all(given.HostOff(5), readOnly, standby), probeN5, outcome{}},
		{"that, and N2 is no worker", all(given.HostOff(5), readOnly, standby, given.LacksRole(cluster.RoleWorker, 2)),
			probeN5, outcome{"", forbidden, false}},
		{"it still votes", all(given.HostOff(5), readOnly), probeN5, outcome{forbidden, forbidden, false}},
		{"it still takes records", all(given.HostOff(5), standby), probeN5, outcome{forbidden, forbidden, false}},
		{"another host is off too", all(given.HostOff(4, 5), readOnly, standby), probeN5, outcome{forbidden, forbidden, false}},
		{"the network is split", nil, onN1(actions.RestoreNetwork), outcome{forbidden, forbidden, true}},
		{"N1 would not start again", nil, unrepairable(1), outcome{forbidden, "", true}},
		{"no node would start again", nil, unrepairable(), outcome{forbidden, forbidden, true}},
		{"snapshots are ahead of the log", nil, onN1(actions.AbandonSnapshots), outcome{unsafe, unsafe, true}},
		{"the log depends on its sequencer", given.Removed(3), onN1(actions.Inspect), outcome{unsafe, unsafe, true}},
		{"that, and no node would start again", given.Removed(3), unrepairable(), outcome{unsafe, unsafe, true}},
	} {
		t.Run(row.name, func(t *testing.T) {
			list := FindRestartBans(health.Assess(given.Cluster(t, row.fact)), actions.List{row.advice})
			if got := (outcome{list.Against(1).Worst(), list.Against(2).Worst(), list.String() != ""}); got != row.want {
				t.Errorf("FindRestartBans gives %+v, want %+v", got, row.want)
			}
		})
	}
}

func TestFindRestartBans_LostWritesComeFirst(t *testing.T) {
	advice := actions.List{{Kind: actions.RestoreNetwork}, {Kind: actions.AbandonSnapshots}}
	const want = "Do not restart single workers, and do not add one. Do not restart a running node while the network is split."
	if got := FindRestartBans(health.Assess(given.Cluster(t)), advice).String(); got != want {
		t.Errorf("FindRestartBans() = %q, want %q", got, want)
	}
}

func TestRestartBanOf_SparesUnresponsive(t *testing.T) {
	for kind, want := range map[actions.Kind]bool{actions.RestoreNetwork: true, actions.RenewCertificate: false} {
		t.Run(string(kind), func(t *testing.T) {
			if p, _ := RestartBanOf(kind.For(message.Nodes(3))); p.SparesUnresponsive != want {
				t.Errorf("SparesUnresponsive = %t, want %t", p.SparesUnresponsive, want)
			}
		})
	}
}

func TestWarnOfSequencers_RepeatsTheVerdict(t *testing.T) {
	m := modelOf(t, given.Removed(3), nil)
	if got, want := m.status.WarnOfSequencers(m.coveredLogs()).String(), m.status.RestartBans().String(); got != want {
		t.Errorf("warnOfSequencers() = %q, want %q", got, want)
	}
}

// A server that has not joined has no cached metadata to lose, and its restart is the repair.
func TestNewPlan_RestartsUnjoinedServerUnderRestartBan(t *testing.T) {
	goal := remedies.Goal{Actions: actions.Of(actions.SaveNodeState, actions.ConfigurePeerAddresses)}
	steps := NewPlan(health.Assess(given.Cluster(t)), goal).Steps
	if got := steps[len(steps)-1].Action; got != actions.ConfigurePeerAddresses {
		t.Errorf("the last step is %s, want %s", got, actions.ConfigurePeerAddresses)
	}
}
