package whatif_test

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
)

// A storedSegment is a generated segment. Its sets of nodes are bit masks: bit i stands for N(i+1).
type storedSegment struct {
	id            cluster.LogletID
	nodeset       uint
	copies, zones int
}

// readability tries every set of members that can have acknowledged a record. some is true if one of
// them has no node in up, and all if none has.
func (s storedSegment) readability(zoneOf []int, up uint) (some, all bool) {
	all = true
	for quorum := s.nodeset; quorum > 0; quorum = (quorum - 1) & s.nodeset {
		var zones uint
		for i, zone := range zoneOf {
			zones |= quorum >> i & 1 << zone
		}
		if bits.OnesCount(quorum) >= s.copies && bits.OnesCount(zones) >= s.zones {
			some, all = some || quorum&up == 0, all && quorum&up == 0
		}
	}
	return some, all
}

// drawNodes returns the entries of a nodes configuration, the zone of each node, and the sets of
// nodes that have their records and that are registered.
func drawNodes(t *rapid.T) (entries []string, zoneOf []int, intact, registered uint) {
	for i := range rapid.IntRange(2, 6).Draw(t, "nodes") {
		zoneOf = append(zoneOf, rapid.IntRange(0, 2).Draw(t, "zone"))
		fate := rapid.SampledFrom([]string{"read-write", "read-write", "read-write", "read-only", "data-loss", "disabled", "removed", "reused"}).Draw(t, "fate")
		if i == 0 {
			fate = "read-write"
		}
		role := "log-server"
		switch fate {
		case "removed":
			entries = append(entries, fmt.Sprintf(`[%d,"Tombstone"]`, i+1))
			continue
		case "reused":
			role, fate = "http-ingress", "provisioning"
		case "read-write", "read-only":
			intact |= 1 << i
		}
		registered |= 1 << i
		entries = append(entries, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://n%[1]d:5122/","current_generation":[%[1]d,1],`+
			`"location":"eu.z%d","roles":[%q],"log_server_config":{"storage_state":%q}}}]`, i+1, zoneOf[i], role, fate))
	}
	return entries, zoneOf, intact, registered
}

// drawLog returns the entry of a log in the log metadata, and its segments.
func drawLog(t *rapid.T, log cluster.LogID, zoneOf []int) (entry string, segments []storedSegment) {
	var chain []string
	count, base := rapid.IntRange(1, 4).Draw(t, "segments"), rapid.SampledFrom([]int{1, 50}).Draw(t, "first LSN")
	for index := range count {
		s := storedSegment{id: cluster.NewLogletID(log, cluster.SegmentIndex(index))}
		s.nodeset = rapid.UintRange(1, 1<<len(zoneOf)-1).Draw(t, "nodeset")
		var members, zones []int
		for i, zone := range zoneOf {
			if s.nodeset>>i&1 == 1 {
				members, zones = append(members, i+1), append(zones, zone)
			}
		}
		s.copies = rapid.IntRange(1, len(members)).Draw(t, "copies")
		s.zones = rapid.IntRange(0, min(s.copies, len(slices.Compact(slices.Sorted(slices.Values(zones)))))).Draw(t, "zones")
		replication := map[string]int{"node": s.copies}
		if s.zones > 0 {
			replication["zone"] = s.zones
		}
		params, _ := json.Marshal(map[string]any{"loglet_id": uint64(s.id), "sequencer": "N1:1", "replication": replication, "nodeset": members})
		chain = append(chain, fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, base, index, params))
		segments, base = append(segments, s), base+10
	}
	return fmt.Sprintf(`[%d,{"chain":[%s]}]`, log, strings.Join(chain, ",")), segments
}

func TestNewWhatIf_UnreadableSegmentsMatchBruteForce(t *testing.T) {
	outer, seen := t, make(map[string]int)
	property.Check(t, func(t *rapid.T) {
		nodes, zoneOf, intact, registered := drawNodes(t)
		var logs []string
		var segments []storedSegment
		for log := range cluster.LogID(2) {
			entry, more := drawLog(t, log, zoneOf)
			logs, segments = append(logs, entry), append(segments, more...)
		}
		down := rapid.UintRange(0, registered).Draw(t, "down") & registered
		var selectors []string
		for i := range zoneOf {
			if down>>i&1 == 1 {
				selectors = append(selectors, fmt.Sprint("N", i+1))
			}
		}
		s := testcapture.ReadArchive(outer, "generated", &txtar.Archive{Files: []txtar.File{
			{Name: "nodes_config.json", Data: fmt.Appendf(nil,
				`{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[%s]}`, strings.Join(nodes, ","))},
			{Name: "bifrost_config.json", Data: fmt.Appendf(nil, `{"version":1,"logs":[%s]}`, strings.Join(logs, ","))},
		}})
		w, err := whatif.NewWhatIf("1", s, invariant.IdleRules(), selectors)
		if err != nil {
			t.Fatal(err)
		}
		for _, segment := range segments {
			some, all := segment.readability(zoneOf, intact&^down)
			certain := slices.Contains(w.Unreadable.Certain, segment.id)
			possible := slices.Contains(w.Unreadable.Possible, segment.id)
			// The zone of a removed node is not known, so only there may the answer be too cautious.
			mayBeCautious := segment.zones > 1 && segment.nodeset&^registered != 0
			switch {
			case certain != all:
				t.Fatalf("%+v is listed as certainly unreadable: %t, want %t", segment, certain, all)
			case certain && possible:
				t.Fatalf("%+v is listed as certainly and as possibly unreadable, want only the former", segment)
			case some && !certain && !possible:
				t.Fatalf("%+v is not listed, although one of its write quorums is unreadable", segment)
			case possible && !some && !mayBeCautious:
				t.Fatalf("%+v is listed as possibly unreadable, although each write quorum is readable", segment)
			}
			seen[fmt.Sprint(certain, possible)]++
		}
	})
	if len(seen) != 3 {
		t.Errorf("the generated segments had only the answers %v, want all three", seen)
	}
}
