package disks_test

import (
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/snapshots/cluster"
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
		t.Run(test.style, func(t *testing.T) {
			listing := disks.ReadListing(source, []byte(test.before+test.line))
			if listing == nil {
				t.Fatal("ReadListing() = nil, want a listing")
			}
			if !listing.Has("log-store") {
				t.Error("Has(log-store) = false, want true")
			}
			if listing.Has("local-loglet") {
				t.Error("Has(local-loglet) = true, want false")
			}
			if got := listing.Pos("log-store").Offset; got != int64(len(test.before)) {
				t.Errorf("Pos(log-store).Offset = %d, want %d", got, len(test.before))
			}
		})
	}
}

func TestReadListing_RejectsOtherText(t *testing.T) {
	for _, content := range []string{"", "log-store\nis full, says the log\n", "old-log-store\n"} {
		if listing := disks.ReadListing(nil, []byte(content)); listing != nil {
			t.Errorf("ReadListing(%q) returned a listing, want nil", content)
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
	want := &disks.Marker{
		ClusterName:          "c",
		Fingerprint:          77,
		MultiDB:              true,
		MaxRelease:           cluster.Release{Major: 1, Minor: 8, Patch: 1},
		CurrentRelease:       cluster.Release{Major: 1, Minor: 7, Patch: 12},
		MinCompatibleRelease: cluster.Release{Major: 1, Minor: 6},
	}
	if diff := cmp.Diff(want, marker, cmpopts.IgnoreTypes(marker.Document, text.Position{})); diff != "" {
		t.Errorf("marker mismatch (-want +got):\n%s", diff)
	}
}
