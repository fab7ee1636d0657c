//go:build unix

package livecluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/commands"
)

var duration = regexp.MustCompile(` · (below )?[0-9.]+ (µs|ms|s)\b`)

// lint returns what restate-lint prints, but for how long it took.
func runLint(input []byte, arguments ...string) string {
	var output bytes.Buffer
	commands.Run(arguments, commands.Environment{Stdin: bytes.NewReader(input), Stdout: &output, Stderr: &output, Getenv: os.Getenv})
	return duration.ReplaceAllString(output.String(), "")
}

// answers fails the test if the service does not answer for some keys.
func answers(t *testing.T, c *Cluster, when string) {
	t.Helper()
	if silent := c.Load(100); len(silent) > 0 {
		t.Errorf("%s, there is no answer for %v", when, silent)
	}
}

// reports captures the cluster and fails the test if a rule finds nothing, or something if it must not.
func reports(t *testing.T, c *Cluster, when, rule string, found bool) {
	t.Helper()
	if report := runLint(c.Capture("sh"), "check", "--all", "-"); strings.Contains(report, "["+rule+"]") != found {
		t.Errorf("%s, the report is\n%s\nbut %s there: %v", when, report, rule, found)
	}
}

// The shortest story: one node, which works.
func TestOneNode(t *testing.T) {
	cluster := Start(t, "1.8.1", 1, "")
	cluster.Serve()
	answers(t, cluster, "with one node")
	if report := runLint(cluster.Capture("sh"), "check", "-"); !strings.Contains(report, "\nWORKING") {
		t.Errorf("a healthy node is judged as\n%s", report)
	}
}

func TestNodeDiesAndReturns(t *testing.T) {
	cluster := Start(t, "1.8.1", 3, "")
	cluster.Serve()
	answers(t, cluster, "with three nodes")
	reports(t, cluster, "with three nodes", "node-dead", false)

	load := make(chan []string)
	go func() { load <- cluster.Load(300) }()
	cluster.Kill(2)
	if silent := len(<-load); silent == 300 {
		t.Error("no key was answered while N2 died")
	}
	cluster.WaitHealthy()
	answers(t, cluster, "without N2")
	reports(t, cluster, "without N2", "node-dead", true)

	cluster.Restart(2)
	cluster.WaitHealthy()
	answers(t, cluster, "with N2 back")
	reports(t, cluster, "with N2 back", "node-dead", false)
}

func TestNodeLosesItsDisk(t *testing.T) {
	cluster := Start(t, "1.8.1", 3, "")
	cluster.Serve()
	answers(t, cluster, "with three nodes")

	cluster.Kill(3)
	disk := t.TempDir()
	if err := os.CopyFS(disk, os.DirFS(cluster.Dir(3))); err != nil {
		t.Fatal(err)
	}
	cluster.Wipe(3)
	cluster.Restart(3)
	cluster.Eventually("see N3 end by itself, as its log store is gone", func() error {
		if nodes := len(cluster.running()); nodes != 2 {
			return fmt.Errorf("%d nodes run", nodes)
		}
		return nil
	})
	cluster.WaitHealthy()
	answers(t, cluster, "without the disk of N3")
	reports(t, cluster, "without the disk of N3", "log-server-data-loss", true)

	// What the report tells to do first: find the old disk, and let the node use it.
	if err := errors.Join(os.RemoveAll(cluster.Dir(3)), os.CopyFS(cluster.Dir(3), os.DirFS(disk))); err != nil {
		t.Fatal(err)
	}
	if output, err := cluster.try("nodes", "set-storage-state", "--nodes", "N3", "--storage-state", "read-write", "--force"); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	cluster.Restart(3)
	cluster.WaitHealthy()
	answers(t, cluster, "with the old disk of N3")
	reports(t, cluster, "with the old disk of N3", "log-server-data-loss", false)
}

