package blackbox_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A kind of document counts as captured only if it is complete. Otherwise a part missing from the
// capture could be mistaken for one that does not exist in the cluster. Epoch metadata needs a
// document for each partition in the partition table, if that was captured.
func TestIsFullyCaptured_RequiresCompleteDocuments(t *testing.T) {
	const table = `{"version":1,"num_partitions":2,"partitions":[[0,{"key_range":{"start":0,"end":9}}],` +
		`[1,{"key_range":{"start":10,"end":18446744073709551615}}]]}`
	epoch := func(id int) string {
		return fmt.Sprintf(`{"version":1,"leader_metadata":{"partition_id":%d,"node_id":[1,1]}}`, id)
	}
	truncatedNodes := smallNodes[:len(smallNodes)-3]
	type files = map[string]string
	for name, test := range map[string]struct {
		files files
		kind  documents.Kind
		want  bool
	}{
		"whole document": {files: files{"nodes": smallNodes}, kind: documents.NodesConfig, want: true},
		"truncated document": {
			files: files{"nodes": truncatedNodes, "table": table}, kind: documents.NodesConfig, want: false,
		},
		"whole and truncated copy": {
			files: files{"nodes": smallNodes, "nodes2": truncatedNodes}, kind: documents.NodesConfig, want: true,
		},
		"no document": {files: files{"table": table}, kind: documents.NodesConfig, want: false},
		"null document": {
			files: files{"table": table, "schema_registry.json": "null"}, kind: documents.SchemaRegistry, want: false,
		},
		"every epoch": {
			files: files{"table": table, "epoch0": epoch(0), "epoch1": epoch(1)},
			kind:  documents.EpochMetadata,
			want:  true,
		},
		"not every epoch": {
			files: files{"table": table, "epoch0": epoch(0)}, kind: documents.EpochMetadata, want: false,
		},
		"epochs without a table": {files: files{"epoch0": epoch(0)}, kind: documents.EpochMetadata, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustRead(t, test.files)
			if got := s.IsFullyCaptured(test.kind); got != test.want {
				t.Errorf("IsFullyCaptured(%s) = %t, want %t; gaps: %v", test.kind, got, test.want, s.Gaps)
			}
		})
	}
}

const unsortedNodes = `{"version":1,"cluster_name":"prod","name_lookup":{},"nodes":[[7,"Tombstone"],
	[2,{"Node":{"name":"b","current_generation":[2,1],"address":"a","roles":[],"binary_version":"1.7.12"}}],
	[9,{"Node":{"name":"c","current_generation":[9,1],"address":"a","roles":[],"binary_version":"1.6.2"}}]]}`

// unsortedNodes has the nodes N2 and N9, and a tombstone for N7.
func TestNodes_LookupByID(t *testing.T) {
	nodes := mustRead(t, map[string]string{"nodes": unsortedNodes}).Nodes
	for name, test := range map[string]struct {
		id        cluster.NodeID
		wantClass cluster.Class
		wantEntry bool
	}{
		"below the lowest id":  {id: 1, wantClass: cluster.Unknown, wantEntry: false},
		"lowest id":            {id: 2, wantClass: cluster.Registered, wantEntry: true},
		"between two ids":      {id: 3, wantClass: cluster.Unknown, wantEntry: false},
		"tombstone":            {id: 7, wantClass: cluster.Removed, wantEntry: true},
		"highest id":           {id: 9, wantClass: cluster.Registered, wantEntry: true},
		"above the highest id": {id: 10, wantClass: cluster.Unknown, wantEntry: false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := nodes.Class(test.id); got != test.wantClass {
				t.Errorf("Class(%v) = %v, want %v", test.id, got, test.wantClass)
			}
			node := nodes.Get(test.id)
			if hasEntry := node != nil; hasEntry != test.wantEntry {
				t.Errorf("Get(%v) = %v, want an entry: %t", test.id, node, test.wantEntry)
			}
			if node != nil && node.ID != test.id {
				t.Errorf("Get(%v) = %v, want the same id", test.id, node)
			}
		})
	}
}

// unsortedNodes lists a tombstone for N7, and then the nodes N2 and N9.
func TestNodes_AreSortedByID(t *testing.T) {
	nodes := mustRead(t, map[string]string{"nodes": unsortedNodes}).Nodes
	ids := lists.Map(slices.Collect(nodes.All()), func(node *snapshots.Node) cluster.NodeID { return node.ID })
	if want := []cluster.NodeID{2, 7, 9}; !slices.Equal(ids, want) {
		t.Errorf("All() yields %v, want %v", ids, want)
	}
	if got := nodes.Len(); got != 3 {
		t.Errorf("Len() = %d, want 3", got)
	}
	if got := nodes.MaxID(); got != 9 {
		t.Errorf("MaxID() = %v, want N9", got)
	}
}

