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
	Doc:      lint.Doc{Evidence: mapSlice(knownBugs, func(f knownBug) string { return "restatedev/restate #" + f.issue })},
	Run: func(pass *lint.Pass) {
		for _, bug := range knownBugs {
			affected := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
				return node.Release.Compare(bug.since) >= 0 && (bug.fixed.IsZero() || node.Release.Compare(bug.fixed) < 0)
			})
			if len(affected) == 0 {
				continue
			}
			f := lint.Finding{
				Severity: bug.severity,
				Subject:  lint.DocumentSubject(documents.NodesConfig, "issue-"+bug.issue),
				Title:    fmt.Sprintf(bug.titleFormat, formatNodeRelease(affected[0])),
				Observed: bug.exposure(pass),
				Expected: "a release with a fix, when one is available",
				Why:      bug.why,
				Pos:      affected[0].ReleasePos,
				Steps:    bug.workaround,
			}
			if !bug.fixed.IsZero() {
				f.Expected = fmt.Sprintf("Restate %v or newer", bug.fixed)
				f.Steps = append(slices.Clip(f.Steps),
					restartStep(message.New("Restart {} with Restate {} or newer{}.", wording.JoinAnd(affected),
						bug.fixed, rollingRestartSuffix(affected)), affected...))
			}
			if f.Observed != "" {
				pass.Report(f)
			}
		}
	},
})

// formatNodeRelease returns the node's release as a phrase such as "Restate 1.7.12".
func formatNodeRelease(node *snapshots.Node) string {
	if node.Release.IsZero() { // nodes report their release from 1.6 on
		return "Restate 1.5 or older"
	}
	return fmt.Sprintf("Restate %v", node.Release)
}

// A knownBug is a bug in a range of Restate releases.
type knownBug struct {
	issue string // the issue number in restatedev/restate
	// since is the first affected release, and fixed is the first release with a fix, or zero if
	// none is known.
	since, fixed     cluster.Release
	severity         lint.Severity
	titleFormat, why string
	// workaround lists the steps that help until the cluster is upgraded.
	workaround []lint.Step
	// exposure describes the property of the cluster that makes the bug relevant, or returns "" if
	// the cluster is not exposed.
	exposure func(*lint.Pass) string
}

func release1x(minor, patch int) cluster.Release {
	return cluster.Release{Major: 1, Minor: minor, Patch: patch}
}

var knownBugs = []knownBug{
	{
		issue: "4371", since: release1x(6, 0), fixed: release1x(6, 1), severity: lint.Warning,
		titleFormat: "%s considers running nodes dead",
		why:         "Leadership changes repeatedly, and requests hang.",
		exposure: func(pass *lint.Pass) string {
			return textIfAny(registeredNodes(pass)[1:], "the cluster has several nodes")
		},
	},
	{
		issue: "4396", fixed: release1x(6, 2), severity: lint.Warning,
		titleFormat: "Invocations that list their state keys can get stuck on %s",
		why:         "The invocations fail with error 570 on replay, and are retried repeatedly.",
		workaround:  manualStep("Kill the invocations that are already stuck, and resend their requests. Upgrading does not repair them."),
		exposure:    describeLazyStateServices,
	},
	{
		issue: "5156", since: release1x(4, 0), fixed: release1x(7, 4), severity: lint.Note,
		titleFormat: "%s can consider running nodes dead",
		why: "A node that starts slowly mistakes its own startup time for silence from its peers. " +
			"Before you act, check whether the process is running.",
		exposure: func(pass *lint.Pass) string {
			return textIfAny(pass.Health.Unresponsive, "reported dead: "+wording.JoinAnd(pass.Health.Unresponsive))
		},
	},
	{
		issue: "4790", since: release1x(7, 0), fixed: release1x(7, 5), severity: lint.Warning,
		titleFormat: "A partition can find its own database locked on %s",
		why:         "The replica does not start, because the previous partition processor has not released the database.",
		workaround:  manualRestart(nil, "If the replica does not become ready, restart its node."),
		exposure: func(pass *lint.Pass) string {
			return describeProcessors(pass, "starting replicas: ", isStarting)
		},
	},
	{
		issue: "5377", since: release1x(7, 8), severity: lint.Note,
		titleFormat: "%s can report a log as trimmed without trimming it",
		why:         "The trimming node does not know the log's tail yet, so old segments remain.",
		workaround: []lint.Step{{
			Do:      message.New("Trim the logs. Repeat every few minutes until the old segments are gone."),
			Command: remediation.TrimLogs.Command(message.Args{}),
		}},
		exposure: func(pass *lint.Pass) string {
			const many = 10 // a log that is trimmed regularly has fewer segments
			return describeLogs(pass, "many segments: ", func(log *snapshots.Log) bool { return len(log.Segments) > many })
		},
	},
	{
		issue: "5416", since: release1x(7, 0), fixed: release1x(7, 13), severity: lint.Note,
		titleFormat: "On %s, replicas can miss manual changes to object state: do not edit state",
		why:         "A replica that missed the change uses the old state when it becomes the leader.",
		workaround:  manualStep("If you used restate state edit, patch or clear, repeat the change after the upgrade."),
		exposure: func(pass *lint.Pass) string {
			return describeProcessors(pass, "replicas with vqueues: ", func(p snapshots.ProcessorStatus) bool {
				return p.EffectiveMode == cluster.Follower && slices.Contains(p.Features, "vqueues")
			})
		},
	},
	{
		issue: "5589", fixed: release1x(8, 1), severity: lint.Warning,
		titleFormat: "%s cannot trim logs beyond 4,294,967,296 records",
		why:         "Such a log keeps growing. An attempt to trim it can stop all partitions on a node.",
		exposure: func(pass *lint.Pass) string {
			return describeLogs(pass, "above the limit: ", func(log *snapshots.Log) bool {
				return log.Tail() != nil && log.Tail().BaseLSN > 1<<32
			})
		},
	},
	{
		issue: "6061", since: release1x(8, 1), severity: lint.Note,
		titleFormat: "On %s, one invocation can crash its partition repeatedly",
		why: "The leader crashes when it processes the invocation, and so does each new leader. " +
			"All requests to the partition hang.",
		exposure: describeHasServices,
	},
	{
		issue: "6065", severity: lint.Warning,
		titleFormat: "Nodes on %s can disagree on which deployment serves a service",
		why:         "Two deployments provide the same revision of the service, so some new invocations go to the wrong deployment.",
		workaround: []lint.Step{{
			Do:      message.New("Register the deployment that should serve the service again, which gives it a new revision."),
			Command: message.New("restate deployments register --force URI"),
		}},
		exposure: describeAmbiguousRevisions,
	},
	{
		issue: "5587", since: release1x(8, 1), severity: lint.Note,
		titleFormat: "%s loses signals to invocations that have not started",
		why:         "A signal is lost if its invocation is scheduled, or is waiting for another invocation.",
		workaround: []lint.Step{{
			Do:      message.New("Set experimental-enable-preflight-signal-recording = true in restate.toml of all nodes."),
			Warning: message.New("This setting makes a rollback to an older release impossible."),
		}},
		exposure: func(pass *lint.Pass) string {
			if describeHasServices(pass) == "" {
				return ""
			}
			return describeProcessors(pass, "signals are not recorded: ", func(p snapshots.ProcessorStatus) bool {
				return p.EffectiveMode == cluster.Leader && !slices.Contains(p.Features, "preflight_signal_recording")
			})
		},
	},
}

