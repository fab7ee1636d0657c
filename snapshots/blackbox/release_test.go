package blackbox_test

import (
	"fmt"
	"testing"
)

// Nodes record their release since Restate 1.6. Older releases are recognized by what they write:
// worker states since 1.4, a fingerprint since 1.5, and a state for each chain only in 1.3 and 1.4.
// A fingerprint outlasts a rollback, and the default state provisioning counts as no worker state.
// The marker in a data directory gives the exact release, if that lies in the range.
func TestRelease_IsTheRangeThatFitsTheCapture(t *testing.T) {
	const (
		active         = `,"worker_config":{"worker_state":"active"}`
		provisioning   = `,"worker_config":{"worker_state":"provisioning"}`
		withChainState = `{"version":1,"logs":[[0,{"chain":[[1,{"kind":"local","params":"0"}]],"state":"Open"}]]}`
		nodesFormat    = `{"version":1,"cluster_name":"c","cluster_fingerprint":%s,"name_lookup":{},
			"nodes":[[1,{"Node":{"name":"n","current_generation":[1,1],"roles":["worker"]%s}}]]}`
		markerFormat = `{"cluster_name":"c","max_version":%q,"current_version":%[1]q}`
	)
	for name, test := range map[string]struct {
		fingerprint, nodeFields, logs string
		marker                        string // the release that last used the data directory
		want                          string
	}{
		"no worker state":               {fingerprint: "null", want: "1.3 or older"},
		"default of a newer restatectl": {fingerprint: "null", nodeFields: provisioning, want: "1.3 or older"},
		"worker state":                  {fingerprint: "null", nodeFields: active, want: "1.4.x"},
		"fingerprint and worker state":  {fingerprint: "7", nodeFields: active, want: "1.5.x"},
		"only a fingerprint":            {fingerprint: "7", want: "1.5 or older"},
		"rolled back":                   {fingerprint: "7", nodeFields: active, logs: withChainState, want: "1.4 to 1.5"},
		"marker":                        {fingerprint: "7", nodeFields: active, marker: "1.5.3", want: "1.5.3"},
		"marker of another release":     {fingerprint: "null", marker: "1.5.3", want: "1.3 or older"},
		"recorded release": {
			fingerprint: "7", nodeFields: active + `,"binary_version":"1.7.12"`, marker: "1.5.3", want: "1.7.12",
		},
		"invalid release": {fingerprint: "7", nodeFields: active + `,"binary_version":"next"`, want: "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"nodes_config.json": fmt.Sprintf(nodesFormat, test.fingerprint, test.nodeFields)}
			if test.marker != "" {
				files[".cluster-marker"] = fmt.Sprintf(markerFormat, test.marker)
			}
			if test.logs != "" {
				files["bifrost_config.json"] = test.logs
			}
			if got := mustRead(t, files).Release().String(); got != test.want {
				t.Errorf("Release() = %s, want %s", got, test.want)
			}
		})
	}
}
