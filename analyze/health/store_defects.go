package health

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// HasStoreDefect reports whether the metadata store has a defect of the given kind.
func (st *Status) HasStoreDefect(kind snapshots.StoreDefectKind) bool {
	return slices.ContainsFunc(st.StoreDefects, func(d snapshots.StoreDefect) bool { return d.Kind == kind })
}

// hasLostStoreContents reports whether the store cannot supply metadata that the cluster has been
// using, which counts as degraded. An undecodable document is a change that the nodes rejected.
func (st *Status) hasLostStoreContents() bool {
	return slices.ContainsFunc(st.StoreDefects, func(d snapshots.StoreDefect) bool { return d.Kind != snapshots.StoreDocumentUndecodable })
}

// storeDefectHeadlines holds the statement of the headline about each kind of defect.
var storeDefectHeadlines = map[snapshots.StoreDefectKind]message.Template{
	snapshots.StoreOutdated: "The metadata store is older than the metadata that the nodes use: it was restored or replaced.",
	snapshots.StoreForeign: "The metadata store belongs to another cluster than the running nodes, " +
		"unless files of this capture were replaced.",
	snapshots.StoreFull:             "etcd is full and rejects all writes (alarm NOSPACE).",
	snapshots.StoreRejectsWrite:     "The metadata store rejects the {document} as too large.",
	snapshots.StoreLostEncoding:     "Objects in the metadata bucket have lost their Content-Encoding header.",
	snapshots.StoreLacksDocument:    "The {document} is missing from the metadata store.",
	snapshots.StoreDocumentTooLarge: "The {document} in the metadata store is too large for the nodes to read.",
	snapshots.StoreDocumentUndecodable: "Restate cannot load the {document} from the metadata store. " +
		"The last valid {document} may exist only in the memory of a running server.",
}

// describeStoreDefects adds the defects of the metadata store to the headline.
func (st *Status) describeStoreDefects() {
	outdated := false
	for _, defect := range st.StoreDefects {
		if defect.Kind != snapshots.StoreOutdated || !outdated { // that statement names no document
			st.addHeadline(storeDefectHeadlines[defect.Kind], message.Args{Document: defect.Document})
		}
		outdated = outdated || defect.Kind == snapshots.StoreOutdated
	}
	if len(st.StoreDefects) > 0 {
		st.addHeadline("Do not restart any node.", message.Args{})
	}
}

// mayLackServices reports whether running nodes cannot read the schema registry from the store. A
// node that started since then has no services, and no table shows which version a node has cached.
func (a *assessor) mayLackServices() bool {
	return a.status.Basis == Observed && slices.ContainsFunc(a.status.StoreDefects, func(d snapshots.StoreDefect) bool {
		return d.Document == documents.SchemaRegistry && d.Kind != snapshots.StoreOutdated
	})
}

// disabledSchedulers returns the nodes that are up and run with worker.disable-scheduler.
func (a *assessor) disabledSchedulers() []cluster.NodeID {
	return a.nodesWhere(func(n *sim.Node) bool { return n.SchedulerDisabled && a.status.IsUp(n.ID) })
}

// describeDisabledSchedulers adds the nodes that run no invocations to the headline.
func (a *assessor) describeDisabledSchedulers() {
	a.status.addNodesHeadline(a.disabledSchedulers(), "{nodes} {runs|run} with the maintenance option worker.disable-scheduler.")
}
