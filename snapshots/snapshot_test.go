package snapshots_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A kind of document counts as captured only if it is complete. Otherwise a part missing from the
// capture could be mistaken for one that does not exist in the cluster.
func TestCaptured_RequiresCompleteDocuments(t *testing.T) {
	const table = `{"version":1,"num_partitions":2,"partitions":[[0,{"key_range":{"start":0,"end":9}}],[1,{"key_range":{"start":10,"end":18446744073709551615}}]]}`
	epoch := func(id int) string {
		return fmt.Sprintf(`{"version":1,"leader_metadata":{"partition_id":%d,"node_id":[1,1]}}`, id)
	}
	tests := []struct {
		name  string
		files map[string]string
		kind  documents.Kind
		want  bool
	}{
		{"a whole document", map[string]string{"n": smallNodes}, documents.NodesConfig, true},
		{"a document that ends early", map[string]string{"n": smallNodes[:len(smallNodes)-3], "p": table}, documents.NodesConfig, false},
		{"no document", map[string]string{"p": table}, documents.NodesConfig, false},
		{"a null beside others", map[string]string{"p": table, "schema_registry.json": "null"}, documents.SchemaRegistry, false},
		{"every epoch", map[string]string{"p": table, "a": epoch(0), "b": epoch(1)}, documents.EpochMetadata, true},
		{"not every epoch", map[string]string{"p": table, "a": epoch(0)}, documents.EpochMetadata, false},
		{"epochs without a table", map[string]string{"a": epoch(0)}, documents.EpochMetadata, true},
		{"a damaged copy beside a whole one", map[string]string{"a": smallNodes, "b": smallNodes[:len(smallNodes)-3]},
			documents.NodesConfig, true},
	}
	for _, test := range tests {
		s, err := testsnapshot.ReadFiles(test.files)
		if err != nil {
			t.Fatal(test.name, err)
		}
		if got := s.IsFullyCaptured(test.kind); got != test.want {
			t.Errorf("%s: captured is %t; gaps %v", test.name, got, s.Gaps)
		}
	}
}

func TestNodes_LookupByID(t *testing.T) {
	text := `{"version":1,"cluster_name":"prod","name_lookup":{},"nodes":[[7,"Tombstone"],
		[2,{"Node":{"name":"b","current_generation":[2,1],"address":"a","roles":[],"binary_version":"1.7.12"}}],
		[9,{"Node":{"name":"c","current_generation":[9,1],"address":"a","roles":[],"binary_version":"1.6.2"}}]]}`
	s, err := testsnapshot.ReadFiles(map[string]string{"n": text})
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[cluster.NodeID]cluster.Class{
		1:  cluster.Unknown,
		2:  cluster.Registered,
		3:  cluster.Unknown,
		7:  cluster.Removed,
		9:  cluster.Registered,
		10: cluster.Unknown,
	} {
		if got := s.Nodes.Class(id); got != want {
			t.Errorf("%v is %v, want %v", id, got, want)
		}
		if node := s.Nodes.Get(id); (node != nil) != (want != cluster.Unknown) || node != nil && node.ID != id {
			t.Errorf("%v is found as %+v", id, node)
		}
	}
	if s.Nodes.MaxID() != 9 || s.Nodes.Len() != 3 || s.ClusterName() != "prod" || s.Release().String() != "1.6.2" {
		t.Errorf("newest %v of %d, cluster %q, release %v", s.Nodes.MaxID(), s.Nodes.Len(), s.ClusterName(), s.Release())
	}
	for node := range s.Nodes.All() {
		if node.ID != 2 {
			t.Errorf("the first is %v, want 2", node.ID)
		}
		break
	}
}

