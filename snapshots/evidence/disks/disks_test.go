package disks_test

import (
	"fmt"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

func TestReadListing_FindsEntryInEachStyle(t *testing.T) {
	source := text.NewSource(fstest.MapFS{}, "listing.txt")
	for _, test := range []struct{ style, before, line string }{
		{"find", "data\n", "data/n1/log-store\ndata/n1/log-store/LOG\n"},
		{"ls -la", "total 8\n", "drwxr-xr-x 2 root root 4096 Jan  1 00:00 log-store/\r\n"},
		{"ls -R", "data:\nn1\n\ndata/n1:\n", "log-store\n"},
	} {
		listing := disks.ReadListing(source, []byte(test.before+test.line))
		if listing == nil || !listing.Has("log-store") || listing.Has("local-loglet") {
			t.Fatalf("%s: got %+v", test.style, listing)
		}
		if got := listing.Pos("log-store").Offset; got != int64(len(test.before)) {
			t.Errorf("%s: the entry is at offset %d", test.style, got)
		}
	}
}

func TestReadListing_RejectsOtherText(t *testing.T) {
	for _, content := range []string{"", "log-store\nis full, says the log\n", "old-log-store\n"} {
		if listing := disks.ReadListing(nil, []byte(content)); listing != nil {
			t.Errorf("%q is taken for a listing", content)
		}
	}
}

func TestDecodeMarker_KeepsTheReleasesApart(t *testing.T) {
	const content = `{"cluster_name":"c","max_version":"1.8.1","current_version":"1.7.12",` +
		`"min_forward_compatible_version":"1.6.0","use_multi_db_layout":true,"cluster_fingerprint":77}`
	capture, err := load.ReadFS("case", fstest.MapFS{"marker": {Data: []byte(content)}}, "marker")
	if err != nil {
		t.Fatal(err)
	}
	marker := capture.Markers[0]
	releases := fmt.Sprint(marker.MaxRelease, marker.CurrentRelease, marker.MinCompatibleRelease)
	if releases != "1.8.1 1.7.12 1.6.0" || marker.ClusterName != "c" || marker.Fingerprint != 77 || !marker.MultiDB {
		t.Errorf("got %+v", marker)
	}
}
