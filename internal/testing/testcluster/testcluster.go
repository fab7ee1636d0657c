// Package testcluster makes up clusters of any size for tests: their metadata as restatectl prints it, with faults at known places.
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
	"testing/fstest"
)

// A Cluster says what a made-up cluster is like. It always gives the same bytes. The zero value is a small healthy one.
type Cluster struct {
	// Seed tells clusters apart that are alike.
	Seed uint64
	// Nodes have the ids 1 to Nodes (3 if zero). The Removed ones behind them have left a tombstone.
	Nodes, Removed int
	// Zones is the number of zones that the nodes are spread over. If zero, nodes have no location.
	Zones int
	// Logs is the number of logs and of partitions (4 if zero), Segments the length of each chain (3 if zero).
	Logs, Segments int
	// Members is the size of nodesets (3 if zero). Removed nodes are members like others.
	Members int
	// Kept is the number of segments in a row that share a nodeset (1 if zero).
	Kept int
	// SealedEvery makes one of so many logs end in a seal marker; none if zero.
	SealedEvery int
	// Unknown is the number of segments in which a node that was never registered, with a higher id than all others, replaces a member.
	Unknown int
}

func (c Cluster) filled() Cluster {
	c.Nodes = cmp.Or(c.Nodes, 3)
	c.Logs = cmp.Or(c.Logs, 4)
	c.Segments = cmp.Or(c.Segments, 3)
	c.Kept = cmp.Or(c.Kept, 1)
	c.Members = min(cmp.Or(c.Members, 3), c.Nodes+c.Removed)
	return c
}

// FS holds the documents of the cluster, below metadata.
func (c Cluster) FS() fs.FS {
	c = c.filled()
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

// printed lays out compact JSON as restatectl does.
func printed(text []byte) []byte {
	var pretty bytes.Buffer
	if err := json.Indent(&pretty, text, "", "  "); err != nil {
		panic(err) // all documents are made here
	}
	return append(pretty.Bytes(), '\n')
}

// NodesConfig is the document nodes_config.
func (c Cluster) NodesConfig() []byte {
	c = c.filled()
	ids := map[string]int{}
	var nodes []byte
	for _, i := range c.random(1).Perm(c.Nodes + c.Removed) {
		id, location := i+1, ""
		if i >= c.Nodes {
			nodes = fmt.Appendf(nodes, `,[%d,"Tombstone"]`, id)
			continue
		}
		if c.Zones > 0 {
			location = fmt.Sprintf("region.zone%d", i%c.Zones)
		}
		ids[fmt.Sprintf("n%d", id)] = id
		nodes = fmt.Appendf(nodes, `,[%[1]d,{"Node":{"address":"http://n%[1]d:5122/","binary_version":"1.7.12",`+
			`"current_generation":[%[1]d,2],"location":%[2]q,"log_server_config":{"storage_state":"read-write"},`+
			`"metadata_server_config":{"metadata_server_state":"member"},"name":"n%[1]d",`+
			`"roles":["http-ingress","admin","worker","log-server","metadata-server"],"worker_config":{"worker_state":"active"}}}]`, id, location)
	}
	names, _ := json.Marshal(ids) // numbers by names
	return printed(fmt.Appendf(nil, `{"version":7,"cluster_fingerprint":12591687028427125161,"cluster_name":"test",`+
		`"features":["controlled-idempotent-sharding"],"modified_at":647611954860392449,"name_lookup":%s,"nodes":[%s]}`, names, nodes[1:]))
}

// PartitionTable is the document partition_table, with equal partitions.
func (c Cluster) PartitionTable() []byte {
	c = c.filled()
	var partitions []byte
	start := uint64(0)
	for i := range c.Logs {
		next := uint64(0) // ceil((i+1) * 2^64 / Logs); the last partition ends where the first one starts
		if i+1 < c.Logs {
			quotient, rest := bits.Div64(uint64(i+1), 0, uint64(c.Logs))
			next = quotient + min(rest, 1)
		}
		partitions = fmt.Appendf(partitions, `,[%d,{"cf_name":null,"db_name":null,"key_range":{"end":%d,"start":%d},"log_id":null}]`, i, next-1, start)
		start = next
	}
	return printed(fmt.Appendf(nil, `{"version":7,"num_partitions":%d,"partitions":[%s],"replication":{"limit":%d}}`,
		c.Logs, partitions[1:], min(2, c.Nodes)))
}

// Epoch is the document pp_epoch_<partition>.
func (c Cluster) Epoch(partition int) []byte {
	c = c.filled()
	leader := partition%c.Nodes + 1
	replicas := fmt.Sprint(leader)
	if c.Nodes > 1 {
		replicas += fmt.Sprintf(",%d", (partition+1)%c.Nodes+1)
	}
	return printed(fmt.Appendf(nil, `{"version":7,"current":{"context":{},"modified_at":1795397922235,"replica_set":[%s],`+
		`"replication":"{node: %d}","version":1},"epoch":2,"leader_metadata":{"node_id":[%d,2],"partition_id":%d},"next":null}`,
		replicas, min(2, c.Nodes), leader, partition))
}

// LogsConfig is the document bifrost_config.
func (c Cluster) LogsConfig() []byte {
	c = c.filled()
	copies := min(3, (c.Members+1)/2)
	property, replication := fmt.Sprintf("{node: %d}", copies), fmt.Sprintf(`{"node":%d}`, copies)
	if zones := min(2, c.Zones, copies); zones > 1 {
		property, replication = fmt.Sprintf("{node: %d, zone: %d}", copies, zones), fmt.Sprintf(`{"node":%d,"zone":%d}`, copies, zones)
	}
	text := fmt.Appendf(nil, `{"version":7,"config":{"default_provider":{"replicated":{"replication_property":%q,"target_nodeset_size":0}}},"logs":[`, property)
	for log, chain := range c.chains() {
		text = fmt.Appendf(text, `[%d,{"chain":[`, log)
		for _, s := range chain {
			kind, params := "sealed", `{"sealed_at":1795398527827,"context":{"node":"N1:2","source":"find-tail"},"tail_ts":null}`
			if s.nodeset != nil {
				nodeset, _ := json.Marshal(s.nodeset) // numbers
				kind, params = "replicated", fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N%d:2","replication":%s,"nodeset":%s}`,
					uint64(log)<<32|s.index, s.nodeset[0], replication, nodeset)
			}
			text = fmt.Appendf(text, `[%d,{"created_at":null,"index":%d,"kind":%q,"params":%q}],`, s.base, s.index, kind, params)
		}
		text = append(text[:len(text)-1], "]}],"...)
	}
	return printed(append(text[:len(text)-1], `],"modified_at":null}`...))
}

