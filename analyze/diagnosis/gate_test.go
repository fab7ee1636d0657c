package diagnosis_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A log server that is marked as data-loss keeps running, but exits at its next start. The outcomes for
// lists of addresses follow from starts of Restate 1.8.1.
func TestJudgeStart_Decisions(t *testing.T) {
	type ids = []cluster.NodeID
	marked := given.All(given.SealedOn(1, 2, 5), given.Storage("data-loss", 5))
	running := given.All(marked, given.Records(100, 5))
	nodes := given.Cluster(t).Nodes
	listOf := func(listed ...cluster.NodeID) string {
		quoted := lists.Map(listed, func(id cluster.NodeID) string { return strconv.Quote(string(nodes.Get(id).Address)) })
		return "[" + strings.Join(quoted, ",") + "]"
	}
	clientN5 := given.All(given.LacksRole("metadata-server", 5), given.Metadata("standby", 5))
	listing := func(list string) given.Fact { return given.Setting(evidence.SettingMetadataAddresses, list) }
	editedRoles := func(list string) given.Fact {
		return given.All(given.Settings(map[string]string{evidence.SettingMetadataAddresses: list}),
			given.Capture(func(c *evidence.Capture) {
				c.Live.Settings = append(c.Live.Settings,
					evidence.Setting{Node: 5, Key: "roles", Value: `["admin","http-ingress","log-server","worker"]`})
			}))
	}
	silent := func(ids ...int) given.Fact {
		return given.All(given.Down(ids...), given.Capture(func(c *evidence.Capture) {
			c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return slices.Contains(ids, int(s.Node)) })
		}))
	}
	standbyN5 := given.Metadata("standby", 5)
	for _, row := range []struct {
		name     string
		fact     given.Fact
		stopping ids
		want     health.StartOutlook
	}{
		{"a healthy node", nil, ids{5}, health.StartSucceeds},
		{"a running node is marked as data-loss", running, ids{5}, health.StartMustFail},
		{"it is the last of several nodes", running, ids{4, 5}, health.StartMustFail},
		{"another node stops", running, ids{4}, health.StartSucceeds},
		{"it is down already", given.All(marked, given.Down(5)), ids{5}, health.StartSucceeds},

		{"a client lists servers", given.All(clientN5, listing(listOf(1, 2))), ids{5}, health.StartSucceeds},
		{"a client lists a load balancer", given.All(clientN5, listing(`["balancer"]`)), ids{5}, health.StartSucceeds},
		{"a client also lists itself", given.All(clientN5, listing(listOf(1, 5))), ids{5}, health.StartCanFail},
		{"a client lists only itself", given.All(clientN5, listing(listOf(5))), ids{5}, health.StartMustFail},
		{"a server lists only a client", given.All(clientN5, listing(listOf(5))), ids{1}, health.StartCanFail},
		{"a client has no list", given.All(clientN5, listing("[]")), ids{5}, health.StartMustFail},
		{"a server has no list", given.All(clientN5, listing("[]")), ids{1}, health.StartSucceeds},
		{"one listed server is down", given.All(clientN5, listing(listOf(1, 2)), silent(2)), ids{5}, health.StartSucceeds},
		{"both listed servers are down", given.All(clientN5, listing(listOf(3, 4)), silent(3, 4)), ids{5}, health.StartMustFail},

		{"a standby lists only itself", given.All(standbyN5, listing(listOf(5))), ids{5}, health.StartSucceeds},
		{"and its file drops the role", given.All(standbyN5, editedRoles(listOf(5))), ids{5}, health.StartMustFail},
		{"and it also lists a server", given.All(standbyN5, editedRoles(listOf(1, 5))), ids{5}, health.StartCanFail},
		{"and it lists only servers", given.All(standbyN5, editedRoles(listOf(1, 2))), ids{5}, health.StartSucceeds},
	} {
		t.Run(row.name, func(t *testing.T) {
			result := diagnosis.Check(given.Cluster(t, row.fact), rules.All(), analyze.Options{})
			if got := result.JudgeStart(row.stopping...).Outlook; got != row.want {
				t.Errorf("JudgeStart(%v) has the outlook %d, want %d", row.stopping, got, row.want)
			}
		})
	}
}
