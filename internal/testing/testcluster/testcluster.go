package testcluster

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"iter"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing/fstest"
)

// A Cluster holds the parameters of a synthetic cluster. The generated documents are deterministic.
// The zero value describes a small, healthy cluster.
type Cluster struct {
	// Seed seeds the random nodesets, LSNs and order of entries.
	Seed uint64
	// Nodes is the number of registered nodes (default 3), with ids from 1. RemovedNodes is the
	// number of tombstones, whose ids follow.
	Nodes, RemovedNodes int
	// AbsentNodes is the number of ids after the tombstones that are in nodesets like any other
	// node, but have no entry in the nodes configuration.
	AbsentNodes int
	// NodesWithoutRole is the number of registered nodes, from the highest id down, that are read-write
	// but lack the log-server role.
	NodesWithoutRole int
	// Zones is the number of zones that the nodes are spread over. If it is 0, nodes have no
	// location.
	Zones int
	// Logs is the number of logs and of partitions (default 4). Segments is the number of segments
	// per log (default 3).
	Logs, Segments int
	// NodesetSize is the number of members per nodeset (default 3). Removed nodes can be members
	// too.
	NodesetSize int
	// BalancedNodesets gives each zone the same share of every nodeset, as Restate does. Otherwise
	// the loss of a zone may stop some logs. It requires Zones.
	BalancedNodesets bool
	// SegmentsPerNodeset is the number of consecutive segments that have the same members (default 1).
	// As in a real log, each of these segments has a new leader, which is moved to the front of the
	// nodeset.
	SegmentsPerNodeset int
	// IntactTails gives the last segment of every log a nodeset of registered nodes, as Restate
	// does after a node has left. Nodes must be at least NodesetSize.
	IntactTails bool
	// SealedEvery, if positive, appends a seal marker to every log whose id is a multiple of it.
	SealedEvery int
	// UnknownNodeSegments is the number of segments in which one nodeset member is replaced by an
	// unregistered id, higher than all others.
	UnknownNodeSegments int
}

func (c Cluster) withDefaults() Cluster {
	c.Nodes = cmp.Or(c.Nodes, 3)
	c.Logs = cmp.Or(c.Logs, 4)
	c.Segments = cmp.Or(c.Segments, 3)
	c.SegmentsPerNodeset = cmp.Or(c.SegmentsPerNodeset, 1)
	c.NodesetSize = min(cmp.Or(c.NodesetSize, 3), c.candidates())
	return c
}

// candidates returns the number of node ids that nodesets are drawn from.
func (c Cluster) candidates() int { return c.Nodes + c.RemovedNodes + c.AbsentNodes }

// FS returns a capture of the cluster, with the documents in the directory metadata.
func (c Cluster) FS() fs.FS {
	c = c.withDefaults()
	files := fstest.MapFS{
		"metadata/bifrost_config.json":  {Data: c.LogsConfig()},
		"metadata/nodes_config.json":    {Data: c.NodesConfig()},
		"metadata/partition_table.json": {Data: c.PartitionTable()},
	}
	for partition := range c.Logs {
		files[fmt.Sprintf("metadata/pp_epoch_%d.json", partition)] = &fstest.MapFile{Data: c.Epoch(partition)}
	}
	return files
}

// indentJSON indents compact JSON as restatectl does.
func indentJSON(text []byte) []byte {
	var pretty bytes.Buffer
	if err := json.Indent(&pretty, text, "", "  "); err != nil {
		panic(err) // only this package's own JSON gets here
	}
	return append(pretty.Bytes(), '\n')
}

