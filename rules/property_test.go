package rules_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// Disable rapid's failure files, which would be written among the test cases. A failure still
// prints its seed.
var _ = flag.Set("rapid.nofailfile", "true")

// A modelCluster is a randomly generated cluster. The tests render it as documents, and compute the
// expected findings from it independently of the code under test.
type modelCluster struct {
	nodes []modelNode
	logs  []modelLog
}

type modelNode struct {
	id         uint32
	removed    bool
	state      string
	location   string
	generation uint32
}

type modelLog struct {
	id       uint32
	segments []modelSegment
}

type modelSegment struct {
	base               uint64
	index              uint32
	kind               string
	nodeset            []uint32
	node, zone, region int // replication factors; 0 if the scope is not constrained
	sequencer          string
}

func drawModelCluster(t *rapid.T) modelCluster {
	var w modelCluster
	const highest = 9
	for _, id := range rapid.SliceOfNDistinct(rapid.Uint32Range(0, highest), 1, 7, rapid.ID).Draw(t, "ids") {
		w.nodes = append(w.nodes, modelNode{
			id:      id,
			removed: rapid.IntRange(0, 3).Draw(t, "removed") == 0,
			state: rapid.SampledFrom([]string{"read-write", "read-write", "disabled", "read-only", "gone",
				"data-loss", "provisioning", "hibernating"}).Draw(t, "state"),
			location:   rapid.SampledFrom([]string{"", "eu", "eu.", "eu.a", "eu.b", "us.a"}).Draw(t, "location"),
			generation: rapid.Uint32Range(1, 3).Draw(t, "generation"),
		})
	}
	for _, id := range rapid.SliceOfNDistinct(rapid.Uint32Range(0, 12), 0, 5, rapid.ID).Draw(t, "logs") {
		log := modelLog{id: id}
		base, index := uint64(1), rapid.Uint32Range(0, 12).Draw(t, "first index")
		for range rapid.IntRange(1, 4).Draw(t, "segments") {
			log.segments = append(log.segments, drawSegment(t, base, index, highest+3))
			base += rapid.Uint64Range(1, 1000).Draw(t, "records")
			index += rapid.Uint32Range(1, 3).Draw(t, "hole")
		}
		if rapid.IntRange(0, 4).Draw(t, "sealed") == 0 {
			log.segments = append(log.segments, modelSegment{base: base, index: log.segments[len(log.segments)-1].index, kind: "sealed"})
		}
		w.logs = append(w.logs, log)
	}
	return w
}

func drawSegment(t *rapid.T, base uint64, index, highest uint32) modelSegment {
	s := modelSegment{base: base, index: index, kind: "replicated"}
	if rapid.IntRange(0, 9).Draw(t, "local") == 0 {
		s.kind = "local"
		return s
	}
	// may contain duplicates
	s.nodeset = rapid.SliceOfN(rapid.Uint32Range(0, highest), 0, 6).Draw(t, "nodeset")
	s.sequencer = fmt.Sprintf("N%d:%d", rapid.Uint32Range(0, highest).Draw(t, "sequencer"), rapid.Uint32Range(1, 4).Draw(t, "run"))
	// The factor of a wider scope may exceed that of a narrower one, because Restate uses the
	// factors as given.
	s.node, s.zone, s.region = rapid.IntRange(0, 4).Draw(t, "node"), rapid.IntRange(0, 3).Draw(t, "zone"), rapid.IntRange(0, 2).Draw(t, "region")
	if s.node+s.zone+s.region == 0 {
		s.node = 1
	}
	return s
}

