package snapshots

import (
	"slices"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A gap is data that is missing or unreadable. It counts as damage unless an intact capture can
// have it too: restatectl cannot print the rule book or a schema in the compact encoding, for
// example. HasDamagedFiles also counts a file that may be intact, but has an unsupported format.
func TestAddGap_MarksOnlyDamage(t *testing.T) {
	for name, test := range map[string]struct {
		gap              documents.Gap
		wantDamaged      bool
		wantDamagedFiles bool
	}{
		"empty file":           {gap: documents.Gap{Empty: true}, wantDamaged: true, wantDamagedFiles: true},
		"key not found":        {gap: documents.Gap{KeyNotFound: true}, wantDamaged: false},
		"compact encoding":     {gap: documents.Gap{CompactEncoding: true}, wantDamaged: false},
		"rule book":            {gap: documents.Gap{Kind: documents.RuleBook}, wantDamaged: false},
		"skipped file":         {gap: documents.Gap{Cause: documents.Skipped}, wantDamaged: false},
		"undecodable segments": {gap: documents.Gap{Cause: documents.Undecodable}, wantDamaged: false},
		"unsupported format":   {gap: documents.Gap{Cause: documents.Unsupported}, wantDamaged: false, wantDamagedFiles: true},
	} {
		t.Run(name, func(t *testing.T) {
			builder := builderOf()
			builder.AddGap(test.gap)
			s := builder.Snapshot()
			if got := s.Gaps[0].Damaged; got != test.wantDamaged {
				t.Errorf("gap.Damaged = %t, want %t", got, test.wantDamaged)
			}
			if got := s.HasDamagedFiles(); got != test.wantDamagedFiles {
				t.Errorf("HasDamagedFiles() = %t, want %t", got, test.wantDamagedFiles)
			}
		})
	}
}

// A document that exceeds a limit of restate-lint is unreadable, but may be intact.
func TestAdd_ExceededLimitIsNoDamage(t *testing.T) {
	for name, test := range map[string]struct {
		readErr     error
		wantDamaged bool
	}{
		"truncated":         {readErr: text.ErrTruncated, wantDamaged: true},
		"too many elements": {readErr: text.ErrTooMany, wantDamaged: false},
	} {
		t.Run(name, func(t *testing.T) {
			incomplete := pendingOf(`{"nodes":[`, "")
			incomplete.ReadErr = test.readErr
			builder := builderOf()
			builder.Add(incomplete)

			gap := builder.Snapshot().Gaps[0]
			if gap.Damaged != test.wantDamaged {
				t.Errorf("gap.Damaged = %t, want %t", gap.Damaged, test.wantDamaged)
			}
			if !gap.IsUnreadable() {
				t.Error("gap.IsUnreadable() = false, want true")
			}
		})
	}
}

// Each kind of document is added three times: once in version 1, and twice in version 2. The two
// discarded copies are listed as duplicates, and add neither their size nor their anomalies.
func TestAdd_KeepsHighestVersionInAnyOrder(t *testing.T) {
	for kind, test := range map[string]struct {
		fields string // the JSON fields by which the kind is recognized
		inUse  func(*Snapshot) *documents.Document
	}{
		"nodes":      {`"cluster_name":"c","nodes":[]`, func(s *Snapshot) *documents.Document { return s.Nodes.Document }},
		"logs":       {`"logs":[]`, func(s *Snapshot) *documents.Document { return s.Logs.Document }},
		"partitions": {`"num_partitions":1`, func(s *Snapshot) *documents.Document { return s.Partitions.Document }},
		"schema":     {`"services":{}`, func(s *Snapshot) *documents.Document { return s.Schema }},
		"epoch": {
			`"leader_metadata":{"partition_id":0,"node_id":[1,1]}`,
			func(s *Snapshot) *documents.Document { return s.Epoch(0).Document },
		},
	} {
		// The repeated key is an anomaly, which must be discarded together with its document.
		v1 := `{"version":1,"twice":1,"twice":1,` + test.fields + `}`
		v2 := `{"version":2,` + test.fields + `}`
		for order, copies := range map[string][]string{"older first": {v1, v2, v2}, "older last": {v2, v2, v1}} {
			t.Run(kind+"/"+order, func(t *testing.T) {
				s := snapshotOf(copies...)
				kept := test.inUse(s)
				if kept.Version != 2 {
					t.Errorf("the version in use is %v, want v2", kept.Version)
				}
				if len(s.Documents) != 1 || s.Documents[0] != kept {
					t.Errorf("Documents = %v, want only the document in use", s.Documents)
				}
				if len(s.Anomalies) > 0 {
					t.Errorf("Anomalies = %v, want none", s.Anomalies)
				}
				if got := len(s.Duplicates); got != 2 {
					t.Errorf("the snapshot has %d duplicates, want 2", got)
				}
				if got := len(s.DifferingCopies(kept)); got != 1 {
					t.Errorf("DifferingCopies() returned %d documents, want only v1", got)
				}
			})
		}
	}
}

// The epoch of partition 0 and the nodes configuration are each captured twice. After their copies
// are discarded, the epoch of partition 1 must still be there, with its invalid node id on record.
func TestAdd_DuplicateDoesNotAffectOtherKeys(t *testing.T) {
	const (
		invalidEpochOfPartition1 = `{"version":1,"leader_metadata":{"partition_id":1,"node_id":"invalid"}}`
		oldNodes                 = `{"version":1,"cluster_name":"old","nodes":[]}`
		newNodes                 = `{"version":2,"cluster_name":"new","nodes":[]}`
	)
	s := snapshotOf(invalidEpochOfPartition1, epochOfPartition0, epochOfPartition0, oldNodes, newNodes)

	if got := len(s.Documents); got != 3 {
		t.Errorf("the snapshot has %d documents, want 3", got)
	}
	invalidEpoch := s.DocumentByKey("pp_epoch_1")
	if got := s.DifferingCopies(invalidEpoch); len(got) > 0 {
		t.Errorf("DifferingCopies(pp_epoch_1) = %v, want none", got)
	}
	if !s.HasInexactNumbers(invalidEpoch) {
		t.Error("HasInexactNumbers(pp_epoch_1) = false, want true because of its invalid node id")
	}
	if s.HasInexactNumbers(s.Nodes.Document) {
		t.Error("HasInexactNumbers(nodes_config) = true, want false")
	}
}

// The name in the kept configuration comes first, then the name in the discarded one.
func TestAdd_DuplicateNodesRecordBothClusterNames(t *testing.T) {
	s := snapshotOf(
		epochOfPartition0, epochOfPartition0, // Duplicates[0]
		`{"version":1,"cluster_name":"old","nodes":[]}`, `{"version":2,"cluster_name":"new","nodes":[]}`,
	)
	if got, want := s.Duplicates[1].ClusterNames, [2]text.Untrusted{"new", "old"}; got != want {
		t.Errorf("ClusterNames of the duplicate nodes configuration = %q, want %q", got, want)
	}
}

// Versions count from 1. An empty document of version 0 describes no cluster, and becomes a gap.
func TestAdd_EmptyVersionZeroIsPlaceholder(t *testing.T) {
	for name, test := range map[string]struct {
		content         string
		wantPlaceholder bool
	}{
		"no nodes":        {`{"version":0,"nodes":[]}`, true},
		"no logs":         {`{"version":0,"logs":[]}`, true},
		"no partitions":   {`{"version":0,"num_partitions":0,"partitions":[]}`, true},
		"version 1":       {`{"version":1,"nodes":[]}`, false},
		"truncated":       {`{"version":0,"nodes":[`, false},
		"one tombstone":   {`{"version":0,"nodes":[[1,"Tombstone"]]}`, false},
		"one log":         {`{"version":0,"logs":[[0,{"chain":[]}]]}`, false},
		"one partition":   {`{"version":0,"partitions":[[0,{}]]}`, false},
		"partition count": {`{"version":0,"num_partitions":4}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := snapshotOf(test.content)
			if gap := s.Gaps[0]; gap.IsPlaceholder != test.wantPlaceholder {
				t.Errorf("IsPlaceholder of the gap %q = %t, want %t", gap, gap.IsPlaceholder, test.wantPlaceholder)
			}
			if dropped := len(s.Documents) == 0; dropped != test.wantPlaceholder {
				t.Errorf("the document was dropped: %t, want %t", dropped, test.wantPlaceholder)
			}
		})
	}
}

// A capture should have the nodes, the logs (bifrost_config), the partition table, the schema
// registry, and an epoch (pp_epoch_ID) for each partition, of which there are four here.
func TestFinish_AddsOneGapPerMissingKey(t *testing.T) {
	builder := builderOf(nodesJSON(), `{"version":1,"num_partitions":4}`, epochOfPartition0)
	builder.AddGap(documents.GapForFile("pp_epoch_1.json", "empty"))
	builder.AddGap(documents.GapForFile("bifrost_config.json", "empty"))

	got := lists.Map(builder.Finish(Supplement{}).Gaps, func(gap documents.Gap) string { return gap.Key })
	// The empty files get no second gap, and the remaining epochs share a gap.
	want := []string{"pp_epoch_1", "bifrost_config", "pp_epoch_2-3", "schema_registry"}
	if !slices.Equal(got, want) {
		t.Errorf("Finish() has gaps for %q, want %q", got, want)
	}
}

func TestFinish_AddsNoGapsIfNoMetadataIsExpected(t *testing.T) {
	future := cluster.Release{Major: 99} // an unknown release is not a gap either
	for name, origin := range map[string]MetadataOrigin{
		"only settings":     {HasOnlySettings: true, NewestRelease: future},
		"no node responded": {NoNodeResponded: true, NewestRelease: future},
	} {
		t.Run(name, func(t *testing.T) {
			builder := builderOf()
			builder.Snapshot().Origin = origin
			s := builder.Finish(Supplement{})
			if len(s.Gaps) > 0 {
				t.Errorf("Gaps = %v, want none", s.Gaps)
			}
		})
	}
}

func TestNewerRelease_ComesFromOriginIfNoMetadataIsExpected(t *testing.T) {
	future := cluster.Release{Major: 99}
	for name, origin := range map[string]MetadataOrigin{
		"only settings":     {HasOnlySettings: true, NewestRelease: future},
		"no node responded": {NoNodeResponded: true, NewestRelease: future},
	} {
		t.Run(name, func(t *testing.T) {
			builder := builderOf()
			builder.Snapshot().Origin = origin
			s := builder.Finish(Supplement{})
			if got := s.NewerRelease(); got != future {
				t.Errorf("NewerRelease() = %v, want %v even without metadata", got, future)
			}
		})
	}
}

func TestHasNoSchema_RequiresProofOfAbsence(t *testing.T) {
	for name, test := range map[string]struct {
		completeStore text.Untrusted // the name of a metadata store of which every key was read
		documents     []string
		gaps          []documents.Gap
		want          bool
	}{
		"not in a complete store": {completeStore: "n1", want: true},
		"not captured":            {want: false},
		"damaged": {
			completeStore: "n1",
			gaps:          []documents.Gap{documents.GapForFile("schema_registry.json", "empty")},
			want:          false,
		},
		"not found at first, but registered later": {
			completeStore: "n1",
			gaps:          []documents.Gap{{Kind: documents.SchemaRegistry, KeyNotFound: true}},
			documents:     []string{`{"version":1,"services":{}}`},
			want:          false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			builder := builderOf(test.documents...)
			for _, gap := range test.gaps {
				builder.AddGap(gap)
			}
			s := builder.Finish(Supplement{CompleteStore: test.completeStore})
			if got := s.HasNoSchema(); got != test.want {
				t.Errorf("HasNoSchema() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestHasNoPartitions_RequiresIntactEmptyTable(t *testing.T) {
	const emptyTable = `{"version":1,"num_partitions":0}`
	const partition = `[0,{"key_range":{"start":0,"end":1}}]`
	for name, test := range map[string]struct {
		snapshot *Snapshot
		want     bool
	}{
		"empty table":              {snapshotOf(emptyTable), true},
		"unrelated repeated key":   {snapshotOf(`{"version":1,"num_partitions":0,"a":1,"a":1}`), true},
		"count of 1":               {snapshotOf(`{"version":1,"num_partitions":1}`), false},
		"invalid count":            {snapshotOf(`{"version":1,"num_partitions":-1}`), false},
		"truncated":                {snapshotOf(`{"version":1,"num_partitions":0,`), false},
		"listed partition":         {snapshotOf(`{"version":1,"num_partitions":0,"partitions":[` + partition + `]}`), false},
		"no table":                 {snapshotOf(logsJSON()), false},
		"a partition has an epoch": {snapshotOf(emptyTable, epochOfPartition0), false},
		"SQL table without rows":   {builderOf().Finish(withTables(tableOf(t, documents.LivePartitions, 0))), false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.snapshot.HasNoPartitions(); got != test.want {
				t.Errorf("HasNoPartitions() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestIsFullyCaptured_GapMakesRepositoryIncomplete(t *testing.T) {
	for name, test := range map[string]struct {
		gapIn documents.Kind
		want  bool
	}{
		"gap in the repository": {documents.SnapshotRepository, false},
		"gap elsewhere":         {documents.NodesConfig, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := Snapshot{
				Origin: MetadataOrigin{OtherKinds: []documents.Kind{documents.SnapshotRepository}}, // it was captured
				Gaps:   []documents.Gap{{Kind: test.gapIn}},
			}
			if got := s.IsFullyCaptured(documents.SnapshotRepository); got != test.want {
				t.Errorf("IsFullyCaptured(SnapshotRepository) = %t, want %t", got, test.want)
			}
		})
	}
}

// The name and the fingerprint identify a cluster. If the nodes configuration has no name, the name
// comes from Origin, which describes the rest of the capture. The fingerprint 0 means unknown.
func TestSnapshot_IdentityPrefersNodesConfiguration(t *testing.T) {
	for name, test := range map[string]struct {
		nodes           *NodesConfiguration
		wantName        text.Untrusted
		wantFingerprint cluster.Fingerprint
	}{
		"no configuration":      {nodes: nil, wantName: "origin", wantFingerprint: 0},
		"unnamed configuration": {nodes: &NodesConfiguration{}, wantName: "origin", wantFingerprint: 0},
		"named configuration": {
			nodes: &NodesConfiguration{ClusterName: "stored", Fingerprint: 7}, wantName: "stored", wantFingerprint: 7,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := Snapshot{Nodes: test.nodes, Origin: MetadataOrigin{ClusterName: "origin"}}
			if got := s.ClusterName(); got != test.wantName {
				t.Errorf("ClusterName() = %q, want %q", got, test.wantName)
			}
			if got := s.Fingerprint(); got != test.wantFingerprint {
				t.Errorf("Fingerprint() = %d, want %d", got, test.wantFingerprint)
			}
		})
	}
}
