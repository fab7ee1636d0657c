package golden_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"restate-lint/golden"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// withParameters is like withChains, but gives each segment a replication, and one of three nodes
// as its sequencer, whose generation rises with every segment.
func withParameters(lengths ...int) *golden.Golden {
	g := withChains(lengths...)
	for id, log := range g.Members.Logs {
		for i := range log.Segments {
			s := &log.Segments[i]
			s.Kind = snapshots.Replicated
			s.Placement.Nodeset, s.Placement.Replication = []cluster.NodeID{3, 1, 2}, cluster.Replication{Node: 2}
			s.Sequencer = cluster.GenerationalNodeID{ID: cluster.NodeID(1 + (int(id)+i)%3), Generation: uint32(1 + i/3)}
		}
	}
	return g
}

// A golden file notices the edit of any segment that it records, and no other change of a segment.
func TestCompare_FindsEditedParameters(t *testing.T) {
	unchanged := func(*snapshots.Segment) {}
	lower := func(s *snapshots.Segment) { s.Placement.Replication.Node = 1 }
	otherSequencer := func(s *snapshots.Segment) { s.Sequencer.ID = 7 }
	for name, test := range map[string]struct {
		accepted, current func(*snapshots.Segment)
		want              string // the fact that changes, or ""
	}{
		"nothing":            {unchanged, unchanged, ""},
		"lower replication":  {unchanged, lower, "replication of segment"},
		"higher replication": {lower, unchanged, "replication of segment"},
		"another scope": {
			unchanged, func(s *snapshots.Segment) { s.Placement.Replication.Zone = 2 }, "replication of segment",
		},
		"another sequencer":  {unchanged, otherSequencer, "sequencer of segment"},
		"another generation": {unchanged, func(s *snapshots.Segment) { s.Sequencer.Generation++ }, "sequencer of segment"},
		"the replication was unknown": {
			func(s *snapshots.Segment) { s.Placement.Replication = cluster.Replication{} }, lower, "",
		},
		"the replication was invalid": {func(s *snapshots.Segment) { s.Placement.Replication.Zone = 3 }, lower, ""},
		"the sequencer was unknown":   {func(s *snapshots.Segment) { s.Sequencer.ID = 0 }, otherSequencer, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range property.Seeds(8) {
				random := property.Rand(seed)
				log, index := cluster.LogID(random.IntN(3)), random.IntN(4)
				accepted, current := withParameters(4, 4, 4), withParameters(5, 4, 6)
				test.accepted(&accepted.Members.Logs[log].Segments[index])
				test.current(&current.Members.Logs[log].Segments[index])
				d := mustCompare(t, throughFile(t, accepted), current)
				if got := d.ConsentReasons(); len(got) > 0 != (test.want != "") {
					t.Errorf("segment %d_%d: ConsentReasons() = %q, want a reason only for an edit", log, index, got)
				}
				d.ApplyFilter(golden.OnlyNew)
				got := ""
				for _, event := range d.Events {
					got += event.Fact
				}
				if got != test.want {
					t.Errorf("segment %d_%d: OnlyNew keeps the change %q, want %q", log, index, got, test.want)
				}
			}
		})
	}
}

// A file has room for the nodesets of more segments than for their base LSNs.
func TestCompare_FindsEditedParameterWithoutBaseLSN(t *testing.T) {
	accepted, current := withParameters(5000), withParameters(5000)
	for i := range 5000 {
		accepted.Members.Logs[0].Segments[i].Placement.Nodeset = []cluster.NodeID{1}
		current.Members.Logs[0].Segments[i].Placement.Nodeset = []cluster.NodeID{1}
	}
	current.Members.Logs[0].Segments[0].Sequencer.ID = 7
	if d := mustCompare(t, throughFile(t, accepted), current); !d.EditsSegments() {
		t.Errorf("Compare() = %q, want an edited segment", d.Summary())
	}
}

// No two consecutive segments have the same sequencer, which is the worst case for the ranges.
func TestEncode_ParametersAddLessThanHalf(t *testing.T) {
	for _, shape := range []struct{ logs, segments int }{{4, 3}, {24, 10}, {24, 400}, {1024, 10}} {
		lengths := make([]int, shape.logs)
		for i := range lengths {
			lengths[i] = shape.segments
		}
		file, added := withParameters(lengths...).Encode(), 0
		for line := range strings.Lines(string(file)) {
			if strings.HasPrefix(line, `  "replications"`) || strings.HasPrefix(line, `  "sequencers"`) {
				added += len(line)
			}
		}
		if rest := len(file) - added; added == 0 || added >= rest/2 {
			t.Errorf("%+v: the parameters add %d bytes to %d, want less than half", shape, added, rest)
		}
	}
}

func TestDecode_RejectsDamagedParameters(t *testing.T) {
	for field, want := range map[string]string{
		`"sequencers": {"N1": "0_0"}`:                      "not a valid value",
		`"replications": {"{node: 0}": "0_0"}`:             "not a valid value",
		`"replications": ["0_0"]`:                          "of the type array",
		`"sequencers": {"N1:1": ""}`:                       "want the segments",
		`"sequencers": {"N1:1": "0_0-1_1"}`:                "want the segments",
		`"sequencers": {"N1:1": "1_0-0_0"}`:                "want the segments",
		`"sequencers": {"N1:1": "0_0-0_1-1_0"}`:            "want the segments",
		`"sequencers": {"N1:1": "0_0-1_0", "N2:1": "0_1"}`: "each once",
		`"sequencers": {"N1:1": "0_0", "N1:1": "0_1"}`:     "is there twice",
	} {
		t.Run(field, func(t *testing.T) {
			_, err := golden.Decode(withMembers(`{"N1": {"segments": "0_0-1 1_0"}}, ` + field))
			if !errors.Is(err, golden.ErrMalformed) || !strings.Contains(err.Error(), want) {
				t.Errorf("Decode() = %v, want ErrMalformed with %q", err, want)
			}
		})
	}
}

func TestEncode_ParametersSurviveDecoding(t *testing.T) {
	g := withParameters(3, 0, 2)
	g.Members.Logs[0].Segments[1].Placement.Replication = cluster.Replication{Zone: 2}
	file := g.Encode()
	want := `"replications": {"{node: 2}": "0_0 0_2-2_1", "{zone: 2}": "0_1"},` + "\n" +
		`  "sequencers": {"N1:1": "0_0 2_1", "N2:1": "0_1", "N3:1": "0_2-2_0"}`
	if !bytes.Contains(file, []byte(want)) {
		t.Errorf("the file lacks %s:\n%s", want, file)
	}
	if diff := fileDiff(g, throughFile(t, g)); diff != "" {
		t.Errorf("the decoded file differs (-want +got):\n%s", diff)
	}
}