// NodesConfig returns the document nodes_config.
func (c Cluster) NodesConfig() []byte {
	c = c.withDefaults()
	ids := map[string]int{}
	var nodes []byte
	for _, i := range c.newRand(1).Perm(c.Nodes + c.RemovedNodes) {
		id := i + 1
		location := ""
		if i >= c.Nodes {
			nodes = fmt.Appendf(nodes, `,[%d,"Tombstone"]`, id)
			continue
		}
		if c.Zones > 0 {
			location = fmt.Sprintf("region.zone%d", i%c.Zones)
		}
		role := `"log-server",`
		if i >= c.Nodes-c.NodesWithoutRole {
			role = ""
		}
		ids[fmt.Sprintf("n%d", id)] = id
		nodes = fmt.Appendf(nodes, `,[%[1]d,{"Node":{"address":"http://n%[1]d:5122/","binary_version":"1.7.12",`+
			`"current_generation":[%[1]d,2],"location":%[2]q,"log_server_config":{"storage_state":"read-write"},`+
			`"metadata_server_config":{"metadata_server_state":"member"},"name":"n%[1]d",`+
			`"roles":["http-ingress","admin","worker",%[3]s"metadata-server"],`+
			`"worker_config":{"worker_state":"active"}}}]`, id, location, role)
	}
	names, _ := json.Marshal(ids) // cannot fail for a map of ints
	return indentJSON(fmt.Appendf(nil, `{"version":7,"cluster_fingerprint":12591687028427125161,`+
		`"cluster_name":"test",`+
		`"features":["controlled-idempotent-sharding"],"modified_at":647611954860392449,`+
		`"name_lookup":%s,"nodes":[%s]}`, names, nodes[1:]))
}

// PartitionTable returns the document partition_table, with key ranges of equal size.
func (c Cluster) PartitionTable() []byte {
	c = c.withDefaults()
	var partitions []byte
	start := uint64(0)
	for i := range c.Logs {
		next := uint64(0) // ceil((i+1) * 2^64 / Logs), which wraps to 0 for the last partition
		if i+1 < c.Logs {
			quotient, rest := bits.Div64(uint64(i+1), 0, uint64(c.Logs))
			next = quotient + min(rest, 1)
		}
		partitions = fmt.Appendf(partitions,
			`,[%d,{"cf_name":null,"db_name":null,"key_range":{"end":%d,"start":%d},"log_id":null}]`, i, next-1, start)
		start = next
	}
	return indentJSON(fmt.Appendf(nil, `{"version":7,"num_partitions":%d,"partitions":[%s],"replication":{"limit":%d}}`,
		c.Logs, partitions[1:], min(2, c.Nodes)))
}

// Epoch returns the document pp_epoch_<partition>.
func (c Cluster) Epoch(partition int) []byte {
	c = c.withDefaults()
	leader := partition%c.Nodes + 1
	replicas := fmt.Sprint(leader)
	if c.Nodes > 1 {
		replicas += fmt.Sprintf(",%d", (partition+1)%c.Nodes+1)
	}
	return indentJSON(fmt.Appendf(nil, `{"version":7,"current":{"context":{},"modified_at":1795397922235,`+
		`"replica_set":[%s],`+
		`"replication":"{node: %d}","version":1},"epoch":2,`+
		`"leader_metadata":{"node_id":[%d,2],"partition_id":%d},"next":null}`,
		replicas, min(2, c.Nodes), leader, partition))
}

// LogsConfig returns the document bifrost_config.
func (c Cluster) LogsConfig() []byte {
	c = c.withDefaults()
	property, replication := c.replication()
	text := fmt.Appendf(nil, `{"version":7,"config":{"default_provider":`+
		`{"replicated":{"replication_property":%q,"target_nodeset_size":0}}},"logs":[`, property)
	for log, chain := range c.chains() {
		text = fmt.Appendf(text, `[%d,{"chain":[`, log)
		for _, s := range chain {
			kind := "sealed"
			params := `{"sealed_at":1795398527827,"context":{"node":"N1:2","source":"find-tail"},"tail_ts":null}`
			if s.nodeset != nil {
				nodeset, _ := json.Marshal(s.nodeset) // cannot fail for a slice of ints
				kind = "replicated"
				params = fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N%d:2","replication":%s,"nodeset":%s}`,
					uint64(log)<<32|s.index, s.nodeset[0], replication, nodeset)
			}
			text = fmt.Appendf(text, `[%d,{"created_at":null,"index":%d,"kind":%q,"params":%q}],`,
				s.base, s.index, kind, params)
		}
		text = append(text[:len(text)-1], "]}],"...)
	}
	return indentJSON(append(text[:len(text)-1], `],"modified_at":null}`...))
}