// Two captures of a cluster that only does its work differ in nothing but their logs.
func TestNothingHappensUnderLoad(t *testing.T) {
	cluster := Start(t, "1.8.1", 3, "")
	cluster.Serve()
	answers(t, cluster, "with three nodes")
	dir := t.TempDir()
	t.Chdir(dir)
	capture := func(name string) {
		if err := os.WriteFile(name+".tar", cluster.Capture("sh"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	load := make(chan []string)
	go func() { load <- cluster.Load(2000) }()
	logs := func() string {
		metadata, err := cluster.try("metadata", "get", "--key", "bifrost_config")
		if err != nil {
			t.Fatal(err)
		}
		return metadata
	}
	for range 5 { // on a busy machine logs may go on elsewhere: only then there is something to tell, and another try
		before := logs()
		capture("2026-12-20")
		capture("2026-12-21")
		if logs() == before {
			break
		}
	}
	if silent := <-load; len(silent) > 0 {
		t.Errorf("there is no answer for %v", silent)
	}
	if difference := runLint(nil, "diff", "2026-12-20.tar", "2026-12-21.tar"); !strings.Contains(difference, "\nNo difference") {
		t.Errorf("between two captures under load happened\n%s", difference)
	}
	accepted := runLint(nil, "golden", "accept", "--force", "2026-12-20.tar")
	if checked := runLint(nil, "golden", "check", "2026-12-21.tar"); checked != "1 capture: 1 as accepted\n" {
		t.Errorf("%s\nand then\n%s", accepted, checked)
	}
}

func TestTwoClustersAtOnce(t *testing.T) {
	clusters := map[string]*Cluster{"1.7.12": nil, "1.8.1": nil}
	for version := range clusters {
		clusters[version] = Start(t, version, 1, "")
	}
	for version, cluster := range clusters {
		cluster.Serve()
		answers(t, cluster, "with Restate "+version)
		if status, err := cluster.try("nodes", "list"); err != nil || strings.Count(status, "http://") != 1 {
			t.Errorf("the nodes of two clusters know each other: %v\n%s", err, status)
		}
	}
}

// Every shell captures every release, with and without a majority of the metadata servers.
func TestEveryShellCaptures(t *testing.T) {
	for _, version := range []string{"1.7.12", "1.8.1"} {
		t.Run(version, func(t *testing.T) {
			cluster := Start(t, version, 3, "")
			everyShellCaptures(t, cluster, "healthy", "3 nodes, 4 logs", "WORKING")
			cluster.Kill(2)
			cluster.Kill(3)
			cluster.Eventually("see that N1 misses the others", func() error {
				dead, err := cluster.try("sql", "--json", "SELECT count(*) AS n FROM nodes WHERE state = 'dead'")
				if err == nil && !strings.Contains(dead, `"n":2`) {
					err = errors.New(dead)
				}
				return err
			})
			everyShellCaptures(t, cluster, "without majority", "3 nodes, 4 logs", "OUTAGE", "nothing can be changed")
		})
	}
}

func everyShellCaptures(t *testing.T, cluster *Cluster, when string, want ...string) {
	for _, shell := range []string{"dash", "bash", "busybox sh"} {
		t.Run(when+"/"+shell, func(t *testing.T) {
			if _, err := exec.LookPath(strings.Fields(shell)[0]); err != nil {
				t.Skip(err)
			}
			capture := cluster.Capture(shell)
			dir := t.TempDir()
			unpack := exec.Command("tar", "-xf", "-", "-C", dir)
			unpack.Stdin = bytes.NewReader(capture)
			if output, err := unpack.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			piped, unpacked := runLint(capture, "check", "-"), runLint(nil, "check", filepath.Join(dir, "capture"))
			if piped != unpacked {
				t.Errorf("the capture through a pipe gives\n%s\nunpacked\n%s", piped, unpacked)
			}
			for _, part := range want {
				if !strings.Contains(piped, part) {
					t.Errorf("the report lacks %q:\n%s", part, piped)
				}
			}
		})
	}
}