// A segment is one element of a chain; a seal marker if it has no nodeset.
type segment struct {
	base, index uint64
	nodeset     []int
}

// chains yields the logs in the order of the document. It is random, as in Restate.
func (c Cluster) chains() iter.Seq2[int, []segment] {
	random := c.random(2)
	unknown := map[int]bool{} // by the segment's place among all
	for len(unknown) < min(c.Unknown, c.Logs*c.Segments) {
		unknown[random.IntN(c.Logs*c.Segments)] = true
	}
	return func(yield func(int, []segment) bool) {
		for _, log := range random.Perm(c.Logs) {
			var chain []segment
			var nodeset []int
			next := segment{base: 1}
			for i := range c.Segments {
				if i%c.Kept == 0 {
					nodeset = c.nodeset(random)
				}
				next.nodeset = slices.Clone(nodeset)
				if unknown[log*c.Segments+i] {
					next.nodeset[random.IntN(c.Members)] = c.Nodes + c.Removed + 1 + random.IntN(1000)
				}
				chain = append(chain, next)
				next = segment{base: next.base + 1 + random.Uint64N(1_000_000), index: next.index + 1 + random.Uint64N(2)}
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

func (c Cluster) nodeset(random *rand.Rand) []int {
	nodes := random.Perm(c.Nodes + c.Removed)[:c.Members]
	for i := range nodes {
		nodes[i]++
	}
	return nodes
}

func (c Cluster) random(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(c.Seed, stream)) }

// MetadataFiles returns the paths in FS of the nodes configuration, the logs, the partition table
// and the epoch metadata of every partition, in this order.
func (c Cluster) MetadataFiles() []string {
	names := []string{"metadata/nodes_config.json", "metadata/bifrost_config.json", "metadata/partition_table.json"}
	for partition := range c.Logs {
		names = append(names, fmt.Sprintf("metadata/pp_epoch_%d.json", partition))
	}
	return names
}
