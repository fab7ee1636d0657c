//go:build live

package livecluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/tidwall/gjson"
)

// followUntilCleared runs the commands of the finding that find returns, until it returns none. It
// fails the test if there is none to begin with.
func followUntilCleared(t *testing.T, c *Cluster, find func() (steps []string, report string)) {
	t.Helper()
	if steps, report := find(); len(steps) == 0 {
		t.Fatalf("no finding with steps in\n%s", report)
	}
	c.Eventually("clear the finding", func() error {
		steps, report := find()
		for _, command := range steps {
			if arguments, ok := strings.CutPrefix(command, "restatectl "); ok {
				output, err := c.try(strings.Fields(arguments)...)
				t.Logf("%s: %v\n%s", command, err, output)
			}
			c.Load(20) // as the steps say, a trim may need some invocations
		}
		if len(steps) > 0 {
			return fmt.Errorf("the report is\n%s", report)
		}
		return nil
	})
	assertAvailable(t, c, "after the steps")
}

func commandsAt(report, path string) (commands []string) {
	for _, command := range gjson.Get(report, path+".steps.#.command").Array() {
		commands = append(commands, command.Str)
	}
	return commands
}

// mustRun retries a restatectl command until it succeeds.
func (c *Cluster) mustRun(command string) {
	c.t.Helper()
	c.Eventually(command, func() error {
		_, err := c.try(strings.Fields(command)...)
		return err
	})
}

func (c *Cluster) waitForLogServers(count int) {
	c.t.Helper()
	c.Eventually("see all log servers", func() error {
		output, err := c.try("nodes", "list", "--extra")
		if err == nil && strings.Count(output, "read-write") != count {
			err = fmt.Errorf("the nodes are\n%s", output)
		}
		return err
	})
}

// The cluster grows as Restate's documentation describes it, which includes no trim.
func TestClusterGrowsFromOneNode(t *testing.T) {
	settings := newBucket(t, "127.0.0.1").settings()
	c := Start(t, "1.7.12", 1, settings)
	c.Serve()
	assertAvailable(t, c, "with one node")
	c.Add(settings, settings)
	c.waitForLogServers(3)
	c.mustRun("config set --replication 2")
	c.WaitHealthy()
	assertAvailable(t, c, "with three nodes")
	followUntilCleared(t, c, func() ([]string, string) {
		report := runLint(c.Capture("sh"), "check", "--format", "json", "-")
		return commandsAt(report, `captures.0.findings.#(rule=="segment-replication-outdated")`), report
	})
	c.Kill(1)
	c.WaitHealthy() // the new replicas start without N1
}

// commandLine matches a command in a text report.
var commandLine = regexp.MustCompile(`Run: +(.+)`)

func TestEmptyDiskTakesRemovedID(t *testing.T) {
	c := Start(t, "1.8.1", 3, newBucket(t, "127.0.0.1").settings())
	c.Serve()
	assertAvailable(t, c, "with three nodes")
	c.mustRun("metadata-server remove-node 3")
	c.Kill(3)
	c.mustRun("nodes set-storage-state --nodes N3 --storage-state disabled --force")
	c.mustRun("nodes remove --nodes N3")
	c.WaitHealthy()
	before := filepath.Join(t.TempDir(), "before.tar")
	if err := os.WriteFile(before, c.Capture("sh"), 0o600); err != nil {
		t.Fatal(err)
	}

	c.Wipe(3)
	c.Restart(3)
	c.waitForLogServers(3)
	c.Stop(3) // its peers remember the generation of its predecessor as dead
	c.Restart(3)
	c.WaitHealthy()
	followUntilCleared(t, c, func() ([]string, string) {
		after := filepath.Join(t.TempDir(), "after.tar")
		if err := os.WriteFile(after, c.Capture("sh"), 0o600); err != nil {
			t.Fatal(err)
		}
		report := runLint(nil, "diff", before, after)
		if !strings.Contains(report, "[node-id-reused]") {
			return nil, report
		}
		step := commandLine.FindStringSubmatch(report)
		if step == nil {
			t.Fatalf("no command in\n%s", report)
		}
		return step[1:], report
	})
}
