package repository_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/load"
)

const (
	newerSnapshotDir  = "lsn_00000000000000000921-snap_134PD57Pr1wIREDZAvU3LpL"
	olderSnapshotDir  = "lsn_00000000000000000500-snap_10Jfm2Jnw7opiQU6ykTdUgV"
	latestPointerJSON = `{"version":"V2","partition_id":7,"log_id":9,"cluster_name":"c","cluster_fingerprint":12591687028427125161,"node_name":"n1",
"created_at":"2026-11-23T02:10:36.113Z","snapshot_id":"snap_134PD57Pr1wIREDZAvU3LpL","min_applied_lsn":921,"path":"` +
		newerSnapshotDir + `","retained_snapshots":[
{"snapshot_id":"snap_134PD57Pr1wIREDZAvU3LpL","min_applied_lsn":921,"created_at":"2026-11-23T02:10:36.113Z","path":"` +
		newerSnapshotDir + `"},
{"snapshot_id":"snap_10Jfm2Jnw7opiQU6ykTdUgV","min_applied_lsn":500,"created_at":"2026-11-22T02:10:36.113Z","path":"` +
		olderSnapshotDir + `"}]}`
)

func readRepository(t *testing.T, files map[string]string) *repository.Repository {
	t.Helper()
	fsys := fstest.MapFS{"nodes_config.json": {Data: []byte(`{"version":1,"cluster_name":"c","nodes":[]}`)}}
	names := []string{"nodes_config.json"}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
		names = append(names, name)
	}
	s, err := load.ReadFS("case", fsys, names...)
	if err != nil {
		t.Fatal(err)
	}
	if s.Repository == nil {
		return &repository.Repository{}
	}
	return s.Repository
}

func TestRepository_ParsesEveryPointerFormat(t *testing.T) {
	v1 := strings.Replace(latestPointerJSON[:strings.Index(latestPointerJSON, `,"retained`)]+"}",
		`"V2","partition_id":7,"log_id":9`, `"V1","partition_id":7`, 1)
	unversioned := strings.Replace(latestPointerJSON, `"version":"V2",`, "", 1)
	sorted := strings.TrimSuffix(unversioned, "}") + `,"version":"V2"}`
	for name, file := range map[string]struct {
		text, format string
		hasLog       bool
		retained     []cluster.LSN
	}{
		"V2":     {text: latestPointerJSON, format: "V2", hasLog: true, retained: []cluster.LSN{921, 500}},
		"V1":     {text: v1, format: "V1"},
		"sorted": {text: sorted, format: "V2", hasLog: true, retained: []cluster.LSN{921, 500}},
	} {
		t.Run(name, func(t *testing.T) {
			latest := readRepository(t, map[string]string{"any/name.json": file.text}).Get(7)
			if latest == nil {
				t.Fatal("Get(7) = nil, want the latest snapshot")
			}
			if latest.Format != file.format {
				t.Errorf("Format = %q, want %q", latest.Format, file.format)
			}
			want := repository.PartitionSnapshot{
				ID:            "snap_134PD57Pr1wIREDZAvU3LpL",
				MinAppliedLSN: 921,
				Path:          newerSnapshotDir,
				CreatedAt:     time.Date(2026, 11, 23, 2, 10, 36, 113e6, time.UTC),
			}
			if diff := cmp.Diff(want, latest.PartitionSnapshot, cmpopts.IgnoreFields(want, "Pos")); diff != "" {
				t.Errorf("latest snapshot mismatch (-want +got):\n%s", diff)
			}
			if latest.ClusterName != "c" {
				t.Errorf("ClusterName = %q, want c", latest.ClusterName)
			}
			if latest.Fingerprint != 12591687028427125161 {
				t.Errorf("Fingerprint = %d, want 12591687028427125161", latest.Fingerprint)
			}
			if latest.HasPathPartition {
				t.Error("HasPathPartition = true, want false for any/name.json")
			}
			if latest.HasLog != file.hasLog {
				t.Errorf("HasLog = %t, want %t", latest.HasLog, file.hasLog)
			}
			var retained []cluster.LSN
			for _, snapshot := range latest.Retained {
				retained = append(retained, snapshot.MinAppliedLSN)
			}
			if !slices.Equal(retained, file.retained) {
				t.Errorf("the retained snapshots have the LSNs %v, want %v", retained, file.retained)
			}
		})
	}
}

