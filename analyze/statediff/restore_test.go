package statediff

import (
	"testing"
	"time"

	"restate-lint/snapshots/cluster"
)

func TestRestoreWarning_Decisions(t *testing.T) {
	older := Continuity{OlderDocuments: []OlderDocument{{Cause: OlderInStore}}}
	cached := Continuity{OlderDocuments: []OlderDocument{{Cause: OlderInCache}}}
	noon := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	restored := Restore{Count: 1, IsOfMetadata: true}
	doubted := Restore{Count: 1, IsOfMetadata: true, Unless: "this export is outdated"}
	for _, test := range []struct {
		name       string
		continuity Continuity
		rewind     Rewind
		after      Provenance // the earlier state was captured at noon
		want       Restore
	}{
		{"nothing went back", Continuity{}, Rewind{}, Provenance{}, Restore{}},
		{"a cache is outdated", cached, Rewind{}, Provenance{}, Restore{}},
		{"a version fell", older, Rewind{}, Provenance{}, doubted},
		{"a version fell in a later export", older, Rewind{}, Provenance{Capture: "20270104T1300Z"}, doubted},
		{"the export was taken first", older, Rewind{}, Provenance{Capture: "20270104T1100Z"}, Restore{}},
		{"the full capture was taken first", older, Rewind{}, Provenance{Began: noon.Add(-time.Hour)}, Restore{}},
		{"the export may have a local time", older, Rewind{}, Provenance{Capture: "20270104T1100"}, doubted},
		{"the export is of the same day", older, Rewind{}, Provenance{Capture: "20270104"}, doubted},
		{"another version was written twice", older, Rewind{RepeatedVersion: 5}, Provenance{}, restored},
		{"only a version was written twice", Continuity{}, Rewind{RepeatedVersion: 5}, Provenance{}, restored},
		{"only a log went back", Continuity{}, Rewind{Logs: []cluster.LogID{0}}, Provenance{}, Restore{Count: 1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := &comparer{
				Difference: &Difference{Continuity: test.continuity, Rewind: test.rewind},
				before:     &State{provenance: Provenance{Began: noon}}, after: &State{provenance: test.after},
			}
			if got := c.restoreWarning(); got != test.want {
				t.Errorf("restoreWarning() = %+v, want %+v", got, test.want)
			}
		})
	}
}
