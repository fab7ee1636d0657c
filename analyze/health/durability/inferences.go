package durability

import (
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// An Inference is a named conclusion that the model draws about a partition. The model applies
// every inference to every release, including those that it was not measured on.
type Inference struct {
	// Name identifies the inference in JSON reports, in kebab case.
	Name string
	// Source is the observation or reasoning that the inference rests on.
	Source string
	// MeasuredOn lists the Restate releases on which the behavior was observed. It is empty for an
	// inference that follows from reasoning alone.
	MeasuredOn []string
	// Doubt is a sentence that explains to the operator why the safety of the data is unknown. It
	// is empty for an inference that never leaves it unknown. {nodes} stands for the servers in
	// LogStores.PossiblyEmptied, as in package message.
	Doubt string

	appliesTo func(*Partition) bool
}

// The values of Inference.MeasuredOn.
var (
	on1712And181 = []string{"1.7.12", "1.8.1"}
	on181        = []string{"1.8.1"}
)

// inferences lists the conclusions about the log, then about snapshots, then about replicas.
var inferences = []*Inference{
	{
		Name: "trimmed-log", MeasuredOn: on181,
		Source: "A segment leaves the chain once its last LSN is trimmed, " +
			"and a returning log server keeps its old trim point.",
		appliesTo: func(p *Partition) bool { return p.Trimmed != nil },
	},
	{
		Name: "trimmed-by-design", MeasuredOn: on1712And181,
		Source: "In the mode replica-set-only, which is the default for one worker, " +
			"Restate trimmed beyond the newest snapshot.",
		appliesTo: func(p *Partition) bool { return p.TrimmedByDesign },
	},
	{
		Name: "missing-records", MeasuredOn: on181,
		Source: "After three volumes were replaced in turn, " +
			"no member had records of a segment that the next base LSN shows had some.",
		appliesTo: func(p *Partition) bool { return p.Missing != nil },
	},
	{
		Name: "damaged-log-store", MeasuredOn: on181,
		Source:    "A log server whose disk was emptied or restored lacked records that it must have stored.",
		appliesTo: func(p *Partition) bool { return p.hasLogletIn(p.model.LogStores.Damaged) },
	},
	{
		Name: "possibly-emptied-log-store",
		Source: "A log server has no records of the segments that were written while it was down, " +
			"just as if it had lost its disk.",
		Doubt: "{nodes} {has|have} none of the older records, " +
			"because of a lost disk, a reused id, or downtime while they were written.",
		appliesTo: func(p *Partition) bool { return p.hasLogletIn(p.model.LogStores.PossiblyEmptied) },
	},
	{
		Name:      "local-segment",
		Source:    "A segment of the local provider is on one node, from which no other node can read it.",
		appliesTo: func(p *Partition) bool { return p.lastLocalLSN > 0 && len(p.model.Workers) > 1 },
	},
	{
		Name: "left-local-log", MeasuredOn: on181,
		Source: "A second worker led a partition on an empty local log of its own. " +
			"The state was gone, and requests succeeded.",
		Doubt: "A partition with a local log loses its state if it moves to another node, " +
			"and the capture does not show whether one did.",
		appliesTo: func(p *Partition) bool { return p.LeftLocalLog != No },
	},
	{
		Name: "no-destination", MeasuredOn: on181,
		Source: "After a log was trimmed by hand in a cluster without a snapshot destination, " +
			"a new replica never started.",
		appliesTo: func(p *Partition) bool { return p.LastHole() != nil && p.model.Destinations == NoDestination },
	},
	{
		Name: "different-destinations", MeasuredOn: on181,
		Source: "With different destinations, Restate trimmed without a warning, " +
			"and only the node that took a snapshot could use it.",
		appliesTo: func(p *Partition) bool {
			return p.LastHole() != nil && p.model.Destinations == DifferentDestinations
		},
	},
	{
		Name:   "different-endpoints",
		Source: "Two endpoints may be two object stores, or two addresses of one.",
		Doubt: "The workers reach the snapshot repository through different endpoints, " +
			"which may be different object stores.",
		appliesTo: func(p *Partition) bool { return p.LastHole() != nil && p.model.Destinations == DifferentEndpoints },
	},
	{
		Name: "unreported-snapshot", MeasuredOn: on181,
		Source: "archived_log_lsn was below the newest snapshot after a change of leader, so it is only a lower bound.",
		appliesTo: func(p *Partition) bool {
			return p.LastHole() != nil && p.snapshotCovers(p.LastHole().Last) == Unknown
		},
	},
	{
		Name: "no-leader-created-snapshot", MeasuredOn: on181,
		Source: "Creating or importing a snapshot advanced durable_log_lsn, on that replica only.",
		appliesTo: func(p *Partition) bool {
			hole := p.LastHole()
			return hole != nil && p.SnapshotLSN < hole.Last && p.noLeaderCreatedSnapshot(hole.Last)
		},
	},
	{
		Name: "defective-snapshot", MeasuredOn: on1712And181,
		Source: "archived_log_lsn outlived a snapshot whose files were deleted, " +
			"so a captured repository takes precedence.",
		appliesTo: (*Partition).hasDefectiveSnapshot,
	},
	{
		Name: "snapshot-ahead-of-log", MeasuredOn: on181,
		Source: "After a restore from backup, " +
			"a replica that was rebuilt from a newer snapshot mixed both histories.",
		appliesTo: func(p *Partition) bool { return p.SnapshotAheadOfLog },
	},
	{
		Name: "replica-ahead-of-log", MeasuredOn: on181,
		Source:    "A replica that had applied records which the restored log lacked was parked as ahead_of_log.",
		appliesTo: func(p *Partition) bool { return len(p.AheadOfLog) > 0 },
	},
	{
		Name: "replica-awaits-seal", MeasuredOn: on1712And181,
		Source:    "Replicas with intact stores were starting, and reported no LSN, until their logs could be sealed.",
		Doubt:     "The replicas cannot show their data until their logs are sealed. Keep all disks and snapshots.",
		appliesTo: (*Partition).IsHiddenUntilSeal,
	},
	{
		Name: "former-replica", MeasuredOn: on181,
		Source: "A replica that left the replica set kept its store and resumed from it. " +
			"No table showed that store meanwhile.",
		appliesTo: func(p *Partition) bool {
			hole := p.LastHole()
			return hole != nil && len(hole.Holders) == 0 && len(hole.PossibleHolders) > 0
		},
	},
}

// Inferences returns the conclusions that apply to the partition. There are none if the log is
// complete and nothing else is wrong.
func (p *Partition) Inferences() []*Inference {
	return lists.Filter(inferences, func(i *Inference) bool { return i.appliesTo(p) })
}

// Doubts returns those of the partition's Inferences that have a Doubt.
func (p *Partition) Doubts() []*Inference {
	return lists.Filter(inferences, func(i *Inference) bool { return i.Doubt != "" && i.appliesTo(p) })
}

// hasLogletIn reports whether any list in byNode contains a loglet of the partition's log. Each
// list must be in ascending order.
func (p *Partition) hasLogletIn(byNode map[cluster.NodeID][]cluster.LogletID) bool {
	if p.Log == nil {
		return false
	}
	for _, loglets := range byNode {
		i, _ := slices.BinarySearch(loglets, cluster.NewLogletID(p.Log.ID, 0))
		if i < len(loglets) && loglets[i].Log() == p.Log.ID {
			return true
		}
	}
	return false
}
