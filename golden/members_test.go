package golden_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/postmortem/capturediff"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// withMembers returns the example golden file with the given JSON as its members.
func withMembers(members string) []byte {
	return bytes.Replace(exampleGolden().Encode(), []byte(`"facts"`), []byte(`"members": `+members+`, "facts"`), 1)
}

func TestDecode_RejectsDamagedMembers(t *testing.T) {
	for members, want := range map[string]string{
		`null`:                            "at least one node",
		`{}`:                              "at least one node",
		`[{"segments": "0_0"}]`:           "at least one node",
		`{"\u001b": {"segments": "0_0"}}`: `"\x1b": want each node once`,
		`{"N1": null}`:                    "want segments",
		`{"N1": {"segments": " "}}`:       "want segments",
		`{"N1": {"segments": ["0_0"]}}`:   "want segments",
		`{"N1": {"segments": "7"}}`:       "is not a range",
		`{"N1": {"segments": "0_4-2"}}`:   "is not a range",

		`{"N1": {"segments": "4294967296_0"}}`:                        "is not a range",
		`{"N1": {"segments": "0_0-2 0_2"}}`:                           "0_2 is there twice",
		`{"N1": {"segments": "0_0-4294967295"}}`:                      "more than 10000",
		`{"N1": {"segments": "0_0-9999"}, "N2": {"segments": "0_0"}}`: "more than 10000",
		`{"N1": {"segments": "0_0"}, "N1": {"segments": "0_1"}}`:      "each node once",
		`{"N1": {"segments": "0_0", "min_generation": -1}}`:           "min_generation",
		`{"N1": {"segments": "0_0", "min_generaton": 5}}`:             "is unknown",
		`{"N1": {"segments": "0_0", "segments": "0_1"}}`:              "repeated",
		`{"N1": {"segments": "0_0"}}, "members": {}`:                  "the key is there twice",
		`{"N1": {"segments": "0_0", "min_generation": null}}`:         "min_generation",
	} {
		t.Run(members, func(t *testing.T) {
			_, err := golden.Decode(withMembers(members))
			if !errors.Is(err, golden.ErrMalformed) {
				t.Fatalf("Decode() = %v, want ErrMalformed", err)
			}
			if !strings.Contains(err.Error(), want) {
				t.Errorf("Decode() = %q, want %q in it", err, want)
			}
		})
	}
}

// withChains returns the example golden with one log for each length. All segments are on N1 and N2.
func withChains(lengths ...int) *golden.Golden {
	g := exampleGolden()
	g.Members.Logs = make(map[cluster.LogID]*snapshots.Log)
	g.LogIDs = nil
	for id, length := range lengths {
		log := &snapshots.Log{ID: cluster.LogID(id)}
		for index := range length {
			log.Segments = append(log.Segments, snapshots.Segment{
				BaseLSN: cluster.LSN(10*index + 1), Index: cluster.SegmentIndex(index),
				Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{2, 1}},
			})
		}
		g.Members.Logs[log.ID], g.LogIDs = log, append(g.LogIDs, log.ID)
	}
	return g
}

func TestEncode_RecordsNewestUntrimmedSegments(t *testing.T) {
	trimmed, sealed := withChains(4), withChains(3000, 3000)
	trimmed.Members.Logs[0].TrimPoint.LSN = 20
	log := sealed.Members.Logs[1]
	log.Segments = append(log.Segments, snapshots.Segment{Kind: snapshots.SealMarker, Index: log.Tail().Index})
	for name, test := range map[string]struct {
		report    *golden.Golden
		want      string
		wantOmits bool
	}{
		"at the bound":     {report: withChains(4999, 0, 1), want: "0_0-4998 2_0"},
		"beyond the bound": {report: withChains(5000, 0, 1), want: "0_1-4999 2_0", wantOmits: true},
		"seal marker":      {report: sealed, want: "0_500-2999 1_500-2999", wantOmits: true},
		"trim point":       {report: trimmed, want: "0_2-3"},
	} {
		t.Run(name, func(t *testing.T) {
			file := string(throughFile(t, test.report).Encode())
			if want := `"N2": {"segments": "` + test.want + `"}`; !strings.Contains(file, want) {
				t.Errorf("the file lacks %s:\n%s", want, file)
			}
			if got := strings.Contains(file, "members_omit_segments"); got != test.wantOmits {
				t.Errorf("the file says that it omits segments: %t, want %t", got, test.wantOmits)
			}
		})
	}
}

