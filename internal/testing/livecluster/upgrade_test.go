//go:build live && unix

package livecluster

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// assertGate checks the verdict and text of the upgrade command. It retries for a minute, because
// partitions briefly have two leaders or none after a restart.
func assertGate(t *testing.T, c *Cluster, when, flag, release, verdict string, want ...string) {
	t.Helper()
	report := ""
	lacks := func(text string) bool { return !strings.HasPrefix(report, verdict) || !strings.Contains(report, text) }
	want = append(want, verdict)
	// A node that has just started may lead no partition yet, and so has migrated none.
	for end := time.Now().Add(time.Minute); slices.ContainsFunc(want, lacks) && time.Now().Before(end); time.Sleep(time.Second) {
		report = runLint(c.Capture("sh"), "upgrade", flag, release, "-")
	}
	for _, text := range want {
		if lacks(text) {
			t.Errorf("%s, upgrade %s %s does not say %q but\n%s", when, flag, release, text, report)
		}
	}
}

// TestUpgradeAndBack takes a cluster under load from 1.7.12 to 1.8.1 and back, node by node,
// following the printed steps. At each stage the cluster must confirm the gate's answer.
func TestUpgradeAndBack(t *testing.T) {
	c := Start(t, "1.7.12", 3, "")
	c.Serve()
	assertAvailable(t, c, "on 1.7.12")

	move := func(id int, release, when string) {
		t.Helper()
		load := make(chan []string)
		go func() { load <- c.Load(200) }()
		c.Kill(id)
		c.server = installBinary(t, "restate-server", release)
		c.Restart(id)
		if failed := <-load; len(failed) == 200 {
			t.Errorf("%s, no key is answered while a node restarts", when)
		}
		c.WaitHealthy()
		assertAvailable(t, c, when)
	}

	assertGate(t, c, "on 1.7.12", "--to", "1.8.1", "go", "Restart N1, N2 and N3 with Restate 1.8.1",
		"Each partition migrates to vqueues once")
	move(1, "1.8.1", "with N1 on 1.8.1")
	assertGate(t, c, "with N1 on 1.8.1", "--to", "1.8", "go", "Restart N2 and N3 with Restate 1.8.1", "Alternative: go")
	assertGate(t, c, "with N1 on 1.8.1", "--rollback-to", "1.7.12", "go", "Restart N2, N3 and N1 with Restate 1.7.12",
		"experimental-enable-vqueues = true")
	move(2, "1.8.1", "with N1 and N2 on 1.8.1")
	move(3, "1.8.1", "on 1.8.1")
	assertGate(t, c, "on 1.8.1", "--to", "1.8", "go", "All nodes already run 1.8.1")
	if report := runLint(c.Capture("sh"), "check", "--fail-on", "warning", "-"); !strings.Contains(report, "\nAVAILABLE") {
		t.Errorf("after the upgrade the cluster is judged as\n%s", report)
	}

	assertGate(t, c, "on 1.8.1", "--rollback-to", "1.7.12", "go", "Restart N1, N2 and N3 with Restate 1.7.12",
		"experimental-enable-vqueues = true")
	for id, when := range []string{"with N1 back on 1.7.12", "with N1 and N2 back on 1.7.12", "back on 1.7.12"} {
		settings, err := os.ReadFile(c.Config(id + 1))
		if err == nil {
			err = os.WriteFile(c.Config(id+1), append([]byte("experimental-enable-vqueues = true\n"), settings...), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		move(id+1, "1.7.12", when)
		if id == 0 {
			assertGate(t, c, when, "--rollback-to", "1.7.12", "go", "Restart N2 and N3 with Restate 1.7.12", "Alternative: go")
		}
	}
	assertGate(t, c, "back on 1.7.12", "--rollback-to", "1.7.12", "go", "All nodes already run 1.7.12")
	assertGate(t, c, "back on 1.7.12", "--to", "1.8", "go", "Restart N1, N2 and N3 with Restate 1.8.1")
}

// TestRollbackWithUnreadableSchema rolls back against a no-go. The steps that are printed then must
// end the outage.
func TestRollbackWithUnreadableSchema(t *testing.T) {
	c := Start(t, "1.8.1", 3, "experimental-enable-schema-bilrost-encoding = true\nexperimental-enable-vqueues = true")
	assertGate(t, c, "before the first deployment", "--rollback-to", "1.7.12", "no-go",
		"Remove experimental-enable-schema-bilrost-encoding from")
	c.Serve()
	assertGate(t, c, "on 1.8.1", "--rollback-to", "1.7.12", "no-go", "stored in the encoding of 1.8", "Stay on 1.8 or newer")

	all := func(release string) {
		for id := range c.nodes {
			c.Kill(id + 1)
		}
		c.server = installBinary(t, "restate-server", release)
		for id := range c.nodes {
			c.Restart(id + 1)
		}
	}
	all("1.7.12")
	c.Eventually("see that no partition starts", func() error {
		if report := runLint(c.Capture("sh"), "check", "-"); !strings.Contains(report, "OUTAGE: 4 of 4 partitions") ||
			!strings.Contains(report, "cannot read the schema registry") {
			return fmt.Errorf("the cluster is judged as\n%s", report)
		}
		return nil
	})
	if failed := c.Load(8); len(failed) < 8 {
		t.Errorf("only %v are not answered", failed)
	}
	assertGate(t, c, "on 1.7.12", "--to", "1.8", "go", "1. Upgrade all nodes to Restate 1.8.1 or later")
	all("1.8.1")
	c.WaitHealthy()
	assertAvailable(t, c, "on 1.8.1 again")
}
