package documents

import (
	"testing"

	"restate-lint/snapshots/text"
)

func TestFindDifferent_IgnoresOnlyLayoutAndTopLevelOrder(t *testing.T) {
	for _, test := range []struct {
		a, b    string
		differs bool
	}{
		{`{"a":1,"b":{"c":1,"d":2}}`, `{"b": {"d":2, "c":1}, "a":1}`, false},
		{`{"a":[1,2]}`, `{"a":[2,1]}`, false},
		{`{"a":[[1,2]]}`, `{"a":[[2,1]]}`, true},
		{`{"a":[1]}`, `{"a":[1,1]}`, true},
		{`{"a":[1]}`, `{"a":1}`, true},
		{`{"a":1}`, `{"b":1}`, true},
		{`{"a":9007199254740992}`, `{"a":9007199254740993}`, true},
	} {
		if got := readRaw(test.a).FindDifferent(readRaw(test.b).Document); (len(got) > 0) != test.differs {
			t.Errorf("%+v: got %v", test, got)
		}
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
		intact, changed := readRaw("{}").Document, readRaw("{}").Document
		change(changed)
		if len(intact.FindDifferent(changed)) != 1 || len(changed.FindDifferent(intact)) != 1 {
			t.Errorf("%s: the documents count as equal", name)
		}
	}
}

func TestDocumentKey_NamesPartitionOfEpoch(t *testing.T) {
	for want, d := range map[string]Document{
		"nodes_config": {Kind: NodesConfig},
		"pp_epoch_12":  {Kind: EpochMetadata, Partition: 12},
	} {
		if got := d.Key(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKind_DistinguishesStoredFromLive(t *testing.T) {
	for kind, want := range map[Kind]struct{ stored, live bool }{
		NodesConfig: {stored: true}, EpochMetadata: {stored: true}, LiveNodes: {live: true}, ClusterMarker: {},
	} {
		if kind.IsStored() != want.stored || kind.IsLive() != want.live {
			t.Errorf("%s: want %+v", kind, want)
		}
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
		if IsDocumentFileName(name) != want.document || IsSnapshotDataPath(name) != want.data {
			t.Errorf("%s: want %+v", name, want)
		}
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
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
