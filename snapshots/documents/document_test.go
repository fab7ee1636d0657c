package documents

import (
	"testing"

	"restate-lint/snapshots/text"
)

func TestFindDifferent_IgnoresOnlyLayoutAndTopLevelOrder(t *testing.T) {
	for name, test := range map[string]struct {
		a, b    string
		differs bool
	}{
		"order of fields":         {`{"a":1,"b":{"c":1,"d":2}}`, `{"b": {"d":2, "c":1}, "a":1}`, false},
		"order of top-level list": {`{"a":[1,2]}`, `{"a":[2,1]}`, false},
		"order of nested list":    {`{"a":[[1,2]]}`, `{"a":[[2,1]]}`, true},
		"repeated element":        {`{"a":[1]}`, `{"a":[1,1]}`, true},
		"list and number":         {`{"a":[1]}`, `{"a":1}`, true},
		"name of field":           {`{"a":1}`, `{"b":1}`, true},
		"equal as float64":        {`{"a":9007199254740992}`, `{"a":9007199254740993}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := len(readRaw(test.a).FindDifferent(readRaw(test.b).Document)) > 0; got != test.differs {
				t.Errorf("FindDifferent(%s, %s) found a difference: %t, want %t", test.a, test.b, got, test.differs)
			}
		})
	}
}

func TestFindDifferent_RequiresComparableDocuments(t *testing.T) {
	for name, change := range map[string]func(*Document){
		"incomplete":      func(d *Document) { d.Complete = false },
		"other kind":      func(d *Document) { d.Kind = RuleBook },
		"other version":   func(d *Document) { d.Version++ },
		"file is gone":    func(d *Document) { d.Source = new(text.Source) },
		"file is invalid": func(d *Document) { d.Source = text.FromBytes("input", []byte("{x}")) },
	} {
		t.Run(name, func(t *testing.T) {
			intact, changed := readRaw("{}").Document, readRaw("{}").Document
			change(changed)
			if got := len(intact.FindDifferent(changed)); got != 1 {
				t.Errorf("intact.FindDifferent(changed) returned %d documents, want 1", got)
			}
			if got := len(changed.FindDifferent(intact)); got != 1 {
				t.Errorf("changed.FindDifferent(intact) returned %d documents, want 1", got)
			}
		})
	}
}

func TestDocumentKey_NamesPartitionOfEpoch(t *testing.T) {
	for want, d := range map[string]Document{
		"nodes_config": {Kind: NodesConfig},
		"pp_epoch_12":  {Kind: EpochMetadata, Partition: 12},
	} {
		if got := d.Key(); got != want {
			t.Errorf("Key() = %s, want %s", got, want)
		}
	}
}

func TestKind_DistinguishesStoredFromLive(t *testing.T) {
	for kind, want := range map[Kind]struct{ stored, live bool }{
		NodesConfig: {stored: true}, EpochMetadata: {stored: true}, LiveNodes: {live: true}, ClusterMarker: {},
	} {
		t.Run(string(kind), func(t *testing.T) {
			if got := kind.IsStored(); got != want.stored {
				t.Errorf("IsStored() = %t, want %t", got, want.stored)
			}
			if got := kind.IsLive(); got != want.live {
				t.Errorf("IsLive() = %t, want %t", got, want.live)
			}
		})
	}
}

func TestFileNames_IdentifyDocumentsAndSnapshotData(t *testing.T) {
	for name, want := range map[string]struct{ document, data bool }{
		"a/nodes_config.json":          {document: true},
		"pp_epoch_3":                   {document: true},
		"n1/.cluster-marker":           {document: true},
		"rule_book.json":               {},
		"3.json":                       {},
		"3/lsn_1-snap_1/1.sst":         {data: true},
		"3/lsn_1-snap_1/metadata.json": {},
		"3/1-snap_1/1.sst":             {},
		"lsn_1-snap_1/1.sst":           {},
	} {
		t.Run(name, func(t *testing.T) {
			if got := IsDocumentFileName(name); got != want.document {
				t.Errorf("IsDocumentFileName(%q) = %t, want %t", name, got, want.document)
			}
			if got := IsSnapshotDataPath(name); got != want.data {
				t.Errorf("IsSnapshotDataPath(%q) = %t, want %t", name, got, want.data)
			}
		})
	}
}

func TestGapString_OmitsEmptyParts(t *testing.T) {
	for want, gap := range map[string]Gap{
		"pp_epoch_3 (pp_epoch_3.json): empty": GapForFile("pp_epoch_3.json", "empty"),
		"config/notes.md: empty":              GapForFile("config/notes.md", "empty"),
		"3/lsn_1-snap_1/folder/: empty":       GapForFile("3/lsn_1-snap_1/folder/", "empty"),
		"nodes_config: empty":                 {Key: "nodes_config", Reason: "empty"},
	} {
		if got := gap.String(); got != want {
			t.Errorf("String() = %q, want %q", got, want)
		}
	}
}
