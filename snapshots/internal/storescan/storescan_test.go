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

	"github.com/google/go-cmp/cmp"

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

// readIntactStore reads the named files. It fails the test unless they all belong to one store
// without read errors.
func readIntactStore(t *testing.T, fsys fs.FS, names []string) *stores.Store {
	t.Helper()
	found := Read(fsys, names...)
	if len(found.Unreadable) > 0 {
		t.Fatalf("Read().Unreadable = %v, want none", found.Unreadable)
	}
	if len(found.OtherFiles) > 0 {
		t.Fatalf("Read().OtherFiles = %q, want none", found.OtherFiles)
	}
	if len(found.Stores) != 1 {
		t.Fatalf("Read() found %d stores, want 1", len(found.Stores))
	}
	s := found.Stores[0]
	if len(s.ReadErrors) > 0 {
		t.Errorf("ReadErrors = %v, want none", s.ReadErrors)
	}
	return s
}

// The values in a real store render byte for byte as restatectl printed them for the same cluster.
func TestRead_MatchesRestatectlOutput(t *testing.T) {
	etcd := addTree(t, fstest.MapFS{}, testpath.Module("snapshots/internal/etcd/testdata/capture"), ".")
	for name, c := range map[string]struct {
		files    fstest.MapFS
		kind     stores.Kind
		captured string
		format   string
	}{
		"bucket": {
			files:    addTree(t, fstest.MapFS{}, testpath.Captures("stores/object-store-metadata-1.7.12/bucket"), "bucket"),
			kind:     stores.ObjectStore,
			captured: testpath.Captures("stores/object-store-metadata-1.7.12/metadata"),
			format:   "Bilrost",
		},
		"etcdctl": {
			files:    fstest.MapFS{"dump.json": etcd["get-prefix.json"]},
			kind:     stores.EtcdRange,
			captured: testpath.Captures("exports/etcd-backend-1.7.12/1-healthy/metadata"),
			format:   "output of etcdctl, revision 39",
		},
		"metadata server": {
			files: addTree(t, fstest.MapFS{},
				testpath.Captures("stores/healthy-3node-1.7.12/replicated-metadata-server"), "n1"),
			kind:     stores.MetadataServer,
			captured: testpath.Captures("exports/healthy-3node-1.7.12/metadata"),
			format:   "RocksDB, format version 6",
		},
	} {
		for access, fsys := range map[string]fs.FS{"random access": c.files, "sequential": sequentialFS{c.files}} {
			t.Run(name+"/"+access, func(t *testing.T) {
				s := readIntactStore(t, fsys, sortedNames(c.files))
				if s.Kind != c.kind {
					t.Errorf("Kind = %q, want %q", s.Kind, c.kind)
				}
				if s.Format != c.format {
					t.Errorf("Format = %q, want %q", s.Format, c.format)
				}
				if s.Size == 0 {
					t.Error("Size = 0, want the size of the files")
				}
				for _, v := range s.Values {
					got, err := valuejson.Render(v.Key, v.Payload)
					if err != nil {
						t.Fatalf("Render(%s) failed: %v", v.Key, err)
					}
					want, _ := os.ReadFile(path.Join(c.captured, v.Key+".json"))
					if diff := cmp.Diff(string(want), string(got.Text)); diff != "" {
						t.Errorf("%s mismatch (-restatectl +got):\n%s", v.Key, diff)
					}
				}
				// one captured document is null
				if captured, _ := os.ReadDir(c.captured); len(s.Values) < len(captured)-1 {
					t.Errorf("read %d values, want at least %d", len(s.Values), len(captured)-1)
				}
			})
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
	want := []string{
		"replicated metadata server: data/n1/replicated-metadata-server 4",
		"log-server store: data/n1/log-store 0",
		"object store: raw 1",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("Stores mismatch (-want +got):\n%s", diff)
	}
	if got := found.Stores[2].Values[0].File; got != "raw/value.bin" {
		t.Errorf("the raw value is from %q, want raw/value.bin", got)
	}
	want = slices.Concat([]string{"lsn_1/000012.sst", "lsn_1/metadata.json"}, others, []string{"notes/LOG"})
	if diff := cmp.Diff(want, found.OtherFiles); diff != "" {
		t.Errorf("OtherFiles mismatch (-want +got):\n%s", diff)
	}
	if len(found.Unreadable) != 1 {
		t.Fatalf("Unreadable = %v, want one file", found.Unreadable)
	}
	if got := found.Unreadable[0].Source; got != "dynamo.json" {
		t.Errorf("the unreadable file is %s, want dynamo.json", got)
	}
	isStore := map[string]bool{"raw/value.bin": true, "dynamo.json": true}
	for name, file := range files {
		head := file.Data[:min(len(file.Data), SniffSize)]
		if got := IsStore(name, head, int64(len(file.Data))); got != isStore[name] {
			t.Errorf("IsStore(%s) = %t, want %t", name, got, isStore[name])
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
	if len(found.Stores) != 2 {
		t.Fatalf("Read() found %d stores, want 2", len(found.Stores))
	}
	t.Run("corrupt value", func(t *testing.T) {
		partial, err := valuejson.Render("nodes_config", found.Stores[0].Values[0].Payload)
		if err != nil {
			t.Fatalf("Render() failed: %v", err)
		}
		if want := "not UTF-8"; partial.Err == nil || !strings.Contains(partial.Err.Error(), want) {
			t.Errorf("Render().Err = %v, want it to contain %q", partial.Err, want)
		}
		if want := "{\n  \"version\": 8"; !strings.HasPrefix(string(partial.Text), want) {
			t.Errorf("Render().Text = %q, want it to start with %q", partial.Text, want)
		}
	})
	t.Run("bad envelope", func(t *testing.T) {
		s := found.Stores[1]
		if len(s.Deleted) != 1 {
			t.Errorf("Deleted = %+v, want one value", s.Deleted)
		}
		if len(s.ReadErrors) != 1 {
			t.Fatalf("ReadErrors = %v, want one", s.ReadErrors)
		}
		if got := s.ReadErrors[0].Key; got != "pp_epoch_0" {
			t.Errorf("the read error is about %q, want pp_epoch_0", got)
		}
	})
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
