package snapshots

import (
	"slices"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// allTables returns the SQL tables nodes (N1 to N3), logs and partitions, as a node returns them
// that has cached the given version of each document.
func allTables(t *testing.T, version cluster.Version) Supplement {
	return withTables(
		tableOf(t, documents.LiveNodes, version, `{"id":2,"metadata-server":true}`,
			`{"id":1,"log-server":true,"storage_state":"read-only","metadata_server_state":"member"}`, `{"id":3}`),
		tableOf(t, documents.LiveLogs, version, segmentRow(1, 0, 1), segmentRow(0, 1, 9), segmentRow(0, 0, 1)),
		tableOf(t, documents.LivePartitions, version,
			`{"id":1,"epoch":"e4","current":true,"replica_set":"[N2, N1]"}`, `{"id":0,"log_id":7}`),
	)
}

// cachedKinds are the documents that can be reconstructed from SQL tables.
var cachedKinds = []documents.Kind{
	documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata,
}

// The capture has no documents, only the SQL tables nodes, logs and partitions. These show the
// metadata that a node has cached, from which each document of cachedKinds is reconstructed.
func TestFinish_TablesStandInForMissingDocuments(t *testing.T) {
	const version = 6
	s := builderOf().Finish(allTables(t, version))
	for _, kind := range cachedKinds {
		if !s.IsFromCache(kind) {
			t.Errorf("IsFromCache(%s) = false, want true", kind)
		}
		if !s.IsFullyCaptured(kind) {
			t.Errorf("IsFullyCaptured(%s) = false, want true", kind)
		}
	}
	if got := s.Nodes.Document.Version; got != version {
		t.Errorf("the nodes configuration is %v, want v%d like its table", got, version)
	}
}

// Without the document, the nodes configuration is built from the rows of the SQL table nodes,
// which has a boolean column for each role. tableOf gives every node the generation 1.
func TestFinish_BuildsNodesFromTable(t *testing.T) {
	const version = 6
	s := builderOf().Finish(withTables(tableOf(t, documents.LiveNodes, version,
		`{"id":2,"metadata-server":true}`,
		`{"id":1,"log-server":true,"storage_state":"read-only","metadata_server_state":"member"}`,
		`{"id":3}`,
	)))

	if got := s.Nodes.Get(1).Generation.String(); got != "N1:1" {
		t.Errorf("Generation of N1 = %s, want N1:1", got)
	}
	if got, want := s.Nodes.Get(1).Roles, []cluster.Role{cluster.RoleLogServer}; !slices.Equal(got, want) {
		t.Errorf("Roles of N1 = %v, want %v", got, want)
	}
	if got := len(s.Nodes.NameLookup); got != 3 {
		t.Errorf("NameLookup has %d entries, want 3", got)
	}
	for id, want := range map[cluster.NodeID]Presence{
		1: Registered,
		2: Unverified,       // without a storage state, it may be disabled
		9: RemovedOrUnknown, // the table has no rows for tombstones
	} {
		if got := s.Presence(id); got != want {
			t.Errorf("Presence(%v) = %v, want %v", id, got, want)
		}
	}
	for id, want := range map[cluster.NodeID]cluster.MetadataServerState{
		1: "member",
		2: "",             // omitted for a metadata server
		3: "provisioning", // omitted for a node without that role
	} {
		if got := s.Nodes.Get(id).MetadataServerState; got != want {
			t.Errorf("MetadataServerState of %v = %q, want %q", id, got, want)
		}
	}
}

// Without the document, the chains are built from the SQL table logs, which has a row for each
// segment. The segments are sorted, but their positions still point at their rows.
func TestFinish_BuildsLogsFromUnsortedTable(t *testing.T) {
	const version = 6
	nodes := tableOf(t, documents.LiveNodes, version, `{"id":1,"log-server":true,"storage_state":"read-only"}`, `{"id":2}`)
	// The arguments of segmentRow are the log, the segment index and the base LSN.
	// Each segment has two copies on the nodeset N1 and N2.
	logs := tableOf(t, documents.LiveLogs, version,
		segmentRow(1, 0, 1), // row 0: log 1
		segmentRow(0, 1, 9), // row 1: the tail of log 0
		segmentRow(0, 0, 1), // row 2: the head of log 0
	)
	s := builderOf().Finish(withTables(nodes, logs))

	if got := s.Logs.Len(); got != 2 {
		t.Fatalf("Logs.Len() = %d, want 2", got)
	}
	log := s.Logs.Get(0)
	tail := log.Tail()
	if got := tail.Loglet.String(); got != "0_1" {
		t.Errorf("the tail is loglet %s, want 0_1 (log 0, segment 1)", got)
	}
	if got, want := tail.Placement.Nodeset, []cluster.NodeID{1, 2}; !slices.Equal(got, want) {
		t.Errorf("Nodeset = %v, want %v", got, want)
	}
	if got := tail.Placement.MemberCounts.Effective(); got <= 0 {
		t.Errorf("MemberCounts.Effective() = %d, want the members to be counted", got)
	}
	if got := tail.Placement.FormatReplication(); got != "{node: 2}" {
		t.Errorf("FormatReplication() = %s, want {node: 2}", got)
	}
	if got := log.Pos().Pointer; got != "/2" {
		t.Errorf("log 0 is at %s, want /2, the row of its head", got)
	}
	if got := log.MemberPos(1, 0).Pointer; got != "/1" {
		t.Errorf("the first member of the tail is at %s, want /1, the row of the tail", got)
	}
}

// A row of the SQL table partitions describes both a partition and its epoch metadata. IDOfLog
// returns the partition that uses a log, which by default has the same id.
func TestFinish_BuildsPartitionsAndEpochsFromTable(t *testing.T) {
	const version = 6
	s := builderOf().Finish(withTables(tableOf(t, documents.LivePartitions, version,
		`{"id":1,"epoch":"e4","current":true,"replica_set":"[N2, N1]"}`,
		`{"id":0,"log_id":7}`,
	)))

	if got := s.Partitions.Count; got != 2 {
		t.Errorf("Partitions.Count = %d, want 2", got)
	}
	if got := s.Partitions.IDOfLog(7); got != 0 {
		t.Errorf("IDOfLog(7) = %d, want 0", got)
	}
	if got := s.Partitions.IDOfLog(8); got != 8 {
		t.Errorf("IDOfLog(8) = %d, want 8, the default for an unlisted log", got)
	}
	epoch := s.Epoch(1)
	if got := epoch.Epoch.String(); got != "e4" {
		t.Errorf("the leader epoch is %s, want e4", got)
	}
	if got, want := epoch.Current.ReplicaSet, []cluster.NodeID{2, 1}; !slices.Equal(got, want) {
		t.Errorf("ReplicaSet = %v, want %v", got, want)
	}
	if got := epoch.Document.Version; got != 0 {
		t.Errorf("the epoch metadata is %v, want v0: the table shows only the version of the partition table", got)
	}
}

// storedAndCached returns a snapshot with version 5 of the stored nodes, logs and partitions, an
// epoch, and allTables in cachedVersion. isComplete applies to the tables.
func storedAndCached(t *testing.T, cachedVersion cluster.Version, isComplete bool) *Snapshot {
	t.Helper()
	cache := allTables(t, cachedVersion)
	for _, table := range cache.Tables {
		table.Result.Complete = isComplete
	}
	return builderOf(nodesJSON(), logsJSON(), `{"version":5,"num_partitions":1}`, epochOfPartition0).Finish(cache)
}

// EffectiveMetadata returns the metadata that the nodes use. That is their cache, as the SQL tables
// show it, if the tables are complete and their version is known to differ from the stored one. The
// stored documents of this test have version 5.
func TestEffectiveMetadata_PrefersCompleteCacheOfOtherVersion(t *testing.T) {
	for name, test := range map[string]struct {
		cachedVersion          cluster.Version
		isComplete, wantCached bool
	}{
		"older cache":      {cachedVersion: 4, isComplete: true, wantCached: true},
		"same version":     {cachedVersion: 5, isComplete: true, wantCached: false},
		"newer cache":      {cachedVersion: 6, isComplete: true, wantCached: true},
		"unknown version":  {cachedVersion: 0, isComplete: true, wantCached: false},
		"incomplete cache": {cachedVersion: 6, isComplete: false, wantCached: false},
	} {
		t.Run(name, func(t *testing.T) {
			snapshot := storedAndCached(t, test.cachedVersion, test.isComplete)
			snapshot.Origin.HasUndecodableNodes = true // otherwise the nodes are about to drop an older cache
			used := snapshot.EffectiveMetadata()
			for _, d := range []*documents.Document{used.Nodes.Document, used.Logs.Document, used.Partitions.Document} {
				if isCached := d.Kind.IsLive(); isCached != test.wantCached { // SQL tables are live kinds
					t.Errorf("EffectiveMetadata() uses %s: cached = %t, want %t", d.Kind, isCached, test.wantCached)
				}
			}
		})
	}
}

func TestEffectiveMetadata_TakesNewerValidNodes(t *testing.T) {
	for cached, want := range map[cluster.Version]cluster.Version{4: 5, 6: 6} {
		if got := storedAndCached(t, cached, true).EffectiveMetadata().Nodes.Document.Version; got != want {
			t.Errorf("with v5 stored and %v cached, EffectiveMetadata() has the nodes of %v, want %v", cached, got, want)
		}
	}
}

// The capture has both the stored documents, in version 5, and the SQL tables that show the cache
// of a node. IsFromCache is true only for a document that had to be reconstructed from a table.
func TestFinish_TablesNeverReplaceStoredDocuments(t *testing.T) {
	for name, test := range map[string]struct {
		cachedVersion cluster.Version
		isComplete    bool
	}{
		"older cache":      {cachedVersion: 4, isComplete: true},
		"same version":     {cachedVersion: 5, isComplete: true},
		"newer cache":      {cachedVersion: 6, isComplete: true},
		"unknown version":  {cachedVersion: 0, isComplete: true},
		"incomplete cache": {cachedVersion: 6, isComplete: false},
	} {
		t.Run(name, func(t *testing.T) {
			s := storedAndCached(t, test.cachedVersion, test.isComplete)
			if replaced := lists.Filter(cachedKinds, s.IsFromCache); len(replaced) > 0 {
				t.Errorf("IsFromCache is true for %v, want the snapshot to keep its stored documents", replaced)
			}
		})
	}
}

// N9 has no row in the SQL table nodes. Unlisted means that a node is certainly not registered,
// which only a complete table proves, whatever its version. The stored configuration has version 5.
func TestCachedNodes_NodeWithoutRowIsUnlistedOnlyIfTableIsComplete(t *testing.T) {
	for name, test := range map[string]struct {
		cachedVersion cluster.Version
		isComplete    bool
		want          cluster.Class
	}{
		"older cache":      {cachedVersion: 4, isComplete: true, want: cluster.Unlisted},
		"same version":     {cachedVersion: 5, isComplete: true, want: cluster.Unlisted},
		"newer cache":      {cachedVersion: 6, isComplete: true, want: cluster.Unlisted},
		"unknown version":  {cachedVersion: 0, isComplete: true, want: cluster.Unlisted},
		"incomplete cache": {cachedVersion: 6, isComplete: false, want: cluster.Undetermined},
	} {
		t.Run(name, func(t *testing.T) {
			s := storedAndCached(t, test.cachedVersion, test.isComplete)
			if got := s.Cached.Nodes.Class(9); got != test.want {
				t.Errorf("Class(N9) = %v, want %v", got, test.want)
			}
		})
	}
}

// The stored configuration gains N4 and its name only from a newer cache, because N4 has then
// joined later. The cached configuration, from the SQL table nodes, always gains the stored
// tombstones, which that table does not show.
func TestFinish_MergesStoredAndCachedNodes(t *testing.T) {
	const stored = `{"version":5,"nodes":[[1,"Tombstone"],[2,"Tombstone"],[3,{"Node":{}}]]}`
	for name, test := range map[string]struct {
		cachedVersion cluster.Version
		wantN4        bool
		wantNames     int
	}{
		"older cache":  {cachedVersion: 4, wantN4: false, wantNames: 0},
		"same version": {cachedVersion: 5, wantN4: false, wantNames: 0},
		"newer cache":  {cachedVersion: 6, wantN4: true, wantNames: 1},
	} {
		t.Run(name, func(t *testing.T) {
			cached := tableOf(t, documents.LiveNodes, test.cachedVersion, `{"id":2}`, `{"id":4}`)
			s := builderOf(stored).Finish(withTables(cached))

			if got := s.Nodes.Get(4) != nil; got != test.wantN4 {
				t.Errorf("the stored configuration has N4: %t, want %t", got, test.wantN4)
			}
			if got := len(s.Nodes.NameLookup); got != test.wantNames {
				t.Errorf("the stored NameLookup has %d entries, want %d", got, test.wantNames)
			}
			if got := s.Nodes.Class(2); got != cluster.Removed {
				t.Errorf("the stored N2 is %v, want it to stay removed", got)
			}
			wantCached := map[cluster.NodeID]cluster.Class{
				1: cluster.Removed,    // the stored tombstone is copied
				2: cluster.Registered, // a row wins over a stored tombstone
				3: cluster.Unlisted,   // a stored node is not copied
			}
			for id, want := range wantCached {
				if got := s.Cached.Nodes.Class(id); got != want {
					t.Errorf("the cached %v is %v, want %v", id, got, want)
				}
			}
		})
	}
}

// Rows of the SQL table logs look like those of a filtered query, or of the view that has only the
// last segment (the tail) of each log. They count as complete if the capture recorded a query for
// all rows. Otherwise no log id may be skipped, and either some row is not a tail, or every log
// starts at LSN 1.
func TestFinish_TableLogsIsCompleteOnlyWithWholeChains(t *testing.T) {
	const version = 1
	for name, test := range map[string]struct {
		rows             []string // segmentRow(log, segment index, base LSN)
		queriedAll, want bool
	}{
		"all logs start at LSN 1": {rows: []string{segmentRow(0, 0, 1), segmentRow(1, 0, 1)}, want: true},
		"a segment besides the tails": {
			rows: []string{segmentRow(0, 1, 5), segmentRow(0, 2, 9), segmentRow(1, 2, 9)}, want: true,
		},
		"only tails":                  {rows: []string{segmentRow(0, 2, 9), segmentRow(1, 0, 1)}, want: false},
		"log 1 is missing":            {rows: []string{segmentRow(0, 0, 1), segmentRow(2, 0, 1)}, want: false},
		"recorded query for all rows": {rows: []string{segmentRow(0, 2, 9)}, queriedAll: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			builder := builderOf()
			builder.Snapshot().Origin.QueriedAllSegments = test.queriedAll
			s := builder.Finish(withTables(tableOf(t, documents.LiveLogs, version, test.rows...)))
			if got := s.IsFullyCaptured(documents.BifrostConfig); got != test.want {
				t.Errorf("IsFullyCaptured(BifrostConfig) = %t, want %t", got, test.want)
			}
		})
	}
}