// Partitions are ordered by numeric id rather than by document order, and the ids need not be
// contiguous.
func TestPartitions_LookupByID(t *testing.T) {
	files := map[string]string{"p": `{"version":1,"num_partitions":3,"partitions":[[5,{"key_range":{"start":1,"end":2},"log_id":8}],[0,{"key_range":{"start":0,"end":0}}],[2,{"key_range":{"start":3,"end":4}}]]}`}
	for _, id := range []int{5, 0, 2} {
		files[fmt.Sprintf("e%d", id)] = fmt.Sprintf(`{"version":%d,"leader_metadata":{"partition_id":%d,"node_id":[1,1]}}`, id+1, id)
	}
	s, err := testsnapshot.ReadFiles(files)
	if err != nil {
		t.Fatal(err)
	}
	var ids []cluster.PartitionID
	for partition := range s.Partitions.All() {
		ids = append(ids, partition.ID)
		if e := s.Epoch(partition.ID); e == nil || int(e.Document.Version) != int(partition.ID)+1 {
			t.Errorf("the epoch of %d is %+v", partition.ID, e)
		}
	}
	if !reflect.DeepEqual(ids, []cluster.PartitionID{0, 2, 5}) {
		t.Errorf("the order is %v, want %v", ids, []cluster.PartitionID{0, 2, 5})
	}
	if p := s.Partitions.Get(5); p == nil || p.Log != 8 || s.Partitions.Get(1) != nil || s.Epoch(1) != nil {
		t.Errorf("partition 5 is %+v", p)
	}
	if d := s.Document(documents.EpochMetadata); d == nil || d.Key() != "pp_epoch_0" {
		t.Errorf("the first epoch is %+v", d)
	}
}

func TestLog_HeadAndTail(t *testing.T) {
	s, err := testsnapshot.ReadFiles(map[string]string{"b": `{"version":1,"logs":[[0,{"chain":[]}],
		[1,{"chain":[[1,{"kind":"local","index":0,"params":"1"}],[5,{"kind":"local","index":1,"params":"2"}]]}],
		[2,{"chain":[[1,{"kind":"local","index":0,"params":"1"}],[5,{"kind":"sealed","index":0,"params":"{}"}]]}]]}`})
	if err != nil {
		t.Fatal(err)
	}
	for log := range s.Logs.All() {
		switch log.ID {
		case 0:
			if log.Head() != nil || log.Tail() != nil {
				t.Error("an empty chain has ends")
			}
		case 1:
			if log.Head().BaseLSN != 1 || log.Tail().BaseLSN != 5 || log.IsOpen(0) || !log.IsOpen(1) {
				t.Errorf("head %+v, tail %+v, open %t %t", log.Head(), log.Tail(), log.IsOpen(0), log.IsOpen(1))
			}
		case 2:
			if log.Tail().Kind != snapshots.SealMarker || log.IsOpen(1) || log.IsOpen(0) {
				t.Errorf("tail %+v", log.Tail())
			}
		}
	}
}

func TestSource_HashAndOpenAtOffset(t *testing.T) {
	content := strings.Repeat("some text\n", 1000)
	want := sha256.Sum256([]byte(content))
	for _, fsys := range []wrappedFS{{testsnapshot.MapFS(map[string]string{"x": content}), func(r io.Reader) io.Reader { return r }}} {
		source := text.NewSource(fsys, "x")
		if got, err := source.SHA256(); err != nil || got != hex.EncodeToString(want[:]) {
			t.Errorf("got %s, %v", got, err)
		}
		r, err := source.Open(9990)
		if err != nil {
			t.Fatal(err)
		}
		if rest, err := io.ReadAll(r); err != nil || string(rest) != content[9990:] {
			t.Errorf("read from the offset: %q, %v", rest, err)
		}
		if _, err := source.Open(20_000); err == nil {
			t.Error("an offset beyond the end can be opened")
		}
	}
	for _, open := range []func(s *text.Source) error{
		func(s *text.Source) error { _, err := s.SHA256(); return err },
		func(s *text.Source) error { _, err := s.Lines([]text.Position{{Offset: 1}}); return err },
	} {
		if err := open(text.NewSource(fstest.MapFS{}, "gone.json")); err == nil || err.Error() != "gone.json: file does not exist" {
			t.Errorf("a missing file gives %v", err)
		}
	}
}

