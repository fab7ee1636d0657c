package snapshots

import (
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestUnknownValues_InDocuments(t *testing.T) {
	const knownRoles = `"admin","worker","log-server","metadata-server","http-ingress"`
	const understood, unknown, unparsed = "understood", "unknown", "unparsed"
	segment := segmentJSON(0, "[1]")
	for _, test := range []struct{ content, inKnownRelease, inNewerRelease string }{
		{nodesJSON(storageJSON("gone")), understood, understood},
		{nodesJSON(storageJSON("x"), storageJSON("y")), unknown, unknown},
		{nodesJSON(`"worker_config":{"worker_state":"x"}`), unknown, unknown},
		{nodesJSON(`"metadata_server_config":{"metadata_server_state":"x"}`), unknown, unknown},
		{nodesJSON(`"roles":["admin","x"]`), unknown, unknown},
		{nodesJSON(`"roles":[` + knownRoles + `,"x"]`), understood, understood},
		{nodesJSON(`"location":7`), understood, unparsed},
		{nodesJSON(storageJSON("x"), `"location":7`), unknown, unparsed},
		{`{"version":1,"logs":[],"config":{"default_provider":"local"}}`, understood, understood},
		{`{"version":1,"logs":[],"config":{"default_provider":"x"}}`, unknown, unknown},
		{logsJSON(localSegment, segment), understood, understood},
		{logsJSON(`[1,{"kind":"local","params":"0","params":"0"}]`), understood, understood},
		{logsJSON(`[1,{"kind":"local","params":"x"}]`), understood, unparsed},
		{logsJSON(`[-1,{"kind":"local","params":"0"}]`), understood, unparsed},
		{logsJSON(`[1,{"kind":"x","params":"0"}]`), understood, unparsed},
		{logsJSON(strings.Replace(segment, "node", "rack", 1)), understood, unparsed},
	} {
		for release, want := range map[cluster.Release]string{
			cluster.NewestKnownRelease(): test.inKnownRelease,
			{Major: 99}:                  test.inNewerRelease,
		} {
			builder := builderOf(test.content)
			builder.Snapshot().Origin.NewestRelease = release
			s := builder.Finish(Supplement{})
			got := understood
			if kind := s.Documents[0].Kind; s.HasUnparsedValue(kind) {
				got = unparsed
			} else if s.UnknownValueIn(kind) != nil {
				got = unknown
			}
			if got != want || len(s.UnknownValues) > 1 {
				t.Errorf("%s in %v: got %+v, want %s", test.content, release, s.UnknownValues, want)
			}
		}
	}
}

func TestUnknownValues_InTables(t *testing.T) {
	for _, test := range []struct {
		kind documents.Kind
		row  string
		want bool
	}{
		{documents.LiveNodes, `{"id":1,"storage_state":"gone"}`, false},
		{documents.LiveNodes, `{"id":1,"storage_state":"x"}`, true},
		{documents.LiveNodes, `{"id":1}`, true},
		{documents.LiveNodes, `{"id":2}`, false}, // in no nodeset
		{documents.LiveLogs, `{"kind":"sealed"}`, false},
		{documents.LiveLogs, `{"kind":"x"}`, true},
	} {
		builder := builderOf(logsJSON(localSegment, segmentJSON(1, "[1]")))
		s := builder.Finish(withTables(tableOf(t, test.kind, 1, test.row)))
		if (s.UnknownValueIn(test.kind) != nil) != test.want || s.UnknownValueIn(documents.BifrostConfig) != nil {
			t.Errorf("%+v: got %+v", test, s.UnknownValues)
		}
	}
}

func TestReleases_OfMixedCluster(t *testing.T) {
	builder := builderOf(nodesJSON(`"binary_version":"98.0.0"`, `"binary_version":"1.6.2"`, `"roles":[]`))
	supplement := withTables(tableOf(t, documents.LiveNodes, 5, `{"id":1,"binary_version":"99.0.0"}`))
	supplement.MarkedReleases = []cluster.Release{{Major: 1, Minor: 4, Patch: 2}, {}, {Major: 1, Minor: 4, Patch: 1}}
	s := builder.Finish(supplement)
	checkFacts(t, facts{
		"cluster":       {s.Release(), "1.6.2"},
		"recorded":      {s.ReleaseOf(s.Nodes.Get(1)), "98.0.0"},
		"oldest marker": {s.ReleaseOf(s.Nodes.Get(3)), "1.4.1"},
		"newest":        {s.NewerRelease(), "99.0.0"},
	})
}

func TestRelease_IsInferredOnlyFromExactNodes(t *testing.T) {
	exact := nodesJSON(storageJSON("paused"))
	checkFacts(t, facts{
		"exact":     {snapshotOf(exact, `{"version":-1,"logs":[]}`).Release(), "1.4 or older"},
		"no nodes":  {snapshotOf(nodesJSON()).Release(), "unknown"},
		"truncated": {snapshotOf(strings.TrimSuffix(exact, "}")).Release(), "unknown"},
		"abridged":  {snapshotOf(strings.Replace(exact, `"cluster_fingerprint":null,`, "", 1)).Release(), "unknown"},
	})
}

func TestRelease_ChainStateShowsRollbackOnlyBesideNewerValues(t *testing.T) {
	const oldLogs = `{"version":1,"logs":[[0,{"chain":[],"state":"Open"}]]}`
	for _, test := range []struct{ fingerprint, workerState, logs, want string }{
		{"7", "active", logsJSON(), "1.5.x"},
		{"7", "active", oldLogs, "1.4 to 1.5"},
		{"null", "active", oldLogs, "1.4.x"},
		{"7", "provisioning", oldLogs, "1.5 or older"},
	} {
		nodes := nodesJSON(`"roles":["worker"],"worker_config":{"worker_state":"` + test.workerState + `"}`)
		nodes = strings.Replace(nodes, "null", test.fingerprint, 1)
		if got := snapshotOf(nodes, test.logs).Release(); got.String() != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}
