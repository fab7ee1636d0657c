//go:build unix

// Package livecluster runs clusters of real Restate servers for tests. They listen on the loopback interface only.
package livecluster

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"restate-lint/internal/commands"
)

// Restatectl is the version of restatectl that is used with every server.
const Restatectl = "1.7.12"

// partitions is how many partitions a cluster has.
const partitions = 4

// A Cluster has nodes with the ids 1, 2, 3 and so on. They are called n1, n2, n3.
type Cluster struct {
	t          testing.TB
	dir        string
	server     string
	restatectl string
	nodes      []*node
	metadata   int      // how many of the first nodes are metadata servers
	network    *network // nil where all nodes are on the loopback interface
	padding    int      // makes requests larger, in bytes
	witness    int      // the node on whose host captures are made, of what it reaches; 0 for the host of the test, which reaches all
}

type node struct {
	host                 string // the IP address that it listens on
	port, admin, ingress int
	settings             string // more of its configuration
	advertised           string // the address that it announces; its own if empty
	renamed              string // the name that it was given later
	frozen               bool
	ahead                time.Duration // its clock
	server               *exec.Cmd
	ended                chan struct{} // closed once the server has ended
}

// Start starts a cluster of which everything has two copies, and waits until it works. It skips the test unless LIVE_CLUSTERS is set.
func Start(t testing.TB, version string, nodes int, settings string) *Cluster {
	t.Helper()
	copies := fmt.Sprint(min(nodes, 2))
	c := launch(t, version, nodes, slices.Repeat([]string{settings}, nodes), "--num-partitions", fmt.Sprint(partitions), "--log-replication", copies, "--partition-replication", copies)
	c.WaitHealthy()
	return c
}

// launch starts one node with each of the settings and provisions the cluster. Its first nodes are the metadata servers.
func launch(t testing.TB, version string, metadata int, settings []string, provision ...string) *Cluster {
	t.Helper()
	return launchOn(nil, t, version, metadata, settings, provision...)
}

// launchOn is the same for nodes that each have a network address of their own.
func launchOn(network *network, t testing.TB, version string, metadata int, settings []string, provision ...string) *Cluster {
	t.Helper()
	skipUnlessWanted(t)
	c := &Cluster{t: t, dir: t.TempDir(), network: network, metadata: metadata, server: program(t, "restate-server", version), restatectl: program(t, "restatectl", Restatectl)}
	c.Add(settings...)
	c.provision(provision...)
	return c
}

// provision makes a cluster of the nodes that run.
func (c *Cluster) provision(more ...string) {
	c.t.Helper()
	c.Eventually("provision the cluster", func() error {
		// It exits with 0 even if no node was ready. Once it has worked, it does nothing more.
		if _, err := c.try(append([]string{"provision", "--log-provider", "replicated"}, more...)...); err != nil {
			return err
		}
		_, err := c.try("metadata", "get", "--key", "nodes_config")
		return err
	})
}

// Add starts one more node with each of the settings.
func (c *Cluster) Add(settings ...string) {
	c.t.Helper()
	first := len(c.nodes) + 1
	for _, more := range settings {
		c.nodes = append(c.nodes, &node{host: c.network.host(len(c.nodes) + 1), port: freePort(c.t), admin: freePort(c.t), ingress: freePort(c.t), settings: more})
	}
	for id := first; id <= len(c.nodes); id++ {
		c.configure(id)
		c.Restart(id)
	}
}

func (n *node) address() string { return fmt.Sprintf("http://%s:%d/", n.host, n.port) }

func addresses(nodes []*node) string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.address())
	}
	return strings.Join(addresses, ",")
}

func (c *Cluster) node(id int) *node { return c.nodes[id-1] }

// given are the ports that some node has, also while it is down.
var given sync.Map

// freePort returns an unused port of the loopback interface. It is below those that outgoing connections get, so that a node
// finds it free again when it restarts.
func freePort(t testing.TB) int {
	t.Helper()
	for range 100 {
		port := 10_000 + rand.IntN(20_000)
		if _, known := given.LoadOrStore(port, true); known {
			continue
		}
		if listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			listener.Close()
			return port
		}
	}
	t.Fatal("no free port")
	return 0
}

// copies is how many there are of every record and every partition.
func (c *Cluster) copies() int { return min(len(c.nodes), 2) }