// describeProcessors returns prefix followed by the partition processors for which want is true. It
// returns "" if none match or no processor status was captured.
func describeProcessors(pass *lint.Pass, prefix string, want func(snapshots.ProcessorStatus) bool) string {
	if !pass.RequireDocuments(documents.LiveProcessors) {
		return ""
	}
	found := mapSlice(filter(pass.Snapshot.Live.Processors, want), func(p snapshots.ProcessorStatus) string {
		return fmt.Sprintf("partition %d on %v", p.Partition, p.Node.ID)
	})
	return textIfAny(found, prefix+wording.JoinAnd(found))
}

func describeLogs(pass *lint.Pass, prefix string, want func(*snapshots.Log) bool) string {
	if !pass.RequireDocuments(documents.BifrostConfig) {
		return ""
	}
	found := logIDs(filterLogs(pass.Snapshot.Logs, want))
	return textIfAny(found, prefix+"log "+wording.JoinAnd(cluster.FormatRanges(found)))
}

// capturedDeployments returns the deployments in the schema registry, or nil if the registry is
// absent or was not captured.
func capturedDeployments(pass *lint.Pass) []schema.Deployment {
	if pass.Snapshot.HasNoSchema() || !pass.RequireDocuments(documents.SchemaRegistry) {
		return nil
	}
	return pass.Snapshot.Registry.Deployments
}

func describeHasServices(pass *lint.Pass) string {
	return textIfAny(capturedDeployments(pass), "the cluster has services")
}

// describeAmbiguousRevisions lists the services whose latest revision is registered by several
// deployments. It returns "" for a single-node cluster, in which nodes cannot disagree.
func describeAmbiguousRevisions(pass *lint.Pass) string {
	if len(registeredNodes(pass)) < 2 || len(capturedDeployments(pass)) == 0 {
		return ""
	}
	var found []string
	for _, service := range pass.Snapshot.Registry.Services() {
		if newest := service.NewestDeployments(); len(newest) > 1 {
			ids := mapSlice(newest, func(by schema.ServiceDeployment) string { return by.ID.String() })
			found = append(found, fmt.Sprintf("%v at revision %d in %s", service.Name, newest[0].Revision, wording.JoinAnd(ids)))
		}
	}
	return textIfAny(found, wording.JoinAnd(found))
}

// describeLazyStateServices lists the services that load their state lazily. It skips those that
// use the Java SDK, which is not affected by the bug.
func describeLazyStateServices(pass *lint.Pass) string {
	var found []string
	for _, deployment := range capturedDeployments(pass) {
		for _, service := range deployment.Services {
			if service.LazyState && !strings.Contains(string(deployment.SDK), "java") && !slices.Contains(found, service.Name.String()) {
				found = append(found, service.Name.String())
			}
		}
	}
	return textIfAny(found, "services with lazy state: "+wording.JoinAnd(found))
}