// unsortedNodes describes the cluster "prod", whose nodes run 1.7.12 and 1.6.2. The release of a
// cluster is the oldest that a node runs.
func TestSnapshot_TakesNameAndReleaseFromNodes(t *testing.T) {
	s := mustRead(t, map[string]string{"nodes": unsortedNodes})
	if got := s.ClusterName(); got != "prod" {
		t.Errorf("ClusterName() = %s, want prod", got)
	}
	if got := s.Release().String(); got != "1.6.2" {
		t.Errorf("Release() = %s, want 1.6.2, the oldest that a node runs", got)
	}
}

const unsortedPartitions = `{"version":1,"num_partitions":3,"partitions":[
	[5,{"key_range":{"start":1,"end":2},"log_id":8}],
	[0,{"key_range":{"start":0,"end":0}}],
	[2,{"key_range":{"start":3,"end":4}}]]}`

// unsortedPartitions lists the partitions 5, 0 and 2, of which 5 uses log 8.
func TestPartitions_AreSortedAndFoundByID(t *testing.T) {
	partitions := mustRead(t, map[string]string{"table": unsortedPartitions}).Partitions
	ids := lists.Map(slices.Collect(partitions.All()), func(p *snapshots.Partition) cluster.PartitionID { return p.ID })
	if want := []cluster.PartitionID{0, 2, 5}; !slices.Equal(ids, want) {
		t.Errorf("All() yields %v, want %v", ids, want)
	}
	if got := partitions.Get(1); got != nil {
		t.Errorf("Get(1) = %+v, want nil", got)
	}
	last := partitions.Get(5)
	if last == nil {
		t.Fatal("Get(5) = nil, want a partition")
	}
	if last.Log != 8 {
		t.Errorf("Get(5).Log = %d, want 8", last.Log)
	}
}

// Only the partitions 0, 2 and 5 exist. The version identifies the document that a lookup returns.
func TestEpoch_LookupByPartitionID(t *testing.T) {
	s := mustRead(t, map[string]string{
		"table":  unsortedPartitions,
		"epoch0": `{"version":1,"leader_metadata":{"partition_id":0,"node_id":[1,1]}}`,
		"epoch2": `{"version":3,"leader_metadata":{"partition_id":2,"node_id":[1,1]}}`,
		"epoch5": `{"version":6,"leader_metadata":{"partition_id":5,"node_id":[1,1]}}`,
	})
	versions := make(map[cluster.PartitionID]cluster.Version)
	for id := range cluster.PartitionID(6) {
		if epoch := s.Epoch(id); epoch != nil {
			versions[id] = epoch.Document.Version
		}
	}
	if want := (map[cluster.PartitionID]cluster.Version{0: 1, 2: 3, 5: 6}); !maps.Equal(versions, want) {
		t.Errorf("Epoch() returns the versions %v by partition, want %v", versions, want)
	}
}

func TestDocument_ReturnsEpochOfLowestPartition(t *testing.T) {
	s := mustRead(t, map[string]string{
		"table":  unsortedPartitions,
		"epoch0": `{"version":1,"leader_metadata":{"partition_id":0,"node_id":[1,1]}}`,
		"epoch2": `{"version":3,"leader_metadata":{"partition_id":2,"node_id":[1,1]}}`,
		"epoch5": `{"version":6,"leader_metadata":{"partition_id":5,"node_id":[1,1]}}`,
	})
	first := s.Document(documents.EpochMetadata)
	if first == nil {
		t.Fatal("Document(EpochMetadata) = nil, want pp_epoch_0")
	}
	if got := first.Key(); got != "pp_epoch_0" {
		t.Errorf("Document(EpochMetadata) = %s, want pp_epoch_0", got)
	}
}

