//go:build live && unix

package livecluster

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
)

const defaultsFile = "../../../snapshots/defaults/defaults.tsv"

// machineSettings are the settings whose defaults depend on the machine or the working directory.
var machineSettings = []string{"base-dir", "node-name"}

// TestDefaultsOfAllReleases starts each tested release that has the table config without any
// configuration, and compares the values that it reports with defaults.tsv. The servers use
// Restate's default ports.
func TestDefaultsOfAllReleases(t *testing.T) {
	if os.Getenv("ASK_SERVERS") == "" {
		t.Skip("asks real servers: set ASK_SERVERS=1 to run it")
	}
	var measured []string
	releasesByRow := make(map[string][]string)
	for _, release := range serverconfig.TestedReleases() {
		if !release.Has(cluster.NodeTables) {
			continue
		}
		measured = append(measured, release.String())
		for name, value := range askDefaults(t, release.String()) {
			row := name + "\t" + value
			releasesByRow[row] = append(releasesByRow[row], release.String())
		}
	}
	table := fmt.Appendf(nil, "setting\tdefault\t%s\n", strings.Join(measured, " "))
	for _, row := range slices.Sorted(maps.Keys(releasesByRow)) {
		if releases := releasesByRow[row]; len(releases) < len(measured) {
			row += "\t" + strings.Join(releases, " ")
		}
		table = fmt.Appendln(table, row)
	}
	if flag.Lookup("update").Value.String() == "true" {
		if err := os.WriteFile(defaultsFile, table, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	saved, err := os.ReadFile(defaultsFile)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(saved, table) {
		t.Error("the servers report other defaults: run this test with -update, and review the diff")
	}
}

// askDefaults returns the settings that a server of the given release reports if nothing is
// configured, apart from machineSettings.
func askDefaults(t *testing.T, version string) map[string]string {
	t.Helper()
	restatectl := installBinary(t, "restatectl", restatectlVersion)
	server := guard(installBinary(t, "restate-server", version), "--no-logo")
	server.Dir, server.Env = t.TempDir(), []string{}
	_, err := server.StdinPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = server.Process.Kill(), server.Wait() }()
	var rows []struct{ Key, Value string }
	for deadline := time.Now().Add(time.Minute); len(rows) == 0; time.Sleep(time.Second) {
		output, err := exec.Command(restatectl, "sql", "--json", "SELECT key, value FROM config").Output()
		if err == nil {
			err = json.Unmarshal(output, &rows)
		}
		if len(rows) == 0 && time.Now().After(deadline) {
			t.Fatalf("Restate %s reports no settings: %v", version, err)
		}
	}
	defaults := make(map[string]string)
	for _, row := range rows {
		if !slices.Contains(machineSettings, row.Key) {
			defaults[row.Key] = row.Value
		}
	}
	return defaults
}
