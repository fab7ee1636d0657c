//go:build bench && unix

package benchmarks

import (
	"bytes"
	"os/exec"
	"testing"

	"restate-lint/internal/testing/testcluster"
)

// Healthy clusters without zones, in the sizes of docs/reference/performance.md.
var (
	smallCluster  = testcluster.Cluster{Nodes: 24, NodesetSize: 9, SegmentsPerNodeset: 4, Logs: 1024, Segments: 10}
	mediumCluster = testcluster.Cluster{Nodes: 99, NodesetSize: 9, SegmentsPerNodeset: 4, Logs: 8192, Segments: 10}
	largeCluster  = testcluster.Cluster{Nodes: 99, NodesetSize: 9, SegmentsPerNodeset: 2, Logs: 65535, Segments: 2}
	agedCluster   = testcluster.Cluster{Nodes: 12, NodesetSize: 9, SegmentsPerNodeset: 4, Logs: 24, Segments: 4000}
)

// withZones spreads c over three zones, so that check also simulates the loss of each.
func withZones(c testcluster.Cluster) testcluster.Cluster {
	c.Zones, c.BalancedNodesets = 3, true
	return c
}

// withRemovedMembers returns c with zones, after three of its nodes were removed. Only sealed
// segments still list them.
func withRemovedMembers(c testcluster.Cluster) testcluster.Cluster {
	c.Nodes, c.RemovedNodes, c.IntactTails = c.Nodes-3, 3, true
	return withZones(c)
}

// withUnknownMembers returns c with zones, after three of its nodes were erased from the nodes
// configuration. Open segments list them too.
func withUnknownMembers(c testcluster.Cluster) testcluster.Cluster {
	c.Nodes, c.AbsentNodes = c.Nodes-3, 3
	return withZones(c)
}

// withMembersWithoutRole returns c with zones, after one node in each has lost its log-server role.
// Restate still selects those nodes, so check has to predict the next nodeset of each log.
func withMembersWithoutRole(c testcluster.Cluster) testcluster.Cluster {
	c.NodesWithoutRole = 3
	return withZones(c)
}

// BenchmarkMainJob compares check on two exported files with a Node.js script that only lists the
// absent members.
func BenchmarkMainJob(b *testing.B) {
	node, err := exec.LookPath("node")
	if err != nil {
		b.Skip("Node.js is not installed")
	}
	for _, work := range []struct {
		name      string
		cluster   testcluster.Cluster
		maxMemory float64
	}{
		{"small/healthy", smallCluster, 0.55},
		{"small/zones", withZones(smallCluster), 0.55},
		{"small/removed", withRemovedMembers(smallCluster), 0.55},
		{"small/unknown", withUnknownMembers(smallCluster), 0.6},
		{"small/roles", withMembersWithoutRole(smallCluster), 0.6},
		{"medium/healthy", mediumCluster, 0.4},
		{"medium/zones", withZones(mediumCluster), 0.4},
		{"medium/removed", withRemovedMembers(mediumCluster), 0.45},
		{"medium/unknown", withUnknownMembers(mediumCluster), 0.45},
		{"medium/roles", withMembersWithoutRole(mediumCluster), 0.5},
		{"large/healthy", largeCluster, 0.55},
		{"large/zones", withZones(largeCluster), 0.55},
		{"large/removed", withRemovedMembers(largeCluster), 0.6},
		{"large/unknown", withUnknownMembers(largeCluster), 0.6},
		{"large/roles", withMembersWithoutRole(largeCluster), 0.65},
		{"aged/healthy", agedCluster, 0.35},
		{"aged/zones", withZones(agedCluster), 0.35},
		{"aged/removed", withRemovedMembers(agedCluster), 0.35},
		{"aged/unknown", withUnknownMembers(agedCluster), 0.35},
		{"aged/roles", withMembersWithoutRole(agedCluster), 0.55},
	} {
		b.Run(work.name, func(b *testing.B) {
			nodes, logs := writeMetadata(b, work.cluster)
			check := restateLint(b, "check", "--no-config", nodes, logs)
			script := command{node, "testdata/absent-nodes.js", nodes, logs}
			hasAbsent := work.cluster.RemovedNodes+work.cluster.AbsentNodes > 0
			isHealthy := !hasAbsent && work.cluster.NodesWithoutRole == 0
			if report, passes := outputOf(b, check); passes != isHealthy {
				b.Fatalf("the cluster is healthy: %t, but check reports: %s", isHealthy, report)
			}
			if list, _ := outputOf(b, script); (len(bytes.TrimSpace(list)) > 0) != hasAbsent {
				b.Fatalf("the cluster has absent members: %t, but the script lists: %.200s", hasAbsent, list)
			}
			comparison{subject: check, reference: script, readmeFigure: readmeFigure(b, largeExportFigure), maxMemory: work.maxMemory}.run(b)
		})
	}
}

// outputOf runs c and returns its standard output, and whether it exited with 0.
func outputOf(b *testing.B, c command) (output []byte, passes bool) {
	b.Helper()
	process := exec.Command(c[0], c[1:]...)
	output, err := process.Output()
	if process.ProcessState == nil {
		b.Fatal(err)
	}
	return output, err == nil
}
