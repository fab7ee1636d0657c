package snapshots

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots/cluster"
)

// templateLearnedFrom returns the template with which the fast path reads the segments that follow
// segment, which is JSON.
func templateLearnedFrom(segment string) *segmentTemplate {
	var template segmentTemplate
	template.learn(segment, 0, snapshotOf(logsJSON(segment)).Logs.Get(0).Head())
	return &template
}

// nextSegment has the layout of segmentJSON, with numbers of other lengths.
const nextSegment = `[91,{"index":90,"kind":"replicated","params":` +
	`"{\"loglet_id\":90,\"sequencer\":\"N4294967295:0\",\"replication\":{\"node\":1},\"nodeset\":[10,9]}"}]`

// The fast path learns a template from the text of one segment, and reads later segments that
// differ only in their numbers. The wanted values are the numbers in nextSegment. Other tests would
// not notice a template that never matches, because the general parser then takes over.
func TestSegmentTemplate_MatchesNextSegment(t *testing.T) {
	got, length := templateLearnedFrom(segmentJSON(1, "[1]")).match([]byte(nextSegment))
	if length != len(nextSegment) {
		t.Fatalf("match() consumed %d bytes, want all %d", length, len(nextSegment))
	}
	if want := []cluster.NodeID{10, 9}; !slices.Equal(got.Placement.Nodeset, want) {
		t.Errorf("match() has the nodeset %v, want %v", got.Placement.Nodeset, want)
	}
	want := Segment{
		BaseLSN: 91, Index: 90, Kind: Replicated, Loglet: 90,
		Sequencer: cluster.GenerationalNodeID{ID: 4294967295, Generation: 0},
	}
	if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(Segment{}, "Placement", "row", "offset", "bareNodeset")); diff != "" {
		t.Errorf("match() mismatch (-want +got):\n%s", diff)
	}
}

// The fast path leaves an unusual number to the general parser.
func TestSegmentTemplate_DoesNotMatchUnusualIndex(t *testing.T) {
	template := templateLearnedFrom(segmentJSON(1, "[1]"))
	for name, index := range map[string]string{
		"empty":          "",
		"leading zero":   "01",
		"negative":       "-1",
		"exponent":       "1e0",
		"beyond 32 bits": "4294967296",
		"beyond 64 bits": "18446744073709551617",
	} {
		t.Run(name, func(t *testing.T) {
			segment := strings.Replace(nextSegment, `"index":90`, `"index":`+index, 1)
			if _, length := template.match([]byte(segment)); length > 0 {
				t.Errorf("match(%s) consumed %d bytes, want no match", segment, length)
			}
		})
	}
}

// The fast path applies only after an intact replicated segment. It must not change how a valid or
// a malformed nodeset is read.
func TestSegmentTemplate_NodesetDoesNotDependOnPreviousSegment(t *testing.T) {
	for _, nodeset := range []string{
		"[1]", "[10,9]", "[0]", "[]", "[01]", "[1,]", "[1,,2]", "[1,2", "[1,2,", "11,2]", "[1:]", "[4294967297]",
		"[1]2]", "[1]2,3]", "",
	} {
		t.Run("nodeset "+nodeset, func(t *testing.T) {
			placementAfter := func(previous string) *Placement {
				return snapshotOf(logsJSON(previous, segmentJSON(1, nodeset))).Logs.Get(0).Tail().Placement
			}
			general, fast := placementAfter(localSegment), placementAfter(segmentJSON(0, "[7]"))
			if diff := cmp.Diff(general, fast, cmpopts.EquateComparable(cluster.Replication{})); diff != "" {
				t.Errorf("Placement mismatch (-general parser +fast path):\n%s", diff)
			}
		})
	}
}
