package storescan

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
)

// addTree copies the files under dir into files, below prefix, and returns files.
func addTree(t testing.TB, files fstest.MapFS, dir, prefix string) fstest.MapFS {
	t.Helper()
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path.Join(dir, name))
		files[path.Join(prefix, name)] = &fstest.MapFile{Data: text}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func sortedNames(files fstest.MapFS) (all []string) {
	for name := range files {
		all = append(all, name)
	}
	slices.Sort(all)
	return all
}

// sequentialFS is a file system whose files support only sequential reads, like large files in an
// archive.
type sequentialFS struct{ fstest.MapFS }

type sequentialFile struct{ file fs.File }

func (s sequentialFS) Open(name string) (fs.File, error) {
	f, err := s.MapFS.Open(name)
	if _, isDir := f.(fs.ReadDirFile); isDir || err != nil {
		return f, err
	}
	return sequentialFile{f}, nil
}

func (f sequentialFile) Read(b []byte) (int, error) { return f.file.Read(b) }
func (f sequentialFile) Stat() (fs.FileInfo, error) { return f.file.Stat() }
func (f sequentialFile) Close() error               { return f.file.Close() }

// The values in a real store render byte for byte as restatectl printed them for the same cluster.
func TestRead_MatchesRestatectlOutput(t *testing.T) {
	for name, c := range map[string]struct {
		files    fstest.MapFS
		kind     stores.Kind
		captured string
		format   string
	}{
		"bucket": {addTree(t, fstest.MapFS{}, testpath.Captures("stores/object-store-metadata-1.7.12/bucket"), "bucket"), stores.ObjectStore,
			testpath.Captures("stores/object-store-metadata-1.7.12/metadata"), "Bilrost"},
		"etcdctl": {fstest.MapFS{"dump.json": addTree(t, fstest.MapFS{}, testpath.Module("snapshots/internal/etcd/testdata/capture"), ".")["get-prefix.json"]}, stores.EtcdRange,
			testpath.Captures("exports/etcd-backend-1.7.12/1-healthy/metadata"), "output of etcdctl, revision 39"},
		"metadata server": {addTree(t, fstest.MapFS{},
			testpath.Captures("stores/healthy-3node-1.7.12/replicated-metadata-server"), "n1"), stores.MetadataServer,
			testpath.Captures("exports/healthy-3node-1.7.12/metadata"), "RocksDB, format version 6"},
	} {
		for _, fsys := range []fs.FS{c.files, sequentialFS{c.files}} {
			found := Read(fsys, sortedNames(c.files)...)
			if len(found.Stores) != 1 || len(found.Unreadable)+len(found.OtherFiles) > 0 {
				t.Fatalf("%s: %+v", name, found)
			}
			s := found.Stores[0]
			if s.Kind != c.kind || s.Format != c.format || len(s.ReadErrors) > 0 || s.Size == 0 {
				t.Errorf("%s: %+v", name, s)
			}
			var keys []string
			for _, v := range s.Values {
				keys = append(keys, v.Key)
				got, err := valuejson.Render(v.Key, v.Payload)
				want, _ := os.ReadFile(path.Join(c.captured, v.Key+".json"))
				if err != nil || string(got.Text) != string(want) {
					t.Errorf("%s: %s, %v", name, v.Key, err)
				}
			}
			// one captured document is null
			if captured, _ := os.ReadDir(c.captured); len(captured)-len(keys) > 1 {
				t.Errorf("%s: only %v", name, keys)
			}
		}
	}
}

