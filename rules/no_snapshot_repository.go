package rules

import (
	"fmt"
	"slices"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

var _ = register(Rule{
	ID:       "no-snapshot-repository",
	Severity: Note,
	Category: Partitions,
	Since:    cluster.Release{Major: 1, Minor: 7},
	Needs:    []snapshots.Kind{snapshots.LiveConfig, snapshots.NodesConfig},
	Run: func(pass *Pass) {
		d := snapshotDestinations(pass.Snapshot)
		if len(d.unsaid) > 0 {
			pass.Lacks(snapshots.LiveConfig)
		}
		if len(d.with)+len(d.without)+len(d.unsaid) < 2 {
			return
		}
		f := Finding{
			Severity: Warning,
			Subject:  Subject{Document: string(snapshots.NodesConfig), Part: "snapshots"},
			Expected: "one destination on all workers",
			At:       d.at,
			Steps:    []Step{restart(pass, "Set destination in [worker.snapshots] of all workers and restart them one by one."), {Command: "restatectl snapshots create"}},
		}
		switch {
		case len(d.without) > 0 && len(d.with) > 0:
			f.Title = "Some workers have no place for snapshots: " + idList(d.without)
			f.Observed = fmt.Sprintf("a destination on %s, none on %s", idList(d.with), idList(d.without))
			f.Why = "They can neither make a snapshot nor start from one."
		case len(d.without) > 0:
			f.Severity = Note
			f.Title = "There is no place for snapshots"
			f.Observed = "no destination on " + idList(d.without)
			f.Why = "Logs are never trimmed, and grow until the disks are full."
		case d.distinct > 1:
			f.Title = "The workers keep their snapshots in different places"
			f.Observed = wording.Count(d.distinct, "destination")
			f.Why = "A worker does not find the snapshots of another one."
		default:
			return
		}
		pass.Report(f)
	},
})

// destinations are the workers by what they say of their repository for snapshots.
type destinations struct {
	with, without, unsaid []cluster.NodeID
	// at is where the first one without says so, or else the first one with.
	at snapshots.Position
	// distinct is how many repositories there are.
	distinct int
}

func snapshotDestinations(s *snapshots.Snapshot) (d destinations) {
	if s.Live == nil || s.Nodes == nil {
		return d
	}
	said, different := s.Live.SettingsOf(snapshots.SnapshotDestination), make(map[uint64]bool)
	for node := range s.Nodes.All() {
		if node.Removed || !slices.Contains(node.Roles, cluster.RoleWorker) {
			continue
		}
		i := slices.IndexFunc(said, func(setting *snapshots.Setting) bool { return setting.Node == node.ID })
		if i < 0 {
			d.unsaid = append(d.unsaid, node.ID)
			continue
		}
		setting := said[i]
		if len(d.without) == 0 && (setting.Off() || len(d.with) == 0) {
			d.at = setting.At()
		}
		if setting.Off() {
			d.without = append(d.without, node.ID)
		} else {
			different[setting.Hash] = true
			d.with = append(d.with, node.ID)
		}
	}
	d.distinct = len(different)
	return d
}
