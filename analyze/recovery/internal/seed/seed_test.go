package seed

import (
	"bytes"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
)

// The two requests must differ to increase the version, and must not limit any service.
func TestRuleRequests_EmptyBookGetsDisabledRule(t *testing.T) {
	for _, book := range []string{`{"rules":[]}`, `{"rules":[["*",null]]}`} {
		rules, changed := RuleRequests([]byte(book))
		if bytes.Equal(rules, changed) || gjson.GetBytes(rules, "#.disabled").Raw != "[true]" ||
			gjson.GetBytes(changed, "#.disabled").Raw != "[true]" {
			t.Errorf("%s: got %s and %s", book, rules, changed)
		}
	}
}

func TestRewriteNodesConfig_KeepsTombstonesAndMalformedEntries(t *testing.T) {
	states := map[cluster.NodeID]cluster.StorageState{1: cluster.StorageProvisioning, 2: cluster.StorageProvisioning}
	got, err := RewriteNodesConfig([]byte(`{"nodes":[[3],[1,"Tombstone"],[2,{"Node":{}}]]}`), states)
	const want = `[[3],[1,"Tombstone"],[2,{"Node":{"log_server_config":{"storage_state":"provisioning"},` +
		`"metadata_server_config":{"metadata_server_state":"standby"}}}]]`
	if err != nil || gjson.GetBytes(got, "nodes|@ugly").Raw != want {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := RewriteNodesConfig([]byte(`{"nodes":`), states); err == nil {
		t.Error("truncated JSON is accepted")
	}
}