// Read separates the stores of one capture from each other, and returns the files that belong to no
// store.
func TestRead_SeparatesStoresFromOtherFiles(t *testing.T) {
	files := addTree(t, fstest.MapFS{}, testpath.Module("snapshots/evidence/stores/datadir/testdata/killed-cluster"), "data")
	addTree(t, files, testpath.Module("snapshots/internal/rocksdb/testdata/log-server-killed"), "data/n1/log-store")
	addTree(t, files, testpath.Captures("exports/healthy-3node-1.7.12/metadata"), "metadata")
	others := sortedNames(addTree(t, fstest.MapFS{}, testpath.Captures("exports/healthy-3node-1.7.12/metadata"), "metadata"))
	files["notes/LOG"] = &fstest.MapFile{Data: []byte("text")}
	files["raw/value.bin"] = addTree(t, fstest.MapFS{}, testpath.Module("snapshots/evidence/stores/valuejson/testdata/etcd"), ".")["nodes_config.bin"]
	files["lsn_1/000012.sst"], files["lsn_1/metadata.json"] = &fstest.MapFile{}, &fstest.MapFile{Data: []byte("{}")}
	files["dynamo.json"] = &fstest.MapFile{Data: []byte(`{"Items":[{"pk":{"S":"nodes_config"}}]}`)}
	found := Read(files, sortedNames(files)...)
	var got []string
	for _, s := range found.Stores {
		got = append(got, fmt.Sprint(s.Kind, ": ", s.Name, " ", len(s.Values)))
	}
	if text := strings.Join(got, ", "); text != "replicated metadata server: data/n1/replicated-metadata-server 4, log-server store: data/n1/log-store 0, object store: raw 1" {
		t.Error(text)
	}
	if want := append([]string{"lsn_1/000012.sst", "lsn_1/metadata.json"}, append(others, "notes/LOG")...); !slices.Equal(found.OtherFiles, want) {
		t.Errorf("others %v, want %v", found.OtherFiles, want)
	}
	if len(found.Unreadable) != 1 || found.Unreadable[0].Source != "dynamo.json" {
		t.Error(found.Unreadable)
	}
	if value := found.Stores[2].Values[0]; value.File != "raw/value.bin" {
		t.Errorf("%q, want %q", value.File, "raw/value.bin")
	}
	for name, file := range files {
		if head := file.Data[:min(len(file.Data), SniffSize)]; IsStore(name, head, int64(len(file.Data))) != (name == "raw/value.bin" || name == "dynamo.json") {
			t.Errorf("IsStore is wrong about %s", name)
		}
	}
}

// A corrupt value is a rendering error of that value, whereas a bad envelope is a read error of the
// store.
func TestRead_CorruptValues(t *testing.T) {
	values := addTree(t, fstest.MapFS{}, testpath.Module("snapshots/evidence/stores/valuejson/testdata/etcd"), ".")
	text := values["nodes_config.bin"].Data
	text[strings.Index(string(text), "node-a")] = 0xff
	found := Read(fstest.MapFS{
		"nodes_config":    {Data: text},
		"schema_registry": {Data: []byte("d")},
		"pp_epoch_0":      {Data: []byte("e\xa2\x67version\x62V9\x65value\x80")},
	}, "nodes_config", "pp_epoch_0", "schema_registry")
	s := found.Stores[0]
	partial, err := valuejson.Render("nodes_config", s.Values[0].Payload)
	if err != nil || !strings.HasPrefix(string(partial.Text), "{\n  \"version\": 8") || len(found.Stores) != 2 {
		t.Errorf("%v %+v", err, found)
	}
	if partial.Err == nil || !strings.Contains(partial.Err.Error(), "not UTF-8") {
		t.Error(partial.Err)
	}
	if s := found.Stores[1]; len(s.Deleted) != 1 || len(s.ReadErrors) != 1 || s.ReadErrors[0].Key != "pp_epoch_0" {
		t.Errorf("%+v", s)
	}
}

func FuzzRead(f *testing.F) {
	for name, file := range addTree(f, fstest.MapFS{}, testpath.Captures("stores/object-store-metadata-1.7.12/bucket"), ".") {
		f.Add(path.Base(name), file.Data)
	}
	f.Add("000032.log", addTree(f, fstest.MapFS{}, testpath.Module("snapshots/internal/rocksdb/testdata/raft-crash"), ".")["000032.log"].Data)
	f.Fuzz(func(t *testing.T, name string, text []byte) {
		if !fs.ValidPath(name) || name == "." {
			return
		}
		found := Read(fstest.MapFS{name: {Data: text}}, name)
		if len(found.Stores)+len(found.Unreadable)+len(found.OtherFiles) == 0 {
			t.Error("the file is missing from the result")
		}
	})
}
