package rules

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/schema"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "release-with-known-fault",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Doc:      lint.Doc{Evidence: mapped(knownFaults, func(f fault) string { return "restatedev/restate #" + f.issue })},
	Run: func(pass *lint.Pass) {
		for _, fault := range knownFaults {
			affected := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
				return node.Release.Compare(fault.since) >= 0 && (fault.fixed.IsZero() || node.Release.Compare(fault.fixed) < 0)
			})
			if len(affected) == 0 {
				continue
			}
			f := lint.Finding{
				Severity: fault.severity,
				Subject:  lint.SubjectDocument(documents.NodesConfig, "issue-"+fault.issue),
				Title:    fmt.Sprintf(fault.says, runs(affected[0])),
				Observed: fault.meets(pass),
				Expected: "a repaired release, once there is one",
				Why:      fault.why,
				At:       affected[0].ReleaseAt,
				Steps:    fault.until,
			}
			if !fault.fixed.IsZero() {
				f.Expected = fmt.Sprintf("Restate %v or newer", fault.fixed)
				f.Steps = append(slices.Clip(f.Steps), lint.Step{Do: say("Restart {} with Restate {} or newer{}.", wording.And(affected), fault.fixed, inTurn(affected))})
			}
			if f.Observed != "" {
				pass.Report(f)
			}
		}
	},
})

// runs names the release of a node.
func runs(node *snapshots.Node) string {
	if node.Release.IsZero() { // nodes state it from 1.6 on
		return "Restate 1.5 or older"
	}
	return fmt.Sprintf("Restate %v", node.Release)
}

// A fault is one that releases of Restate have.
type fault struct {
	issue string // of restatedev/restate
	// The releases from since on have it. The first one without it is fixed, or zero if none is known.
	since, fixed cluster.Release
	severity     lint.Severity
	says, why    string
	// until is what helps meanwhile.
	until []lint.Step
	// meets says what of a cluster makes the fault matter; empty if nothing does.
	meets func(*lint.Pass) string
}

func patch(minor, patch int) cluster.Release {
	return cluster.Release{Major: 1, Minor: minor, Patch: patch}
}

var knownFaults = []fault{
	{
		issue: "4371", since: patch(6, 0), fixed: patch(6, 1), severity: lint.Warning,
		says: "%s considers running nodes dead",
		why:  "Leaders then change again and again, and requests wait.",
		meets: func(pass *lint.Pass) string {
			return ifAny(registeredNodes(pass)[1:], "the cluster has several nodes")
		},
	},
	{
		issue: "4396", fixed: patch(6, 2), severity: lint.Warning,
		says:  "Invocations that list their state keys can get stuck on %s",
		why:   "They fail with error 570 when they are replayed, and are retried again and again.",
		until: do("Kill invocations that are stuck already, and send their requests again. No upgrade repairs them."),
		meets: lazyServices,
	},
	{
		issue: "5156", since: patch(4, 0), fixed: patch(7, 4), severity: lint.Note,
		says: "%s can consider running nodes dead",
		why:  "A node that starts slowly counts that time against the others. Check whether the process runs before you act.",
		meets: func(pass *lint.Pass) string {
			return ifAny(pass.Condition.Unresponsive, "reported dead: "+wording.And(pass.Condition.Unresponsive))
		},
	},
	{
		issue: "4790", since: patch(7, 0), fixed: patch(7, 5), severity: lint.Warning,
		says:  "A partition can find its own database locked on %s",
		why:   "The copy then does not start, because its predecessor has not let go of the database.",
		until: do("If the copy does not get ready, restart its node."),
		meets: func(pass *lint.Pass) string {
			return copiesThat(pass, "a copy is starting: ", starting)
		},
	},
	{
		issue: "5377", since: patch(7, 8), severity: lint.Note,
		says:  "%s can say that it trimmed a log, and do nothing",
		why:   "The node that trims does not know yet where the log ends. Old segments stay.",
		until: []lint.Step{{Do: say("Trim the logs, again after some minutes, until the old segments are gone."), Command: remediation.TrimLogs.Command(message.Args{})}},
		meets: func(pass *lint.Pass) string {
			const many = 10 // segments, of which a log has fewer when trimming works
			return logsWith(pass, "many segments: ", func(log *snapshots.Log) bool { return len(log.Segments) > many })
		},
	},
	{
		issue: "5416", since: patch(7, 0), fixed: patch(7, 13), severity: lint.Note,
		says:  "Do not change the state of objects by hand on %s: copies can miss it",
		why:   "A copy that missed the change goes on with the old state once it leads the partition.",
		until: do("If you used restate state edit, patch or clear, do it again after the upgrade."),
		meets: func(pass *lint.Pass) string {
			return copiesThat(pass, "copies with vqueues: ", func(p snapshots.ProcessorStatus) bool {
				return p.Effective == cluster.Follower && slices.Contains(p.Features, "vqueues")
			})
		},
	},
	{
		issue: "5589", fixed: patch(8, 1), severity: lint.Warning,
		says: "%s cannot trim logs beyond 4,294,967,296 records",
		why:  "Such a log only grows. The attempt to trim it can stop all partitions of a node.",
		meets: func(pass *lint.Pass) string {
			return logsWith(pass, "beyond that: ", func(log *snapshots.Log) bool { return log.Tail() != nil && log.Tail().BaseLSN > 1<<32 })
		},
	},
	{
		issue: "6061", since: patch(8, 1), severity: lint.Note,
		says:  "On %s, one invocation can stop its partition again and again",
		why:   "The copy that leads the partition ends when it processes the invocation, and so does the next one. All requests for the partition wait.",
		meets: deployed,
	},
	{
		issue: "6065", severity: lint.Warning,
		says:  "Nodes on %s can disagree on which deployment serves a service",
		why:   "Two deployments have the service at the same revision. Some new invocations then go to the wrong one.",
		until: []lint.Step{{Do: say("Register the deployment that should serve it once more. It gets a revision of its own."), Command: say("restate deployments register --force URI")}},
		meets: sharedRevisions,
	},
	{
		issue: "5587", since: patch(8, 1), severity: lint.Note,
		says:  "%s loses signals to invocations that have not started",
		why:   "A signal is lost if its invocation is scheduled, or waits for another one.",
		until: []lint.Step{{Do: say("Set experimental-enable-preflight-signal-recording = true in restate.toml of all nodes."), Warning: say("There is no way back to older releases then.")}},
		meets: func(pass *lint.Pass) string {
			if deployed(pass) == "" {
				return ""
			}
			return copiesThat(pass, "signals are not recorded: ", func(p snapshots.ProcessorStatus) bool {
				return p.Effective == cluster.Leader && !slices.Contains(p.Features, "preflight_signal_recording")
			})
		},
	},
}