// A chain lists pairs of a base LSN and a segment. Its head is the first segment, and its tail the
// last. Only the tail is open, unless it is a seal marker.
func TestLog_HeadTailAndOpenSegment(t *testing.T) {
	logs := mustRead(t, map[string]string{"logs": `{"version":1,"logs":[[0,{"chain":[]}],
		[1,{"chain":[[1,{"kind":"local","index":0,"params":"1"}],[5,{"kind":"local","index":1,"params":"2"}]]}],
		[2,{"chain":[[1,{"kind":"local","index":0,"params":"1"}],[5,{"kind":"sealed","index":0,"params":"{}"}]]}]]}`}).Logs

	t.Run("empty chain", func(t *testing.T) {
		log := logs.Get(0)
		if got := log.Head(); got != nil {
			t.Errorf("Head() = %+v, want nil", got)
		}
		if got := log.Tail(); got != nil {
			t.Errorf("Tail() = %+v, want nil", got)
		}
	})
	t.Run("open chain", func(t *testing.T) {
		log := logs.Get(1)
		if got := log.Head().BaseLSN; got != 1 {
			t.Errorf("Head().BaseLSN = %d, want 1", got)
		}
		if got := log.Tail().BaseLSN; got != 5 {
			t.Errorf("Tail().BaseLSN = %d, want 5", got)
		}
		if open := lists.Filter([]int{0, 1}, log.IsOpen); !slices.Equal(open, []int{1}) {
			t.Errorf("IsOpen is true for the segments %v, want only 1", open)
		}
	})
	t.Run("sealed chain", func(t *testing.T) {
		log := logs.Get(2)
		if got := log.Tail().Kind; got != snapshots.SealMarker {
			t.Errorf("Tail().Kind = %v, want the seal marker", got)
		}
		if open := lists.Filter([]int{0, 1}, log.IsOpen); len(open) > 0 {
			t.Errorf("IsOpen is true for the segments %v, want none", open)
		}
	})
}

// unseekableSource returns a source whose file can only be read from its start.
func unseekableSource(content string) *text.Source {
	unchanged := func(r io.Reader) io.Reader { return r }
	return text.NewSource(wrappedFS{testpath.MapFS(map[string]string{"x": content}), unchanged}, "x")
}

func TestSource_SHA256(t *testing.T) {
	content := strings.Repeat("some text\n", 1000)
	got, err := unseekableSource(content).SHA256()
	if err != nil {
		t.Fatalf("SHA256() failed: %v", err)
	}
	if want := fmt.Sprintf("%x", sha256.Sum256([]byte(content))); got != want {
		t.Errorf("SHA256() = %s, want %s", got, want)
	}
}

func TestSource_OpensAtOffsetWithoutSeeking(t *testing.T) {
	source := unseekableSource(strings.Repeat("some text\n", 1000)) // 10,000 bytes
	r, err := source.Open(9990)
	if err != nil {
		t.Fatalf("Open(9990) failed: %v", err)
	}
	rest, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	if want := "some text\n"; string(rest) != want {
		t.Errorf("Open(9990) reads %q, want %q", rest, want)
	}
	if _, err := source.Open(20_000); err == nil {
		t.Error("Open(20000) succeeded, want an error for an offset beyond the end")
	}
}

func TestSource_ErrorNamesMissingFile(t *testing.T) {
	const want = "gone.json: file does not exist"
	missing := func() *text.Source { return text.NewSource(fstest.MapFS{}, "gone.json") }
	if _, err := missing().SHA256(); err == nil || err.Error() != want {
		t.Errorf("SHA256() error = %v, want %q", err, want)
	}
	if _, err := missing().Lines([]text.Position{{Offset: 1}}); err == nil || err.Error() != want {
		t.Errorf("Lines() error = %v, want %q", err, want)
	}
}