// The bound applies to the file, and not to the capture, in which the recorded segments have become old.
func TestCompare_FindsEditBehindManyNewSegments(t *testing.T) {
	current := withChains(6000)
	current.Members.Logs[0].Segments[0].Placement.Nodeset = []cluster.NodeID{1}
	d := mustCompare(t, throughFile(t, withChains(1)), current)
	if !slices.ContainsFunc(d.Findings, golden.IsHiddenError) {
		t.Errorf("Compare() = %q, want a hidden error", d.Summary())
	}
}

// assertSurvivesWithoutConsent checks that the error with the given fingerprint fails OnlyNew and
// needs consent, and still does after all other changes were accepted, repeatedly and under each filter.
func assertSurvivesWithoutConsent(t failer, accepted, current *golden.Golden, fingerprint string) {
	t.Helper()
	isTheError := func(c statediff.FindingChange) bool { return c.Fingerprint == fingerprint }
	for _, filter := range []golden.ChangeFilter{golden.OnlyResolved, golden.OnlyNew, "", "", ""} {
		check := mustCompare(t, accepted, current)
		check.ApplyFilter(golden.OnlyNew)
		if !slices.ContainsFunc(lists.Filter(check.Findings, isTheError), check.FindingNeedsConsent) {
			t.Fatal(fingerprint, " needs no consent (", check.Summary(), ") with the file\n", string(accepted.Encode()))
		}
		d := mustCompare(t, accepted, current)
		d.ApplyFilter(filter)
		accepted = throughFile(t, d.Accept(func(key string) bool { return !strings.HasPrefix(key, fingerprint) }))
	}
}

// A modelCluster generates the exports of a history. It has five log servers and two logs.
type modelCluster struct {
	version int
	nodes   [5]modelNode
	// nodesets has the members of all segments of each log, and trimmed the number that are gone.
	nodesets [2][][]string
	trimmed  [2]int
}

type modelNode struct {
	name, storage string // storage is empty for a removed node
	generation    int
}

var (
	routineSteps = []string{"restart", "new segment", "trim", "reorder"}
	harmfulSteps = []string{"set storage", "remove", "edit", "remove and edit", "reuse id", "rename"}
)

func newModelCluster() *modelCluster {
	m := &modelCluster{version: 1, nodesets: [2][][]string{{{"1", "2", "3", "4"}}, {{"5", "4", "2", "1"}}}}
	for i := range m.nodes {
		m.nodes[i] = modelNode{name: fmt.Sprint("n", i+1), storage: "read-write", generation: 2}
	}
	return m
}

// advance takes up to five of the given steps. N1 is the sequencer, and never changes.
func (m *modelCluster) advance(r *rapid.T, steps []string) {
	for _, step := range rapid.SliceOfN(rapid.SampledFrom(steps), 1, 5).Draw(r, "steps") {
		id, log := rapid.IntRange(2, 5).Draw(r, "node"), rapid.IntRange(0, 1).Draw(r, "log")
		node, chain := &m.nodes[id-1], m.nodesets[log]
		editOut := func(nodeset []string) []string { return lists.Without(nodeset, []string{fmt.Sprint(id)}) }
		m.version++
		switch step {
		case "restart":
			node.generation++
		case "new segment":
			m.nodesets[log] = append(chain, editOut([]string{"1", "2", "3", "4", "5"}))
		case "trim":
			m.trimmed[log] = len(chain) - 1
		case "reorder":
			slices.Reverse(chain[len(chain)-1])
		case "set storage":
			node.storage = rapid.SampledFrom([]string{"data-loss", "read-write", "disabled", "read-only"}).Draw(r, "storage")
		case "remove":
			node.storage = ""
		case "edit":
			chain[m.trimmed[log]] = editOut(chain[m.trimmed[log]])
		case "remove and edit":
			node.storage, m.nodesets[0], m.nodesets[1] = "", lists.Map(m.nodesets[0], editOut), lists.Map(m.nodesets[1], editOut)
		case "reuse id":
			node.storage, node.generation = "read-write", 1
		case "rename":
			node.name += "x"
		}
	}
}