func (c *Cluster) configure(id int) {
	n := c.node(id)
	identity := fmt.Sprintf("node-name = \"n%d\"\nforce-node-id = %[1]d", id)
	if n.renamed != "" {
		identity = fmt.Sprintf("node-name = %q", n.renamed)
	}
	settings := fmt.Sprintf(`cluster-name = "live"
%[1]s
base-dir = %[2]q
bind-address = "%[9]s:%[3]d"
advertised-address = %[4]q
listen-mode = "tcp"
auto-provision = false
disable-telemetry = true
rocksdb-total-memory-size = "256MB"
shutdown-timeout = "5s"
log-disable-ansi-codes = true
%[8]s

[admin]
bind-address = "%[9]s:%[5]d"

[ingress]
bind-address = "%[9]s:%[6]d"

[metadata-client]
type = "replicated"
addresses = ["%[7]s"]
`, identity, c.Dir(id), n.port, cmp.Or(n.advertised, n.address()), n.admin, n.ingress, strings.ReplaceAll(addresses(c.nodes[:c.metadata]), ",", `", "`), n.settings, n.host)
	if err := os.WriteFile(c.Config(id), []byte(settings), 0o600); err != nil {
		c.t.Fatal(err)
	}
}

// Config is the configuration file of a node.
func (c *Cluster) Config(id int) string { return fmt.Sprintf("%s/n%d.toml", c.dir, id) }

// Dir is the data directory of a node.
func (c *Cluster) Dir(id int) string { return fmt.Sprintf("%s/n%d", c.dir, id) }

// Log is what a node wrote since the cluster exists.
func (c *Cluster) Log(id int) string { return fmt.Sprintf("%s/n%d.log", c.dir, id) }

// guarded runs a program that is killed when its standard input closes, and so cannot outlive the test, however that ends.
const guarded = `exec 3<&0 </dev/null
{ read -r _ <&3; kill -9 $$; } &
exec "$@" 3<&-`

func guard(program string, arguments ...string) *exec.Cmd {
	return exec.Command("/bin/sh", append([]string{"-c", guarded, "sh", program}, arguments...)...)
}

// Restart starts a node that is down, perhaps with more flags.
func (c *Cluster) Restart(id int, flags ...string) {
	c.t.Helper()
	log, err := os.OpenFile(c.Log(id), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		c.t.Fatal(err)
	}
	defer log.Close()
	command := append(c.network.enter(id), c.server, "--no-logo", "--config-file", c.Config(id))
	command = append(command, flags...)
	server := guard(command[0], command[1:]...)
	server.Dir, server.Stdout, server.Stderr = c.dir, log, log
	if _, err = server.StdinPipe(); err == nil {
		err = server.Start()
	}
	if err != nil {
		c.t.Fatal(err)
	}
	n, ended := c.node(id), make(chan struct{})
	n.server, n.ended, n.frozen = server, ended, false
	go func() {
		_ = server.Wait()
		close(ended)
	}()
	c.t.Cleanup(func() { c.Kill(id) })
}

// Kill ends a node at once, as a power failure would.
func (c *Cluster) Kill(id int) {
	c.t.Helper()
	n := c.node(id)
	_ = n.server.Process.Kill()
	<-n.ended
}

// Stop ends a node in order, which writes all its data to disk.
func (c *Cluster) Stop(id int) {
	c.t.Helper()
	n := c.node(id)
	_ = n.server.Process.Signal(syscall.SIGTERM)
	select {
	case <-n.ended:
	case <-time.After(time.Minute):
		c.t.Fatalf("N%d does not end", id)
	}
}

// Freeze stops the process of a node, as a machine does that swaps or waits for its disk. It keeps its connections and answers nothing.
func (c *Cluster) Freeze(id int) {
	c.t.Helper()
	n := c.node(id)
	if err := n.server.Process.Signal(syscall.SIGSTOP); err != nil {
		c.t.Fatal(err)
	}
	n.frozen = true
}

// Thaw lets a frozen node go on.
func (c *Cluster) Thaw(id int) {
	c.t.Helper()
	n := c.node(id)
	if err := n.server.Process.Signal(syscall.SIGCONT); err != nil {
		c.t.Fatal(err)
	}
	n.frozen = false
}

// again restarts a node with its new configuration.
func (c *Cluster) again(id int) {
	c.Kill(id)
	c.configure(id)
	c.Restart(id)
}

// Wipe removes the data of a node that is down.
func (c *Cluster) Wipe(id int) {
	c.t.Helper()
	if err := os.RemoveAll(c.Dir(id)); err != nil {
		c.t.Fatal(err)
	}
}

// MoveToSmallDisk restarts a node with its data on a disk of its own. It reports whether that was possible: it takes root, on Linux.
func (c *Cluster) MoveToSmallDisk(id int) bool {
	c.t.Helper()
	c.Kill(id)
	old := c.Dir(id) + ".old"
	if err := errors.Join(os.Rename(c.Dir(id), old), os.Mkdir(c.Dir(id), 0o700)); err != nil {
		c.t.Fatal(err)
	}
	if exec.Command("mount", "-t", "tmpfs", "-o", "size=400m", "tmpfs", c.Dir(id)).Run() != nil {
		return false
	}
	c.t.Cleanup(func() {
		c.Kill(id)
		_ = exec.Command("umount", "-l", c.Dir(id)).Run()
	})
	if err := os.CopyFS(c.Dir(id), os.DirFS(old)); err != nil {
		c.t.Fatal(err)
	}
	c.Restart(id)
	return true
}