// expectedFindings computes the findings that the nodeset rules must report for the model, as
// sorted lines "severity fingerprint".
func (c modelCluster) expectedFindings() []string {
	known := make(map[uint32]modelNode)
	for _, node := range c.nodes {
		known[node.id] = node
	}
	var found []string
	for _, log := range c.logs {
		for _, segment := range log.segments {
			report := func(severity, rule, format string, args ...any) {
				entity := fmt.Sprintf("log/%d/segment/%d", log.id, segment.index) + fmt.Sprintf(format, args...)
				found = append(found, severity+" "+rule+"@"+entity)
			}
			nodes, zones, regions := make(map[uint32]bool), make(map[string]bool), make(map[string]bool)
			members := slices.Clone(segment.nodeset)
			slices.Sort(members)
			members = slices.Compact(members)
			for _, id := range members {
				node, registered := known[id]
				switch {
				case !registered:
					report("error", "nodeset-unknown-node", "/node/N%d", id)
					continue
				case node.removed || node.state == "disabled":
					report("error", "nodeset-removed-node", "/node/N%d", id)
					continue
				case node.state == "data-loss" || node.state == "gone":
					continue
				}
				nodes[id] = true
				region, zone, _ := strings.Cut(node.location, ".")
				if region != "" {
					regions[region] = true
				}
				if zone != "" {
					zones[node.location] = true
				}
			}
			if segment.kind != "replicated" {
				continue
			}
			copies := segment.node
			if copies == 0 {
				copies = segment.zone
			}
			if copies == 0 {
				copies = segment.region
			}
			switch {
			case len(members) < copies || len(nodes) == len(members): // no member was lost
			case len(nodes) == 0:
				report("error", "segment-under-replicated", "")
			case len(nodes) < copies || len(zones) < segment.zone || len(regions) < segment.region:
				report("warning", "segment-under-replicated", "")
			}
		}
	}
	slices.Sort(found)
	return found
}

// A renderStyle holds the formatting and ordering choices that do not change the meaning of a
// model's documents.
type renderStyle struct {
	indent      string
	nodes, logs []int // permutations of the lists
	params      string
}

func drawRenderStyle(t *rapid.T, w modelCluster) renderStyle {
	return renderStyle{
		indent: rapid.SampledFrom([]string{"  ", "\t", ""}).Draw(t, "indent"),
		nodes:  rapid.Permutation(indexes(len(w.nodes))).Draw(t, "order of nodes"),
		logs:   rapid.Permutation(indexes(len(w.logs))).Draw(t, "order of logs"),
		params: rapid.SampledFrom([]string{"", "", " "}).Draw(t, "indent of parameters"),
	}
}

func indexes(n int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = i
	}
	return list
}

func (c modelCluster) render(p renderStyle) fstest.MapFS {
	type object = map[string]any
	nodes, logs, names := []any{}, []any{}, object{}
	for _, i := range p.nodes {
		node := c.nodes[i]
		if node.removed {
			nodes = append(nodes, []any{node.id, "Tombstone"})
			continue
		}
		name := fmt.Sprintf("n%d", node.id)
		names[name] = node.id
		nodes = append(nodes, []any{node.id, object{"Node": object{
			"name": name, "address": "http://" + name + ":5122/",
			"current_generation": []uint32{node.id, node.generation}, "location": node.location,
			"roles": []string{"worker", "log-server"}, "log_server_config": object{"storage_state": node.state},
		}}})
	}
	for _, i := range p.logs {
		log := c.logs[i]
		chain := []any{}
		for _, s := range log.segments {
			config := object{"index": s.index, "kind": s.kind, "created_at": nil}
			switch s.kind {
			case "local":
				config["params"] = "1234567890"
			case "sealed":
				config["params"] = `{"sealed_at":1795400061039}`
			default:
				config["params"] = s.params(log.id, p.params)
			}
			chain = append(chain, []any{s.base, config})
		}
		logs = append(logs, []any{log.id, object{"chain": chain}})
	}
	document := func(v any) *fstest.MapFile {
		text, err := json.Marshal(v)
		if p.indent != "" {
			text, err = json.MarshalIndent(v, "", p.indent)
		}
		if err != nil {
			panic(err)
		}
		return &fstest.MapFile{Data: append(text, '\n')}
	}
	return fstest.MapFS{
		"nodes_config.json": document(struct {
			Version     int    `json:"version"`
			ClusterName string `json:"cluster_name"`
			NameLookup  object `json:"name_lookup"`
			Nodes       []any  `json:"nodes"`
		}{5, "c", names, nodes}),
		"bifrost_config.json": document(struct {
			Version int    `json:"version"`
			Config  object `json:"config"`
			Logs    []any  `json:"logs"`
		}{7, nil, logs}),
	}
}

