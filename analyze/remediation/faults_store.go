package remediation

import (
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
)

// StoreRepairActions returns the actions for defects of the metadata store. No node may restart until
// they are met.
func StoreRepairActions(defects ...integrity.StoreDefect) (list actions.List) {
	for _, defect := range defects {
		switch defect.Kind {
		case integrity.StoreDocumentUndecodable:
			list = append(list, RepairDocumentActions(defect.Document)...)
		case integrity.StoreDocumentTooLarge:
			list = append(list, actions.ShrinkStoredDocument.For(message.Args{Document: defect.Document, Text: defect.Key}))
		case integrity.StoreRejectsWrite:
			list = append(list, actions.Action{Kind: actions.MakeRoomForLogMetadata})
		case integrity.StoreFull:
			list = append(list, actionsOf(actions.CompactEtcd, actions.DefragmentEtcd, actions.DisarmEtcdAlarm)...)
		case integrity.StoreLostEncoding:
			list = append(list, actions.Action{Kind: actions.RestoreContentEncoding})
		default:
			list = append(list, actionsOf(actions.SaveNodeState, actions.ReconnectOriginalStore)...)
		}
	}
	return list
}

// resumeWork returns the actions for the settings and states that stop all work on healthy nodes.
func (p *triage) resumeWork() actions.List {
	list := actions.EnableScheduler.UnlessEmpty(message.Nodes(p.details.DisabledSchedulers...))
	if p.evidence.MigratingMetadata {
		list = append(list, actions.Action{Kind: actions.EndMetadataMigration})
	}
	// A store that lost its contents may be recreated with 0 partitions, to be filled by hand.
	if p.snapshot.HasNoPartitions() && !p.evidence.MigratingMetadata && len(p.status.StoreDefects) == 0 {
		list = append(list, actions.Action{Kind: actions.SetPartitionCount})
	}
	return list
}
