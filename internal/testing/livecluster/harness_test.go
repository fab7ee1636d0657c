//go:build live && unix

// Package livecluster tests restate-lint against clusters of real Restate servers, installed from
// npm. The servers listen on the loopback interface, or in network namespaces that the tests
// create. The package is only built with `-tags live`. With -short, it runs the few tests that
// need no server.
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
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"restate-lint/internal/commands"
	"restate-lint/snapshots/base/lists"
)

// restatectlVersion is the release of restatectl that is used with every server release.
const restatectlVersion = "1.7.12"

// partitions is the number of partitions that Start provisions.
const partitions = 4

// namespaceIngressPort is the ingress port of all nodes that have a network namespace of their own.
const namespaceIngressPort = 8081

// A Cluster is a set of server processes with the node ids 1, 2, 3 and the names n1, n2, n3, and so
// on.
type Cluster struct {
	t               testing.TB
	dir             string
	server          string
	restatectl      string
	nodes           []*node
	partitionCount  int      // 0 means the constant partitions
	metadataServers int      // the first so many nodes are metadata servers
	network         *network // nil if all nodes use the loopback interface
	serviceHost     string   // where the nodes reach the test process, if not through network
	padding         int      // extra bytes in each request
	metadataBucket  *bucket  // the metadata store; nil if the metadata servers are
	// node on whose host captures are made; 0 is the test's host, which reaches every node
	captureNode int
	captures    atomic.Int64 // number of captures so far
	// isSetUp is true once a scenario has caused its fault. From then on, a timeout is blamed on
	// restate-lint's steps.
	isSetUp bool
	// isSupervised restarts each node that exits by itself. Kill and Stop keep a node down.
	isSupervised bool
	slowAt       atomic.Int64 // when a control request was last slow, in Unix nanoseconds
}

type node struct {
	host                 string // IP address to listen on
	port, admin, ingress int
	settings             string // additional TOML
	fixedSettings        string // additional TOML that no step replaces
	advertised           string // advertised address; empty means the bind address
	joining
	name              string   // node-name; empty means n1, n2, and so on
	clusterName       string   // cluster-name; empty means that of the cluster
	renamed           string   // node-name of a server that runs without force-node-id
	roles             []string // nil means all roles
	isWorkerSuspended bool     // the node runs without its worker role
	hasPendingEdit    bool     // the configuration file has changed since the process started
	frozen            bool
	isPoweredOff      bool          // the link of the node's host is down, until the next start
	isIsolated        bool          // the process runs, but no other node and no client can reach it
	runsOwnCluster    bool          // the process serves another cluster, so the client and the operator avoid it
	diskLost          bool          // the data that the cluster expects on this node no longer exists
	isVolumeNew       bool          // nothing is left of that data directory
	clockSkew         time.Duration // offset of the node's wall clock
	server            *unit         // nil before the first start
	mayExit           bool          // the scenario expects that the server exits by itself
	pastRestarts      int           // how often the supervisor restarted the units before server
}

// joining holds the two settings that decide whether a node without data joins its cluster. Once a
// node has started, only a set-up or a step that names the setting may change one.
type joining struct {
	// hasDefaultProvisioning leaves auto-provision on, as Restate does.
	hasDefaultProvisioning bool
	// metadataAddresses is metadata-client.addresses. addNodes replaces nil with the addresses of all
	// metadata servers. An empty list leaves the setting out.
	metadataAddresses []string
}

// Start starts a cluster with a replication of 2 (1 for a single node) and waits until it is
// healthy. It skips the test with -short.
func Start(t testing.TB, version string, nodes int, settings string) *Cluster {
	t.Helper()
	return startWithPartitions(t, version, nodes, partitions, settings)
}

// startWithPartitions is like Start, with another number of partitions.
func startWithPartitions(t testing.TB, version string, nodes, count int, settings string) *Cluster {
	t.Helper()
	copies := fmt.Sprint(min(nodes, 2))
	c := launch(t, version, nodes, slices.Repeat([]string{settings}, nodes), "--num-partitions",
		fmt.Sprint(count), "--log-replication", copies, "--partition-replication", copies)
	c.partitionCount = count
	c.WaitHealthy()
	return c
}

func (c *Cluster) numPartitions() int { return cmp.Or(c.partitionCount, partitions) }

