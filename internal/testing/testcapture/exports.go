package testcapture

import (
	"path/filepath"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// ForEachExport runs do in a subtest for every capture in the folder "exports".
func ForEachExport(t *testing.T, do func(*testing.T, *evidence.Capture)) {
	t.Helper()
	found, err := load.Find(filepath.FromSlash(testpath.Captures("exports/...")))
	if err != nil {
		t.Fatal(err)
	}
	for _, capture := range found {
		t.Run(capture.Name, func(t *testing.T) {
			s, err := load.Read(capture)
			if err != nil {
				t.Fatal(err)
			}
			do(t, s)
		})
	}
}

// Open loads the capture at name, which is relative to [testpath.CapturesDir].
func Open(t testing.TB, name string) *evidence.Capture {
	t.Helper()
	capture, err := load.Open(testpath.Captures(name))
	if err != nil {
		t.Fatal(err)
	}
	return capture
}

// Sparse returns two captures with little evidence: a nodes configuration alone, and with one log.
// N1 is registered, N2 is removed, and entry is the JSON value for N3.
func Sparse(entry string) []*evidence.Capture {
	nodes := `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[[1,{"Node":{"name":"n1",` +
		`"current_generation":[1,1],"address":"http://n1/","roles":["log-server","worker","metadata-server"],` +
		`"log_server_config":{"storage_state":"read-write"}}}],[2,"Tombstone"],[3,` + entry + `]]}`
	const logs = `{"version":1,"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated","params":` +
		`"{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":2},\"nodeset\":[1,2,3,7]}"}]]}]]}`
	files := fstest.MapFS{"nodes_config.json": {Data: []byte(nodes)}, "bifrost_config.json": {Data: []byte(logs)}}
	// An unreadable entry is an error, and the rest is loaded all the same.
	nodesOnly, _ := load.ReadFS("case", files, "nodes_config.json")
	both, _ := load.ReadFS("case", files, "nodes_config.json", "bifrost_config.json")
	return []*evidence.Capture{nodesOnly, both}
}
