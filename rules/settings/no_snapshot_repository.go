package settings

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// NoSnapshotRepository reports that no snapshot repository is configured, so logs grow until the
// disks are full.
var NoSnapshotRepository = &lint.Rule{
	ID:        "no-snapshot-repository",
	Severity:  lint.Note,
	Category:  lint.Partitions,
	Since:     cluster.NodeTables.Since(),
	Requires:  []documents.Kind{documents.LiveConfig, documents.NodesConfig},
	Explains:  []lint.Explanation{lint.Explain(lint.SameCluster, lint.RuleLogNotTrimmed)},
	WithModel: diagnosis.Checks{Run: checkNoSnapshotRepository},
}

func checkNoSnapshotRepository(pass *diagnosis.Pass) {
	workers := pass.Snapshot.Nodes.Registered(inspect.IsWorker)
	var with, without []*evidence.Setting
	for _, node := range workers {
		switch setting := pass.Capture.Live.SettingOf(node.ID, evidence.SettingSnapshotDestination); {
		case setting == nil:
			pass.MarkMissing(documents.LiveConfig)
		case setting.IsDisabled():
			without = append(without, setting)
		default:
			with = append(with, setting)
		}
	}
	byDestination := lists.GroupBy(with, (*evidence.Setting).URLKey)
	shareDestination := len(without) == 0 && len(byDestination) < 2
	if len(workers) < 2 || shareDestination {
		return
	}
	formatNodes := func(settings []*evidence.Setting) string {
		return phrases.NodeIDs(lists.Map(settings, func(s *evidence.Setting) cluster.NodeID { return s.Node }))
	}
	finding := lint.Finding{
		Severity: lint.Warning,
		Subject:  lint.DocumentSubject(documents.NodesConfig, "snapshots"),
		Expected: "the same snapshot destination on all workers",
		Pos:      slices.Concat(without, with)[0].Pos(),
		Actions: actions.List{
			remedies.ConfigureSnapshotsAction(pass.Health),
			{Kind: actions.CreateMissingSnapshots, Do: message.New("Create the first snapshots.")},
		},
	}
	switch {
	case len(without) > 0 && len(with) > 0:
		finding.Title = "No snapshot repository is configured on " + formatNodes(without)
		finding.Observed = fmt.Sprintf("a destination on %s, none on %s", formatNodes(with), formatNodes(without))
		finding.Why = "A worker without a repository can neither create a snapshot nor start from one."
	case len(without) > 0 && len(without) < len(workers):
		finding.Severity = lint.Note
		finding.Title = "No snapshot repository is configured on " + formatNodes(without)
		finding.Observed = "no destination on " + formatNodes(without) +
			"; the settings of the other workers are unknown"
		finding.Why = "A worker without a repository can neither create a snapshot nor start from one."
	case len(without) > 0:
		finding.Severity = lint.Note
		finding.Title = "No snapshot repository is configured"
		finding.Observed = "no destination on " + formatNodes(without)
		finding.Why = "Logs are never trimmed, and grow until the disks are full."
	default:
		finding.Title = "The workers use different snapshot repositories"
		finding.Observed = strings.Join(lists.Map(byDestination, func(same []*evidence.Setting) string {
			if same[0].Value == "" {
				return "a hidden value on " + formatNodes(same)
			}
			return text.Untrusted(same[0].Value).String() + " on " + formatNodes(same)
		}), "; ")
		finding.ShowObserved = true
		finding.Why = "A worker cannot find the snapshots that another worker created."
	}
	pass.Report(finding)
}
