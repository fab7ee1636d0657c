package settings

import (
	"encoding/json/v2"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// The partition has its replicas on N1 and N2, and its log is on N1, N2 and N3. Each row lists the
// nodes that must not restart, with the setting that is to blame.
func TestSettingsDiffer_ReloadedSettings_Decisions(t *testing.T) {
	without := func(role cluster.Role, ids ...int) given.Fact {
		kept, err := json.Marshal(slices.DeleteFunc(slices.Clone(cluster.Roles), func(r cluster.Role) bool { return r == role }))
		if err != nil {
			t.Fatal(err)
		}
		return given.Reloaded("roles", string(kept), ids...)
	}
	named := func(name text.Untrusted) given.Fact {
		return given.Capture(func(c *evidence.Capture) { c.Nodes.Get(3).Name = name })
	}
	renamed := given.All(given.SameAddress(3, 5), given.Down(3))
	frozen := given.Epoch(func(e *snapshots.Epoch) { e.PlacementFreeze = new(snapshots.Freeze) })
	frozenLeader := given.Epoch(func(e *snapshots.Epoch) { e.LeadershipFreeze = new(snapshots.Freeze) })
	noSnapshot := given.All(given.TrimPoint(100), given.NoRepository)
	listedStandby := func(listed ...cluster.NodeID) given.Fact {
		list, err := json.Marshal(lists.Map(listed, func(id cluster.NodeID) string { return string(given.Cluster(t).Nodes.Get(id).Address) }))
		if err != nil {
			t.Fatal(err)
		}
		return given.All(given.Metadata("standby", 3, 5), given.LacksRole("metadata-server", 5),
			given.Reloaded(evidence.SettingMetadataAddresses, string(list), 5), without("metadata-server", 3))
	}
	for _, row := range []struct {
		name string
		fact given.Fact
		want []string
	}{
		{"its own name", given.Reloaded("node-name", "n3", 3), nil},
		{"no name", given.Reloaded("node-name", "null", 3), nil},
		{"withheld name", given.Reloaded("node-name", "<REDACTED>", 3), nil},
		{"name that the script has cut", given.All(named("n3@eu"), given.Reloaded("node-name", "eu", 3)), nil},
		{"registered name is unknown", given.All(named(""), given.Reloaded("node-name", "n3", 3)), nil},
		{"another name", given.Reloaded("node-name", "other", 3), []string{"N3 node-name"}},
		{"name of a running node", given.Reloaded("node-name", "n2", 3), []string{"N3 node-name"}},
		{"name of a stopped server", given.All(given.Down(3), given.Reloaded("node-name", "n3", 5)), []string{"N5 node-name"}},
		{"first name back", given.All(renamed, given.Reloaded("node-name", "n3", 5)), nil},
		{"first name and id back", given.All(renamed, given.Reloaded("node-name", "n3", 5), given.Reloaded("force-node-id", "3", 5)), nil},
		{"first name, second id", given.All(renamed, given.Reloaded("node-name", "n3", 5), given.Reloaded("force-node-id", "5", 5)),
			[]string{"N5 force-node-id"}},
		{"second name again", given.All(given.SameAddress(3, 5), given.Down(5), given.Reloaded("node-name", "n5", 3)),
			[]string{"N3 node-name"}},

		{"its own id", given.Reloaded("force-node-id", "3", 3), nil},
		{"no id", given.Reloaded("force-node-id", "null", 3), nil},
		{"another id", given.Reloaded("force-node-id", "7", 3), []string{"N3 force-node-id"}},
		{"another name and id", given.All(given.Reloaded("node-name", "n7", 3), given.Reloaded("force-node-id", "7", 3)),
			[]string{"N3 force-node-id", "N3 node-name"}},
		{"during an upgrade", given.All(given.NodeRelease("1.8.1", 1), given.Reloaded("force-node-id", "7", 3)),
			[]string{"N3 force-node-id"}},
		{"ids of another cluster", given.All(given.Setting("cluster-name", "other"), given.Reloaded("force-node-id", "7", 3)), nil},

		{"added role", given.All(given.LacksRole("admin", 3), without("", 3)), nil},
		{"role that it already lacks", given.All(given.LacksRole("log-server", 3), without("log-server", 3)), nil},
		{"unreadable roles", given.Reloaded("roles", "all", 3), nil},
		{"no roles", given.Reloaded("roles", "[]", 3), []string{"N3 roles"}},
		{"admin", without("admin", 3), nil},
		{"ingress", without("http-ingress", 3), nil},

		{"log server in a nodeset", without("log-server", 3), []string{"N3 roles"}},
		{"log server that new nodesets may get", without("log-server", 5), []string{"N5 roles"}},
		{"read-only in a nodeset", given.All(given.Storage("read-only", 3), without("log-server", 3)), []string{"N3 roles"}},
		{"read-only and trimmed out", given.All(given.Storage("read-only", 5), without("log-server", 5)), nil},
		{"disabled, which cannot start with the role", given.All(given.Storage("disabled", 3), without("log-server", 3)), nil},

		{"voter", without("metadata-server", 3), []string{"N3 roles"}},
		{"standby", given.All(given.Metadata("standby", 3), without("metadata-server", 3)), nil},
		{"standby that a client lists alone", listedStandby(3), []string{"N3 roles"}},
		{"standby that a client lists beside a voter", listedStandby(1, 3), nil},
		{"former voter beside an external store", given.All(given.ExternalStore, without("metadata-server", 3)), nil},

		{"worker that others can replace", without("worker", 2), nil},
		{"two workers remain", without("worker", 1, 2, 3), nil},
		{"one worker remains", without("worker", 1, 2, 3, 4), []string{"N1 roles", "N2 roles", "N3 roles", "N4 roles"}},
		{"the others are drained", given.All(given.Worker("draining", 3, 4, 5), without("worker", 2, 3)), []string{"N2 roles"}},
		{"its drain is stuck", given.All(given.Worker("draining", 2, 3, 4, 5), without("worker", 2)), []string{"N2 roles"}},
		{"frozen placement", given.All(frozen, without("worker", 2, 3)), []string{"N2 roles"}},
		{"frozen leader", given.All(frozenLeader, without("worker", 1, 2)), []string{"N1 roles"}},
		{"no new replica can be built", given.All(noSnapshot, without("worker", 2, 3)), []string{"N2 roles"}},
		{"local log", given.All(given.LocalSegment, without("worker", 1, 3)), []string{"N1 roles"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var got []string
			for _, finding := range invariant.Check(t, given.Cluster(t, row.fact), []*lint.Rule{SettingsDiffer}, analyze.Options{}).Findings {
				for _, id := range finding.Unstartable {
					got = append(got, fmt.Sprint(id, " ", finding.Subject.Part))
				}
			}
			slices.Sort(got)
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("the harmful edits mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
