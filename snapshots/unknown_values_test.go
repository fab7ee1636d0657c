package snapshots

import (
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A new name for a state, a role or a provider is an unknown value in any release. A value that
// does not parse is merely damage in a known release, but may be a new format in a newer one. There
// it counts as unparsed, which takes precedence: only one value is recorded for a document. A new
// role beside all known roles is harmless, because it cannot be a renamed one.
func TestUnknownValues_InDocuments(t *testing.T) {
	const knownRoles = `"admin","worker","log-server","metadata-server","http-ingress"`
	const none, unknown, unparsed = "no unknown value", "an unknown value", "an unparsed value"
	segment := segmentJSON(0, "[1]")
	for name, test := range map[string]struct{ content, inKnownRelease, inNewerRelease string }{
		"known storage state":   {nodesJSON(storageJSON("gone")), none, none},
		"new storage states":    {nodesJSON(storageJSON("x"), storageJSON("y")), unknown, unknown},
		"new worker state":      {nodesJSON(`"worker_config":{"worker_state":"x"}`), unknown, unknown},
		"new metadata state":    {nodesJSON(`"metadata_server_config":{"metadata_server_state":"x"}`), unknown, unknown},
		"possibly renamed role": {nodesJSON(`"roles":["admin","x"]`), unknown, unknown},
		"additional role":       {nodesJSON(`"roles":[` + knownRoles + `,"x"],` + storageJSON("gone")), unknown, none},
		"new feature":           {strings.Replace(nodesJSON(), `{`, `{"features":["x"],`, 1), unknown, none},
		"invalid address":       {nodesJSON(`"address":"a b"`), none, none},
		"invalid location":      {nodesJSON(`"location":7`), none, unparsed},
		"invalid roles":         {nodesJSON(`"roles":"admin"`), none, unparsed},
		"invalid storage state": {nodesJSON(`"log_server_config":"read-write"`), none, unparsed},
		"invalid release":       {nodesJSON(`"binary_version":7`), none, unparsed},
		"new and invalid value": {nodesJSON(storageJSON("x"), `"location":7`), unknown, unparsed},
		"known provider":        {`{"version":1,"logs":[],"config":{"default_provider":"local"}}`, none, none},
		"new provider":          {`{"version":1,"logs":[],"config":{"default_provider":"x"}}`, unknown, unknown},
		"valid segments":        {logsJSON(localSegment, segment), none, none},
		"repeated key":          {logsJSON(`[1,{"kind":"local","params":"0","params":"0"}]`), none, none},
		"invalid parameters":    {logsJSON(`[1,{"kind":"local","params":"x"}]`), none, unparsed},
		"invalid base LSN":      {logsJSON(`[-1,{"kind":"local","params":"0"}]`), none, unparsed},
		"invalid loglet kind":   {logsJSON(`[1,{"kind":"x","params":"0"}]`), none, unparsed},
		"invalid scope":         {logsJSON(strings.Replace(segment, "node", "rack", 1)), none, unparsed},
	} {
		for release, want := range map[cluster.Release]string{
			cluster.NewestKnownRelease(): test.inKnownRelease,
			{Major: 99}:                  test.inNewerRelease,
		} {
			t.Run(name+"/"+release.String(), func(t *testing.T) {
				builder := builderOf(test.content)
				builder.Snapshot().Origin.NewestRelease = release
				s := builder.Finish(Supplement{})

				got := none
				if kind := s.Documents[0].Kind; s.HasUnparsedValue(kind) {
					got = unparsed
				} else if s.UnknownValueIn(kind) != nil {
					got = unknown
				}
				if got != want {
					t.Errorf("the document has %s, want %s", got, want)
				}
				if len(s.UnknownValues) > 1 {
					t.Errorf("UnknownValues = %+v, want at most one for a document", s.UnknownValues)
				}
			})
		}
	}
}

// A state or a kind in an SQL table is an unknown value if its name is new. So is an omitted
// storage state, but only for a member of a nodeset. The value is attributed to the table, and
// never to the stored log metadata.
func TestUnknownValues_InTables(t *testing.T) {
	const version = 1
	logsWithNodesetN1 := logsJSON(localSegment, segmentJSON(1, "[1]"))
	for name, test := range map[string]struct {
		table       documents.Kind
		row         string
		wantUnknown bool
	}{
		"known storage state":            {documents.LiveNodes, `{"id":1,"storage_state":"gone"}`, false},
		"new storage state":              {documents.LiveNodes, `{"id":1,"storage_state":"x"}`, true},
		"nodeset member without a state": {documents.LiveNodes, `{"id":1}`, true},
		"other node without a state":     {documents.LiveNodes, `{"id":2}`, false},
		"known loglet kind":              {documents.LiveLogs, `{"kind":"sealed"}`, false},
		"new loglet kind":                {documents.LiveLogs, `{"kind":"x"}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := builderOf(logsWithNodesetN1).Finish(withTables(tableOf(t, test.table, version, test.row)))
			if got := s.UnknownValueIn(test.table); (got != nil) != test.wantUnknown {
				t.Errorf("UnknownValueIn(%s) = %+v, want a value: %t", test.table, got, test.wantUnknown)
			}
			if got := s.UnknownValueIn(documents.BifrostConfig); got != nil {
				t.Errorf("UnknownValueIn(BifrostConfig) = %+v, want nil for the stored document", got)
			}
		})
	}
}

// The release of the cluster is the oldest that a node records. A node that records none gets the
// oldest release in the markers of the data directories. NewerRelease is the newest release in the
// stored or the cached nodes, if restate-lint does not know it yet.
func TestReleases_OfMixedCluster(t *testing.T) {
	const n1, n2, n3 = `"binary_version":"98.0.0"`, `"binary_version":"1.6.2"`, `"roles":[]` // N3 records none
	cachedNodes := tableOf(t, documents.LiveNodes, cluster.Version(5), `{"id":1,"binary_version":"99.0.0"}`)
	s := builderOf(nodesJSON(n1, n2, n3)).Finish(Supplement{
		Tables: []*CachedTable{cachedNodes},
		// The cluster markers of three data directories, of which one shows no release.
		MarkedReleases: []cluster.Release{{Major: 1, Minor: 4, Patch: 2}, {}, {Major: 1, Minor: 4, Patch: 1}},
	})

	if got := s.Release().String(); got != "1.6.2" {
		t.Errorf("Release() = %s, want 1.6.2, the oldest that a node records", got)
	}
	if got := s.ReleaseOf(s.Nodes.Get(1)).String(); got != "98.0.0" {
		t.Errorf("ReleaseOf(N1) = %s, want 98.0.0, which N1 records", got)
	}
	if got := s.ReleaseOf(s.Nodes.Get(3)).String(); got != "1.4.1" {
		t.Errorf("ReleaseOf(N3) = %s, want 1.4.1 from the oldest marker, because N3 records none", got)
	}
	if got := s.NewerRelease().String(); got != "99.0.0" {
		t.Errorf("NewerRelease() = %s, want 99.0.0 from the cached nodes", got)
	}
}

// Restate creates a fingerprint since 1.5. A null fingerprint, which nodesJSON writes, proves an
// older release only if the nodes configuration is intact and lists a node.
func TestRelease_IsInferredOnlyFromExactNodes(t *testing.T) {
	nullFingerprint := nodesJSON(storageJSON("paused")) // an unknown state is not damage
	for name, test := range map[string]struct {
		snapshot *Snapshot
		want     string
	}{
		"only the logs are damaged": {snapshotOf(nullFingerprint, `{"version":-1,"logs":[]}`), "1.4 or older"},
		"no nodes":                  {snapshotOf(nodesJSON()), "unknown"},
		"truncated":                 {snapshotOf(strings.TrimSuffix(nullFingerprint, "}")), "unknown"},
		"fingerprint key omitted": {
			snapshotOf(strings.Replace(nullFingerprint, `"cluster_fingerprint":null,`, "", 1)), "unknown",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.snapshot.Release().String(); got != test.want {
				t.Errorf("Release() = %s, want %s", got, test.want)
			}
		})
	}
}

// Only Restate 1.3 and 1.4 write a state for each chain. Worker states exist since 1.4. The
// fingerprint exists since 1.5, and outlasts a rollback. All three together therefore suggest a
// rollback from 1.5 to 1.4. The state provisioning counts as no worker state. No range reaches 1.6,
// whose nodes record their release.
func TestRelease_ChainStateShowsRollbackOnlyBesideNewerValues(t *testing.T) {
	const withChainState = `{"version":1,"logs":[[0,{"chain":[],"state":"Open"}]]}`
	for name, test := range map[string]struct{ fingerprint, workerState, logs, want string }{
		"rolled back":     {fingerprint: "7", workerState: "active", logs: withChainState, want: "1.4 to 1.5"},
		"no chain state":  {fingerprint: "7", workerState: "active", logs: logsJSON(), want: "1.5.x"},
		"no fingerprint":  {fingerprint: "null", workerState: "active", logs: withChainState, want: "1.4.x"},
		"no worker state": {fingerprint: "7", workerState: "provisioning", logs: withChainState, want: "1.5 or older"},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := nodesJSON(`"roles":["worker"],"worker_config":{"worker_state":"` + test.workerState + `"}`)
			nodes = strings.Replace(nodes, `"cluster_fingerprint":null`, `"cluster_fingerprint":`+test.fingerprint, 1)
			if got := snapshotOf(nodes, test.logs).Release().String(); got != test.want {
				t.Errorf("Release() = %s, want %s", got, test.want)
			}
		})
	}
}
