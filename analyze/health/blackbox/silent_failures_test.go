package blackbox_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// Each case removes rows from the capture of a healthy cluster, and adds no warning to the
// capture record.
func TestAssess_RowsMissingWithoutWarningAreLostEvidence(t *testing.T) {
	type row = map[string]any
	all := func(row) bool { return true }
	ofN2 := func(r row) bool { return r["plain_node_id"] == "N2" }
	for _, test := range []struct {
		name, table string
		remove      func(row) bool
		unknown     health.Claim // "" if no evidence is lost
	}{
		{"nothing", "partition_state", func(row) bool { return false }, ""},
		{"all settings", "config", all, health.ClaimAvailable},
		{"settings of one node", "config", ofN2, health.ClaimAvailable},
		{"all loglets", "loglet_workers", all, health.ClaimDataSafe},
		{"all processors", "partition_state", all, health.ClaimAvailable},
		{"loglets of one node", "loglet_workers", ofN2, health.ClaimDataSafe},
		{"followers", "partition_state", func(r row) bool { return r["effective_mode"] == "follower" },
			health.ClaimRestartable},
		{"processors of one node", "partition_state", ofN2, health.ClaimRestartable},
	} {
		t.Run(test.name, func(t *testing.T) {
			st := health.Assess(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
				file := files["restatectl/sql-"+test.table+".json"]
				var rows []row
				err := json.Unmarshal(file.Data, &rows)
				if err == nil {
					file.Data, err = json.Marshal(slices.DeleteFunc(rows, test.remove))
				}
				if err != nil {
					t.Fatal(err)
				}
			}))
			intact := test.unknown == ""
			if got := st.FaultTolerance == health.ToleratesAnyNode; got != intact {
				t.Errorf("any node may fail: %t, want %t: %s", got, intact, facts.ConditionTexts(st))
			}
			if !intact && !st.LacksEvidence(test.unknown) {
				t.Errorf("LacksEvidence(%s) = false, want true; the lost evidence is %v", test.unknown, st.LostEvidence)
			}
			if st.Service == health.Outage {
				t.Errorf("Assess reports an outage, want none: %s", facts.ConditionTexts(st))
			}
		})
	}
}

// N3 is on standby, which only its row in the output of `restatectl status` shows.
func TestAssess_StatusWithoutARunningNodeIsLostEvidence(t *testing.T) {
	archive, err := txtar.ParseFile(testpath.Captures("health/gray/standby-metadata-server.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	for i, file := range archive.Files {
		if strings.HasSuffix(file.Name, ".txt") {
			archive.Files[i].Data = regexp.MustCompile(`(?m)^ *N3\b.*\n`).ReplaceAll(file.Data, nil)
		}
	}
	st := health.Assess(testcapture.ReadArchive(t, "edited", archive))
	if st.FaultTolerance == health.ToleratesAnyNode {
		t.Error("Assess claims that any node may fail, want no such claim")
	}
	if !st.LacksEvidence(health.ClaimFaultTolerant) {
		t.Errorf("LacksEvidence(ClaimFaultTolerant) = false, want true; the lost evidence is %v", st.LostEvidence)
	}
}
