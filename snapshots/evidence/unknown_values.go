package evidence

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// The words that the live state of Restate 1.3 to 1.8 can contain. Sources: captures, server logs,
// and Restate's sources.
var (
	knownNodeStates     = []NodeState{Alive, Dead, FailingOver, "suspect"}
	knownReplayStatuses = []cluster.ReplayStatus{cluster.ReplayStarting, cluster.ReplayCatchingUp, cluster.ReplayActive}
	knownBrokenReasons  = []string{"ahead_of_log"}
	// Restate 1.7 spells the modes without underscores.
	knownProcessorModes = []cluster.ProcessorMode{
		cluster.Leader, cluster.Follower, cluster.Candidate, "becoming_leader", "becomingleader",
	}
	knownMetadataStatuses = []string{
		"member", "standby", "local", "starting", "startingup", "provisioning", "awaitingprovisioning",
		"unknown", "n/a", "-", "err!", // restatectl got no status
	}
	// knownChoices has the values of the settings on which the diagnosis depends.
	knownChoices = map[string][]string{
		SettingMetadataClientType: {"replicated", "embedded", string(Etcd), string(ObjectStore), string(DynamoDB)},
		SettingDurabilityMode: {
			"none", "snapshot-and-replica-set", "balanced", "replica-set-only", "snapshot-only",
		},
	}
	// knownReadResults are those that the capture script writes.
	knownReadResults = []ReadResult{ReadResponded, ReadTimedOut, ReadSkipped, "not-connected", "out-of-time", "failed"}
)

// findUnknownValues adds the unknown words in the live state to UnknownValues.
func (c *Capture) findUnknownValues() {
	for _, o := range c.Observations {
		switch {
		case o.document.Kind == documents.LiveNodes:
			snapshots.RecordIfUnknown(c.Snapshot, documents.LiveNodes, "state", o.Target.ID, o.State, knownNodeStates)
		case o.State.IsRunning():
			snapshots.RecordIfUnknown(c.Snapshot, documents.StatusOutput, "metadata server status",
				o.Target.ID, o.metadataStatus, knownMetadataStatuses)
		}
	}
	if c.Live == nil {
		return
	}
	for _, p := range c.Live.Processors {
		const kind = documents.LiveProcessors
		snapshots.RecordIfUnknown(c.Snapshot, kind, "replay status", p.Node.ID, p.ReplayStatus, knownReplayStatuses)
		snapshots.RecordIfUnknown(c.Snapshot, kind, "processor mode", p.Node.ID, p.EffectiveMode, knownProcessorModes)
		snapshots.RecordIfUnknown(c.Snapshot, kind, "broken_reason", p.Node.ID, p.BrokenReason, knownBrokenReasons)
	}
	read := c.Live.unknownRead
	snapshots.RecordIfUnknown(c.Snapshot, documents.IngressReads, "ingress_read", read.Node, read.Result, nil)
	for key, choices := range lists.SortedEntries(knownChoices) {
		for _, setting := range c.Live.EnabledSettings(key) {
			snapshots.RecordIfUnknown(c.Snapshot, documents.LiveConfig, key, setting.Node, setting.Value, choices)
		}
	}
}

// findNewestRelease returns the value of snapshots.MetadataOrigin.NewestRelease.
func (c *Capture) findNewestRelease() cluster.Release {
	releases := []cluster.Release{{}}
	for _, config := range c.Configs {
		releases = append(releases, config.Release())
	}
	for _, marker := range c.Markers {
		releases = append(releases, marker.CurrentRelease)
	}
	for _, log := range c.ServerLogs {
		for _, process := range log.Processes {
			releases = append(releases, process.Release)
		}
	}
	return slices.MaxFunc(releases, cluster.Release.Compare)
}
