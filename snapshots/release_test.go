package snapshots_test

import (
	"fmt"
	"testing"

	"restate-lint/internal/testing/testsnapshot"
)

func TestRelease_IsTheRangeThatFitsTheCapture(t *testing.T) {
	const active, added = `,"worker_config":{"worker_state":"active"}`, `,"worker_config":{"worker_state":"provisioning"}`
	for _, c := range []struct{ name, fingerprint, fields, marker, want string }{
		{"no worker state", "null", "", "", "1.3 or older"},
		{"field added by a newer restatectl", "null", added, "", "1.3 or older"},
		{"worker state", "null", active, "", "1.4.x"},
		{"fingerprint", "7", active, "", "1.5.x"},
		{"fingerprint without a worker state", "7", "", "", "1.5 or older"},
		{"rolled back", "7", active, "", "1.4 to 1.5"},
		{"recorded", "7", active + `,"binary_version":"1.7.12"`, "1.5.3", "1.7.12"},
		{"invalid release", "7", active + `,"binary_version":"next"`, "", "unknown"},
		{"marker", "7", active, "1.5.3", "1.5.3"},
		{"marker of another release", "null", "", "1.5.3", "1.3 or older"},
	} {
		files := map[string]string{"nodes_config.json": fmt.Sprintf(
			`{"version":1,"cluster_name":"c","cluster_fingerprint":%s,"name_lookup":{},
			"nodes":[[1,{"Node":{"name":"n","current_generation":[1,1],"roles":["worker"]%s}}]]}`, c.fingerprint, c.fields)}
		if c.marker != "" {
			files[".cluster-marker"] = fmt.Sprintf(`{"cluster_name":"c","max_version":%q,"current_version":%[1]q}`, c.marker)
		}
		if c.name == "rolled back" {
			files["bifrost_config.json"] = `{"version":1,"logs":[[0,{"chain":[[1,{"kind":"local","params":"0"}]],"state":"Open"}]]}`
		}
		s, err := testsnapshot.ReadFiles(files)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Release().String(); got != c.want {
			t.Errorf("%s: release %s, want %s", c.name, got, c.want)
		}
	}
}