// launch starts one node for each element of settings and provisions the cluster. The first
// metadata nodes are the metadata servers.
func launch(t testing.TB, version string, metadata int, settings []string, provision ...string) *Cluster {
	t.Helper()
	return launchOn(nil, t, version, metadata, settings, provision...)
}

// launchOn is like launch, but gives each node its own address in network.
func launchOn(network *network, t testing.TB, version string, metadata int, settings []string, provision ...string) *Cluster {
	t.Helper()
	c := newCluster(network, t, version, metadata)
	c.Add(settings...)
	c.provision(provision...)
	return c
}

// newCluster returns a cluster without nodes.
func newCluster(network *network, t testing.TB, version string, metadata int) *Cluster {
	t.Helper()
	skipIfShort(t)
	c := &Cluster{
		t:               t,
		dir:             t.TempDir(),
		network:         network,
		metadataServers: metadata,
		server:          installBinary(t, "restate-server", version),
		restatectl:      installBinary(t, "restatectl", restatectlVersion),
	}
	t.Cleanup(c.keepEvidenceIfFailed)
	return c
}

// provision runs restatectl provision with extra arguments until the cluster exists.
func (c *Cluster) provision(more ...string) {
	c.t.Helper()
	if !slices.Contains(more, "--log-provider") {
		more = append([]string{"--log-provider", "replicated"}, more...)
	}
	c.Eventually("provision the cluster", func() error {
		// The command exits with 0 even if no node was ready, and is idempotent.
		if _, err := c.try(append([]string{"provision"}, more...)...); err != nil {
			return err
		}
		_, err := c.try("metadata", "get", "--key", "nodes_config")
		return err
	})
}

// Add starts one more node for each element of settings.
func (c *Cluster) Add(settings ...string) {
	c.t.Helper()
	var nodes []*node
	for _, more := range settings {
		nodes = append(nodes, &node{settings: more})
	}
	c.addNodes(nodes)
}

// addNodes gives addresses to nodes, and starts them.
func (c *Cluster) addNodes(nodes []*node) {
	c.t.Helper()
	first := len(c.nodes) + 1
	for _, n := range nodes {
		c.nodes = append(c.nodes, n)
		n.host, n.port, n.admin, n.ingress = c.network.host(len(c.nodes)), freePort(c.t), freePort(c.t), freePort(c.t)
		if c.network != nil {
			n.ingress = namespaceIngressPort
		}
	}
	for id := first; id <= len(c.nodes); id++ {
		if n := c.node(id); n.metadataAddresses == nil {
			n.metadataAddresses = addressList(c.nodes[:c.metadataServers])
		}
		c.configure(id)
		c.Restart(id)
	}
}

func (n *node) address() string {
	if strings.HasPrefix(n.advertised, "https:") {
		return n.advertised
	}
	return fmt.Sprintf("http://%s:%d/", n.host, n.port)
}

// process returns the latest process of the node, which may have exited.
func (n *node) process() *process { return n.server.current.Load() }

func (n *node) hasRole(role string) bool { return n.roles == nil || slices.Contains(n.roles, role) }

// rolesWithout returns the roles of the node, except for one.
func (n *node) rolesWithout(dropped string) []string {
	return slices.DeleteFunc(slices.Clone(allRoles), func(role string) bool { return role == dropped || !n.hasRole(role) })
}

func addressList(nodes []*node) []string { return lists.Map(nodes, (*node).address) }

func addresses(nodes []*node) string { return strings.Join(addressList(nodes), ",") }

func (c *Cluster) node(id int) *node { return c.nodes[id-1] }

// freePort returns an unused TCP port of the loopback interface, and reserves it until the test ends,
// so that it is still free when its node restarts. The port is below the ephemeral range. The
// reservation is a UDP socket with the same number, which other test processes see too.
func freePort(t testing.TB) int {
	t.Helper()
	for range 100 {
		port := 10_000 + rand.IntN(20_000)
		if reservePort(t, port) {
			return port
		}
	}
	t.Fatal("no free port")
	return 0
}

// reservePort reserves port for the test, and reports false if it is reserved or in use.
func reservePort(t testing.TB, port int) bool {
	address := fmt.Sprintf("127.0.0.1:%d", port)
	reservation, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	t.Cleanup(func() { reservation.Close() })
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	listener.Close()
	return true
}

