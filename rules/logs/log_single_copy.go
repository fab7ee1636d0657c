package logs

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// LogSingleCopy reports that records are stored on only one node, although the cluster has several.
var LogSingleCopy = &lint.Rule{
	ID:        "log-single-copy",
	Severity:  lint.Error,
	Category:  lint.Logs,
	Requires:  []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Urgency:   lint.Urgency{Topic: lint.TopicData},
	WithModel: diagnosis.Checks{Run: checkLogSingleCopy},
}

func checkLogSingleCopy(pass *diagnosis.Pass) {
	inspect.RequireDefaults(pass, documents.BifrostConfig)
	single, local, inMemory := singleCopySegments(pass)
	servers := len(inspect.NodesetCandidates(pass))
	var toReplicated actions.List
	if inspect.DefaultReplication(pass).Copies() == 0 { // a second switch could lower the replication
		toReplicated = actions.List{remedies.ReplicateLogsAction(servers)}
	}
	reportSingleCopy(pass, "in-memory", inMemory, isDefaultProvider(pass, snapshots.InMemory), lint.Finding{
		Title:   "Logs use the in-memory provider, which is only for tests",
		Why:     "Released servers cannot create such logs. In a test build, every restart loses all records.",
		Actions: toReplicated,
	})
	isLocalByDefault := isDefaultProvider(pass, snapshots.Local)
	switch open := local.Filter(noderefs.Open); {
	case len(open) > 0 || isLocalByDefault:
		if len(inspect.RegisteredNodes(pass)) < 2 {
			return // a single node has nowhere to replicate to
		}
		reportSingleCopy(pass, "local", open, isLocalByDefault, lint.Finding{
			Title:   "New records are stored on the disk of only one node",
			Why:     "If that disk fails, the records are lost. No other node can read them or take over.",
			Actions: toReplicated,
		})
	// an unreadable log may still write to a local segment
	case len(local) > 0 && pass.IsComplete(documents.BifrostConfig):
		severity := lint.Warning
		if len(inspect.RegisteredNodes(pass)) < 2 {
			severity = lint.Note // no other node needs the segments yet
		}
		reportSingleCopy(pass, "history", local, false, lint.Finding{
			Severity: severity,
			Title:    "Old log segments are stored on the disk of only one node",
			Why:      "No other node can read these segments. No node can be removed until they are trimmed.",
			Actions:  actions.List{retire.TrimAction(pass.Snapshot, local.Logs()...)},
		})
	}
	if servers > 1 {
		reportReplicationOfOne(pass, single, servers)
	}
}

// singleCopySegments returns the open segments with a replication of 1, and all local and in-memory
// segments. If a segment cannot be decoded, it marks the log metadata as missing.
func singleCopySegments(pass *diagnosis.Pass) (single, local, inMemory noderefs.Segments) {
	for log := range pass.Snapshot.Logs.All() {
		for i := range log.Segments {
			segment := &log.Segments[i]
			at := noderefs.NewSegment(log, i, snapshots.TrimPoint{})
			switch {
			case segment.Kind == snapshots.InMemory:
				inMemory = append(inMemory, at)
			case segment.Kind == snapshots.Local:
				local = append(local, at)
			case segment.IsUndecodable():
				pass.MarkMissing(documents.BifrostConfig)
			case log.IsOpen(i) && segment.Placement != nil && segment.Placement.Replication.Copies() == 1:
				single = append(single, at)
			}
		}
	}
	return single, local, inMemory
}

func isDefaultProvider(pass *diagnosis.Pass, kind snapshots.LogletKind) bool {
	provider := pass.Snapshot.Logs.DefaultProvider
	return provider != nil && provider.Kind == kind
}

// reportReplicationOfOne reports the given segments, which have a replication of 1. If the default
// replication is 1 too, the finding also covers that. servers is the number of log servers that
// Restate can select.
func reportReplicationOfOne(pass *diagnosis.Pass, single noderefs.Segments, servers int) {
	finding := lint.Finding{
		Title: "Each record has only one copy",
		Why:   "If a log server's disk fails, its records are lost.",
	}
	switch logs := single.Logs(); {
	case len(logs) == 0:
		finding.Title = "New segments will store only one copy of each record"
	case len(logs) < pass.Snapshot.Logs.Len():
		finding.Title = "Each new record of " + wording.NounWithIDs("log", logs) + " has only one copy"
	}
	byDefault := inspect.DefaultReplication(pass).Copies() == 1
	if byDefault {
		twoCopies := message.Args{Replication: cluster.Replication{Node: 2}}
		finding.Actions = actions.List{actions.RaiseReplication.For(twoCopies)}
		if servers == 2 {
			finding.Actions[0].Do = message.New("Add a third log server, then raise the replication to two copies.")
			finding.Actions[0].AddsNodes = true
			finding.Actions[0].Warning = message.New(
				"Do not raise the replication with only two log servers: every write would need both of them.")
		}
	}
	reportSingleCopy(pass, "", single, byDefault, finding)
}

// reportSingleCopy completes and reports a finding about segments that store only one copy of each
// record. byDefault is true if new segments get a single copy too. If it is false and the list of
// segments is empty, nothing is reported. part is the value for lint.Subject.Part.
func reportSingleCopy(
	pass *diagnosis.Pass, part string, segments noderefs.Segments, byDefault bool, finding lint.Finding,
) {
	if len(segments) == 0 && !byDefault {
		return
	}
	finding.Subject = lint.DocumentSubject(documents.BifrostConfig, part)
	finding.Observed = references.SummarizeSegments(segments)
	finding.Expected = "two copies of each record"
	finding.IsRestartSafe = part != "in-memory" // a restart keeps the disk
	open := segments.Filter(noderefs.Open)
	if byDefault {
		finding.Pos = pass.Snapshot.Logs.DefaultProvider.Pos
		finding.Observed = "the default for new segments; " + finding.Observed
	} else if first := slices.Concat(open, segments)[0]; first.Metadata().Placement != nil {
		finding.Pos = first.Log.ReplicationPos(int(first.ChainIndex))
	} else {
		finding.Pos = first.Log.SegmentPos(int(first.ChainIndex))
	}
	if logs := open.Logs(); len(logs) > 0 && !byDefault { // otherwise the new default moves the logs
		finding.Actions = slices.Concat(finding.Actions, actions.MoveLogWrites.UnlessEmpty(message.Logs(logs...)))
	}
	pass.Report(finding)
}
