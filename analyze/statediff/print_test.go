package statediff

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
)

func TestDescribeEvent_CountsEntitiesBeyondLimit(t *testing.T) {
	for count, want := range map[int]string{
		MaxNamesShown:     "partitions 0, 2, 4, 6, 8, 10",
		MaxNamesShown + 1: "7 of 24 partitions",
	} {
		t.Run(want, func(t *testing.T) {
			e := &Event{Kind: "partition", TotalEntities: 24}
			for i := range count {
				e.Entities = append(e.Entities, &FactChange{ID: uint32(2 * i)})
			}
			if got, _ := e.Columns(); got != want {
				t.Errorf("Columns() returned the subject %q, want %q", got, want)
			}
		})
	}
}

func TestDescribeStored_NamesSubjectOnce(t *testing.T) {
	partitions := lint.NewSet(lint.PartitionUnit, lint.Range{First: 0, Last: 3})
	for want, record := range map[string]Record{
		"node N4":                 {Fingerprint: "node-dead@node/N4"},
		"node N4: partitions 0-3": {Fingerprint: "replica-not-ready@node/N4", Affected: partitions},
		"partitions 0-3":          {Fingerprint: "partition-not-working@partitions", Affected: partitions},
		"the finding about releases in nodes_config": {Fingerprint: "version-skew@document/nodes_config/part/releases"},
	} {
		if got := describeStored(record); got != want {
			t.Errorf("describeStored(%s) = %q, want %q", record.Fingerprint, got, want)
		}
	}
}

func TestAddWarnings_RestoreHasOneHeadline(t *testing.T) {
	d := &Difference{
		Continuity:     Continuity{OlderDocuments: []OlderDocument{{Cause: OlderInStore}, {Cause: OlderInStore}}},
		RestoreWarning: Restore{Count: 1, IsOfMetadata: true},
	}
	p := new(page.Page)
	AddWarnings(p, d)
	want := []string{"Acknowledged writes may be lost: the cluster was restored to an earlier state."}
	if got := p.Headlines(); !slices.Equal(got, want) {
		t.Errorf("the headlines are %q, want %q", got, want)
	}
	if got := string(page.RenderText(p)); !strings.Contains(got, "Keep all disks") {
		t.Errorf("the warnings do not say what to keep:\n%s", got)
	}
}
