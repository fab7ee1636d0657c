package metadata

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// EtcdMemberUnreachable reports that some requests to etcd fail, because a node cannot connect to
// one of its members.
var EtcdMemberUnreachable = &lint.Rule{
	ID:        "etcd-member-unreachable",
	Severity:  lint.Warning,
	Category:  lint.Metadata,
	WithModel: diagnosis.Checks{Run: checkEtcdMemberUnreachable},
}

func checkEtcdMemberUnreachable(pass *diagnosis.Pass) {
	record := pass.Capture.Record
	store := pass.Capture.MetadataStore
	isOfUnknownType := store.IsExternal && store.Type == ""
	if store.Type == evidence.Etcd || isOfUnknownType {
		pass.RequireKnown(record.MetadataStoreResponded(), "the capture records no successful request to the store")
	}
	// if no read succeeded, the whole store is unavailable, which the verdict reports
	if !record.MetadataStoreResponded() || len(record.EtcdConnectFailures) == 0 {
		return
	}
	failures := record.EtcdConnectFailures
	var addresses []text.Untrusted
	for _, failure := range failures {
		if failure.Address != "" {
			addresses = append(addresses, failure.Address)
		}
	}
	observed := wording.Count(len(failures), "read") + " of the capture failed with a connection error"
	if len(addresses) > 0 {
		observed += " for " + wording.JoinAnd(lists.SortedUnion(addresses))
	}
	pass.Report(lint.Finding{
		Title:    "Some requests to the metadata store fail: a member of etcd is unreachable",
		Observed: observed,
		Expected: "a connection to every address in metadata-client.addresses",
		Why: "Restate keeps sending a share of its requests to that member, and does not retry them on another. " +
			"Registering a service then fails intermittently.",
		Pos: failures[0].Pos,
		Actions: advice.Inspect("Find the member of etcd that is down or unreachable, and bring it back. "+
			"If it is permanently lost, remove it from metadata-client.addresses on all nodes.",
			"etcdctl endpoint health --cluster"),
	})
}
