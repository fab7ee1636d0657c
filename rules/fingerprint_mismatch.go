package rules

import (
	"fmt"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/disks"
)

var _ = register(Rule{
	ID:       "fingerprint-mismatch",
	Severity: Error,
	Category: Metadata,
	Needs:    []snapshots.Kind{snapshots.ClusterMarker},
	Summary:  "a data directory belongs to another cluster",
	Doc: Doc{
		Checks: "The fingerprint and the cluster name in the `.cluster-marker` of every captured data directory, against those in `nodes_config`. One **error** for each other fingerprint or name.",
		Why: "A cluster gets its fingerprint once and never changes it. A data directory with another one belongs to another cluster, or to an earlier one of the same name. " +
			"Restate 1.7 refuses to start with it. An older release takes it for its own.",
		Legal: "If the files of two clusters were put into one folder.",
		Fix: "Find out whose file it is. If it lies on a node of this cluster, do not start that server over it. Give the node its own data directory " +
			"(`base-dir`, `node-name`, `cluster-name`), and keep the other one: it may be the only copy of its cluster.",
		Evidence: []string{
			"Restate 1.5 makes a fingerprint for new and for existing clusters, and rejects a nodes configuration that changes it (restatedev/restate #3727)",
			"Restate 1.7 writes it into the cluster marker, and refuses to start when it differs; #4294 (it is going to be required)",
		},
	},
	Run: func(pass *Pass) {
		if len(pass.Snapshot.Markers) == 0 {
			return
		}
		own := pass.Snapshot.Markers[0]
		if nodes := pass.Snapshot.Nodes; nodes == nil {
			pass.Lacks(snapshots.NodesConfig) // the markers can only be compared with each other
		} else {
			own = &disks.Marker{Document: nodes.Document, ClusterName: nodes.ClusterName, Fingerprint: nodes.Fingerprint, FingerprintAt: nodes.FingerprintAt}
			if pass.Snapshot.Inexact(nodes.Document) {
				pass.Lacks(snapshots.NodesConfig)
				own.Fingerprint = 0
			}
		}
		foreign := make(map[string][]*disks.Marker) // by what tells that they are of another cluster
		for _, marker := range pass.Snapshot.Markers {
			switch {
			case marker.Fingerprint != 0 && own.Fingerprint != 0 && marker.Fingerprint != own.Fingerprint:
				foreign[marker.Fingerprint.String()] = append(foreign[marker.Fingerprint.String()], marker)
			case marker.ClusterName != "" && own.ClusterName != "" && marker.ClusterName != own.ClusterName:
				foreign["cluster-name"] = append(foreign["cluster-name"], marker)
			case marker.Fingerprint == 0:
				pass.Lacks(snapshots.ClusterMarker)
			}
		}
		for part, markers := range foreign {
			first := markers[0]
			sources := mapped(markers, func(marker *disks.Marker) string { return marker.Document.Source.Name.String() })
			f := Finding{
				Subject:  Subject{Document: first.Document.Key(), Part: part},
				Title:    wording.Say(sources, "belongs", "belong") + " to another cluster",
				Observed: fmt.Sprintf("cluster name %q, fingerprint %v", first.ClusterName, first.Fingerprint),
				Expected: fmt.Sprintf("cluster name %q, fingerprint %v, as in %s", own.ClusterName, own.Fingerprint, own.Document.Source.Name),
				Why:      "Or the cluster was set up anew under its old name.",
				At:       first.FingerprintAt,
				Related:  []Related{{Message: "the cluster", At: own.FingerprintAt}},
				Steps:    []Step{{Do: "Do not start a server with this data directory: give the node its own."}, {Do: "Find out whose it is, and keep it: it may be the only copy of its cluster."}},
			}
			if part == "cluster-name" {
				f.Why, f.At = "A server refuses to start with it.", first.ClusterNameAt
			}
			pass.Report(f)
		}
	},
})
