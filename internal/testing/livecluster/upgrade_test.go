//go:build live && unix

package livecluster

import (
	"fmt"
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
