package remediation

import (
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
)

// StoreRepairNeeds returns the needs for defects of the metadata store. No node may restart until
// they are met.
func StoreRepairNeeds(defects ...integrity.StoreDefect) (needs Needs) {
	for _, defect := range defects {
		switch defect.Kind {
		case integrity.StoreDocumentUndecodable:
			needs = append(needs, RepairDocumentNeeds(defect.Document)...)
		case integrity.StoreDocumentTooLarge:
			needs = append(needs, shrinkStoredDocument.For(message.Args{Document: defect.Document, Text: defect.Key}))
		case integrity.StoreRejectsWrite:
			needs = append(needs, Need{Action: makeRoomForLogMetadata})
		case integrity.StoreFull:
			needs = append(needs, needsFor(compactEtcd, defragmentEtcd, disarmEtcdAlarm)...)
		case integrity.StoreLostEncoding:
			needs = append(needs, Need{Action: restoreContentEncoding})
		default:
			needs = append(needs, needsFor(saveNodeState, reconnectOriginalStore)...)
		}
	}
	return needs
}

// resumeWork returns the needs for the settings and states that stop all work on healthy nodes.
func (p *triage) resumeWork() Needs {
	needs := EnableScheduler.IfAny(message.Nodes(p.details.DisabledSchedulers...))
	if p.evidence.MigratingMetadata {
		needs = append(needs, Need{Action: EndMetadataMigration})
	}
	// A store that lost its contents may be recreated with 0 partitions, to be filled by hand.
	if p.snapshot.HasNoPartitions() && !p.evidence.MigratingMetadata && len(p.status.StoreDefects) == 0 {
		needs = append(needs, Need{Action: SetPartitionCount})
	}
	return needs
}
