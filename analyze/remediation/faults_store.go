package remediation

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
)

// repairStore returns the actions for defects of the metadata store. No node may restart until
// they are done.
func (t *triage) repairStore(fault *health.Condition) actions.List {
	return storeRepairs(t.status, fault.Defects)
}

// storeRepairs returns the actions for each of defects, in the order in which they are done.
func storeRepairs(status *health.Status, defects []integrity.StoreDefect) (list actions.List) {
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
			list = append(list, actionsOf(actions.CompactEtcd, actions.DefragmentEtcd, actions.DisarmEtcdAlarm)...)
		case integrity.StoreLostEncoding:
			list = append(list, actions.Action{Kind: actions.RestoreContentEncoding})
		default:
			list = append(list, actionsOf(actions.SaveNodeState, actions.ReconnectOriginalStore)...)
		}
	}
	return list
}

// storeIsRepaired requires that the plan has repaired every defect of the metadata store, before it
// changes the configuration of the whole cluster. Leaders and replicas then start again from what the
// store holds, whichever document is defective.
var storeIsRepaired = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(len(model.pending(storeRepairs(model.status, model.status.StoreDefects))) == 0)
	},
	obstacle: says("The replication must not be changed until the metadata store is repaired."),
	mayPass:  true,
	harm:     health.StoreDefect,
}

// setPartitionCount returns the action for a cluster without partitions. A store that lost its
// contents may be recreated with 0 partitions, to be filled by hand, and the count cannot be
// changed again.
func (t *triage) setPartitionCount(*health.Condition) actions.List {
	if t.status.Has(health.MigratingMetadata) || len(t.status.StoreDefects) > 0 {
		return actions.List{actions.EditConfiguration.Described(
			"Finish restoring or migrating the metadata store. Do not set the number of partitions before that.")}
	}
	return actionsOf(actions.SetPartitionCount)
}

// explainRemovedVoters returns a pointer to the rule's page, because no repair has been tested.
func (*triage) explainRemovedVoters(*health.Condition) actions.List {
	return actions.List{{
		Kind:    actions.Inspect,
		Do:      message.New("Read what to do about a removed member."),
		Command: message.New("restate-lint explain metadata-quorum"),
	}}
}
