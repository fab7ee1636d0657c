package knownfaults

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
)

func advice(sentence message.Template) actions.List {
	return actions.List{actions.ManageServices.Described(sentence)}
}

var againstLostWrites = &Precaution{
	Rule:   EditNoState,
	Reason: "An edit can undo acknowledged writes (Restate issue #5416).",
	Until:  "no worker runs a release from 1.7.0 to 1.7.12",
}

// AgainstEarlyScopes is the precaution against starting to use scopes before all partitions have
// migrated to vqueues. That migration is part of the upgrade to Restate 1.8.
var AgainstEarlyScopes = &Precaution{
	Rule:   "Do not start using scopes.",
	Reason: "They would lose their limits and locks.",
	Until:  "all workers run Restate 1.8",
}

var table = []*Fault{
	{
		Issue: "4371", Since: compat.Release(6, 0), Fixed: compat.Release(6, 1), Severity: lint.Warning,
		titleFormat: "%s considers running nodes dead",
		Why:         "Leadership changes repeatedly, and requests hang.",
		Exposure: func(pass *diagnosis.Pass) string {
			return wording.If(hasSeveralNodes(pass), "the cluster has several nodes")
		},
	},
	{
		Issue: "4396", Fixed: compat.Release(6, 2), Severity: lint.Warning,
		titleFormat: "Invocations that list their state keys can get stuck on %s",
		Why:         "The invocations fail with error 570 on replay, and are retried repeatedly.",
		Workaround: advice(
			"Kill the invocations that are already stuck, and resend their requests. Upgrading does not repair them."),
		Exposure: describeLazyStateServices,
	},
	{
		Issue: "5156", Since: compat.Release(4, 0), Fixed: compat.Release(7, 4), Severity: lint.Note,
		titleFormat: "%s can consider running nodes dead",
		Why: "A node that starts slowly mistakes its own startup time for silence from its peers. " +
			"Before you act, check whether the process is running.",
		Exposure: func(pass *diagnosis.Pass) string {
			dead := pass.Health.Unresponsive
			return wording.If(len(dead) > 0, "reported dead: "+wording.JoinAnd(dead))
		},
	},
	{
		Issue: "4790", Since: compat.Release(7, 0), Fixed: compat.Release(7, 5), Severity: lint.Warning,
		titleFormat: "A partition can find its own database locked on %s",
		Why: "The replica does not start, " +
			"because the previous partition processor has not released the database.",
		Workaround: actions.List{actions.RestartWithChange.Described(
			"If the replica does not become ready, restart its node.")},
		Exposure: func(pass *diagnosis.Pass) string {
			return describeProcessors(pass, "starting replicas: ", func(p evidence.ProcessorStatus) bool {
				return p.ReplayStatus == cluster.ReplayStarting
			})
		},
		IsExposureTransient: true,
	},
	{
		Issue: "5377", Since: compat.Release(7, 8), Severity: lint.Note,
		titleFormat: "%s can report a log as trimmed without trimming it",
		Why:         "The trimming node does not know the log's tail yet, so old segments remain.",
		Workaround:  actions.List{{Kind: actions.TrimLogs}},
		Exposure: func(pass *diagnosis.Pass) string {
			const many = 10 // a log that is trimmed regularly has fewer segments
			return describeLogs(pass, "many segments: ", func(log *snapshots.Log) bool {
				return len(log.Segments) > many
			})
		},
		IsExposureTransient: true,
	},
	{
		Issue: "5416", Since: compat.Release(7, 0), Fixed: compat.Release(7, 13), Severity: lint.Note,
		LosesWrites: true,
		titleFormat: "On %s, replicas can miss manual changes to object state: do not edit state",
		Why: "A replica that missed the change applies it when it becomes the leader, " +
			"over later acknowledged writes.",
		Workaround: advice("If you used restate state edit, patch or clear, repeat the change after the upgrade."),
		Precaution: againstLostWrites,
		Exposure: func(pass *diagnosis.Pass) string {
			return describeProcessors(pass, "replicas with vqueues: ", func(p evidence.ProcessorStatus) bool {
				return p.EffectiveMode == cluster.Follower && p.UsesVqueues()
			})
		},
	},
	{
		Issue: "5589", Fixed: cluster.TrimsLongLogs.Since(), Severity: lint.Warning,
		titleFormat: "%s cannot trim logs beyond 4,294,967,296 records",
		Why: "Such a log keeps growing. Once it has a new segment, as after a restart, " +
			"each trim makes its node panic.",
		Exposure: func(pass *diagnosis.Pass) string {
			long := pass.Health.Evidence().Durability.LongLogs()
			return describeLogs(pass, "above the limit: ", func(log *snapshots.Log) bool {
				return lists.HasSorted(long, log.ID)
			})
		},
	},
	{
		Issue: "6061", Since: compat.Release(8, 1), Fixed: compat.Release(8, 2), Severity: lint.Note,
		titleFormat: "On %s, one invocation can crash its partition repeatedly",
		Why: "The leader crashes when it processes the invocation, and so does each new leader. " +
			"All requests to the partition hang.",
		Exposure: describeHasServices,
	},
	{
		Issue: "6065", Fixed: compat.Release(8, 2), Severity: lint.Warning,
		titleFormat: "%s can send invocations to the wrong deployment of a service",
		Why: "Two deployments provide the same revision of the service. " +
			"Each node picks one of them, and may pick the other at its next start.",
		Workaround: actions.List{{
			Kind: actions.ManageServices,
			Do: message.New(
				"Register the deployment that should serve the service again, which gives it a new revision."),
			Command: message.New("restate deployments register --force URI"),
		}},
		Exposure: describeAmbiguousRevisions,
	},
	{
		Issue: "5587", Since: compat.Release(8, 1), Severity: lint.Note,
		titleFormat: "%s loses signals to invocations that have not started",
		Why:         "A signal is lost if its invocation is scheduled, or is waiting for another invocation.",
		Workaround: actions.List{{
			Kind: actions.EditConfiguration,
			Do: message.New(
				"Set experimental-enable-preflight-signal-recording = true in restate.toml of all nodes."),
			Warning: message.New("This setting makes a rollback to an older release impossible."),
		}},
		Exposure: func(pass *diagnosis.Pass) string {
			if describeHasServices(pass) == "" {
				return ""
			}
			return describeProcessors(pass, "signals are not recorded: ", func(p evidence.ProcessorStatus) bool {
				return p.EffectiveMode == cluster.Leader && !slices.Contains(p.Features, "preflight_signal_recording")
			})
		},
	},

	// The faults of mixed releases.
	{
		// The release of the leader that hands over decides, so any other worker can trigger the fault.
		Issue: "4566", Fixed: compat.Release(7, 0), Beside: compat.Release(2, 0), BesideRole: cluster.RoleWorker,
		titleFormat: "A leader on %s can drop the completion of an awakeable when it hands over",
		Why:         "The client gets a success, but the invocation stays suspended until the completion is sent again.",
		Precaution: &Precaution{
			Rule:   "Do not complete awakeables through the ingress, unless you repeat that afterwards.",
			Reason: "A change of leader can drop the completion (Restate issue #4566).",
			Until:  "no worker runs Restate 1.6 or older",
		},
		Exposure: func(pass *diagnosis.Pass) string {
			return wording.If(!pass.Snapshot.HasNoSchema(), "the cluster may have services")
		},
		observation: "not measured",
	},
	{
		Name: "sql-filters", Since: compat.Release(6, 0), Fixed: compat.Release(7, 0),
		Beside: compat.Release(7, 0), BesideRole: cluster.RoleAdmin,
		titleFormat: "While workers run %s, SQL queries with WHERE a = b can fail on the newer nodes",
		Why:         "Queries with LIKE work, and so do queries through the older nodes.",
		observation: "observed with 1.6.2 and 1.7.12",
	},
	{
		Name: "rules-too-early", Since: compat.Release(6, 0), Fixed: cluster.ConcurrencyRules.Since(),
		Beside: cluster.ConcurrencyRules.Since(), BesideRole: cluster.RoleAdmin,
		titleFormat: "Workers on %s cannot decode concurrency rules in the log",
		Why:         "A replica that has to replay a rule does not start.",
		Precaution: &Precaution{
			Rule:   "Do not set a concurrency rule.",
			Reason: "A replica on Restate 1.6 that has to replay the rule does not start.",
			Until:  "no worker runs Restate 1.6",
		},
		observation: "observed with 1.6.2 and 1.7.12",
	},
	{
		Issue: "5416", Since: compat.Release(7, 0), Fixed: compat.Release(7, 13),
		LosesWrites: true,
		Beside:      cluster.VqueuesByDefault.Since(), BesideRole: cluster.RoleWorker,
		titleFormat: "Acknowledged writes can be lost if object state is edited while %s follows a leader on 1.8",
		Why: "The follower applies the state change when it becomes the leader, over later writes. " +
			"Restate 1.7.13 has a fix.",
		Precaution:  againstLostWrites,
		observation: "observed with 1.7.12 and 1.8.1",
	},
	{
		Issue: "5425", Since: compat.Release(7, 0), Fixed: compat.Release(8, 0),
		Beside: cluster.VqueuesByDefault.Since(), BesideRole: cluster.RoleWorker,
		titleFormat: "A replica on %s can fire a timer that a leader on 1.8 has deleted",
		Why:         "The timer fires if that replica becomes the leader, so keep the time with mixed releases short.",
		Precaution: &Precaution{
			Rule: "Keep the time with mixed releases short: a node on 1.7 can fire a timer that 1.8 has deleted.",
		},
		observation: "observed with 1.7.12 and 1.8.1",
	},
	{
		Name: "scopes-too-early", Since: compat.Release(7, 0), Fixed: compat.Release(8, 0),
		Beside: cluster.VqueuesByDefault.Since(), BesideRole: cluster.RoleHTTPIngress,
		titleFormat: "An ingress on 1.8 accepts scoped calls for workers on %s",
		Why: "After the migration to vqueues, such a scope ignores its limit, " +
			"and its objects have lost their lock.",
		Precaution:  AgainstEarlyScopes,
		Exposure:    describePendingMigration,
		observation: "observed with 1.7.12 and 1.8.1",
	},
}
