package diagnosis

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestCouldChangeVerdict(t *testing.T) {
	const repository, configs, nodes = documents.SnapshotRepository, documents.ServerConfigs, documents.NodesConfig
	type result = Result
	unchanged := func(*result) {}
	uncovered := func(r *result) {
		r.Health.Service, r.Health.SnapshotCoverage.Unknown = health.Outage, []cluster.PartitionID{0}
	}
	impaired := func(fault health.Kind) func(*result) {
		return func(r *result) { r.Health.Conditions = []health.Condition{{Kind: fault, Text: message.New("stated")}} }
	}
	gap := func(kind documents.Kind, source text.Untrusted) func(*result) {
		return func(r *result) { uncovered(r); r.Gaps = []analyze.ListedGap{{Kind: string(kind), Source: source}} }
	}
	for name, test := range map[string]struct {
		kind   documents.Kind
		change func(*result)
		want   bool
	}{
		"the cache stands in":     {nodes, unchanged, false},
		"no cache":                {nodes, func(r *result) { r.Health.Basis = health.MetadataOnly }, true},
		"a crash loop":            {configs, impaired(health.CrashLoop), true},
		"another fault":           {configs, impaired(health.FaultWritesRejected), false},
		"unknown snapshots":       {repository, uncovered, true},
		"an outage":               {repository, func(r *result) { r.Health.Service = health.Outage }, false},
		"no live state":           {repository, func(r *result) { uncovered(r); r.Health.Basis = health.MetadataOnly }, false},
		"a log explains it":       {repository, func(r *result) { uncovered(r); r.Health.Logs.Unavailable = []cluster.LogID{0} }, false},
		"the request failed":      {repository, gap(repository, "a"), false},
		"never requested":         {repository, gap(repository, ""), true},
		"another request failed":  {repository, gap(nodes, "a"), true},
		"availability is known":   {documents.PartitionTable, unchanged, false},
		"availability is unknown": {documents.PartitionTable, func(r *result) { r.Health.Service = health.ServiceUnknown }, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := &result{Health: new(health.Status)}
			r.Health.Basis, r.Health.Service = health.Observed, health.ServiceAvailable
			test.change(r)
			if got := couldChangeVerdict(r, test.kind); got != test.want {
				t.Errorf("couldChangeVerdict(%s) = %t, want %t", test.kind, got, test.want)
			}
		})
	}
}
