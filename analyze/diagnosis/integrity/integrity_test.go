package integrity_test

import (
	"testing"

	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/load"
)

func TestStoreDefects_ReportsOnlyWhatIsProved(t *testing.T) {
	for name, want := range map[string]integrity.StoreDefectKind{
		"other-cluster":                integrity.StoreForeign,
		"partition-table-absent":       integrity.StoreLacksDocument,
		"read-after-the-query":         integrity.StoreOutdated,
		"still-behind-at-the-end":      integrity.StoreOutdated,
		"write-rejected":               integrity.StoreRejectsWrite,
		"write-rejected-for-space":     integrity.StoreFull,
		"mixed-files":                  "",
		"no-schema-yet":                "",
		"race":                         "",
		"read-at-the-same-time":        "",
		"write-rejected-long-ago":      "",
		"write-rejected-then-accepted": "",
	} {
		t.Run(name, func(t *testing.T) {
			files := ruletest.FindCase(t, "metadata-store-unusable/"+name).Files
			capture, err := load.ReadFS(name, files, ruletest.FileNames(files)...)
			if err != nil {
				t.Fatal(err)
			}
			var got integrity.StoreDefectKind
			if defects := integrity.StoreDefects(capture); len(defects) > 0 {
				got = defects[0].Kind
			}
			if got != want {
				t.Errorf("the first of StoreDefects() has the kind %q, want %q", got, want)
			}
		})
	}
}

func TestOriginMismatch_IgnoresMissingValues(t *testing.T) {
	capture := testcapture.Open(t, "exports/healthy-3node-1.7.12")
	own := repository.FileOrigin{ClusterName: capture.Nodes.ClusterName, Fingerprint: capture.Nodes.Fingerprint}
	for name, test := range map[string]struct {
		origin                          repository.FileOrigin
		nameDiffers, fingerprintDiffers bool
	}{
		"no values":         {},
		"same cluster":      {origin: own},
		"other name":        {origin: repository.FileOrigin{ClusterName: "other"}, nameDiffers: true},
		"other fingerprint": {origin: repository.FileOrigin{Fingerprint: 77}, fingerprintDiffers: true},
	} {
		t.Run(name, func(t *testing.T) {
			nameDiffers, fingerprintDiffers := integrity.OriginMismatch(capture, &test.origin)
			if nameDiffers != test.nameDiffers {
				t.Errorf("OriginMismatch(%+v): the name differs: %t, want %t",
					test.origin, nameDiffers, test.nameDiffers)
			}
			if fingerprintDiffers != test.fingerprintDiffers {
				t.Errorf("OriginMismatch(%+v): the fingerprint differs: %t, want %t",
					test.origin, fingerprintDiffers, test.fingerprintDiffers)
			}
		})
	}
}
