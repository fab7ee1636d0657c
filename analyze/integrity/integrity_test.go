package integrity_test

import (
	"testing"

	"restate-lint/analyze/integrity"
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
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestOriginMismatch_IgnoresMissingValues(t *testing.T) {
	capture := testcapture.Open(t, "exports/healthy-3node-1.7.12")
	for _, test := range []struct {
		origin            repository.Origin
		name, fingerprint bool
	}{
		{repository.Origin{}, false, false},
		{repository.Origin{ClusterName: capture.Nodes.ClusterName, Fingerprint: capture.Nodes.Fingerprint}, false, false},
		{repository.Origin{ClusterName: "other"}, true, false},
		{repository.Origin{Fingerprint: 77}, false, true},
	} {
		name, fingerprint := integrity.OriginMismatch(capture, &test.origin)
		if name != test.name || fingerprint != test.fingerprint {
			t.Errorf("%+v: got %t and %t", test, name, fingerprint)
		}
	}
}
