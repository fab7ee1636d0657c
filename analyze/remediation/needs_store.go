package remediation

import (
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
)

// StoreRepairNeeds returns the needs for defects of the metadata store. No node may restart until
// they are met.
func StoreRepairNeeds(defects ...integrity.StoreDefect) (needs actions.Needs) {
	for _, defect := range defects {
		switch defect.Kind {
		case integrity.StoreDocumentUndecodable:
			needs = append(needs, RepairDocumentNeeds(defect.Document)...)
		case integrity.StoreDocumentTooLarge:
			needs = append(needs, actions.ShrinkStoredDocument.For(message.Args{Document: defect.Document, Text: defect.Key}))
		case integrity.StoreRejectsWrite:
			needs = append(needs, actions.Need{Action: actions.MakeRoomForLogMetadata})
		case integrity.StoreFull:
			needs = append(needs, needsFor(actions.CompactEtcd, actions.DefragmentEtcd, actions.DisarmEtcdAlarm)...)
		case integrity.StoreLostEncoding:
			needs = append(needs, actions.Need{Action: actions.RestoreContentEncoding})
		default:
			needs = append(needs, needsFor(actions.SaveNodeState, actions.ReconnectOriginalStore)...)
		}
	}
	return needs
}

// resumeWork returns the needs for the settings and states that stop all work on healthy nodes.
func (p *triage) resumeWork() actions.Needs {
	needs := actions.EnableScheduler.IfAny(message.Nodes(p.details.DisabledSchedulers...))
	if p.evidence.MigratingMetadata {
		needs = append(needs, actions.Need{Action: actions.EndMetadataMigration})
	}
	// A store that lost its contents may be recreated with 0 partitions, to be filled by hand.
	if p.snapshot.HasNoPartitions() && !p.evidence.MigratingMetadata && len(p.status.StoreDefects) == 0 {
		needs = append(needs, actions.Need{Action: actions.SetPartitionCount})
	}
	return needs
}