func (s modelSegment) params(log uint32, indent string) string {
	replication := make(map[string]int)
	for scope, factor := range map[string]int{"node": s.node, "zone": s.zone, "region": s.region} {
		if factor > 0 {
			replication[scope] = factor
		}
	}
	params := struct {
		Loglet      uint64         `json:"loglet_id"`
		Sequencer   string         `json:"sequencer"`
		Replication map[string]int `json:"replication"`
		Nodeset     []uint32       `json:"nodeset"`
	}{uint64(log)<<32 | uint64(s.index), s.sequencer, replication, append([]uint32{}, s.nodeset...)}
	text, err := json.Marshal(params)
	if indent != "" {
		text, err = json.MarshalIndent(params, "", indent)
	}
	if err != nil {
		panic(err)
	}
	return string(text)
}

func runRules(t rapid.TB, files fstest.MapFS, selected []*lint.Rule) *diagnosis.Result {
	snapshot, _ := load.ReadFS("case", files, ruletest.FileNames(files)...)
	result := invariant.Check(t, snapshot, selected, analyze.Options{})
	if err := result.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	for _, outcome := range result.RuleResults {
		if outcome.State == analyze.Crashed {
			t.Fatal(outcome.Rule + " crashed: " + outcome.Crash)
		}
	}
	return result
}

// The nodeset rules report exactly the findings of a naive reference implementation, and point at
// the affected member.
func TestNodesetRules_MatchReferenceModel(t *testing.T) {
	var selected []*lint.Rule
	for _, id := range []string{"nodeset-unknown-node", "nodeset-removed-node", "segment-under-replicated"} {
		selected = append(selected, rules.Find(id))
	}
	property.Check(t, func(t *rapid.T) {
		w := drawModelCluster(t)
		files := w.render(drawRenderStyle(t, w))
		result := runRules(t, files, selected)
		var got []string
		for _, f := range result.Findings {
			for element := range f.Affected.Elements {
				subject := f.Subject.WithElement(lint.SegmentUnit, element)
				got = append(got, fmt.Sprintf("%v %s@%s", element.Severity, f.Rule, subject.Key()))
			}
			if f.Subject.Node == nil {
				continue
			}
			for o := range analyze.NewLocator(result.Snapshot, result.Model).Examples(&f, f.Affected) {
				if _, err := analyze.ResolvePositions([]*text.Position{&o.Pos}); err != nil {
					t.Fatal(err)
				}
				source := string(files[string(o.Pos.File)].Data[o.Pos.Offset:])
				id := strings.TrimPrefix(f.Subject.Node.String(), "N")
				if number := source[:len(source)-len(strings.TrimLeft(source, "0123456789"))]; number != id {
					t.Errorf("%s points at %.20q, want the number %s", o.Subject.Key(), source, id)
				}
			}
		}
		slices.Sort(got)
		if want := w.expectedFindings(); !slices.Equal(got, want) {
			t.Errorf("findings mismatch (-model +rules):\n%s", cmp.Diff(want, got))
		}
	})
}