// copiesThat names copies of partitions, where the nodes were asked.
func copiesThat(pass *lint.Pass, are string, want func(snapshots.ProcessorStatus) bool) string {
	if !pass.Has(documents.LiveProcessors) {
		return ""
	}
	found := mapped(those(pass.Snapshot.Live.Processors, want), func(p snapshots.ProcessorStatus) string {
		return fmt.Sprintf("partition %d on %v", p.Partition, p.Node.ID)
	})
	return ifAny(found, are+wording.And(found))
}

func logsWith(pass *lint.Pass, what string, want func(*snapshots.Log) bool) string {
	if !pass.Has(documents.BifrostConfig) {
		return ""
	}
	found := logIDs(logsThat(pass.Snapshot.Logs, want))
	return ifAny(found, what+"log "+wording.And(cluster.Ranges(found)))
}

// deployments are those of the schema registry; none where it was not captured.
func deployments(pass *lint.Pass) []schema.Deployment {
	if pass.Snapshot.HasNoSchema() || !pass.Has(documents.SchemaRegistry) {
		return nil
	}
	return pass.Snapshot.Registry.Deployments
}

func deployed(pass *lint.Pass) string { return ifAny(deployments(pass), "the cluster has services") }

// sharedRevisions are services whose newest revision is in several deployments. A single node agrees with itself.
func sharedRevisions(pass *lint.Pass) string {
	if len(registeredNodes(pass)) < 2 || len(deployments(pass)) == 0 {
		return ""
	}
	var found []string
	for _, service := range pass.Snapshot.Registry.Services() {
		if newest := service.Newest(); len(newest) > 1 {
			ids := mapped(newest, func(by schema.ServedBy) string { return by.ID.String() })
			found = append(found, fmt.Sprintf("%v at revision %d in %s", service.Name, newest[0].Revision, wording.And(ids)))
		}
	}
	return ifAny(found, wording.And(found))
}

// lazyServices are those that fetch their state when they need it. The SDK for Java does not have the fault.
func lazyServices(pass *lint.Pass) string {
	var found []string
	for _, deployment := range deployments(pass) {
		for _, service := range deployment.Services {
			if service.Lazy && !strings.Contains(string(deployment.SDK), "java") && !slices.Contains(found, service.Name.String()) {
				found = append(found, service.Name.String())
			}
		}
	}
	return ifAny(found, "services with lazy state: "+wording.And(found))
}