// The output of every supported listing tool yields the same repository files.
func TestRepository_ParsesListingsOfEveryTool(t *testing.T) {
	for name, format := range map[string]string{
		"aws s3 ls --recursive": "2026-11-23 02:10:36      35546 %s\n",
		"aws s3 ls, no prefix":  "2026-11-23 02:10:36      35546 %s\r\n",
		"find":                  "./%s\n",
		"ls -l":                 "-rw-r--r-- 1 restate staff 35546 Nov 23 02:10 /snaps/%s\n",
		"ls -ln, last year":     "-rw-r--r--. 1 1000 1000 35546 Nov 23  2025 /snaps/%s\n",
		"find -ls":              "   1234     36 -rw-r--r--   1 restate  restate    35546 Nov 23 02:10 ./%s\n",
		"gsutil ls -l":          "     35546  2026-11-23T02:10:36Z  gs://bucket/%s\n",
		"s3cmd ls":              "2026-11-23 02:10  35546  s3://bucket/%s\n",
		"size and path":         "601\t%s\n",
		"quoted":                "\"%s\",\n",
	} {
		t.Run(name, func(t *testing.T) {
			prefix := "snaps/cl1/"
			if strings.Contains(name, "no prefix") {
				prefix = ""
			}
			var listing strings.Builder
			for _, path := range []string{"7/latest.json", "7/" + newerSnapshotDir + "/000020.sst",
				"7/" + newerSnapshotDir + "/metadata.json", "7/" + olderSnapshotDir + "/000021.sst"} {
				fmt.Fprintf(&listing, format, prefix+path)
			}
			r := readRepository(t, map[string]string{
				"snapshots/listing.txt":             listing.String(),
				"snapshots/snaps/cl1/7/latest.json": latestPointerJSON,
			})
			if !r.HasListing {
				t.Fatal("HasListing = false, want true")
			}
			for id, want := range map[cluster.PartitionID]bool{7: true, 8: false} {
				if got := r.HasPartition(id); got != want {
					t.Fatalf("HasPartition(%d) = %t, want %t", id, got, want)
				}
			}
			for dir, hasMetadata := range map[string]bool{newerSnapshotDir: true, olderSnapshotDir: false} {
				folder, known := r.Folder(r.Get(7), dir)
				if !known {
					t.Fatalf("Folder(%s) is unknown, want the listed folder", dir)
				}
				if folder.HasMetadata != hasMetadata {
					t.Errorf("Folder(%s).HasMetadata = %t, want %t", dir, folder.HasMetadata, hasMetadata)
				}
				if folder.FileCount != 1 {
					t.Errorf("Folder(%s).FileCount = %d, want 1", dir, folder.FileCount)
				}
			}
			newer, _ := r.Folder(r.Get(7), newerSnapshotDir)
			var size uint64
			if listed := newer.Sizes["000020.sst"]; listed != nil {
				size = *listed
			}
			if (size == 35546) != strings.Contains(format, "35546") {
				t.Errorf("000020.sst has %d bytes, want 35546 if and only if the listing shows that size", size)
			}
		})
	}
}

// Other text is not mistaken for a repository listing. Export directories contain many unrelated
// files.
func TestRepository_IgnoresOtherText(t *testing.T) {
	for _, text := range []string{
		"", "\n", "Snapshot created for partition 0: snap_134PD57Pr1wIREDZAvU3LpL (log 0 @ LSN >= 921)\n",
		"lsn_1-snap_x/metadata.json\n", "x/lsn_1-snap_x/metadata.json\n", "99999999/latest.json\n", "latest.json\n",
		"7/lsn_x-snap_x/\n", "\x00\x01 7/latest.json\n",
		strings.Repeat("2026-11-23 INFO something else\n", 3) + "INFO uploaded s3://b/7/" + newerSnapshotDir + "/metadata.json\n",
	} {
		if r := readRepository(t, map[string]string{"restatectl/out.txt": text}); r.HasListing {
			t.Errorf("%q is mistaken for a listing", text)
		}
	}
}

func TestRepository_IgnoresOtherClustersPrefixes(t *testing.T) {
	other := strings.Replace(strings.Replace(latestPointerJSON, `"cluster_name":"c"`, `"cluster_name":"other"`, 1), "921", "5000", 1)
	for name, test := range map[string]struct {
		files map[string]string
		want  string
	}{
		"both clusters": {
			files: map[string]string{"snapshots/a/7/latest.json": other, "snapshots/b/7/latest.json": latestPointerJSON},
			want:  "c",
		},
		"the only prefix is kept": {files: map[string]string{"snapshots/a/7/latest.json": other}, want: "other"},
	} {
		t.Run(name, func(t *testing.T) {
			r := readRepository(t, test.files)
			if len(r.Latest) != 1 {
				t.Fatalf("read %d latest snapshots, want 1", len(r.Latest))
			}
			if got := string(r.Get(7).ClusterName); got != test.want {
				t.Errorf("Get(7).ClusterName = %q, want %q", got, test.want)
			}
		})
	}
}

