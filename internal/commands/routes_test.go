package commands

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/testing/property"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/load"
)

type memberState int

const (
	inService memberState = iota
	disabled
	tombstone
	neverRegistered
)

// A moment is the state of a cluster, which its methods print as restatectl 1.7.12 does.
type moment struct {
	members []memberState // of N1, N2, …
	logs    [][][]int     // the nodeset of each segment of each log
}

func drawMoment(t *rapid.T) moment {
	states := rapid.SampledFrom([]memberState{inService, disabled, tombstone, neverRegistered})
	members := append([]memberState{inService}, rapid.SliceOfN(states, 2, 5).Draw(t, "members")...)
	others := rapid.SliceOfNDistinct(rapid.IntRange(2, len(members)), 1, 2, rapid.ID)
	nodeset := rapid.Map(others, func(ids []int) []int { return append([]int{1}, ids...) })
	return moment{members, rapid.SliceOfN(rapid.SliceOfN(nodeset, 1, 3), 1, 3).Draw(t, "logs")}
}

// absentMembers returns the sorted ids of the nodeset members that are not in service.
func (m moment) absentMembers() (ids []string) {
	for _, id := range slices.Concat(slices.Concat(m.logs...)...) {
		if m.members[id-1] != inService {
			ids = append(ids, fmt.Sprint("N", id))
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// registered fills in layout with the id and the storage state of each registered node.
func (m moment) registered(layout string) (entries []string) {
	for i, state := range m.members {
		if storage, ok := map[memberState]string{inService: "read-write", disabled: "disabled"}[state]; ok {
			entries = append(entries, strings.NewReplacer("#", fmt.Sprint(i+1), "STATE", storage).Replace(layout))
		}
	}
	return entries
}

func (m moment) nodesConfig() string {
	entries := m.registered(`[#, {"Node": {"name": "n#", "address": "http://n#:5122/", "current_generation": [#, 1],
		"roles": ["log-server"], "log_server_config": {"storage_state": "STATE"}}}]`)
	for i, state := range m.members {
		if state == tombstone {
			entries = append(entries, fmt.Sprintf(`[%d, "Tombstone"]`, i+1))
		}
	}
	return `{"version": 9, "cluster_name": "a", "nodes": [` + strings.Join(entries, ",") + "]}\n"
}

func (m moment) nodeRows() string {
	return "[" + strings.Join(m.registered(`{"plain_node_id":"N#","gen_node_id":"N#:1","name":"n#","state":"alive",`+
		`"address":"http://n#:5122/","has_log_server_role":true,"has_worker_role":true,"has_admin_role":true,`+
		`"storage_state":"STATE","nodes_configuration_version":9}`), ",") + "]\n"
}

func (m moment) nodesList() string {
	return "Node Configuration (v9)\n NODE  GEN  NAME  STORAGE-STATE\n" +
		strings.Join(m.registered(" N#    1    n#    STATE\n"), "")
}

func (m moment) params(log, index int) string {
	return fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:1","replication":{"node":2},"nodeset":[%s]}`,
		int64(log)<<32+int64(index), wording.Join(m.logs[log][index], ","))
}

func (m moment) bifrostConfig() string {
	var logs []string
	for log, chain := range m.logs {
		var segments []string
		for i := range chain {
			segments = append(segments,
				fmt.Sprintf(`[%d, {"index": %d, "kind": "replicated", "params": %q}]`, 1+i, i, m.params(log, i)))
		}
		logs = append(logs, fmt.Sprintf(`[%d, {"chain": [%s]}]`, log, strings.Join(segments, ",")))
	}
	return `{"version": 9, "logs": [` + strings.Join(logs, ",") + "]}\n"
}

// segmentRows returns the rows of the table logs for the last limit segments of each log.
func (m moment) segmentRows(limit int) string {
	var rows []string
	for log, chain := range m.logs {
		for i := max(len(chain)-limit, 0); i < len(chain); i++ {
			rows = append(rows, fmt.Sprintf(`{"log_id":%d,"segment_index":%d,"loglet_id":"%[1]d_%[2]d","base_lsn":%d,`+
				`"kind":"replicated","sequencer":"N1:1","replication":"{node: 2}","nodeset":"[N%s]",`+
				`"logs_metadata_version":9}`, log, i, 1+i, wording.Join(chain[i], ", N")))
		}
	}
	return "[" + strings.Join(rows, ",") + "]\n"
}

// logsDescribe returns the output of `logs describe --extra` for the last limit segments of each log.
func (m moment) logsDescribe(limit int) string {
	var out strings.Builder
	for log, chain := range m.logs {
		fmt.Fprintf(&out, "\nLog Id: %d (v9)\n  IDX  LOGLET-ID  EFF-NODESET   PARAMS\n", log)
		for i := max(len(chain)-limit, 0); i < len(chain); i++ {
			effective := lists.Filter(chain[i], func(id int) bool {
				return m.members[id-1] == inService || m.members[id-1] == neverRegistered
			})
			fmt.Fprintf(&out, "  %d    %d_%d        %-12s  %s\n",
				i, log, i, "[N"+wording.Join(effective, ", N")+"]", m.params(log, i))
		}
		fmt.Fprintf(&out, "---\n%d/%d segments shown.\n", min(limit, len(chain)), len(chain))
	}
	return out.String()
}

// checkMembers returns the sorted nodeset members that check reports for the files, and whether its
// outcome says that the check was complete.
func checkMembers(t *rapid.T, files ...string) (ids []string, isComplete bool) {
	selected, err := rules.Matching(rules.All(), "nodeset-*")
	if err != nil {
		t.Fatal(err)
	}
	capture, err := load.Open(files...)
	if err != nil {
		return nil, false
	}
	result := diagnosis.Check(capture, selected, analyze.Options{})
	for _, finding := range result.Findings {
		ids = append(ids, path.Base(finding.Fingerprint))
	}
	slices.Sort(ids)
	return ids, result.Outcome.Cause == ""
}

func TestCheck_AllRoutesNameTheSameAbsentMembers(t *testing.T) {
	t.Chdir(t.TempDir())
	property.Check(t, func(t *rapid.T) {
		m := drawMoment(t)
		nodes := twoDocuments{"document": m.nodesConfig(), "rows": m.nodeRows(), "list": m.nodesList()}
		logs := twoDocuments{
			"document": m.bifrostConfig(), "rows": m.segmentRows(3), "describe": m.logsDescribe(3),
			"short-rows": m.segmentRows(1), "short-describe": m.logsDescribe(2),
		}
		nodes.writeTo(t, "nodes")
		logs.writeTo(t, "logs")
		want := m.absentMembers()
		compare := func(nodesRoute, logsRoute string) {
			got, isComplete := checkMembers(t, "nodes/"+nodesRoute, "logs/"+logsRoute)
			routes := fmt.Sprintf("nodes from %s and logs from %s", nodesRoute, logsRoute)
			switch {
			case isComplete:
				if !slices.Equal(got, want) {
					t.Fatalf("the check of %s reports %v, want %v", routes, got, want)
				}
			case !strings.HasPrefix(logsRoute, "short"):
				t.Fatalf("the check of %s is incomplete, want it complete", routes)
			case slices.ContainsFunc(got, func(id string) bool { return !slices.Contains(want, id) }):
				t.Fatalf("the incomplete check of %s reports %v, want a subset of %v", routes, got, want)
			}
		}
		for _, nodesRoute := range slices.Sorted(maps.Keys(nodes)) {
			for _, logsRoute := range slices.Sorted(maps.Keys(logs)) {
				compare(nodesRoute, logsRoute)
			}
		}
		// Without storage states, the effective nodesets show which members are disabled.
		names := " NODE  GEN  NAME\n" + strings.Join(m.registered(" N#    1    n#\n"), "")
		twoDocuments{"names": names}.writeTo(t, "nodes")
		compare("names", "describe")
	})
}

func TestCheck_UnselectedColumnIsNoFaultOfTheCluster(t *testing.T) {
	m := moment{members: make([]memberState, 3), logs: [][][]int{{{1, 2, 3}, {1, 2, 3}}}}
	const voter = `"has_metadata_server_role":true,"metadata_server_state":"member","has_ingress_role":true,`
	tables := strings.ReplaceAll(m.nodeRows(), `"storage_state"`, voter+`"storage_state"`) + m.segmentRows(2)
	t.Chdir(t.TempDir())
	twoDocuments{"t.json": tables}.writeTo(t, "all")
	mustExit(t, "check all/t.json", 0)
	for _, column := range []string{
		"segment_index", "loglet_id", "sequencer", "replication", "nodeset",
		"has_admin_role", "has_log_server_role", "storage_state", "metadata_server_state",
	} {
		twoDocuments{"t.json": strings.ReplaceAll(tables, `"`+column+`"`, `"other"`)}.writeTo(t, column)
		mustExit(t, "check "+column+"/t.json", 3)
	}
}

func TestCheck_ErrorOfAnyToolIsAFailedExport(t *testing.T) {
	t.Chdir(t.TempDir())
	for content, want := range map[string]int{
		"sh: restatectl: not found\n":             3,
		"error: unable to upgrade connection\n":   3,
		"\x1b[31mError:\x1b[0m no node responded": 3,
		"<html>502 Bad Gateway</html>":            3,
		`{"name": "app"}`:                         0,
		"// a comment\n{}":                        0,
		"\ufeff[]":                                0,
		"42":                                      0,
	} {
		files := twoDocuments{"nodes.json": content, "logs.json": content, "restate.toml": "cluster-name = \"a\"\n"}
		files.writeTo(t, "prod")
		mustExit(t, "check prod", want)
	}
}