func TestFreePort_StaysReservedWhileNothingListens(t *testing.T) {
	if port := freePort(t); reservePort(t, port) {
		t.Errorf("port %d was reserved twice", port)
	}
}

// replication returns the replication factor of logs and partitions.
func (c *Cluster) replication() int { return min(len(c.nodes), 2) }

func (c *Cluster) configure(id int) {
	n := c.node(id)
	identity := fmt.Sprintf("node-name = %q\nforce-node-id = %d", cmp.Or(n.name, fmt.Sprint("n", id)), id)
	if n.renamed != "" {
		identity = fmt.Sprintf("node-name = %q", n.renamed)
	}
	roles := n.roles
	if n.isWorkerSuspended {
		roles = n.rolesWithout("worker")
	}
	if roles != nil {
		identity += fmt.Sprintf("\nroles = [\"%s\"]", strings.Join(roles, `", "`))
	}
	if !n.hasDefaultProvisioning {
		identity += "\nauto-provision = false"
	}
	settings := fmt.Sprintf(`cluster-name = %[10]q
%[1]s
base-dir = %[2]q
bind-address = "%[9]s:%[3]d"
advertised-address = %[4]q
listen-mode = "tcp"
disable-telemetry = true
rocksdb-total-memory-size = "256MB"
shutdown-timeout = "5s"
log-disable-ansi-codes = true
admin.bind-address = "%[9]s:%[5]d"
ingress.bind-address = "%[9]s:%[6]d"
%[8]s

[metadata-client]
%[7]s
`, identity, c.Dir(id), n.port, cmp.Or(n.advertised, n.address()), n.admin, n.ingress,
		c.metadataClient(n), n.fixedSettings+n.settings, n.host, cmp.Or(n.clusterName, "live"))
	if err := os.WriteFile(c.Config(id), []byte(settings), 0o600); err != nil {
		c.t.Fatal(err)
	}
}

// metadataClient returns the TOML of the table metadata-client for the node n.
func (c *Cluster) metadataClient(n *node) string {
	if c.metadataBucket != nil {
		return "type = \"object-store\"\npath = \"s3://bucket/metadata\"\n" +
			strings.ReplaceAll(c.metadataBucket.credentials(), "worker.snapshots.", "")
	}
	if len(n.metadataAddresses) == 0 {
		return `type = "replicated"`
	}
	return fmt.Sprintf("type = \"replicated\"\naddresses = [\"%s\"]", strings.Join(n.metadataAddresses, `", "`))
}

// Config returns the path of a node's configuration file.
func (c *Cluster) Config(id int) string { return fmt.Sprintf("%s/n%d.toml", c.dir, id) }

// Dir returns the path of a node's data directory.
func (c *Cluster) Dir(id int) string { return fmt.Sprintf("%s/n%d", c.dir, id) }

// Log returns the path of a node's server log, which spans restarts.
func (c *Cluster) Log(id int) string { return fmt.Sprintf("%s/n%d.log", c.dir, id) }

// guardScript runs a program and kills it when standard input closes, so that the program cannot
// outlive the test process.
const guardScript = `exec 3<&0 </dev/null
{ read -r _ <&3; kill -9 $$; } &
exec "$@" 3<&-`

func guard(program string, arguments ...string) *exec.Cmd {
	return exec.Command("/bin/sh", append([]string{"-c", guardScript, "sh", program}, arguments...)...)
}

// Restart starts a node that is down or in a crash loop, with optional command-line flags. If the
// host of the node is off, Restart first switches it on.
func (c *Cluster) Restart(id int, flags ...string) {
	c.t.Helper()
	n := c.node(id)
	if n.server != nil {
		c.Kill(id)
		n.pastRestarts += n.process().restarts
	}
	if n.isPoweredOff {
		if err := c.network.setLink(id, "up"); err != nil {
			c.t.Fatalf("cannot switch the host of N%d on: %v", id, err)
		}
		n.isPoweredOff = false
	}
	command := slices.Concat(c.network.execPrefix(id), []string{c.server, "--config-file", c.Config(id)}, flags)
	server := &unit{start: func() (*exec.Cmd, error) { return c.startServer(id, command) }}
	if err := server.spawn(); err != nil {
		c.t.Fatal(err)
	}
	n.server, n.frozen, n.hasPendingEdit = server, false, false
	if c.isSupervised {
		server.supervise(c.t, restartDelay)
	}
	c.t.Cleanup(func() { c.Kill(id) })
}