// The snapshot repository does not count as captured if its latest.json is truncated at any byte.
func TestRepository_DamagedPointerIsGap(t *testing.T) {
	for n := range len(latestPointerJSON) {
		fsys := fstest.MapFS{
			"nodes_config.json":         {Data: []byte(`{"version":1,"cluster_name":"c","nodes":[]}`)},
			"snapshots/7/latest.json":   {Data: []byte(latestPointerJSON[:n])},
			"snapshots/7/listing.txt":   {Data: []byte("1 x/7/latest.json\n")},
			"snapshots/7/metadata.json": {Data: []byte(strings.ReplaceAll(latestPointerJSON, "921", `"x"`)[:n])},
		}
		s, err := load.ReadFS("case", fsys, "nodes_config.json", "snapshots/7/latest.json", "snapshots/7/listing.txt", "snapshots/7/metadata.json")
		if err != nil {
			t.Fatal(err)
		}
		if s.IsFullyCaptured(documents.SnapshotRepository) {
			t.Fatalf("truncated at byte %d: IsFullyCaptured() = true, want false", n)
		}
	}
}

// A listing with a corrupted file name is damaged, because it no longer shows whether that
// partition snapshot is complete.
func TestRepository_GarbledListingIsDamaged(t *testing.T) {
	const listing = "bucket/0/latest.json\nbucket/0/lsn_00000000000000000553-snap_13Cg2CREaA8IjUzlwezvzLr/000020.sst\n"
	for text, damaged := range map[string]bool{listing: false, strings.Replace(listing, "snap_", "sn\x93p_", 1): true} {
		s, err := load.ReadFS("c", fstest.MapFS{"bucket.txt": {Data: []byte(text)}}, "bucket.txt")
		if err != nil {
			t.Fatal(err)
		}
		if got := s.HasDamagedFiles(); got != damaged {
			t.Errorf("for %q, HasDamagedFiles() = %t, want %t; gaps: %v", text, got, damaged, s.Gaps)
		}
	}
}

func destinationRows(urls ...string) string {
	var rows []string
	for i, url := range urls {
		rows = append(rows, fmt.Sprintf(
			`{"plain_node_id":"N%[1]d","gen_node_id":"N%[1]d:1","key":"worker.snapshots.destination","value":%[2]q}`, i+1, url))
	}
	return "[" + strings.Join(rows, ",") + "]"
}

func TestFinalize_Decisions(t *testing.T) {
	shared := destinationRows("s3://bucket/snap", "s3://bucket/snap/")
	for _, test := range []struct {
		name, settings string
		folders        []string
		want           string // the folder of the repository, or "" if it is unknown
	}{
		{"whole bucket", shared, []string{"s3___bucket/snap", "s3___bucket/a"}, "s3___bucket/snap"},
		{"wrong prefix below the right one", shared, []string{"s3___bucket_snap", "s3___bucket_snap/snap"}, "s3___bucket_snap"},
		{"wrong prefix above the right one", shared, []string{"s3___bucket", "s3___bucket/snap"}, "s3___bucket/snap"},
		{"backup in the bucket", shared, []string{"s3___bucket/old/snap", "s3___bucket/snap"}, "s3___bucket/snap"},
		{"copy of the bucket", shared, []string{"copy/snap", "copy/a"}, "copy/snap"},
		{"copy of the repository", shared, []string{"copy"}, "copy"},
		{"two copies", shared, []string{"a/snap", "b/snap"}, ""},
		{"neither is the destination", shared, []string{"s3___bucket/a", "s3___bucket/b"}, ""},
		{"workers differ", destinationRows("s3://bucket/a", "s3://bucket/b"), []string{"s3___bucket/a", "s3___bucket/b"}, ""},
		{"no settings", "[]", []string{"s3___bucket/snap", "s3___bucket/a"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			files := map[string]string{"sql-config.json": test.settings}
			for _, folder := range test.folders {
				files[folder+"/7/latest.json"] = latestPointerJSON
			}
			got := ""
			if latest := readRepository(t, files).Get(7); latest != nil {
				got = strings.TrimSuffix(string(latest.Document.Source.Name), "/7/latest.json")
			}
			if got != test.want {
				t.Errorf("Get(7) is from the folder %q, want %q", got, test.want)
			}
		})
	}
}

func TestHasPartition_IgnoresOtherPrefixesOfListing(t *testing.T) {
	r := readRepository(t, map[string]string{
		"sql-config.json": destinationRows("s3://bucket/snap"),
		"listing.txt":     "snap/7/latest.json\nspna/8/latest.json\n",
	})
	for id, want := range map[cluster.PartitionID]bool{7: true, 8: false} {
		if got := r.HasPartition(id); got != want {
			t.Errorf("HasPartition(%d) = %t, want %t", id, got, want)
		}
	}
}
