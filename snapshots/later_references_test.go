package snapshots

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// In each row, both documents have version 5. N1 and N2 are log servers, N3 was removed, and N4 is
// disabled. The only segment, 0_1, has the nodeset N1 and N2.
func TestFindLaterReferences_Decisions(t *testing.T) {
	const tombstone = `[3,"Tombstone"],`
	readWrite := storageJSON("read-write")
	before, after, _ := strings.Cut(nodesJSON(readWrite, readWrite, readWrite, storageJSON("disabled")), `[3,{`)
	nodesConfig := before + tombstone + after[strings.Index(after, `[4,{`):]

	segment := func(index int, nodeset string) string {
		return strings.Replace(segmentRow(0, index, index+1), "[N1, N2]", nodeset, 1)
	}
	logs := func(version cluster.Version, index int, nodeset string) *CachedTable {
		return tableOf(t, documents.LiveLogs, version, segment(1, "[N1, N2]"), segment(index, nodeset))
	}
	nodes := func(version cluster.Version, ids ...int) *CachedTable {
		row := func(id int) string {
			return fmt.Sprintf(`{"id":%d,"log-server":true,"storage_state":"read-write"}`, id)
		}
		return tableOf(t, documents.LiveNodes, version, lists.Map(ids, row)...)
	}
	paste := func(index cluster.SegmentIndex, member cluster.NodeID, presence Presence) *PartialMetadata {
		return &PartialMetadata{
			Loglets:  []*Loglet{{ID: cluster.NewLogletID(0, index), Nodeset: []cluster.NodeID{1, member}}},
			Presence: func(cluster.NodeID) Presence { return presence },
		}
	}
	type tables = []*CachedTable
	for name, test := range map[string]struct {
		tables        tables
		pasted        *PartialMetadata
		wantLoglets   []string
		wantUnsettled []cluster.NodeID
	}{
		"a new segment has registered members": {tables: tables{logs(6, 2, "[N1, N2]")}},
		"a new segment has a removed member":   {tables: tables{logs(6, 2, "[N1, N3]")}, wantLoglets: []string{"0_2"}},
		"a new segment has a disabled member":  {tables: tables{logs(6, 2, "[N1, N4]")}, wantLoglets: []string{"0_2"}},
		"a new segment has an unknown member": {
			tables: tables{logs(6, 2, "[N1, N9]"), nodes(5, 1, 2)}, wantLoglets: []string{"0_2"},
		},
		"the unknown member has joined since": {tables: tables{logs(6, 2, "[N1, N9]"), nodes(6, 1, 2, 9)}},
		"the unknown member may have joined since": {
			tables: tables{logs(6, 2, "[N1, N9]")}, wantUnsettled: []cluster.NodeID{9},
		},
		"an older table has a segment that was trimmed since": {tables: tables{logs(4, 0, "[N1, N3]")}},
		"a member was removed between the reads": {
			tables: tables{logs(5, 2, "[N1]"), nodes(6, 1)}, wantLoglets: []string{"0_1"},
		},
		"a member was removed, and the log may have been trimmed before": {
			tables: tables{nodes(6, 1)}, wantUnsettled: []cluster.NodeID{2},
		},
		"a member was removed after a trim": {
			tables: tables{tableOf(t, documents.LiveLogs, 6, segment(2, "[N1]"), segment(3, "[N1]")), nodes(6, 1)},
		},
		"a pasted new loglet has a removed member": {
			pasted: paste(2, 3, Unverified), wantLoglets: []string{"0_2"}, wantUnsettled: []cluster.NodeID{3},
		},
		"a pasted loglet was trimmed since":        {pasted: paste(0, 3, Unverified)},
		"a paste lists a member that joined since": {pasted: paste(2, 9, Registered)},
	} {
		t.Run(name, func(t *testing.T) {
			s := builderOf(nodesConfig, logsJSON(segmentJSON(1, "[1,2]"))).Finish(withTables(test.tables...))
			s.FindLaterReferences(test.pasted)
			got := lists.Map(s.Later.Loglets, func(l *Loglet) string { return l.ID.String() })
			if !slices.Equal(got, test.wantLoglets) {
				t.Errorf("Loglets = %v, want %v", got, test.wantLoglets)
			}
			if !slices.Equal(s.Later.Unsettled, test.wantUnsettled) {
				t.Errorf("Unsettled = %v, want %v", s.Later.Unsettled, test.wantUnsettled)
			}
		})
	}
}

// N3 is registered, and only a segment that began after the log metadata was read needs it.
func TestFindLaterReferences_NamesNewMembers(t *testing.T) {
	readWrite := storageJSON("read-write")
	table := tableOf(t, documents.LiveLogs, 6, segmentRow(0, 1, 2), strings.Replace(segmentRow(0, 2, 3), "N2", "N3", 1))
	s := builderOf(nodesJSON(readWrite, readWrite, readWrite), logsJSON(segmentJSON(1, "[1,2]"))).Finish(withTables(table))
	s.FindLaterReferences(nil)
	if got, want := s.Later.NewMembers, []cluster.NodeID{3}; !slices.Equal(got, want) {
		t.Errorf("NewMembers = %v, want %v", got, want)
	}
}

// Only the last member of the new segment is absent.
func TestFindLaterReferences_ReadsLongNodesetOfTableToItsEnd(t *testing.T) {
	nodeset := "[" + strings.Repeat("N1, ", 2000) + "N2]"
	table := tableOf(t, documents.LiveLogs, 6, segmentRow(0, 1, 2), strings.Replace(segmentRow(0, 2, 3), "[N1, N2]", nodeset, 1))
	nodes := nodesJSON(storageJSON("read-write"), storageJSON("disabled"))
	s := builderOf(nodes, logsJSON(segmentJSON(1, "[1,2]"))).Finish(withTables(table))
	s.FindLaterReferences(nil)
	if got := lists.Map(s.Later.Loglets, func(l *Loglet) string { return l.ID.String() }); !slices.Equal(got, []string{"0_2"}) {
		t.Errorf("Loglets = %v, want 0_2", got)
	}
}
