package health

import (
	"testing"

	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func TestDecide_Decisions(t *testing.T) {
	type question struct {
		*Status
		StopContext
		loss sim.Loss
	}
	type change = func(*question)
	both := func(first, second change) change { return func(q *question) { first(q); second(q) } }
	has := func(kind Kind) change {
		return func(q *question) { q.Conditions = append(q.Conditions, Condition{Kind: kind, Nodes: ids{2}}) }
	}
	defective := func(q *question) { q.StoreDefects = []integrity.StoreDefect{{}} }
	atRisk := func(q *question) { q.Data = AtRisk }
	critical := func(q *question) { q.loss.Metadata = true }
	requestLost := func(q *question) { q.LostEvidence = []LostEvidence{{Unknown: []Claim{ClaimRestartable}}} }
	forbidden := func(q *question) { q.StopContext.RestartBans = RestartBans{{Obstacle: RestartForbidden}} }
	unstated := func(q *question) {
		q.StopContext.RestartBans = RestartBans{{Obstacle: RestartForbidden, IsUnstated: true}}
	}
	needsSequencer := func(q *question) { q.add(Condition{Kind: SequencerNeeded, Logs: []cluster.LogID{0}}) }
	suspected := func(q *question) {
		q.Conditions = append(q.Conditions, Condition{Kind: CrashLoop, Nodes: ids{2}, IsSuspected: true})
	}
	starting := has(NodesStarting)
	unstartable := func(q *question) { q.IsUnstartable = true }
	for _, row := range []struct {
		name     string
		change   change
		answer   Answer
		obstacle Obstacle
	}{
		{"healthy", func(*question) {}, Yes, ""},
		{"node down", has(NodesDown), Yes, ""},
		{"no live state", func(q *question) { q.StopContext.NeedsLiveState = true }, Undecided, NoLiveState},
		{"no live state, and the node cannot restart",
			func(q *question) { q.StopContext.NeedsLiveState, q.IsUnstartable = true, true }, No, CannotRestart},
		{"may hold the last copies", func(q *question) { q.StopContext.MayHoldLastCopies = true }, Undecided, PossibleDataLoss},
		{"node absent", func(q *question) { q.StopContext.IsAbsent = true }, Undecided, AbsentNode},
		{"store defective", defective, No, StoreDefect},
		{"outage", has(PartitionsUnavailable), No, CurrentOutage},
		{"start unsafe", has(StartUnsafe), No, UnsafeStart},
		{"data at risk", atRisk, No, DataAtRisk},
		{"data lost", func(q *question) { q.Data = Lost }, No, DataAtRisk},
		{"restart forbidden", forbidden, No, RestartForbidden},
		{"restart forbidden, request lost", both(forbidden, requestLost), No, RestartForbidden},

		{"no connection to a node", has(NodesUnconnected), Undecided, UnknownAvailability},
		{"no connection to a node, critical", both(has(NodesUnconnected), critical), No, TooLittleRedundancy},
		{"no connection to a node, data at risk", both(has(NodesUnconnected), atRisk), No, DataAtRisk},
		{"no connection to a node, unstartable", both(has(NodesUnconnected), unstartable), No, CannotRestart},

		{"restart forbidden, data at risk", both(forbidden, atRisk), No, RestartForbidden},
		{"unstated ban", unstated, No, RestartForbidden},
		{"unstated ban, node starting", both(unstated, starting), Wait, Recovering},
		{"sequencer needed", needsSequencer, No, UnsafeStart},
		{"sequencer needed, node starting", both(needsSequencer, starting), No, UnsafeStart},
		{"start unsafe, outage", both(has(StartUnsafe), has(PartitionsUnavailable)), No, UnsafeStart},
		{"change that the nodes have not adopted", has(NodesChangePending), Undecided, UnknownAvailability},
		{"node dead at the end", has(NodesDeadAtEnd), Wait, Recovering},
		{"dead node is needed", func(q *question) { q.NeededDeadNodes = ids{2} }, Undecided, UnknownAvailability},

		{"node is critical, sequencer needed", both(critical, needsSequencer), No, UnsafeStart},
		{"node is critical, restart forbidden", both(critical, forbidden), No, RestartForbidden},
		{"node is critical, data at risk", both(critical, atRisk), No, DataAtRisk},
		{"node is critical", critical, No, TooLittleRedundancy},
		{"node is critical, another is down", both(critical, has(NodesDown)), No, PredictedOutage},
		{"node is critical, request lost", both(critical, requestLost), No, PredictedOutage},

		{"node cannot start", unstartable, No, CannotRestart},
		{"node cannot start, and is critical", both(unstartable, critical), No, TooLittleRedundancy},
		{"node cannot start, another is starting", both(unstartable, starting), Wait, Recovering},
		{"node cannot start, request lost", both(unstartable, requestLost), Undecided, MissingEvidence},

		{"crash loop suspected", suspected, Wait, Recovering},
		{"crash loop suspected, node down", both(suspected, func(q *question) { q.Unresponsive = ids{2} }), Yes, ""},
		{"node restarted", has(NodesRestarted), Wait, Recovering},
		{"replica catching up", has(ReplicasCatchingUp), Wait, Recovering},
		{"node starting", starting, Wait, Recovering},
		{"node starting, another is critical", both(starting, critical), Wait, Recovering},
		{"node starting, data at risk", both(starting, atRisk), No, DataAtRisk},
		{"node starting, start unsafe", both(starting, has(StartUnsafe)), No, UnsafeStart},
		{"node starting, store defective", both(starting, defective), No, StoreDefect},
		{"node starting, availability unknown", both(starting, has(AvailabilityUnknown)), Undecided,
			UnknownAvailability},

		{"availability unknown", has(AvailabilityUnknown), Undecided, UnknownAvailability},
		{"simulation incomplete", func(q *question) { q.loss.Incomplete = true }, Undecided, UnknownAvailability},
		{"replicas not seen", func(q *question) { q.PartitionsUnobserved = true }, Undecided, UnknownAvailability},
		{"ingress hangs", func(q *question) { q.Ingresses = []Ingress{{Node: 2, TimedOut: []cluster.PartitionID{0}}} },
			Undecided, UnknownAvailability},
		{"metadata store not seen", func(q *question) { q.evidence.Capture.MetadataStore.IsAssumed = true },
			Undecided, UnknownAvailability},
		{"value not understood", func(q *question) { q.evidence.Capture.UnknownValues = []snapshots.UnknownValue{{}} },
			Undecided, UnknownAvailability},
		{"sequencer disputed", has(SequencerDisputed), Undecided, UnknownAvailability},
		{"request lost", requestLost, Undecided, MissingEvidence},
		{"nodesets unchecked", func(q *question) { q.IsUnchecked = true }, Undecided, MissingEvidence},
	} {
		t.Run(row.name, func(t *testing.T) {
			q := &question{Status: Assess(given.Cluster(t))}
			row.change(q)
			got := q.Decide(q.loss, q.StopContext)
			if got.Answer != row.answer {
				t.Errorf("Decide().Answer = %s, want %s", got.Answer, row.answer)
			}
			if got.Obstacle != row.obstacle {
				t.Errorf("Decide().Obstacle = %q, want %q", got.Obstacle, row.obstacle)
			}
			if got, want := q.MustWait(), row.answer == Wait; got != want {
				t.Errorf("MustWait() = %t, want %t", got, want)
			}
		})
	}
}

func TestLossWithout_IsUncertainUnlessAssessed(t *testing.T) {
	status := Assess(given.Cluster(t, given.Without(given.NodesFile)))
	if loss := status.LossWithout(new(sim.Budget), 1); !loss.Uncertain {
		t.Errorf("LossWithout(N1) = %+v, want an uncertain loss", loss)
	}
}
