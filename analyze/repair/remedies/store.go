package remedies

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

// repairStore returns the actions for defects of the metadata store. No node may restart until
// they are done.
func (t *triage) repairStore(fault *health.Condition) actions.List {
	return StoreRepairs(t.status, fault.Defects)
}

// StoreRepairs returns the actions that repair the given defects of the metadata store. The actions
// for each defect are in the order in which the operator takes them.
func StoreRepairs(status *health.Status, defects []integrity.StoreDefect) (list actions.List) {
	for _, defect := range defects {
		switch defect.Kind {
		case integrity.StoreDocumentUndecodable:
			list = append(list, RepairDocumentActions(defect.Document)...)
		case integrity.StoreDocumentTooLarge:
			args := message.Args{Document: defect.Document, Text: defect.Key}
			list = append(list, actions.ShrinkStoredDocument.For(args))
		case integrity.StoreRejectsWrite:
			list = append(list, MakeRoomActions(status)...)
		case integrity.StoreFull:
			list = append(list, actions.Of(actions.CompactEtcd, actions.DefragmentEtcd, actions.DisarmEtcdAlarm)...)
		case integrity.StoreReadOnly:
			list = append(list, actions.Action{Kind: actions.AllowMetadataWrites})
		case integrity.StoreLostEncoding:
			list = append(list, restoreEncoding(status.Evidence().Capture))
		case integrity.StoreInconsistent:
			list = append(list, actions.Action{Kind: actions.SaveNodeState}, actions.ReconnectOriginalStore.Described(
				"Check that every address in metadata-client leads to the same store. With etcd, ask each "+
					"member separately for its cluster id: a member that was replaced may have formed its own, "+
					"empty cluster. Stop such a member, and keep its data."))
		default:
			list = append(list, actions.Of(actions.SaveNodeState, actions.ReconnectOriginalStore)...)
		}
	}
	return list
}

// setPartitionCount returns the action for a cluster without partitions, which is normally to set
// their number. While the metadata store is being migrated or has a defect, the action says to
// finish the migration or the restore first. An operator may have recreated the store with 0
// partitions in order to fill it by hand, and once the number is set, it cannot be changed again.
func (t *triage) setPartitionCount(*health.Condition) actions.List {
	if t.status.Has(health.MigratingMetadata) || len(t.status.StoreDefects) > 0 {
		return actions.List{actions.EditConfiguration.Described(
			"Finish restoring or migrating the metadata store. Do not set the number of partitions before that.")}
	}
	return actions.Of(actions.SetPartitionCount)
}

// explainRemovedVoters returns an action that refers the operator to the page of the rule
// metadata-quorum. The only known repair reuses the id of the removed node, and has been tried just
// once, so it is not offered as a step.
func (*triage) explainRemovedVoters(*health.Condition) actions.List {
	return actions.List{{
		Kind:    actions.Inspect,
		Do:      message.New("Read what to do about a removed member."),
		Command: message.New("restate-lint explain metadata-quorum"),
	}}
}

// MakeRoomActions returns the actions for log metadata that has reached a size limit
// (integrity.StoreRejectsWrite): raising the limit if possible, and trimming the logs that can be
// trimmed now. If neither is possible, they state that no repair is known. None of them needs a
// restart, which would leave further partitions without a leader.
func MakeRoomActions(status *health.Status) actions.List {
	list := actions.Of(actions.MakeRoomForLogMetadata)
	if logs := logsTrimmableNow(status); len(logs) > 0 {
		if len(logs) == status.Evidence().Capture.Logs.Len() {
			logs = nil // the command needs no list
		}
		return append(list, retire.TrimAction(status.Evidence().Capture.Snapshot, logs...))
	}
	if BindingLimit(status).Setting == "" {
		list = append(list, actions.NoKnownRepair.Described(
			"No step makes room without a restart: a trim needs leaders, and one snapshot repository on all workers."))
	}
	return list
}

// logsTrimmableNow returns the logs that may be trimmable without a restart: those whose partitions
// are not unavailable. A trim needs a snapshot repository, so it returns logs only if the workers
// share a destination, or if no worker has reported its settings.
func logsTrimmableNow(status *health.Status) (logs []cluster.LogID) {
	data := status.Evidence().Durability
	if data.Destinations != durability.SharedDestination && data.Destinations != durability.UnknownDestinations {
		return nil
	}
	for _, partition := range data.Partitions() {
		if partition.Log != nil && status.Partitions.State(partition.ID) != health.Unavailable {
			logs = append(logs, partition.Log.ID)
		}
	}
	return logs
}

// BindingLimit returns the size limit that the log metadata has reached, or the zero value if it
// has reached none.
func BindingLimit(status *health.Status) integrity.SizeLimit {
	for _, defect := range status.StoreDefects {
		if defect.Kind == integrity.StoreRejectsWrite {
			return defect.Limit
		}
	}
	return integrity.SizeLimit{}
}

// EtcdLimitWarning accompanies each step that raises etcd's request limit.
const EtcdLimitWarning = "Never let etcd accept more than 4 MiB: a node that restarts cannot read a larger document."
