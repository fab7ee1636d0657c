package repository_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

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
	for name, file := range map[string]struct {
		text     string
		retained int
		hasLog   bool
		archived uint64
	}{
		"V2":     {latestPointerJSON, 2, true, 500},
		"V1":     {v1, 0, false, 921},
		"sorted": {strings.Replace(latestPointerJSON, `"version":"V2",`, "", 1)[:len(latestPointerJSON)-len(`"version":"V2",`)-1] + `,"version":"V2"}`, 2, true, 500},
	} {
		t.Run(name, func(t *testing.T) {
			latest := readRepository(t, map[string]string{"any/name.json": file.text}).Get(7)
			if latest == nil {
				t.Fatal("not read")
			}
			if latest.MinAppliedLSN != 921 || latest.Path != newerSnapshotDir || latest.ClusterName != "c" ||
				latest.Fingerprint != 12591687028427125161 || latest.HasPathPartition ||
				!latest.CreatedAt.Equal(time.Date(2026, 11, 23, 2, 10, 36, 113e6, time.UTC)) {
				t.Errorf("%+v", latest)
			}
			oldest := latest.PartitionSnapshot
			if n := len(latest.Retained); n > 0 { // the newest one comes first
				oldest = latest.Retained[n-1]
			}
			if len(latest.Retained) != file.retained || latest.HasLog != file.hasLog ||
				uint64(oldest.MinAppliedLSN) != file.archived || latest.Format != name && name != "sorted" {
				t.Errorf("%s: %d retained, log %t, archived %d", latest.Format, len(latest.Retained), latest.HasLog, oldest.MinAppliedLSN)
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
			if !r.HasListing || !r.HasPartition(7) || r.HasPartition(8) {
				t.Fatalf("listed %t", r.HasListing)
			}
			one, known := r.Folder(r.Get(7), newerSnapshotDir)
			if !known || !one.HasMetadata || one.FileCount != 1 {
				t.Errorf("%+v %t", one, known)
			}
			if size := one.Sizes["000020.sst"]; strings.Contains(format, "35546") != (size != nil && *size == 35546) {
				t.Errorf("the size is %v", size)
			}
			other, known := r.Folder(r.Get(7), olderSnapshotDir)
			if !known || other.HasMetadata || other.FileCount != 1 {
				t.Errorf("%+v %t", other, known)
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
	r := readRepository(t, map[string]string{"snapshots/a/7/latest.json": other, "snapshots/b/7/latest.json": latestPointerJSON})
	if len(r.Latest) != 1 || r.Get(7).ClusterName != "c" {
		t.Errorf("%+v", r.Latest)
	}
	r = readRepository(t, map[string]string{"snapshots/a/7/latest.json": other})
	if len(r.Latest) != 1 || r.Get(7).ClusterName != "other" {
		t.Errorf("the only prefix is left out: %+v", r.Latest)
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
			t.Fatalf("cut at byte %d, the repository counts as whole", n)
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
		if s.HasDamagedFiles() != damaged {
			t.Errorf("%q has the gaps %v", text, s.Gaps)
		}
	}
}