func TestBuildCachedMetadata_PrefersMoreRowsThenHigherVersion(t *testing.T) {
	head, tail := segmentRow(0, 0, 1), segmentRow(0, 1, 9)
	cached, _ := buildCachedMetadata([]*CachedTable{
		tableOf(t, documents.LiveLogs, cluster.Version(2), head, tail),
		tableOf(t, documents.LiveLogs, cluster.Version(1), head, tail),
		tableOf(t, documents.LiveLogs, cluster.Version(3), tail),
	})
	if got := cached.Logs.Document.Version; got != 2 {
		t.Errorf("buildCachedMetadata() chose %v, want v2, the newest table with both rows", got)
	}
}

// The simulation uses the newer chains of the table, and skips a segment whose counts show no loss.
func TestFinish_CountsMembersOfCachedLogsBesideTheDocument(t *testing.T) {
	nodes := nodesJSON(storageJSON("read-write"), storageJSON("disabled"))
	table := tableOf(t, documents.LiveLogs, 6, segmentRow(0, 1, 2), segmentRow(0, 2, 3))
	s := builderOf(nodes, logsJSON(segmentJSON(1, "[1]"))).Finish(withTables(table))
	got := *s.EffectiveMetadata().Logs.Get(0).Tail().Placement.MemberCounts
	if want := (cluster.MemberCounts{Distinct: 2, Disabled: 1, Lost: 1, AwaitingRole: 1}); got != want {
		t.Errorf("MemberCounts = %+v, want %+v", got, want)
	}
}
