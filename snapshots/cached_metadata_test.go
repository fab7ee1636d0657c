package snapshots

import (
	"slices"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func allTables(t *testing.T, version cluster.Version) Supplement {
	return withTables(
		tableOf(t, documents.LiveNodes, version, `{"id":2,"metadata-server":true}`,
			`{"id":1,"log-server":true,"storage_state":"read-only","metadata_server_state":"member"}`, `{"id":3}`),
		tableOf(t, documents.LiveLogs, version, segmentRow(1, 0, 1), segmentRow(0, 1, 9), segmentRow(0, 0, 1)),
		tableOf(t, documents.LivePartitions, version,
			`{"id":1,"epoch":"e4","current":true,"replica_set":"[N2, N1]"}`, `{"id":0,"log_id":7}`),
	)
}

var cachedKinds = []documents.Kind{
	documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata,
}

func TestFinish_TablesStandInForMissingDocuments(t *testing.T) {
	s := builderOf().Finish(allTables(t, 6))
	log := s.Logs.Get(0)
	checkFacts(t, facts{
		"from cache":                 {lists.All(cachedKinds, s.IsFromCache), true},
		"fully captured":             {lists.All(cachedKinds, s.IsFullyCaptured), true},
		"version":                    {s.Nodes.Document.Version, "v6"},
		"generation":                 {s.Nodes.Get(1).Generation, "N1:1"},
		"roles":                      {s.Nodes.Get(1).Roles, "[log-server]"},
		"names":                      {len(s.Nodes.NameLookup), 3},
		"with storage state":         {s.Presence(1), Registered},
		"without storage state":      {s.Presence(2), Unverified},
		"without row":                {s.Presence(9), RemovedOrUnknown},
		"metadata state":             {s.Nodes.Get(1).MetadataServerState, "member"},
		"omitted state with role":    {s.Nodes.Get(2).MetadataServerState, ""},
		"omitted state without role": {s.Nodes.Get(3).MetadataServerState, "provisioning"},
		"logs":                       {s.Logs.Len(), 2},
		"tail":                       {log.Tail().Loglet, "0_1"},
		"nodeset":                    {log.Tail().Placement.Nodeset, "[N1 N2]"},
		"members are counted":        {log.Tail().Placement.MemberCounts.Effective() > 0, true},
		"replication":                {log.Tail().Placement.FormatReplication(), "{node: 2}"},
		"row of log":                 {log.Pos().Pointer, "/2"},
		"row of member":              {log.MemberPos(1, 0).Pointer, "/1"},
		"partitions":                 {s.Partitions.Count, 2},
		"partition of log":           {s.Partitions.IDOfLog(7), 0},
		"partition of unlisted log":  {s.Partitions.IDOfLog(8), 8},
		"leader epoch":               {s.Epoch(1).Epoch, "e4"},
		"replicas":                   {s.Epoch(1).Current.ReplicaSet, "[N2 N1]"},
		"version of epoch":           {s.Epoch(1).Document.Version, "v0"},
	})
}

func TestEffectiveMetadata_PrefersCompleteCacheOfOtherVersion(t *testing.T) {
	for _, test := range []struct {
		version                cluster.Version
		isComplete, wantCached bool
	}{
		{4, true, true}, {5, true, false}, {6, true, true}, {0, true, false}, {6, false, false},
	} {
		supplement := allTables(t, test.version)
		for _, table := range supplement.Tables {
			table.Result.Complete = test.isComplete
		}
		builder := builderOf(nodesJSON(), logsJSON(), `{"version":5,"num_partitions":1}`, epochOfPartition0)
		s := builder.Finish(supplement)
		used := s.EffectiveMetadata()
		for _, d := range []*documents.Document{used.Nodes.Document, used.Logs.Document, used.Partitions.Document} {
			if d.Kind.IsLive() != test.wantCached {
				t.Errorf("%+v: %s is used", test, d.Kind)
			}
		}
		if slices.ContainsFunc(cachedKinds, s.IsFromCache) {
			t.Errorf("%+v: a table replaced a stored document", test)
		}
		if got := s.Cached.Nodes.Class(9); (got == cluster.Unlisted) != test.isComplete {
			t.Errorf("%+v: a node without a row is %v", test, got)
		}
	}
}

func TestFinish_MergesStoredAndCachedNodes(t *testing.T) {
	const stored = `{"version":5,"nodes":[[1,"Tombstone"],[2,"Tombstone"],[3,{"Node":{}}]]}`
	for version, joined := range map[cluster.Version]int{4: 0, 5: 0, 6: 1} {
		s := builderOf(stored).Finish(withTables(tableOf(t, documents.LiveNodes, version, `{"id":2}`, `{"id":4}`)))
		checkFacts(t, facts{
			"N4 joined in " + version.String(): {s.Nodes.Get(4) != nil, joined > 0},
			"names":                            {len(s.Nodes.NameLookup), joined},
			"stored N2":                        {s.Nodes.Class(2), cluster.Removed},
			"cached N1":                        {s.Cached.Nodes.Class(1), cluster.Removed},
			"cached N2":                        {s.Cached.Nodes.Class(2), cluster.Registered},
			"cached N3":                        {s.Cached.Nodes.Class(3), cluster.Unlisted},
		})
	}
}

func TestFinish_TableLogsIsCompleteOnlyWithWholeChains(t *testing.T) {
	for name, test := range map[string]struct {
		rows             []string
		queriedAll, want bool
	}{
		"new logs":       {rows: []string{segmentRow(0, 0, 1), segmentRow(1, 0, 1)}, want: true},
		"older segment":  {rows: []string{segmentRow(0, 1, 5), segmentRow(0, 2, 9), segmentRow(1, 2, 9)}, want: true},
		"only tails":     {rows: []string{segmentRow(0, 2, 9), segmentRow(1, 0, 1)}},
		"selected logs":  {rows: []string{segmentRow(0, 0, 1), segmentRow(2, 0, 1)}},
		"recorded query": {rows: []string{segmentRow(0, 2, 9)}, queriedAll: true, want: true},
	} {
		builder := builderOf()
		builder.Snapshot().Origin.QueriedAllSegments = test.queriedAll
		s := builder.Finish(withTables(tableOf(t, documents.LiveLogs, 1, test.rows...)))
		if s.IsFullyCaptured(documents.BifrostConfig) != test.want {
			t.Errorf("%s: want %t", name, test.want)
		}
	}
}

func TestBuildCachedMetadata_PrefersMoreRowsThenHigherVersion(t *testing.T) {
	cached := buildCachedMetadata([]*CachedTable{
		tableOf(t, documents.LiveLogs, 2, segmentRow(0, 0, 1), segmentRow(0, 1, 9)),
		tableOf(t, documents.LiveLogs, 1, segmentRow(0, 0, 1), segmentRow(0, 1, 9)),
		tableOf(t, documents.LiveLogs, 3, segmentRow(0, 1, 9)),
	})
	if got := cached.Logs.Document.Version; got != 2 {
		t.Errorf("got %v, want 2", got)
	}
}
