package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

var _ = register(Rule{
	ID:       "version-skew",
	Severity: Error,
	Category: Nodes,
	Needs:    []snapshots.Kind{snapshots.NodesConfig},
	Run: func(pass *Pass) {
		nodes := pass.Snapshot.Nodes
		byRelease := make(map[cluster.Release][]*snapshots.Node)
		for _, node := range pass.nodes() {
			release := node.Release
			if pass.Condition.IsSilent(node.ID) {
				continue // it runs nothing
			}
			if release.IsZero() {
				release = cluster.Release{}
			}
			byRelease[release] = append(byRelease[release], node)
		}
		silent := byRelease[cluster.Release{}]
		delete(byRelease, cluster.Release{})
		releases := slices.SortedFunc(maps.Keys(byRelease), cluster.Release.Compare)
		if len(releases) == 0 {
			return
		}
		oldest, newest := releases[0], releases[len(releases)-1]
		first, last := byRelease[oldest][0], byRelease[newest][0]
		var runs []string
		var behind []*snapshots.Node
		for _, release := range releases {
			of := byRelease[release]
			runs = append(runs, fmt.Sprint(wording.Say(of, "runs ", "run "), release))
			if release != newest {
				behind = append(behind, of...)
			}
		}
		f := Finding{
			Subject:  Subject{Document: string(snapshots.NodesConfig), Part: "releases"},
			Title:    strings.Join(runs[:min(len(runs), listShown)], "; "),
			Observed: wording.Count(len(releases), "release"),
			Expected: "one release on all nodes",
			At:       first.ReleaseAt,
			Related:  []Related{{Message: fmt.Sprintf("%v runs %v", last.ID, newest), At: last.ReleaseAt}},
			Steps:    []Step{restart(pass, fmt.Sprintf("Upgrade %s to %v%s.", wording.And(behind), newest, inTurn(behind)), behind...)},
		}
		switch apart := newest.Minor - oldest.Minor; {
		case len(nodes.Features) > 0 && oldest.Major == 1 && oldest.Minor < 7:
			f.Why = fmt.Sprintf("Restate %v deletes the feature %s when it writes metadata. Requests that ran once can then run again.", oldest, strings.Join(nodes.Features, ", "))
			f.Related = append(f.Related, Related{Message: "the features of the cluster", At: nodes.FeaturesAt})
			old := byRelease[oldest]
			f.Steps = []Step{restart(pass, fmt.Sprintf("Restart %s with Restate 1.7 or later%s.", wording.And(old), inTurn(old)), old...)}
		case newest.Major != oldest.Major || apart > 1:
			f.Why = "They may not understand each other. Older nodes can delete settings of the cluster."
		case apart == 1:
			f.Severity = Warning
			f.Why = "That is fine during an upgrade, but not for long."
		case len(silent) > 0:
			f.Severity = Note
			f.Title = fmt.Sprintf("%s no release; others run %v", wording.Say(silent, "states", "state"), newest)
			f.Why = "Such a node runs 1.5 or older, or a node of 1.5 wrote the nodes configuration last."
			f.At = silent[0].ReleaseAt
			f.Steps = []Step{{Do: "On each of these nodes, see which release it runs.", Command: "restate-server --version"}}
		default:
			return
		}
		pass.Report(f)
	},
})

// inTurn says how several nodes restart.
func inTurn(nodes []*snapshots.Node) string {
	return wording.Agree(len(nodes), "", ", one after the other")
}