// No finding depends on the formatting of documents or on the order of their nodes and logs.
func TestRules_IgnoreOrderAndFormatting(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		w := drawModelCluster(t)
		findingsInRandomStyle := func() []string {
			var lines []string
			for _, f := range runRules(t, w.render(drawRenderStyle(t, w)), rules.All()).Findings {
				lines = append(lines, fmt.Sprintf("%v %s\n  title %s\n  observed %s\n  why %s", f.Severity,
					f.Fingerprint, f.Title, f.Observed, f.Why))
			}
			return lines
		}
		if first, second := findingsInRandomStyle(), findingsInRandomStyle(); !slices.Equal(first, second) {
			t.Fatalf("the findings depend on the style (-first +second):\n%s", cmp.Diff(first, second))
		}
	})
}

// A healthy cluster with all the documents of Restate 1.7 produces no finding above a note.
func TestRules_AcceptHealthyCluster(t *testing.T) {
	for _, c := range loadCases(t) {
		if c.Rule != "absent-node-referenced" || c.Name != "healthy" {
			continue
		}
		for _, f := range runRules(t, c.Files, rules.All()).Findings {
			if f.Severity > lint.Note {
				t.Errorf("the rules report the %v %s (%s), want only notes", f.Severity, f.Fingerprint, f.Title)
			}
		}
		return
	}
	t.Fatal("there is no case absent-node-referenced/healthy")
}

// No rule may crash on documents that are null, empty, malformed or truncated. The corruptions
// rotate over the documents of all cases, so each corruption is applied many times.
func TestRules_DoNotCrashOnDamagedCaptures(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	damages := []func(string) string{
		func(string) string { return "" },
		func(string) string { return "null\n" },
		func(string) string { return "{}\n" },
		func(string) string { return "[[]]\n" },
		func(string) string { return "not json\n" },
		func(string) string { return `{"version":1}` },
		func(string) string {
			return `{"version":1,"nodes":[[1,{"Node":null}],[2],[]],"logs":[[0,null],[1,{"chain":[[1]]}]],"partitions":[[0,{}]]}`
		},
		func(text string) string { return strings.ReplaceAll(text, "1", "-1") },
		func(text string) string { return strings.ReplaceAll(text, `"params"`, `"settings"`) },
		func(text string) string { return strings.ReplaceAll(text, "{", "[") },
		func(text string) string { return text[:len(text)/3] },
		func(text string) string { return text[:len(text)*3/4] },
		func(text string) string { return text[len(text)/2:] },
	}
	next := 0
	for _, c := range sampleCases(t) {
		t.Run(c.Rule+"/"+c.Name, func(t *testing.T) {
			for _, name := range ruletest.FileNames(c.Files) {
				if len(c.Files[name].Data) > 1<<20 {
					continue // the file is only padded with white space
				}
				for range 2 {
					damaged := maps.Clone(c.Files)
					damaged[name] = &fstest.MapFile{Data: []byte(damages[next%len(damages)](string(c.Files[name].Data)))}
					next++
					runRules(t, damaged, rules.All())
				}
			}
		})
	}
}

// Partitions that share a fault produce one finding, regardless of their number.
func TestRules_MergeFindingsWithSharedCause(t *testing.T) {
	c := testcluster.Cluster{Logs: 1 << 12, Segments: 1}
	files := fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "partition_table.json": {Data: c.PartitionTable()}}
	var all strings.Builder
	for partition := range c.Logs {
		all.Write(c.Epoch(partition))
	}
	withUnknownReplica := strings.ReplaceAll(all.String(), `"replica_set": [`, `"replica_set": [99,`)
	if withUnknownReplica == all.String() {
		t.Fatal("the epochs have no replica set to add N99 to")
	}
	files["epochs.json"] = &fstest.MapFile{Data: []byte(withUnknownReplica)}
	result := runRules(t, files, rules.All())
	if got := len(result.Snapshot.Epochs); got != c.Logs {
		t.Errorf("the capture has the epochs of %d partitions, want %d", got, c.Logs)
	}
	if got := len(result.Findings); got > 20 {
		t.Errorf("the rules report %d findings, want at most 20", got)
	}
}