// startServer starts command with the server log of a node. It is safe for concurrent use.
func (c *Cluster) startServer(id int, command []string) (*exec.Cmd, error) {
	log, err := os.OpenFile(c.Log(id), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	server := guard(command[0], command[1:]...)
	// Linux may share the CPU equally between process sessions, so a build would starve a whole cluster.
	server.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	server.Dir, server.Stdout, server.Stderr = c.dir, log, log
	if _, err := server.StdinPipe(); err != nil {
		return nil, err
	}
	return server, server.Start()
}

// Supervise puts the running nodes under supervision, and all that are started later.
func (c *Cluster) Supervise() {
	c.isSupervised = true
	for _, n := range c.running() {
		n.server.supervise(c.t, restartDelay)
	}
}

// Kill sends SIGKILL to a node and waits until it has exited. The node stays down.
func (c *Cluster) Kill(id int) { <-c.node(id).server.stop(syscall.SIGKILL) }

// PowerOff simulates a power failure of the hosts of the given nodes. After Kill, the address of a
// node refuses connections, which proves that the node has stopped. After PowerOff, nothing responds
// at that address, so the node could also be running behind a network partition. The nodes stay
// down until Restart, and keep their disks.
//
// The cluster must have a network, because restate-lint considers every unresponsive node with a
// loopback address to be down.
func (c *Cluster) PowerOff(ids ...int) {
	c.t.Helper()
	if c.network == nil {
		skipMissing(c.t, "switching a host off needs network namespaces, and those need root on Linux")
	}
	// The links go down first. Otherwise the kernel would reset the connections of a killed server.
	for _, id := range ids {
		if err := c.network.setLink(id, "down"); err != nil {
			c.t.Fatalf("cannot switch the host of N%d off: %v", id, err)
		}
		c.node(id).isPoweredOff = true
	}
	for _, id := range ids {
		c.Kill(id)
	}
}

// Stop shuts a node down gracefully, which flushes its data to disk. The node stays down.
func (c *Cluster) Stop(id int) {
	c.t.Helper()
	select {
	case <-c.node(id).server.stop(syscall.SIGTERM):
	case <-time.After(time.Minute):
		c.t.Fatalf("N%d does not exit", id)
	}
}

// Freeze suspends a node's process, like a machine that swaps or waits for its disk. The node keeps
// its connections open but does not respond.
func (c *Cluster) Freeze(id int) {
	c.t.Helper()
	n := c.node(id)
	if err := n.process().Signal(syscall.SIGSTOP); err != nil {
		c.t.Fatal(err)
	}
	n.frozen = true
}

// Thaw resumes a frozen node.
func (c *Cluster) Thaw(id int) {
	c.t.Helper()
	n := c.node(id)
	if err := n.process().Signal(syscall.SIGCONT); err != nil {
		c.t.Fatal(err)
	}
	n.frozen = false
}

// reconfigure rewrites a node's configuration file and restarts the node.
func (c *Cluster) reconfigure(id int) {
	c.Kill(id)
	c.configure(id)
	c.Restart(id)
}

// Wipe removes the data directory of a node, which stays down.
func (c *Cluster) Wipe(id int) {
	c.t.Helper()
	c.Kill(id)
	if err := os.RemoveAll(c.Dir(id)); err != nil {
		c.t.Fatal(err)
	}
	c.node(id).diskLost, c.node(id).isVolumeNew = true, true
}

// WipePartitionStores removes the partition stores of a node that is down. Its log store and its
// metadata stay.
func (c *Cluster) WipePartitionStores(id int) {
	c.t.Helper()
	stores, _ := filepath.Glob(filepath.Join(c.Dir(id), "*", "db"))
	if len(stores) != 1 {
		c.t.Fatalf("N%d has the partition stores %q, want one", id, stores)
	}
	if err := os.RemoveAll(stores[0]); err != nil {
		c.t.Fatal(err)
	}
}

// MoveToSmallDisk restarts a node with its data on a 400 MB tmpfs. It returns false if the mount
// fails: that needs root on Linux.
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

// FillDisk fills a node's disk, then sends requests so that its log server fails to write.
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

// try runs restatectl against all running nodes and returns its standard output.
func (c *Cluster) try(arguments ...string) (string, error) {
	return c.tryWithin(time.Minute, arguments...)
}

// tryWithin is like try, with a timeout other than a minute.
func (c *Cluster) tryWithin(timeout time.Duration, arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	command := exec.CommandContext(ctx, c.restatectl, append([]string{"--yes", "--address", c.controlAddresses()}, arguments...)...)
	var failure bytes.Buffer
	command.Stderr = &failure
	output, err := command.Output()
	// lost a race with a concurrent metadata update
	if strings.Contains(failure.String(), "expected version") {
		return c.tryWithin(timeout, arguments...)
	}
	if err != nil {
		return "", fmt.Errorf("restatectl %s: %w\n%s%s", strings.Join(arguments, " "), err, output, &failure)
	}
	return string(output), nil
}

// controlAddresses returns the addresses of the running nodes for restatectl. The admin nodes come
// first, because it sends a query only to the first address.
func (c *Cluster) controlAddresses() string {
	admins, others := lists.Split(c.running(), func(n *node) bool { return n.hasRole("admin") })
	return addresses(slices.Concat(admins, others))
}

// must repeats a restatectl command until it succeeds, and returns its standard output.
func (c *Cluster) must(arguments ...string) (output string) {
	c.t.Helper()
	c.Eventually("run restatectl", func() (err error) {
		output, err = c.try(arguments...)
		return err
	})
	return output
}

// mustRun is like must, for arguments that are separated by spaces.
func (c *Cluster) mustRun(command string) string {
	c.t.Helper()
	return c.must(strings.Fields(command)...)
}

// await repeats a restatectl command until holds is true for its output.
func (c *Cluster) await(what string, holds func(output string) bool, arguments ...string) {
	c.t.Helper()
	c.Eventually("see "+what, func() error {
		output, err := c.try(arguments...)
		if err == nil && !holds(output) {
			err = fmt.Errorf("restatectl %s shows:\n%s", strings.Join(arguments, " "), output)
		}
		return err
	})
}

// awaitRow waits until the SQL query "SELECT … FROM from" has a row.
func (c *Cluster) awaitRow(from string) {
	c.t.Helper()
	c.await("a row of "+from, showsCount("true", 1), "sql", "--json", "SELECT count(*) > 0 AS found FROM "+from)
}

// awaitAlive waits until the cluster considers a node alive.
func (c *Cluster) awaitAlive(id int) {
	c.t.Helper()
	c.awaitRow(fmt.Sprintf("nodes WHERE state = 'alive' AND plain_node_id = 'N%d'", id))
}

// running returns the nodes whose process is running in this cluster, and is neither frozen nor
// isolated.
func (c *Cluster) running() (nodes []*node) {
	for i, n := range c.nodes {
		if c.hasProcess(i+1) && !n.frozen && !n.isIsolated && !n.runsOwnCluster {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// Capture runs the script that `restate-lint capture` prints, in a shell such as "dash" or "busybox
// sh", and returns the archive.
func (c *Cluster) Capture(shell string) []byte {
	c.t.Helper()
	var flags []string
	for id := range c.nodes {
		flags = append(flags, "--server-config", c.Config(id+1), "--data-dir", c.Dir(id+1), "--server-log", c.Log(id+1))
	}
	archive, err := c.runScript(shell, os.Getenv("PATH"), c.captureScript(flags...))
	if err != nil {
		c.t.Fatal(err)
	}
	return archive
}

// captureScript returns the script that `restate-lint capture` prints for the cluster, with more
// flags.
func (c *Cluster) captureScript(flags ...string) []byte {
	c.t.Helper()
	var script, failure bytes.Buffer
	asked := c.nodes
	if c.captureNode > 0 {
		asked = c.nodes[c.captureNode-1 : c.captureNode]
	}
	arguments := append([]string{"capture", "--address", addresses(asked)}, flags...)
	if c.network != nil {
		arguments = append(arguments, "--ingress-port", fmt.Sprint(namespaceIngressPort))
	}
	if code := commands.Run(arguments, commands.Environment{Stdout: &script, Stderr: &failure, Getenv: os.Getenv}); code != 0 {
		c.t.Fatalf("restate-lint capture exits with %d, want 0: %s", code, &failure)
	}
	return script.Bytes()
}

// runScript runs a capture script in shell, with restatectl and the directories of path in PATH. It
// returns the archive even if the script fails.
func (c *Cluster) runScript(shell, path string, script []byte) ([]byte, error) {
	var failure bytes.Buffer
	words := append(c.network.execPrefix(c.captureNode), strings.Fields(shell)...)
	run := exec.CommandContext(c.t.Context(), words[0], words[1:]...)
	run.Env = append(os.Environ(), "PATH="+filepath.Dir(c.restatectl)+string(os.PathListSeparator)+path, "TMPDIR="+c.dir)
	run.Stdin, run.Stderr = bytes.NewReader(script), &failure
	archive, err := run.Output()
	if err != nil {
		err = fmt.Errorf("capture with %s: %w: %s", shell, err, &failure)
	}
	name := fmt.Sprintf("%s/capture-%02d.tar", c.dir, c.captures.Add(1))
	return archive, errors.Join(err, os.WriteFile(name, archive, 0o600))
}

// hasProcess reports whether a node's process exists, frozen or not. A crash loop does not count.
func (c *Cluster) hasProcess(id int) bool {
	server := c.node(id).server
	return server == nil || server.isUp() // a node that the harness has not started runs elsewhere
}

// WaitExited waits until a node's process has exited by itself. The node may then exit again.
func (c *Cluster) WaitExited(id int) {
	c.t.Helper()
	c.expectExits(id)
	c.Eventually(fmt.Sprintf("see N%d exit", id), func() error {
		if c.hasProcess(id) {
			return errors.New("it runs")
		}
		return nil
	})
}

// retry calls try until it succeeds or timeout has passed, and returns its last error.
func retry(timeout time.Duration, try func() error) error {
	for end := time.Now().Add(timeout); ; time.Sleep(500 * time.Millisecond) {
		if err := try(); err == nil || time.Now().After(end) {
			return err
		}
	}
}

// healthQuery counts live metadata members, partitions with a leader, and active replicas.
const healthQuery = `SELECT
	(SELECT count(*) FROM nodes WHERE state = 'alive' AND metadata_server_state = 'member') AS nodes,
	(SELECT count(DISTINCT partition_id) FROM partition_state WHERE lower(effective_mode) = 'leader') AS leaders,
	(SELECT count(*) FROM partition_state WHERE replay_status = 'active') AS replicas`

// WaitHealthy waits until all running nodes are alive and every partition has a leader and all its
// replicas.
func (c *Cluster) WaitHealthy() {
	c.t.Helper()
	want := fmt.Sprintf(`[{"nodes":%d,"leaders":%d,"replicas":%d}]`, len(c.running()), c.numPartitions(), c.numPartitions()*c.replication())
	c.Eventually("see a healthy cluster", func() error {
		got, err := c.try("sql", "--json", healthQuery)
		if err == nil && strings.TrimSpace(got) != want {
			err = fmt.Errorf("it is %s, not %s", got, want)
		}
		return err
	})
}

// stateQuery counts live nodes, partitions with a leader, and replicas that are not active. The
// last column changes when a replica starts or stops.
const stateQuery = `SELECT (SELECT count(*) FROM nodes WHERE state = 'alive') AS alive,
	(SELECT count(DISTINCT partition_id) FROM partition_state WHERE lower(effective_mode) = 'leader') AS leaders,
	(SELECT count(*) FROM partition_state WHERE replay_status <> 'active') AS late,
	(SELECT count(*) FROM partition_state) AS replicas`

// settle gives the cluster up to a minute to react to a change. It returns when restatectl has
// shown a complete failover for 3 s, or any other state for 15 s.
func (c *Cluster) settle() {
	previous, since := "", time.Now()
	for end := since.Add(time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
		state, _ := c.tryWithin(5*time.Second, "sql", "--json", stateQuery) // no response is a state too
		if state != previous {
			previous, since = state, time.Now()
		}
		isComplete := strings.Contains(state, fmt.Sprintf(`{"alive":%d,"leaders":%d,"late":0,`, len(c.running()), c.numPartitions()))
		if steady := time.Since(since); steady > 15*time.Second || isComplete && steady > 3*time.Second {
			return
		}
	}
}
