package given

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

// The files of the capture.
const (
	NodesFile    = "metadata/nodes_config.json"
	LogsFile     = "metadata/bifrost_config.json"
	TableFile    = "metadata/partition_table.json"
	EpochFile    = "metadata/pp_epoch_0.json"
	ReplicasFile = "restatectl/sql-partition_state.json"
	LivenessFile = "restatectl/seen-by-N1.json"
)

const nodeCount = 5

type object = map[string]any

// A draft is a capture that has not been read yet.
type draft struct {
	files map[string]any // decoded JSON, by name
	edits []func(*evidence.Capture)
}

// A Fact changes the cluster or its capture. A nil Fact changes nothing.
type Fact func(*draft)

// Cluster returns the capture of a healthy cluster on Restate 1.7.12, after applying the given
// facts in order.
//
// Without facts, N1 to N5 have all roles and are members of the metadata cluster. The only
// partition has its leader on N1 and a follower on N2, and both have applied LSN 900. Its log has
// one segment, with the sequencer N1, the nodeset [N1, N2, N3], and two copies of each record.
func Cluster(t testing.TB, facts ...Fact) *evidence.Capture {
	t.Helper()
	d := &draft{files: make(map[string]any)}
	for name, file := range (testcluster.RunningCluster{Nodes: nodeCount, Partitions: 1}).FS().(fstest.MapFS) {
		var document any
		decoder := json.NewDecoder(bytes.NewReader(file.Data))
		decoder.UseNumber()
		if err := decoder.Decode(&document); err != nil {
			t.Fatal(err)
		}
		d.files[name] = document
	}
	All(facts...)(d)
	files := fstest.MapFS{}
	for name, document := range d.files {
		files[name] = &fstest.MapFile{Data: encode(document)}
	}
	capture, err := load.ReadFS("given", files, slices.Sorted(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	for _, edit := range d.edits {
		edit(capture)
	}
	return capture
}

func encode(document any) []byte {
	text, _ := json.Marshal(document) // cannot fail for maps, slices, strings and numbers
	return text
}

// All returns a Fact that applies the given facts in order.
func All(facts ...Fact) Fact {
	return func(d *draft) {
		for _, fact := range facts {
			if fact != nil {
				fact(d)
			}
		}
	}
}

// Without removes the named files from the capture.
func Without(names ...string) Fact {
	return func(d *draft) {
		for _, name := range names {
			delete(d.files, name)
		}
	}
}

// OnlyMetadata leaves the live state out of the capture.
var OnlyMetadata = Without(ReplicasFile, LivenessFile)

// AssumedHealthy lets the gates answer without live state, as --assume-healthy does.
var AssumedHealthy = Capture(func(c *evidence.Capture) { c.AssumeHealthy = true })

// entry returns the entry of a node in the nodes configuration, which is the JSON array [id, node].
func (d *draft) entry(id int) []any {
	return d.files[NodesFile].(object)["nodes"].([]any)[id-1].([]any)
}

func nodeField(key string, value any, ids ...int) Fact {
	return func(d *draft) {
		for _, id := range ids {
			d.entry(id)[1].(object)["Node"].(object)[key] = value
		}
	}
}

// Storage sets the storage state of nodes.
func Storage(state cluster.StorageState, ids ...int) Fact {
	return nodeField("log_server_config", object{"storage_state": state}, ids...)
}

// Worker sets the worker state of nodes.
func Worker(state cluster.WorkerState, ids ...int) Fact {
	return nodeField("worker_config", object{"worker_state": state}, ids...)
}

// Metadata sets the state of the metadata servers of nodes.
func Metadata(state cluster.MetadataServerState, ids ...int) Fact {
	return nodeField("metadata_server_config", object{"metadata_server_state": state}, ids...)
}

// LacksRole removes the role from the given nodes.
func LacksRole(role cluster.Role, ids ...int) Fact {
	return func(d *draft) {
		for _, id := range ids {
			node := d.entry(id)[1].(object)["Node"].(object)
			node["roles"] = slices.DeleteFunc(node["roles"].([]any), func(r any) bool { return r == string(role) })
		}
	}
}

// Location sets the location of nodes, such as "eu.a".
func Location(location string, ids ...int) Fact { return nodeField("location", location, ids...) }

// SameAddress makes the given nodes advertise the same address.
func SameAddress(ids ...int) Fact { return nodeField("address", "http://shared.example:5122/", ids...) }

// Release sets the release of all nodes.
func Release(version string) Fact { return nodeField("binary_version", version, 1, 2, 3, 4, 5) }

func (d *draft) deleteRows(file string, id int) {
	isOfNode := func(row any) bool { return row.(object)["plain_node_id"] == fmt.Sprint("N", id) }
	d.files[file] = slices.DeleteFunc(d.files[file].([]any), isOfNode)
}

func row(id int, columns object) object {
	columns["plain_node_id"], columns["gen_node_id"] = fmt.Sprint("N", id), fmt.Sprintf("N%d:1", id)
	return columns
}

// Removed replaces nodes with tombstones.
func Removed(ids ...int) Fact {
	return func(d *draft) {
		for _, id := range ids {
			d.entry(id)[1] = "Tombstone"
			delete(d.files[NodesFile].(object)["name_lookup"].(object), fmt.Sprint("n", id))
			d.deleteRows(ReplicasFile, id)
			d.deleteRows(LivenessFile, id)
		}
	}
}

// Down stops nodes: N1 reports them as dead, and they refuse the connections of restatectl.
func Down(ids ...int) Fact { return unresponsive(evidence.ConnectionRefused, ids) }

// HostOff switches the hosts of nodes off: N1 reports them as dead, and restatectl finds no route to
// them. Unlike Down, this does not prove that the nodes have stopped.
func HostOff(ids ...int) Fact { return unresponsive(evidence.Unreachable, ids) }

// unresponsive makes N1 report the given nodes as dead, and makes the connections of restatectl to
// them fail with the given reason.
func unresponsive(reason evidence.FailureReason, ids []int) Fact {
	return func(d *draft) {
		for _, id := range ids {
			d.deleteRows(ReplicasFile, id)
			d.deleteRows(LivenessFile, id)
			dead := row(id, object{"seen_by": "N1", "state": "dead"})
			d.files[LivenessFile] = append(d.files[LivenessFile].([]any), dead)
			d.edits = append(d.edits, func(c *evidence.Capture) { failConnection(c, cluster.NodeID(id), reason) })
		}
	}
}

func failConnection(capture *evidence.Capture, id cluster.NodeID, reason evidence.FailureReason) {
	i := slices.IndexFunc(capture.Observations, func(o evidence.Observation) bool { return o.Target.ID == id })
	if i < 0 {
		return // a later fact removed the node, or the live state
	}
	failed := capture.Observations[i]
	failed.Observer, failed.FromClient = 0, true
	failed.State, failed.Reason = evidence.Offline, reason
	capture.Observations = slices.Insert(capture.Observations, i, failed)
}

// Nodesets replaces the log's segments by one segment for each given nodeset. The last segment is
// open, and the others have 100 records each.
func Nodesets(nodesets ...[]int) Fact { return segments(object{"node": 2}, nodesets...) }

// OpenSegment replaces the log's segments by a single one with the given replication and nodeset.
// replication.Region is ignored.
func OpenSegment(replication cluster.Replication, nodeset ...int) Fact {
	property := object{"node": replication.Node}
	if replication.Zone > 0 {
		property["zone"] = replication.Zone
	}
	return segments(property, nodeset)
}

// GrownFrom describes a cluster that began as a single node. The log's first segment has one copy,
// on the node with the given id. A segment for each given nodeset follows, as with Nodesets.
func GrownFrom(id int, nodesets ...[]int) Fact {
	return chainOf(slices.Insert(nodesets, 0, []int{id}), func(i int) object { return object{"node": min(i+1, 2)} })
}

func segments(replication object, nodesets ...[]int) Fact {
	return chainOf(nodesets, func(int) object { return replication })
}

func chainOf(nodesets [][]int, replicationOf func(index int) object) Fact {
	var chain []any
	for i, nodeset := range nodesets {
		params := object{"loglet_id": i, "sequencer": "N1:1", "replication": replicationOf(i), "nodeset": nodeset}
		segment := object{"index": i, "kind": "replicated", "params": string(encode(params))}
		chain = append(chain, []any{1 + 100*i, segment})
	}
	return func(d *draft) { d.files[LogsFile].(object)["logs"] = []any{[]any{0, object{"chain": chain}}} }
}

// SealedOn puts a sealed segment with the given nodeset before the open one.
func SealedOn(nodeset ...int) Fact { return Nodesets(nodeset, []int{1, 2, 3}) }

// Records makes the given log servers report that they store the first count records of the first
// segment, and that this segment is sealed.
func Records(count int, ids ...int) Fact {
	var rows []any
	for _, id := range ids {
		rows = append(rows, row(id, object{
			"loglet_id": "0_0", "local_tail": count + 1, "known_global_tail": 101, "trim_point": 0, "is_sealed": true,
		}))
	}
	return func(d *draft) { d.files["restatectl/sql-loglet_workers.json"] = rows }
}

// Samples adds two measurements of the partition's progress, taken 4 s apart. Each argument lists
// the applied LSN of each replica: first the leader on N1, then the followers on N2, N3 and so on.
func Samples(first, second []int) Fact {
	var rows []any
	for number, sample := range [][]int{first, second} {
		mode := "leader"
		for i, applied := range sample {
			columns := sampleRow(number+1, i+1, applied)
			columns["effective_mode"], mode = mode, "follower"
			rows = append(rows, columns)
		}
	}
	return func(d *draft) { d.files[samplesFile] = rows }
}

// LeaderSamples adds two measurements of the leader's applied LSN, in the format that lists only
// leaders. Unlike Samples, it adds none for the followers.
func LeaderSamples(first, second int) Fact {
	return func(d *draft) { d.files[samplesFile] = []any{sampleRow(1, 1, first), sampleRow(2, 1, second)} }
}

const samplesFile = "restatectl/samples.json"

func sampleRow(number, node, applied int) object {
	return row(node, object{
		"sampled_by": "N1", "sample": number, "sampled_at": fmt.Sprintf("2026-12-24T00:00:%02dZ", 4*number),
		"partition_id": 0, "leader_epoch": 1, "applied_log_lsn": applied,
	})
}

// IngressTimesOut adds a test read of the partition through the ingress of each of N1 to N4. The
// reads through the given nodes time out, and the others get a response.
func IngressTimesOut(ids ...int) Fact {
	var rows []any
	for id := 1; id <= 4; id++ {
		result := "responded"
		if slices.Contains(ids, id) {
			result = "timed-out"
		}
		rows = append(rows, object{"plain_node_id": cluster.NodeID(id).String(), "partition_id": 0, "ingress_read": result})
	}
	return func(d *draft) { d.files["restatectl/ingress-reads.json"] = rows }
}

// Setting makes all nodes report one setting.
func Setting(key, value string) Fact { return Settings(map[string]string{key: value}) }

// Settings makes all nodes report the settings in values, by their keys.
func Settings(values map[string]string) Fact {
	var rows []any
	for _, key := range slices.Sorted(maps.Keys(values)) {
		for id := 1; id <= nodeCount; id++ {
			rows = append(rows, row(id, object{"key": key, "value": values[key]}))
		}
	}
	return func(d *draft) { d.files["restatectl/sql-config.json"] = rows }
}

// Reloaded makes the given nodes report one more setting. It must follow any other fact about settings.
func Reloaded(key, value string, ids ...int) Fact {
	return func(d *draft) {
		rows, _ := d.files["restatectl/sql-config.json"].([]any)
		rows = slices.Clone(rows)
		for _, id := range ids {
			rows = append(rows, row(id, object{"key": key, "value": value}))
		}
		d.files["restatectl/sql-config.json"] = rows
	}
}

// NoRepository makes all nodes report that they have no snapshot destination.
var NoRepository = Setting(evidence.SettingSnapshotDestination, "null")

// Destinations makes N1 report the first of values as its snapshot destination, N2 the second, and
// so on. The other nodes report s3://bucket.
func Destinations(values ...string) Fact {
	var rows []any
	for id := 1; id <= nodeCount; id++ {
		value := usualDestination
		if id <= len(values) {
			value = values[id-1]
		}
		rows = append(rows, row(id, object{"key": evidence.SettingSnapshotDestination, "value": value}))
	}
	return func(d *draft) { d.files["restatectl/sql-config.json"] = rows }
}

// OtherDestination makes the node id report value as its snapshot destination. The other nodes report
// s3://bucket.
func OtherDestination(id int, value string) Fact {
	return Destinations(append(slices.Repeat([]string{usualDestination}, id-1), value)...)
}

const usualDestination = "s3://bucket"

// FailedQueries adds a capture record which states that the given SQL queries failed.
func FailedQueries(queries ...string) Fact {
	var asked []any
	for _, query := range queries {
		asked = append(asked, object{"command": "restatectl sql --json " + query, "exit": 1, "error": "Error: failed"})
	}
	return func(d *draft) {
		// In a folder of its own, the record need not list the requests for the other files.
		d.files["record/capture.json"] = object{
			"captured_at": "2026-12-24T00:00:00Z", "restatectl_version": "restatectl 1.7.12", "asked": asked,
		}
	}
}

// Capture returns a Fact that calls edit on the parsed capture, after the facts that change files.
// The lookup indexes of the capture are not rebuilt, so methods that use them may miss the edit.
func Capture(edit func(*evidence.Capture)) Fact {
	return func(d *draft) { d.edits = append(d.edits, edit) }
}

// Epoch edits the epoch metadata of the partition.
func Epoch(edit func(*snapshots.Epoch)) Fact {
	return Capture(func(c *evidence.Capture) { edit(c.Epochs[0]) })
}

// PendingReplicas sets the next replica set of the partition.
func PendingReplicas(ids ...cluster.NodeID) Fact {
	return Epoch(func(e *snapshots.Epoch) { e.Next = &snapshots.PartitionConfiguration{ReplicaSet: ids} })
}

// Follower edits the status of the replica on N2.
func Follower(edit func(*evidence.ProcessorStatus)) Fact {
	return Capture(func(c *evidence.Capture) { edit(&c.Live.Processors[1]) })
}

// FollowerAheadOfLog makes the replica on N2 report that it is broken, because it has applied
// records that the log lacks.
var FollowerAheadOfLog = Follower(func(p *evidence.ProcessorStatus) { p.BrokenReason = "ahead_of_log" })

// ReplicasBehind makes all replicas report that they are catching up from LSN 1.
var ReplicasBehind = Capture(func(c *evidence.Capture) {
	for i := range c.Live.Processors {
		c.Live.Processors[i].ReplayStatus, c.Live.Processors[i].LastAppliedLSN = cluster.ReplayCatchingUp, 1
	}
})

// LongLog makes all replicas report that they have applied more than 2^32 records.
var LongLog = Applied(1<<32 + 900)

// Applied sets the LSN that all replicas report to have applied.
func Applied(lsn cluster.LSN) Fact {
	return Capture(func(c *evidence.Capture) {
		for i := range c.Live.Processors {
			c.Live.Processors[i].LastAppliedLSN = lsn
		}
	})
}

// NodeRelease sets the release of the given nodes.
func NodeRelease(version string, ids ...int) Fact {
	return nodeField("binary_version", version, ids...)
}

// Sequencer sets the sequencer of the open segment.
func Sequencer(id cluster.NodeID) Fact {
	return Capture(func(c *evidence.Capture) { c.Logs.Get(0).Tail().Sequencer.ID = id })
}

// LocalSegment turns the first segment into one of the local loglet provider, which has no nodeset.
var LocalSegment = Capture(func(c *evidence.Capture) {
	first := c.Logs.Get(0).Head()
	first.Kind, first.Placement = snapshots.Local, nil
})

// TrimPoint trims the log up to lsn.
func TrimPoint(lsn cluster.LSN) Fact {
	return Capture(func(c *evidence.Capture) { c.Logs.Get(0).TrimPoint.LSN = lsn })
}

// Snapshot makes the leader report a snapshot at lsn.
func Snapshot(lsn cluster.LSN) Fact {
	return Capture(func(c *evidence.Capture) { c.Live.Processors[0].ArchivedLSN = lsn })
}

// Flushed sets the durable LSNs of the leader and of the follower.
func Flushed(leader, follower cluster.LSN) Fact {
	return Capture(func(c *evidence.Capture) {
		for i, lsn := range []cluster.LSN{leader, follower} {
			c.Live.Processors[i].DurableLSN, c.Live.Processors[i].ReportsDurableLSN = lsn, true
		}
	})
}

// ExternalStore moves the metadata to an external store.
var ExternalStore = Capture(func(c *evidence.Capture) {
	c.MetadataStore = evidence.MetadataStore{IsExternal: true}
	for node := range c.Nodes.All() {
		node.UsesExternalStore = true
	}
})

// FatalError makes the server log of the given node end with a fatal error.
func FatalError(id cluster.NodeID, reason serverlog.Reason) Fact {
	process := &serverlog.Process{Node: cluster.GenerationalNodeID{ID: id, Generation: 1}}
	return Capture(func(c *evidence.Capture) {
		c.UnresolvedErrors = []serverlog.Message{{Kind: serverlog.FatalError, Reason: reason, Process: process}}
	})
}
