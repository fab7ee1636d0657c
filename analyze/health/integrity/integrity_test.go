package integrity_test

import (
	"slices"
	"testing"
	"time"

	"restate-lint/analyze/health/integrity"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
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

// The store returned null for three documents, and their versions at the end of the capture. That is a
// defect only for a document that existed before the first read.
func TestStoreDefects_InconsistentReads_Decisions(t *testing.T) {
	type kinds = []documents.Kind
	type edits = []func(*evidence.Capture)
	inReplicas := func(edit func(*evidence.ProcessorStatus)) func(*evidence.Capture) {
		return func(c *evidence.Capture) {
			for i := range c.Live.Processors {
				edit(&c.Live.Processors[i])
			}
		}
	}
	busy := inReplicas(func(p *evidence.ProcessorStatus) { p.IdleDuration = time.Millisecond })
	noSchemaInUse := inReplicas(func(p *evidence.ProcessorStatus) { p.SchemaVersion = 0 })
	noEarlyResponse := func(c *evidence.Capture) { c.Record.Node = 0 }
	noReplicas := func(c *evidence.Capture) { c.Live.Processors = nil }
	required := kinds{documents.BifrostConfig, documents.PartitionTable}
	all := kinds{documents.BifrostConfig, documents.PartitionTable, documents.SchemaRegistry}
	for name, row := range map[string]struct {
		edits edits
		want  kinds
	}{
		"the replicas have been idle for a minute":      {nil, all},
		"the first service may have been just deployed": {edits{busy}, required},
		"no replica uses a schema":                      {edits{noSchemaInUse}, required},
		"idle, and no node was chosen before the reads": {edits{noEarlyResponse}, all},
		"the cluster may have been just provisioned":    {edits{busy, noEarlyResponse}, nil},
		"no partition has started":                      {edits{noReplicas}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			capture := testcapture.Open(t, "external-stores/store-answers-null-at-random/three-nulls.tar.gz")
			for _, edit := range row.edits {
				edit(capture)
			}
			var got kinds
			for _, defect := range integrity.StoreDefects(capture) {
				if defect.Kind == integrity.StoreInconsistent {
					got = append(got, defect.Document)
				}
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("the inconsistent documents are %v, want %v", got, row.want)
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