// Documents are compared by content, regardless of whitespace and of the order of fields and nodes.
func TestDocument_ComparisonIgnoresLayout(t *testing.T) {
	document := func(text string) *documents.Document {
		s, err := testsnapshot.ReadFiles(map[string]string{"x": text})
		if err != nil {
			t.Fatal(err)
		}
		return s.Documents[0]
	}
	const text = `{"version":1,"cluster_name":"c","nodes":[[1,"Tombstone"],[2,"Tombstone"]],"name_lookup":{}}`
	base := document(text)
	for other, want := range map[string]bool{
		text: true,
		`{"nodes":[[2, "Tombstone"], [1, "Tombstone"]], "version": 1, "name_lookup":{ }, "cluster_name":"c"}`: true,
		strings.Replace(text, `"c"`, `"d"`, 1):                         false,
		strings.Replace(text, `[2,"Tombstone"]`, `[3,"Tombstone"]`, 1): false,
		strings.Replace(text, `[2,"Tombstone"]`, `[1,"Tombstone"]`, 1): false,
		strings.Replace(text, `,[2,"Tombstone"]`, ``, 1):               false,
		strings.Replace(text, `"version":1`, `"version":2`, 1):         false,
		strings.Replace(text, `"name_lookup":{}`, `"x":1`, 1):          false,
		text[:len(text)-5]: false,
		`{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`: false,
		`{"version":1,"num_partitions":4}`:                             false,
	} {
		if got := len(base.FindDifferent(document(other))) == 0; got != want {
			t.Errorf("same is %t for %s", got, other)
		}
	}
}

// Duplicate keys are also found in objects that are too large for a linear search.
func TestRead_FindsDuplicateKeysInLargeObjects(t *testing.T) {
	var names []string
	for i := range 100 {
		names = append(names, fmt.Sprintf(`"node/%d~":%d`, i, i))
	}
	names = append(names, `"node/3~":7`, `"node/99~":8`)
	s, err := testsnapshot.ReadFiles(map[string]string{"n": `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{` +
		strings.Join(names, ",") + `}}`})
	if err != nil || len(s.Nodes.NameLookup) != 100 {
		t.Fatal(err, len(s.Nodes.NameLookup))
	}
	if len(s.Anomalies) != 2 || s.Anomalies[0].Pos.Pointer != "/name_lookup/node~13~0" || s.Anomalies[1].Value != `"node/99~"` {
		t.Errorf("got %+v", s.Anomalies)
	}
}

// readEpochs reads a partition table with an epoch document for each partition, and then with one
// for a single partition. It returns how long that takes.
func readEpochs(t testing.TB, partitions int) time.Duration {
	t.Helper()
	c := testcluster.Cluster{Logs: partitions}
	table := string(c.PartitionTable())
	var epochs bytes.Buffer
	for id := range c.Logs {
		epochs.Write(c.Epoch(id))
	}
	start := time.Now()
	s, err := testsnapshot.ReadFiles(map[string]string{"p": table, "e": epochs.String()})
	if err != nil || len(s.Epochs) != c.Logs || !s.IsFullyCaptured(documents.EpochMetadata) || len(s.Duplicates) > 0 {
		t.Errorf("%d epochs, %v", len(s.Epochs), err)
	}
	s, err = testsnapshot.ReadFiles(map[string]string{"p": table, "e": string(c.Epoch(7))})
	if err != nil || len(s.Gaps) != 4 || s.IsFullyCaptured(documents.EpochMetadata) {
		t.Errorf("%d gaps, %v", len(s.Gaps), err)
	}
	return time.Since(start)
}

func TestRead_SummarizesMissingEpochsOfManyPartitions(t *testing.T) { readEpochs(t, 512) }

// BenchmarkEpochGrowth fails if eight times as many partitions take more than 32 times as long.
func BenchmarkEpochGrowth(b *testing.B) {
	few, many := time.Hour, time.Hour
	for b.Loop() {
		for range 3 {
			few, many = min(few, readEpochs(b, 2048)), min(many, readEpochs(b, 16_384))
		}
	}
	b.ReportMetric(float64(many)/float64(few), "x-an-eighth")
	if many > 32*few {
		b.Errorf("2,048 partitions take %v, and 16,384 take %v", few, many)
	}
}
