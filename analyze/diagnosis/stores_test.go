package diagnosis_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// sourceNamePattern matches both forms of a document's source name: a key within a store, and a
// JSON file.
var sourceNamePattern = regexp.MustCompile(`"(?:[A-Za-z0-9._/-]*#|metadata/)?([a-z_]+(?:_[0-9]+)?)(?:\.json)?"`)

// Reading a metadata store directly yields the same findings, at the same lines and columns, as
// reading the documents exported from the same cluster.
func TestCheck_StoreMatchesExportedDocuments(t *testing.T) {
	etcdCapture, bucketCapture := testpath.Captures("exports/etcd-backend-1.7.12/1-healthy"), testpath.Captures("stores/object-store-metadata-1.7.12")
	unpacked := filepath.Join(t.TempDir(), "etcd.db")
	packed, err := os.Open(testpath.Module("snapshots/internal/etcd/testdata/capture/snapshot.db.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer packed.Close()
	r, err := gzip.NewReader(packed)
	if err != nil {
		t.Fatal(err)
	}
	database, err := io.ReadAll(r)
	if err == nil {
		err = os.WriteFile(unpacked, database, 0o444)
	}
	if err != nil {
		t.Fatal(err)
	}
	for store, documents := range map[string]string{
		unpacked: etcdCapture,
		testpath.Module("snapshots/internal/etcd/testdata/capture/get-prefix.json"): etcdCapture,
		bucketCapture + "/bucket":                        bucketCapture + "/metadata",
		testpath.Captures("stores/healthy-3node-1.7.12"): testpath.Captures("exports/healthy-3node-1.7.12/metadata"),
	} {
		var reports [2]string
		for i, path := range []string{store, documents} {
			snapshot, err := load.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			// only the store itself shows whether it is etcd
			selected := slices.DeleteFunc(rules.All(), func(rule *lint.Rule) bool { return rule.ID == "etcd-member-unreachable" })
			result := invariant.Check(t, snapshot, selected, analyze.Options{})
			// only an exported capture has a timestamp
			result.Name, result.CapturedAt = "", time.Time{}
			// data directories suggest that the cluster may be down
			result.Health.Conditions, result.Steps = nil, nil
			result.Health.FaultTolerance = ""
			result.Verdict = diagnosis.Verdict{}
			if err := result.HashSources(); err != nil {
				t.Fatal(err)
			}
			// a missing key is attributed to a file in one case and to the store in the other
			for i, gap := range result.Gaps {
				if strings.HasPrefix(gap.Reason, "null: ") {
					result.Gaps[i].Source = ""
				}
			}
			text, err := json.MarshalIndent(diagnosis.NewResultJSON(result), "", " ")
			if err != nil {
				t.Fatal(err)
			}
			reports[i] = sourceNamePattern.ReplaceAllString(string(text), `"$1"`)
		}
		if reports[0] != reports[1] {
			t.Errorf("%s:\n%s\nis not\n%s", store, reports[0], reports[1])
		}
	}
	if after, err := os.ReadFile(unpacked); err != nil || !bytes.Equal(after, database) {
		t.Errorf("the database was changed, %v", err)
	}
}
