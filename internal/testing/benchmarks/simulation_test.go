//go:build bench && unix

package benchmarks

import (
	"testing"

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
				maxTime:   5,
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
		maxTime:   30,
	}.run(b)
}

func clusterMap(b *testing.B, c testcluster.RunningCluster) command {
	return restateLint(b, "check", "--no-config", "--format", "json", writeCapture(b, c.FS()))
}

// BenchmarkFiveTimesTheNodes detects costs of the cluster map that grow faster than the number of
// nodes. Simulating every pair of nodes would take 25 times as long.
func BenchmarkFiveTimesTheNodes(b *testing.B) {
	smaller := mappedCluster
	smaller.Nodes /= 5
	comparison{subject: clusterMap(b, mappedCluster), reference: clusterMap(b, smaller), maxTime: 5}.run(b)
}

// BenchmarkUnequalNodes shows how much of the speed of the cluster map remains if three zones and
// mixed roles leave fewer nodes interchangeable.
func BenchmarkUnequalNodes(b *testing.B) {
	unequal := mappedCluster
	unequal.Zones, unequal.MixedRoles = 3, true
	comparison{subject: clusterMap(b, unequal), reference: clusterMap(b, mappedCluster), maxTime: 5}.run(b)
}
