//go:build bench && unix

package benchmarks

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testcluster"
)

// The clusters of the simulation benchmarks. A broken link is the expensive case: the failure of
// any node may then affect any partition.
var (
	mappedCluster   = testcluster.RunningCluster{Nodes: 150, Partitions: 1024, BrokenLinks: 1}
	surveyedCluster = testcluster.RunningCluster{Nodes: 30, Partitions: 24, BrokenLinks: 1}
)

// BenchmarkClusterMap compares the reports that forecast the failure of every node and pair of
// nodes with the text report, which forecasts nothing.
func BenchmarkClusterMap(b *testing.B) {
	capture := writeCapture(b, mappedCluster.FS())
	for _, format := range []string{"json", "html"} {
		b.Run(format, func(b *testing.B) {
			comparison{
				subject:   restateLint(b, "check", "--no-config", "--format", format, capture),
				reference: restateLint(b, "check", "--no-config", capture),
			}.run(b)
		})
	}
}

// BenchmarkSurvey compares the survey of some 3,400 sets of failures with one check.
func BenchmarkSurvey(b *testing.B) {
	capture := writeCapture(b, surveyedCluster.FS())
	comparison{
		subject:   restateLint(b, "whatif", "--survey", capture),
		reference: restateLint(b, "check", "--no-config", capture),
	}.run(b)
}

// BenchmarkSurveyOfExport does the same for a healthy export with many segments, each of which must
// stay readable after each failure.
func BenchmarkSurveyOfExport(b *testing.B) {
	c := withZones(smallCluster)
	c.Logs, c.Segments = 4096, 13
	nodes, logs := writeMetadata(b, c)
	comparison{
		subject:   restateLint(b, "whatif", "--survey", nodes, logs),
		reference: restateLint(b, "check", "--no-config", nodes, logs),
	}.run(b)
}

func clusterMap(b *testing.B, c testcluster.RunningCluster) command {
	return restateLint(b, "check", "--no-config", "--format", "html", writeCapture(b, c.FS()))
}

// BenchmarkTenTimesTheNodes detects costs of the cluster map that grow faster than the number of
// nodes. Simulating every pair of nodes would take 100 times as long.
func BenchmarkTenTimesTheNodes(b *testing.B) {
	smaller := mappedCluster
	smaller.Nodes /= 10
	comparison{subject: clusterMap(b, mappedCluster), reference: clusterMap(b, smaller), timesLarger: 10}.run(b)
}

// BenchmarkGates compares the commands that simulate failures and plan changes with check, on
// clusters that need every kind of plan.
func BenchmarkGates(b *testing.B) {
	withDead := func(nodes int) fs.FS {
		return testcluster.RunningCluster{Nodes: nodes, DeadNodes: 3, Partitions: 512}.FS()
	}
	wide := testcluster.Cluster{Nodes: 97, RemovedNodes: 3, Logs: 16384, Segments: 2, NodesetSize: 5, IntactTails: true}
	twoDocuments := fstest.MapFS{"nodes_config.json": {Data: wide.NodesConfig()}, "bifrost_config.json": {Data: wide.LogsConfig()}}
	large := writeCapture(b, withDead(120))
	for _, work := range []struct {
		name, arguments, capture string
	}{
		{"removable, a metadata member", "removable N1", writeCapture(b, twoDocuments)},
		{"removable, one node", "removable N7", large},
		{"removable, dead nodes", "removable --survey", writeCapture(b, withDead(30))},
		{"removable, removed nodes", "removable --survey", writeCapture(b, withRemovedNodes(120, 1024))},
		{"upgrade", "upgrade --to 1.8", large},
		{"whatif", "whatif --without N7", large},
		{"survey", "whatif --survey", large},
	} {
		b.Run(work.name, func(b *testing.B) {
			comparison{
				subject:   restateLint(b, append(strings.Fields(work.arguments), work.capture)...),
				reference: restateLint(b, "check", "--no-config", work.capture),
			}.run(b)
		})
	}
}

// BenchmarkDraining compares a cluster in which one log server drains and one node is dead with the
// same cluster before the drain. The simulator then has to predict new nodesets for each failure.
func BenchmarkDraining(b *testing.B) {
	for _, work := range []struct {
		name, arguments string
		cluster         testcluster.RunningCluster
	}{
		{"check", "check --no-config", testcluster.RunningCluster{Nodes: 150, Partitions: 1024}},
		{"check, zones", "check --no-config", testcluster.RunningCluster{Nodes: 150, Partitions: 1024, Zones: 3}},
		{"removable", "removable N7", testcluster.RunningCluster{Nodes: 50, Partitions: 256}},
		{"map", "check --no-config --format html", testcluster.RunningCluster{Nodes: 20, Partitions: 128}},
	} {
		b.Run(work.name, func(b *testing.B) {
			withDraining := func(nodes int) command {
				c := work.cluster
				c.DeadNodes, c.DrainingNodes = 1, nodes
				return restateLint(b, append(strings.Fields(work.arguments), writeCapture(b, c.FS()))...)
			}
			comparison{subject: withDraining(1), reference: withDraining(0)}.run(b)
		})
	}
}

// withRemovedNodes returns all documents of a cluster whose sealed segments reference three removed nodes.
func withRemovedNodes(nodes, partitions int) fs.FS {
	return testcluster.Cluster{Nodes: nodes - 3, RemovedNodes: 3, Logs: partitions, Segments: 2, IntactTails: true}.FS()
}

// BenchmarkRemovalGrowth detects costs of a removal plan that grow faster than the number of partitions.
func BenchmarkRemovalGrowth(b *testing.B) {
	removal := func(partitions int) command {
		return restateLint(b, "removable", "N7", writeCapture(b, withRemovedNodes(30, partitions)))
	}
	comparison{subject: removal(16_000), reference: removal(1600), timesLarger: 10}.run(b)
}
