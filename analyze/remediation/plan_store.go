package remediation

import (
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
)

// StoreRepairSteps returns the steps for defects of the metadata store. They precede all other
// steps, because no node may restart until they are done.
func StoreRepairSteps(s *snapshots.Snapshot, defects ...snapshots.StoreDefect) (steps []Step) {
	lostContents := false
	for _, defect := range defects {
		switch defect.Kind {
		case snapshots.StoreDocumentUndecodable:
			steps = append(steps, RepairDocumentSteps(s, defect.Document)...)
		case snapshots.StoreDocumentTooLarge:
			steps = append(steps, ActionSet{shrinkStoredDocument: {Document: defect.Document, Text: defect.Key}}.Steps(s)...)
		case snapshots.StoreRejectsWrite:
			steps = append(steps, ActionSet{makeRoomForLogMetadata: {}}.Steps(s)...)
		case snapshots.StoreFull:
			steps = append(steps, ActionSet{compactEtcd: {}, defragmentEtcd: {}, disarmEtcdAlarm: {}}.Steps(s)...)
		case snapshots.StoreLostEncoding:
			steps = append(steps, ActionSet{restoreContentEncoding: {}}.Steps(s)...)
		default:
			lostContents = true
		}
	}
	if lostContents {
		steps = append(steps, ActionSet{saveNodeState: {}, reconnectOriginalStore: {}}.Steps(s)...)
	}
	return steps
}

// resumeWork returns the tasks for the settings and states that stop all work on healthy nodes.
func (p *planner) resumeWork() []task {
	tasks := taskIfAny(EnableScheduler, message.Nodes(p.details.DisabledSchedulers...))
	if p.evidence.MigratingMetadata {
		tasks = append(tasks, task{id: EndMetadataMigration})
	}
	// A store that lost its contents may be recreated with 0 partitions, to be filled by hand.
	if p.snapshot.HasNoPartitions() && !p.evidence.MigratingMetadata && len(p.status.StoreDefects) == 0 {
		tasks = append(tasks, task{id: SetPartitionCount})
	}
	return tasks
}