// FillDisk leaves no space on the disk of a node. Its log server notices when it writes.
func (c *Cluster) FillDisk(id int) {
	c.t.Helper()
	filler, err := os.OpenFile(c.filler(id), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		c.t.Fatal(err)
	}
	defer filler.Close()
	_, _ = io.Copy(filler, zeros{})
	c.Load(50)
}

func (c *Cluster) filler(id int) string { return filepath.Join(c.Dir(id), "filler") }

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// try runs restatectl against all nodes that run and returns what it printed.
func (c *Cluster) try(arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	command := exec.CommandContext(ctx, c.restatectl, append([]string{"--yes", "--address", addresses(c.running())}, arguments...)...)
	var failure bytes.Buffer
	command.Stderr = &failure
	output, err := command.Output()
	if strings.Contains(failure.String(), "expected version") { // the cluster changed its metadata at the same moment
		return c.try(arguments...)
	}
	if err != nil {
		return "", fmt.Errorf("restatectl %s: %w\n%s%s", strings.Join(arguments, " "), err, output, &failure)
	}
	return string(output), nil
}

// running are the nodes that run, without frozen ones.
func (c *Cluster) running() (nodes []*node) {
	for i, n := range c.nodes {
		if c.runs(i+1) && !n.frozen {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// Capture runs the script that `restate-lint capture` prints, in a shell such as "dash" or "busybox sh", and returns the archive.
func (c *Cluster) Capture(shell string) []byte {
	c.t.Helper()
	var script, failure bytes.Buffer
	asked := c.nodes
	if c.witness > 0 {
		asked = c.nodes[c.witness-1 : c.witness]
	}
	arguments := []string{"capture", "--address", addresses(asked)}
	for id := range c.nodes {
		arguments = append(arguments, "--server-config", c.Config(id+1), "--data-dir", c.Dir(id+1), "--server-log", c.Log(id+1))
	}
	if code := commands.Run(arguments, commands.Environment{Stdout: &script, Stderr: &failure, Getenv: os.Getenv}); code != 0 {
		c.t.Fatalf("restate-lint capture: %s", &failure)
	}
	words := append(c.network.enter(c.witness), strings.Fields(shell)...)
	run := exec.CommandContext(c.t.Context(), words[0], words[1:]...)
	run.Env = append(os.Environ(), "PATH="+filepath.Dir(c.restatectl)+string(os.PathListSeparator)+os.Getenv("PATH"), "TMPDIR="+c.dir)
	run.Stdin, run.Stderr = &script, &failure
	archive, err := run.Output()
	if err != nil {
		c.t.Fatalf("capture with %s: %v: %s", shell, err, &failure)
	}
	return archive
}

// runs reports whether the process of a node is there, frozen or not.
func (c *Cluster) runs(id int) bool {
	select {
	case <-c.node(id).ended:
		return false
	default:
		return true
	}
}

// WaitEnded waits until a node has ended by itself.
func (c *Cluster) WaitEnded(id int) {
	c.t.Helper()
	c.Eventually(fmt.Sprintf("see N%d end", id), func() error {
		if c.runs(id) {
			return errors.New("it runs")
		}
		return nil
	})
}

// survive fails a test that panics. Without that, it would end all others.
func survive(t *testing.T) {
	if problem := recover(); problem != nil {
		t.Errorf("panic: %v\n%s", problem, debug.Stack())
	}
}

// Eventually tries something until it works. Only what never works takes four minutes, also on a machine that is busy.
func (c *Cluster) Eventually(what string, try func() error) {
	c.t.Helper()
	for end := time.Now().Add(4 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			c.t.Fatalf("cannot %s: %v", what, err)
		}
	}
}

// state sums up what the nodes know: how many are alive, partitions with a leader, and replicas that are up to date.
const state = `SELECT
	(SELECT count(*) FROM nodes WHERE state = 'alive' AND metadata_server_state = 'member') AS nodes,
	(SELECT count(DISTINCT partition_id) FROM partition_state WHERE lower(effective_mode) = 'leader') AS leaders,
	(SELECT count(*) FROM partition_state WHERE replay_status = 'active') AS replicas`

// WaitHealthy waits until all nodes that run know each other, and every partition works with all its replicas.
func (c *Cluster) WaitHealthy() {
	c.t.Helper()
	want := fmt.Sprintf(`[{"nodes":%d,"leaders":%d,"replicas":%d}]`, len(c.running()), partitions, partitions*c.copies())
	c.Eventually("see a healthy cluster", func() error {
		got, err := c.try("sql", "--json", state)
		if err == nil && strings.TrimSpace(got) != want {
			err = fmt.Errorf("it is %s, not %s", got, want)
		}
		return err
	})
}
