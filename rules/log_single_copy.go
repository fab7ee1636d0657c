package rules

import (
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "log-single-copy",
	Severity: Error,
	Category: Logs,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.BifrostConfig},
	Run: func(pass *Pass) {
		writers, nodes := pass.Snapshot.Nodes.Registered((*snapshots.Node).MayTakeSegments), pass.Snapshot.Nodes.Registered(everyNode)
		var single, local, inMemory tally
		for log := range pass.Snapshot.Logs.All() {
			for i := range log.Segments {
				switch segment := &log.Segments[i]; {
				case segment.Kind == snapshots.InMemory:
					inMemory.add(log, i, log.SegmentAt)
				case segment.Kind == snapshots.Local:
					local.add(log, i, log.SegmentAt)
				case segment.Undecodable():
					pass.Lacks(snapshots.BifrostConfig)
				case segment.Placement != nil && segment.Placement.Replication.Copies() == 1 && log.Open(i):
					single.add(log, i, log.ReplicationAt)
				}
			}
		}
		provider := pass.Snapshot.Logs.DefaultProvider
		report := func(part string, segments *tally, byDefault bool, f Finding) {
			if segments.count() == 0 && !byDefault {
				return
			}
			f.Subject = Subject{Document: string(snapshots.BifrostConfig), Part: part}
			f.Observed = segments.String()
			f.Expected = "two copies of each record"
			f.At = segments.open.At
			if len(segments.open.IDs) == 0 {
				f.At = segments.sealed.At
			}
			if byDefault {
				f.At, f.Observed = provider.At, "the default for new segments; "+f.Observed
			}
			if logs := segments.open.Logs(); len(logs) > 0 {
				f.Steps = append(f.Steps, pass.steps(condition.WriteElsewhere, condition.Logs(logs...))...)
			}
			pass.Report(f)
		}
		kind := func(kind snapshots.LogletKind) bool { return provider != nil && provider.Kind == kind }
		toReplicated := fmt.Sprintf("restatectl config set --log-provider replicated --log-replication %d", min(2, max(len(writers), 1)))
		report("in-memory", &inMemory, kind(snapshots.InMemory), Finding{
			Title: "Logs are kept in the memory of one node",
			Why:   "Every restart loses what they hold. This is for tests only.",
			Steps: []Step{{Command: toReplicated}},
		})
		switch {
		case len(local.open.IDs) > 0 || kind(snapshots.Local):
			if len(nodes) < 2 {
				return // there is no other disk
			}
			report("local", &tally{open: local.open}, kind(snapshots.Local), Finding{
				Title: "New records go to the disk of one node only",
				Why:   "If this disk fails, the records are lost. No other node can read them or take over.",
				Steps: []Step{{Command: toReplicated}},
			})
		case len(local.sealed.IDs) > 0:
			report("history", &local, false, Finding{
				Severity: Warning,
				Title:    "Old log segments are on the disk of one node only",
				Why:      "No other node can read them. No node can be removed before they are trimmed.",
				Steps:    trimSteps(pass, condition.Trim, local.logs()...),
			})
		}
		if replication, replicated := defaultReplication(pass.Snapshot.Logs); len(writers) > 1 {
			f := Finding{Title: "Every record is stored on one node only", Why: "If its disk fails, the records are lost."}
			byDefault := replicated && replication.Copies() == 1
			if byDefault {
				f.Steps = []Step{{Command: "restatectl config set --log-replication 2 --partition-replication 2", Proof: "restatectl logs list shows {node: 2} for each log, after a while."}}
				if len(writers) == 2 {
					f.Steps[0].Danger = "With two copies on two nodes, both are needed to write. Start a third node first."
				}
			}
			report("", &single, byDefault, f)
		}
	},
})