// LogsTable returns the rows of the SQL table logs for the replicated segments of LogsConfig.
func (c Cluster) LogsTable() []byte {
	c = c.withDefaults()
	property, _ := c.replication()
	var rows []byte
	for log, chain := range c.chains() {
		for _, s := range chain {
			if s.nodeset == nil {
				continue
			}
			nodeset := "[N" + strings.ReplaceAll(fmt.Sprint(s.nodeset)[1:], " ", ", N")
			rows = fmt.Appendf(rows, `,{"log_id":%d,"segment_index":%d,"base_lsn":%d,"kind":"replicated",`+
				`"loglet_id":"%d_%d","sequencer":"N%d:2","replication":%q,"nodeset":%q,"logs_metadata_version":7}`,
				log, s.index, s.base, log, s.index, s.nodeset[0], property, nodeset)
		}
	}
	return fmt.Appendf(nil, "[%s]\n", rows[1:])
}

// replication returns the replication property of the logs, as text and as a JSON object.
func (c Cluster) replication() (text, object string) {
	copies := min(3, (c.NodesetSize+1)/2)
	if zones := min(2, c.Zones, copies); zones > 1 {
		return fmt.Sprintf("{node: %d, zone: %d}", copies, zones), fmt.Sprintf(`{"node":%d,"zone":%d}`, copies, zones)
	}
	return fmt.Sprintf("{node: %d}", copies), fmt.Sprintf(`{"node":%d}`, copies)
}

// A segment is one element of a generated chain. A nil nodeset makes it a seal marker.
type segment struct {
	base, index uint64
	nodeset     []int
}

// maxLeaders is the number of members that take turns as the leader, like the replicas of a
// partition.
const maxLeaders = 3

// chains iterates over the log ids and their chains in random order, as Restate prints them.
func (c Cluster) chains() iter.Seq2[int, []segment] {
	random := c.newRand(2)
	unknown := map[int]bool{} // by segment index across all logs
	for len(unknown) < min(c.UnknownNodeSegments, c.Logs*c.Segments) {
		unknown[random.IntN(c.Logs*c.Segments)] = true
	}
	return func(yield func(int, []segment) bool) {
		for _, log := range random.Perm(c.Logs) {
			var chain []segment
			var nodeset []int
			next := segment{base: 1}
			for i := range c.Segments {
				if c.IntactTails && i == c.Segments-1 {
					nodeset = c.randomNodeset(random, c.Nodes)
				} else if i%c.SegmentsPerNodeset == 0 {
					nodeset = c.randomNodeset(random, c.candidates())
				}
				leader := i % c.SegmentsPerNodeset % min(len(nodeset), maxLeaders)
				next.nodeset = slices.Concat(nodeset[leader:leader+1], nodeset[:leader], nodeset[leader+1:])
				if unknown[log*c.Segments+i] {
					next.nodeset[random.IntN(c.NodesetSize)] = c.candidates() + 1 + random.IntN(1000)
				}
				chain = append(chain, next)
				next.base += 1 + random.Uint64N(1_000_000)
				next.index += 1 + random.Uint64N(2)
			}
			if c.SealedEvery > 0 && log%c.SealedEvery == 0 {
				chain = append(chain, segment{base: next.base, index: chain[len(chain)-1].index})
			}
			if !yield(log, chain) {
				return
			}
		}
	}
}

// randomNodeset returns NodesetSize distinct ids from 1 to maxID.
func (c Cluster) randomNodeset(random *rand.Rand, maxID int) []int {
	var nodes []int
	perZone := make([]int, c.Zones)
	for _, i := range random.Perm(maxID) {
		if c.BalancedNodesets {
			if perZone[i%c.Zones]*c.Zones >= c.NodesetSize {
				continue
			}
			perZone[i%c.Zones]++
		}
		if nodes = append(nodes, i+1); len(nodes) == c.NodesetSize {
			break
		}
	}
	return nodes
}

func (c Cluster) newRand(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(c.Seed, stream)) }

// MetadataFiles returns the paths in FS of the nodes configuration, the logs, the partition table
// and the epoch metadata of every partition, in this order.
func (c Cluster) MetadataFiles() []string {
	names := []string{"metadata/nodes_config.json", "metadata/bifrost_config.json", "metadata/partition_table.json"}
	for partition := range c.Logs {
		names = append(names, fmt.Sprintf("metadata/pp_epoch_%d.json", partition))
	}
	return names
}
