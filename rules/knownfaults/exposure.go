package knownfaults

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/schema"
)

func hasSeveralNodes(pass *diagnosis.Pass) bool {
	return len(pass.Snapshot.Nodes.Registered(func(*snapshots.Node) bool { return true })) > 1
}

// describeProcessors returns prefix followed by the partition processors for which want is true. It
// returns "" if none match or no processor status was captured.
func describeProcessors(pass *diagnosis.Pass, prefix string, want func(evidence.ProcessorStatus) bool) string {
	if !pass.RequireDocuments(documents.LiveProcessors) {
		return ""
	}
	var found []string
	for _, p := range pass.Capture.Live.Processors {
		if want(p) {
			found = append(found, fmt.Sprintf("partition %d on %v", p.Partition, p.Node.ID))
		}
	}
	return wording.If(len(found) > 0, prefix+wording.JoinAnd(found))
}

// describePendingMigration returns "" only if the capture shows that all replicas use vqueues.
func describePendingMigration(pass *diagnosis.Pass) string {
	if !pass.RequireDocuments(documents.LiveProcessors) {
		return "the capture does not show whether the partitions have migrated"
	}
	return describeProcessors(pass, "without vqueues: ", func(p evidence.ProcessorStatus) bool {
		return !p.UsesVqueues()
	})
}

func describeLogs(pass *diagnosis.Pass, prefix string, want func(*snapshots.Log) bool) string {
	if !pass.RequireDocuments(documents.BifrostConfig) {
		return ""
	}
	var found []cluster.LogID
	for log := range pass.Snapshot.Logs.All() {
		if want(log) {
			found = append(found, log.ID)
		}
	}
	return wording.If(len(found) > 0, prefix+"log "+wording.JoinAnd(wording.FormatRanges(found)))
}

// capturedDeployments returns the deployments in the schema registry, or nil if the registry is
// absent or was not captured.
func capturedDeployments(pass *diagnosis.Pass) []schema.Deployment {
	if pass.Snapshot.HasNoSchema() || !pass.RequireDocuments(documents.SchemaRegistry) {
		return nil
	}
	return pass.Capture.Registry.Deployments
}

func describeHasServices(pass *diagnosis.Pass) string {
	return wording.If(len(capturedDeployments(pass)) > 0, "the cluster has services")
}

// describeAmbiguousRevisions lists the services whose latest revision is registered by several
// deployments, or returns "" if there are none. A node chooses one of these deployments again each
// time it starts, so even a cluster of one node is affected.
//
// If the capture lacks the schema registry, the check is undecided only for a cluster of several
// nodes, which can choose differently from each other.
func describeAmbiguousRevisions(pass *diagnosis.Pass) string {
	needsNoRegistry := pass.Capture.Registry == nil && !hasSeveralNodes(pass)
	if needsNoRegistry || len(capturedDeployments(pass)) == 0 {
		return ""
	}
	var found []string
	for _, service := range pass.Capture.Registry.Services() {
		if newest := service.NewestDeployments(); len(newest) > 1 {
			var ids []string
			for _, deployment := range newest {
				ids = append(ids, deployment.ID.String())
			}
			deployments := wording.JoinAnd(ids)
			found = append(found, fmt.Sprintf("%v at revision %d in %s", service.Name, newest[0].Revision, deployments))
		}
	}
	return wording.If(len(found) > 0, wording.JoinAnd(found))
}

// describeLazyStateServices lists the services that load their state lazily. It skips those that
// use the Java SDK, which is not affected by the bug.
func describeLazyStateServices(pass *diagnosis.Pass) string {
	var found []string
	for _, deployment := range capturedDeployments(pass) {
		for _, service := range deployment.Services {
			isAffected := service.LazyState && !strings.Contains(string(deployment.SDK), "java")
			if isAffected && !slices.Contains(found, service.Name.String()) {
				found = append(found, service.Name.String())
			}
		}
	}
	return wording.If(len(found) > 0, "services with lazy state: "+wording.JoinAnd(found))
}
