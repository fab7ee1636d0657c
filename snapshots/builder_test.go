package snapshots

import (
	"slices"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestAddGap_MarksOnlyDamage(t *testing.T) {
	for gap, want := range map[documents.Gap]struct{ damaged, unreadableFile bool }{
		{Empty: true}:                  {true, true},
		{KeyNotFound: true}:            {},
		{CompactEncoding: true}:        {},
		{Kind: documents.RuleBook}:     {},
		{Cause: documents.Skipped}:     {},
		{Cause: documents.Undecodable}: {},
		{Cause: documents.Unsupported}: {unreadableFile: true},
	} {
		builder := builderOf()
		builder.AddGap(gap)
		if s := builder.Snapshot(); s.Gaps[0].Damaged != want.damaged || s.HasDamagedFiles() != want.unreadableFile {
			t.Errorf("%#v: want %+v", gap, want)
		}
	}
}

func TestAdd_ExceededLimitIsNoDamage(t *testing.T) {
	for err, want := range map[error]bool{text.ErrTruncated: true, text.ErrTooMany: false} {
		pending := pendingOf(`{"nodes":[`, "")
		pending.ReadErr = err
		builder := builderOf()
		builder.Add(pending)
		if gap := builder.Snapshot().Gaps[0]; gap.Damaged != want || !gap.IsUnreadable() {
			t.Errorf("%v: got %#v", err, gap)
		}
	}
}

func TestAdd_KeepsHighestVersionInAnyOrder(t *testing.T) {
	for fields, inUse := range map[string]func(*Snapshot) *documents.Document{
		`"cluster_name":"c","nodes":[]`: func(s *Snapshot) *documents.Document { return s.Nodes.Document },
		`"logs":[]`:                     func(s *Snapshot) *documents.Document { return s.Logs.Document },
		`"num_partitions":1`:            func(s *Snapshot) *documents.Document { return s.Partitions.Document },
		`"services":{}`:                 func(s *Snapshot) *documents.Document { return s.Schema },
		`"leader_metadata":{"partition_id":0,"node_id":[1,1]}`: func(s *Snapshot) *documents.Document {
			return s.Epoch(0).Document
		},
	} {
		older := `{"version":1,"twice":1,"twice":1,` + fields + `}`
		newer := `{"version":2,` + fields + `}`
		for _, s := range []*Snapshot{snapshotOf(older, newer, newer), snapshotOf(newer, newer, older)} {
			t.Run(inUse(s).Key(), func(t *testing.T) {
				checkFacts(t, facts{
					"version":          {inUse(s).Version, "v2"},
					"size":             {s.Size, len(newer)},
					"anomalies":        {len(s.Anomalies), 0},
					"duplicates":       {len(s.Duplicates), 2},
					"differing copies": {len(s.DifferingCopies(inUse(s))), 1},
				})
			})
		}
	}
}

func TestAdd_DuplicateDoesNotAffectOtherKeys(t *testing.T) {
	s := snapshotOf(
		`{"version":1,"leader_metadata":{"partition_id":1,"node_id":"invalid"}}`, epochOfPartition0, epochOfPartition0,
		`{"version":1,"cluster_name":"old","nodes":[]}`, `{"version":2,"cluster_name":"new","nodes":[]}`,
	)
	other := s.DocumentByKey("pp_epoch_1")
	checkFacts(t, facts{
		"documents":              {len(s.Documents), 3},
		"cluster names":          {s.Duplicates[1].ClusterNames, "[new old]"},
		"copies of other epoch":  {len(s.DifferingCopies(other)), 0},
		"other epoch is inexact": {s.HasInexactNumbers(other), true},
		"nodes are inexact":      {s.HasInexactNumbers(s.Nodes.Document), false},
	})
}

func TestAdd_EmptyVersionZeroIsPlaceholder(t *testing.T) {
	for content, want := range map[string]bool{
		`{"version":0,"nodes":[]}`:                         true,
		`{"version":0,"logs":[]}`:                          true,
		`{"version":0,"num_partitions":0,"partitions":[]}`: true,
		`{"version":1,"nodes":[]}`:                         false,
		`{"version":0,"nodes":[`:                           false,
		`{"version":0,"nodes":[[1,"Tombstone"]]}`:          false,
		`{"version":0,"logs":[[0,{"chain":[]}]]}`:          false,
		`{"version":0,"partitions":[[0,{}]]}`:              false,
		`{"version":0,"num_partitions":4}`:                 false,
	} {
		if s := snapshotOf(content); s.Gaps[0].IsPlaceholder != want || (len(s.Documents) == 0) != want {
			t.Errorf("%s: %d documents, gaps %v", content, len(s.Documents), s.Gaps)
		}
	}
}

func TestFinish_AddsOneGapPerMissingKey(t *testing.T) {
	builder := builderOf(nodesJSON(), `{"version":1,"num_partitions":4}`, epochOfPartition0)
	builder.AddGap(documents.GapForFile("pp_epoch_1.json", "empty"))
	builder.AddGap(documents.GapForFile("bifrost_config.json", "empty"))
	got := lists.Map(builder.Finish(Supplement{}).Gaps, func(gap documents.Gap) string { return gap.Key })
	if !slices.Equal(got, []string{"pp_epoch_1", "bifrost_config", "pp_epoch_2-3", "schema_registry"}) {
		t.Errorf("got %q", got)
	}
}

func TestFinish_AddsNoGapsIfNoMetadataIsExpected(t *testing.T) {
	for _, origin := range []Origin{{HasOnlySettings: true}, {NoNodeResponded: true}} {
		origin.NewestRelease = cluster.Release{Major: 99}
		builder := builderOf()
		builder.Snapshot().Origin = origin
		if s := builder.Finish(Supplement{}); len(s.Gaps) > 0 || s.NewerRelease() != origin.NewestRelease {
			t.Errorf("%+v: gaps %v, release %v", origin, s.Gaps, s.NewerRelease())
		}
	}
}

func TestHasNoSchema_RequiresProofOfAbsence(t *testing.T) {
	store := Supplement{CompleteStore: "n1"}
	damaged := builderOf()
	damaged.AddGap(documents.GapForFile("schema_registry.json", "empty"))
	registeredLater := builderOf(`{"version":1,"services":{}}`)
	registeredLater.AddGap(documents.Gap{Kind: documents.SchemaRegistry, KeyNotFound: true})
	checkFacts(t, facts{
		"not in complete store": {builderOf().Finish(store).HasNoSchema(), true},
		"not captured":          {snapshotOf().HasNoSchema(), false},
		"damaged":               {damaged.Finish(store).HasNoSchema(), false},
		"registered later":      {registeredLater.Finish(store).HasNoSchema(), false},
	})
}

func TestHasNoPartitions_RequiresIntactEmptyTable(t *testing.T) {
	const empty = `{"version":1,"num_partitions":0}`
	for content, want := range map[string]bool{
		empty: true,
		`{"version":1,"num_partitions":0,"a":1,"a":1}`:                                          true,
		`{"version":1,"num_partitions":1}`:                                                      false,
		`{"version":1,"num_partitions":-1}`:                                                     false,
		`{"version":1,"num_partitions":0,`:                                                      false,
		`{"version":1,"num_partitions":0,"partitions":[[0,{"key_range":{"start":0,"end":1}}]]}`: false,
		logsJSON(): false,
	} {
		if snapshotOf(content).HasNoPartitions() != want {
			t.Errorf("%s: want %t", content, want)
		}
	}
	noRows := withTables(tableOf(t, documents.LivePartitions, 0))
	checkFacts(t, facts{
		"with an epoch":      {snapshotOf(empty, epochOfPartition0).HasNoPartitions(), false},
		"query without rows": {builderOf().Finish(noRows).HasNoPartitions(), false},
	})
}

func TestIsFullyCaptured_GapMakesRepositoryIncomplete(t *testing.T) {
	for kind, want := range map[documents.Kind]bool{documents.SnapshotRepository: false, documents.NodesConfig: true} {
		s := Snapshot{Gaps: []documents.Gap{{Kind: kind}}}
		s.Origin.OtherKinds = []documents.Kind{documents.SnapshotRepository}
		if s.IsFullyCaptured(documents.SnapshotRepository) != want {
			t.Errorf("gap in %s: want %t", kind, want)
		}
	}
}

func TestSnapshot_IdentityPrefersNodesConfiguration(t *testing.T) {
	for _, test := range []struct {
		nodes       *NodesConfiguration
		name        text.Untrusted
		fingerprint cluster.Fingerprint
	}{
		{nil, "origin", 0},
		{&NodesConfiguration{}, "origin", 0},
		{&NodesConfiguration{ClusterName: "stored", Fingerprint: 7}, "stored", 7},
	} {
		s := Snapshot{Nodes: test.nodes, Origin: Origin{ClusterName: "origin"}}
		if s.ClusterName() != test.name || s.Fingerprint() != test.fingerprint {
			t.Errorf("%+v: got %s, %d", test, s.ClusterName(), s.Fingerprint())
		}
	}
}

func TestOutputFileName_NeverNamesInputFile(t *testing.T) {
	builder := builderOf()
	for _, file := range []string{"dir/A.json", "b.json", "b-2.json"} {
		builder.AddInputFile(file)
	}
	for name, want := range map[string]string{"a.json": "a-2.json", "B.json": "B-3.json", "c.json": "c.json"} {
		if got := builder.Snapshot().OutputFileName(name); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
		if got := (*Snapshot)(nil).OutputFileName(name); got != name {
			t.Errorf("%s without a snapshot: got %s", name, got)
		}
	}
}
