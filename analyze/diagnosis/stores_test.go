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

	"github.com/google/go-cmp/cmp"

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

// comparableReport returns the JSON report on the capture at path, without the parts that depend on
// whether the capture is a store or an export.
func comparableReport(t *testing.T, path string) string {
	t.Helper()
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
	return sourceNamePattern.ReplaceAllString(string(text), `"$1"`)
}

// Reading a metadata store directly yields the same findings, at the same lines and columns, as
// reading the documents exported from the same cluster.
func TestCheck_StoreMatchesExportedDocuments(t *testing.T) {
	etcdCapture := testpath.Captures("exports/etcd-backend-1.7.12/1-healthy")
	bucketCapture := testpath.Captures("stores/object-store-metadata-1.7.12")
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
	for name, test := range map[string]struct{ store, export string }{
		"etcd database": {unpacked, etcdCapture},
		"etcd listing":  {testpath.Module("snapshots/internal/etcd/testdata/capture/get-prefix.json"), etcdCapture},
		"bucket":        {bucketCapture + "/bucket", bucketCapture + "/metadata"},
		"data directories": {
			testpath.Captures("stores/healthy-3node-1.7.12"), testpath.Captures("exports/healthy-3node-1.7.12/metadata"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(comparableReport(t, test.export), comparableReport(t, test.store)); diff != "" {
				t.Errorf("the reports differ (-export +store):\n%s", diff)
			}
		})
	}
	after, err := os.ReadFile(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(after, database) {
		t.Error("the check changed the etcd database, want it to be only read")
	}
}