// export checks the two documents of m.
func (m *modelCluster) export(t *testing.T) *diagnosis.Result {
	t.Helper()
	var nodes, names, logs []string
	for i, node := range m.nodes {
		if node.storage == "" {
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, i+1))
			continue
		}
		names = append(names, fmt.Sprintf(`%q:%d`, node.name, i+1))
		nodes = append(nodes, fmt.Sprintf(`[%[1]d,{"Node":{"name":%[2]q,"address":"http://n%[1]d:5122/",`+
			`"current_generation":[%[1]d,%[3]d],"roles":["admin","http-ingress","worker","log-server"],`+
			`"log_server_config":{"storage_state":%[4]q}}}]`, i+1, node.name, node.generation, node.storage))
	}
	for log, nodesets := range m.nodesets {
		var chain []string
		for index := m.trimmed[log]; index < len(nodesets); index++ {
			params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:2","replication":{"node":2},"nodeset":[%s]}`,
				uint64(log)<<32|uint64(index), strings.Join(nodesets[index], ","))
			chain = append(chain, fmt.Sprintf(`[%d,{"kind":"replicated","index":%d,"params":%q}]`, 10*index+1, index, params))
		}
		logs = append(logs, fmt.Sprintf(`[%d,{"chain":[%s]}]`, log, strings.Join(chain, ",")))
	}
	const config = `{"default_provider":{"replicated":{"replication_property":"{node: 2}","target_nodeset_size":0}}}`
	files := fstest.MapFS{
		"nodes_config.json": {Data: fmt.Appendf(nil, `{"version":%d,"cluster_name":"c","name_lookup":{%s},"nodes":[%s]}`,
			m.version, strings.Join(names, ","), strings.Join(nodes, ","))},
		"bifrost_config.json": {Data: fmt.Appendf(nil, `{"version":%d,"config":%s,"logs":[%s]}`,
			m.version, config, strings.Join(logs, ","))},
	}
	return checkCapture(t, load.CaptureRef{Name: "prod", FS: files, Files: slices.Sorted(maps.Keys(files))})
}

// If diff finds a new error about an absent member between two exports, or doubts that such an error
// was repaired, the second export does not pass on the golden file of the first without consent. With
// consent, it does. TestOnlyNew_FailsOnEveryNewErrorOfDiff has the same law for real captures.
func TestAccept_KeepsEveryLostMemberOfDiffUntilConsent(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		m := newModelCluster()
		before := m.export(t)
		for range 4 {
			m.advance(r, slices.Concat(harmfulSteps, routineSteps))
			after := m.export(t)
			if after.Coverage.Unchecked != nil {
				return // it can never pass
			}
			accepted, current := throughFile(r, golden.FromResult(&before.Result)), golden.FromResult(&after.Result)
			for _, c := range capturediff.NewDiff("", before, after).Findings {
				isLoss := c.Kind == statediff.FindingNew && c.IsAboutAbsentMember() || c.Doubt.ConcealsAbsence()
				if isLoss && c.Severity == lint.Error {
					assertSurvivesWithoutConsent(r, accepted, current, c.Fingerprint)
				}
			}
			next := throughFile(r, mustCompare(r, accepted, current).Accept(acceptAll))
			if d := mustCompare(r, next, current); d.HasChanges() {
				r.Fatalf("Compare() after accepting everything = %q, want no difference", d.Summary())
			}
			before = after
		}
	})
}

// N4 gets a visible error, of which only one part is accepted. Then N4 is in service again, and the
// export looks healthy.
func TestAccept_PartOfVisibleErrorKeepsItsEvidence(t *testing.T) {
	for name, test := range map[string]struct {
		storage, key        string
		isEdited, wantError bool
	}{
		"removed":             {storage: "", key: golden.ClusterKey, wantError: true},
		"disabled":            {storage: "disabled", key: golden.ClusterKey, wantError: false},
		"disabled and edited": {storage: "disabled", key: golden.ClusterKey, isEdited: true, wantError: true},
		"data-loss":           {storage: "data-loss", key: "log-server-data-loss@node/N4", wantError: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := newModelCluster()
			report := func() *golden.Golden { return golden.FromResult(&m.export(t).Result) }
			accepted := throughFile(t, report())
			m.nodes[3].storage = test.storage
			if test.isEdited {
				m.nodesets[0][0] = []string{"1", "2", "3"}
			}
			next := mustCompare(t, accepted, report()).Accept(func(key string) bool { return key == test.key })
			m.nodes[3].storage = "read-write"
			d := mustCompare(t, throughFile(t, next), report())
			if got := slices.ContainsFunc(d.Findings, golden.IsHiddenError); got != test.wantError {
				t.Errorf("Compare() = %q, want a hidden error: %t", d.Summary(), test.wantError)
			}
		})
	}
}

func TestApply_RoutineOperationRewritesNoFile(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		m, store := newModelCluster(), golden.Store{Dir: t.TempDir()}
		if err := store.Write(golden.FromResult(&m.export(t).Result)); err != nil {
			r.Fatal(err)
		}
		m.advance(r, routineSteps)
		c := store.Compare(golden.FromResult(&m.export(t).Result), nil)
		if c.State != golden.Matching {
			r.Fatalf("Compare() = %s, want it to match", c.Outcome())
		}
		if written, err := store.Apply([]golden.Update{c.Update(c.Accept(acceptAll))}); err != nil || len(written) > 0 {
			r.Fatalf("Apply() = %v, %v, want nothing written", written, err)
		}
	})
}