// Documents are compared by content, regardless of whitespace and of the order of fields and nodes.
func TestDocument_ComparisonIgnoresLayout(t *testing.T) {
	const original = `{"version":1,"cluster_name":"c","nodes":[[1,"Tombstone"],[2,"Tombstone"]],"name_lookup":{}}`
	const reordered = `{"nodes":[[2, "Tombstone"], [1, "Tombstone"]], "version": 1, "name_lookup":{ }, "cluster_name":"c"}`
	edited := func(from, to string) string { return strings.Replace(original, from, to, 1) }
	base := mustRead(t, map[string]string{"x": original}).Documents[0]
	for name, test := range map[string]struct {
		content       string
		wantDifferent bool
	}{
		"same text":     {original, false},
		"other layout":  {reordered, false},
		"other name":    {edited(`"c"`, `"d"`), true},
		"other node":    {edited(`[2,"Tombstone"]`, `[3,"Tombstone"]`), true},
		"repeated node": {edited(`[2,"Tombstone"]`, `[1,"Tombstone"]`), true},
		"missing node":  {edited(`,[2,"Tombstone"]`, ``), true},
		"no nodes":      {edited(`[1,"Tombstone"],[2,"Tombstone"]`, ``), true},
		"other version": {edited(`"version":1`, `"version":2`), true},
		"other field":   {edited(`"name_lookup":{}`, `"x":1`), true},
		"truncated":     {original[:len(original)-5], true},
		"other kind":    {`{"version":1,"num_partitions":4}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			other := mustRead(t, map[string]string{"x": test.content}).Documents[0]
			if got := len(base.FindDifferent(other)) > 0; got != test.wantDifferent {
				t.Errorf("FindDifferent(%s) found a difference: %t, want %t", test.content, got, test.wantDifferent)
			}
		})
	}
}

// Duplicate keys are also found in objects that are too large for a linear search.
func TestRead_FindsDuplicateKeysInLargeObjects(t *testing.T) {
	var names []string
	for i := range 100 {
		names = append(names, fmt.Sprintf(`"node/%d~":%d`, i, i))
	}
	names = append(names, `"node/3~":7`, `"node/99~":8`)
	s := mustRead(t, map[string]string{
		"n": `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{` + strings.Join(names, ",") + `}}`,
	})

	if got := len(s.Nodes.NameLookup); got != 100 {
		t.Errorf("NameLookup has %d entries, want 100", got)
	}
	if len(s.Anomalies) != 2 {
		t.Fatalf("Anomalies = %+v, want one for each of the 2 duplicates", s.Anomalies)
	}
	// A JSON pointer escapes "/" as "~1", and "~" as "~0".
	if got, want := s.Anomalies[0].Pos.Pointer, "/name_lookup/node~13~0"; got != want {
		t.Errorf("the first anomaly is at %s, want %s", got, want)
	}
	if got, want := s.Anomalies[1].Value, `"node/99~"`; got != want {
		t.Errorf("the second anomaly has the value %s, want %s", got, want)
	}
}

// partitionFiles returns two captures of a partition table: with the epoch metadata of every
// partition, and with that of partition 7 alone.
func partitionFiles(partitions int) (withAllEpochs, withOneEpoch map[string]string) {
	c := testcluster.Cluster{Logs: partitions}
	table := string(c.PartitionTable())
	var epochs bytes.Buffer
	for id := range partitions {
		epochs.Write(c.Epoch(id))
	}
	return map[string]string{"p": table, "e": epochs.String()}, map[string]string{"p": table, "e": string(c.Epoch(7))}
}

// Both captures consist of a partition table and one file of epoch metadata. The missing nodes,
// logs and schema are one gap each.
func TestRead_EpochsOfManyPartitions(t *testing.T) {
	const partitions = 512
	withAllEpochs, withOneEpoch := partitionFiles(partitions)

	t.Run("all are read from one file", func(t *testing.T) {
		s := mustRead(t, withAllEpochs)
		if got := len(s.Epochs); got != partitions {
			t.Errorf("the snapshot has %d epochs, want %d", got, partitions)
		}
		if got := len(s.Duplicates); got > 0 {
			t.Errorf("the snapshot has %d duplicates, want none", got)
		}
		if !s.IsFullyCaptured(documents.EpochMetadata) {
			t.Error("IsFullyCaptured(EpochMetadata) = false, want true")
		}
	})
	t.Run("missing ones share a gap", func(t *testing.T) {
		s := mustRead(t, withOneEpoch)
		if got := len(s.Gaps); got != 4 {
			t.Errorf("the snapshot has %d gaps, want 4: for the epochs, the nodes, the logs and the schema", got)
		}
		if s.IsFullyCaptured(documents.EpochMetadata) {
			t.Error("IsFullyCaptured(EpochMetadata) = true, want false")
		}
	})
}

// timeToReadEpochs returns how long it takes to read and query both captures of partitionFiles.
func timeToReadEpochs(b *testing.B, partitions int) time.Duration {
	b.Helper()
	withAllEpochs, withOneEpoch := partitionFiles(partitions)
	start := time.Now()
	all, one := mustRead(b, withAllEpochs), mustRead(b, withOneEpoch)
	switch {
	case len(all.Epochs) != partitions:
		b.Fatalf("read %d epochs, want %d", len(all.Epochs), partitions)
	case len(all.Duplicates) > 0:
		b.Fatalf("read %d duplicates, want none", len(all.Duplicates))
	case !all.IsFullyCaptured(documents.EpochMetadata):
		b.Fatal("IsFullyCaptured(EpochMetadata) = false with all epochs, want true")
	case len(one.Gaps) != 4:
		b.Fatalf("the capture with one epoch has %d gaps, want 4", len(one.Gaps))
	case one.IsFullyCaptured(documents.EpochMetadata):
		b.Fatal("IsFullyCaptured(EpochMetadata) = true with one epoch, want false")
	}
	return time.Since(start)
}

// BenchmarkEpochGrowth fails if eight times as many partitions take more than 32 times as long.
func BenchmarkEpochGrowth(b *testing.B) {
	few, many := time.Hour, time.Hour
	for b.Loop() {
		for range 3 {
			few, many = min(few, timeToReadEpochs(b, 2048)), min(many, timeToReadEpochs(b, 16_384))
		}
	}
	b.ReportMetric(float64(many)/float64(few), "x-an-eighth")
	if many > 32*few {
		b.Errorf("16,384 partitions take %v, want at most 32 times the %v of 2,048", many, few)
	}
}
