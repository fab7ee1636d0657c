package durability_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A groundTruth is the true state of a cluster with one partition, including what a capture cannot
// show. Node ids start at 1, and N1 leads the partition.
type groundTruth struct {
	nodes     int
	mode      string // worker.durability-mode, or "" for the default
	segments  []segment
	trimPoint int
	// otherLogs are the segments of logs 1, 2 and so on, which have no partition.
	otherLogs [][]segment
	// dataLoss marks the log servers that are in the storage state data-loss.
	dataLoss map[int]bool
	// replicas are the stores in the replica set, and formerStores the LSNs of all other stores.
	replicas     map[int]store
	formerStores map[int]int

	hasRepository      bool
	repositoryCaptured bool
	endpoints          map[int]string // worker.snapshots.aws-endpoint-url, by node
	snapshot           int            // LSN of the newest snapshot, or 0
	archived           int            // LSN that the leader reports as archived, or 0

	// isOpening is set if the replicas that are starting have not had time to open their stores.
	isOpening bool
	// edits change what the capture shows, after it has been read.
	edits []func(*evidence.Capture)
}

// A segment has the LSNs from base to end-1. The last segment of a groundTruth is open.
type segment struct {
	base, end, sequencer int
	// stored maps each member of the nodeset to the number of records that it has, from base on.
	stored map[int]int
	// unreported is a member that has no row for the segment, or 0.
	unreported int
}

type store struct{ applied, durable int }

func (truth *groundTruth) tail() int { return truth.segments[len(truth.segments)-1].end - 1 }

// isInLog reports whether some log server can supply the record with the given LSN.
func (truth *groundTruth) isInLog(lsn int) bool {
	return lsn > truth.trimPoint && slices.ContainsFunc(truth.segments, func(s segment) bool {
		for node, stored := range s.stored {
			if !truth.dataLoss[node] && s.base <= lsn && lsn < s.base+stored {
				return true
			}
		}
		return false
	})
}

// oracle looks up every record, and reports whether a new replica could be built
// and whether a record exists nowhere.
func (truth *groundTruth) oracle() (rebuildable, lost bool) {
	rebuildable = true
	for lsn := truth.snapshot + 1; lsn <= truth.tail(); lsn++ {
		if truth.isInLog(lsn) {
			continue
		}
		inStore := false
		for node := 1; node <= truth.nodes; node++ {
			inStore = inStore || max(truth.replicas[node].applied, truth.formerStores[node]) >= lsn
		}
		rebuildable, lost = false, lost || !inStore
	}
	return rebuildable, lost
}

type object = map[string]any

func row(node int, columns object) object {
	columns["plain_node_id"], columns["gen_node_id"] = fmt.Sprintf("N%d", node), fmt.Sprintf("N%d:2", node)
	return columns
}

// capture returns what a capture of the groundTruth shows, with any extra files.
func (truth *groundTruth) capture(t *testing.T, extra ...txtar.File) *evidence.Capture {
	t.Helper()
	var logs, loglets []any
	for log, segments := range append([][]segment{truth.segments}, truth.otherLogs...) {
		chain, rows := truth.chainAndRows(t, log, segments)
		logs = append(logs, []any{log, object{"chain": chain}})
		loglets = append(loglets, rows...)
	}
	archive := &txtar.Archive{Files: extra}
	add := func(name string, value any) {
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: testpath.JSON(t, value)})
	}
	names := object{}
	for node := 1; node <= truth.nodes; node++ {
		names[fmt.Sprint("n", node)] = node
	}
	add("nodes_config.json", object{"version": 5, "cluster_name": "c", "name_lookup": names, "nodes": truth.nodeEntries()})
	add("bifrost_config.json", object{"version": 7, "logs": logs})
	add("partition_table.json", object{"version": 1, "num_partitions": 1, "partitions": []any{
		[]any{0, object{"key_range": object{"start": 0, "end": ^uint64(0)}, "log_id": 0}},
	}})
	add("sql-partition_state.json", truth.processorRows())
	add("sql-config.json", truth.settingRows())
	if len(loglets) > 0 {
		add("sql-loglet_workers.json", loglets)
	}
	if truth.repositoryCaptured && truth.snapshot > 0 {
		add("snapshots/0/latest.json", object{
			"version": "V1", "partition_id": 0, "cluster_name": "c", "node_name": "n1", "created_at": "2026-01-01T00:00:00Z",
			"snapshot_id": "snap_1", "min_applied_lsn": truth.snapshot, "path": fmt.Sprintf("lsn_%020d-snap_1", truth.snapshot),
		})
	}
	capture := testcapture.ReadArchive(t, "generated", archive)
	for _, edit := range truth.edits {
		edit(capture)
	}
	return capture
}

// chainAndRows returns the chain of a log with the given segments, and its rows of loglet_workers.
func (truth *groundTruth) chainAndRows(t *testing.T, log int, segments []segment) (chain, loglets []any) {
	t.Helper()
	for i, s := range segments {
		if s.end-1 <= truth.trimPoint && i+1 < len(segments) {
			continue // a trimmed segment leaves the chain
		}
		var nodeset []int
		trimmed := max(truth.trimPoint-s.base+1, 0)
		for node := 1; node <= truth.nodes; node++ {
			stored, isMember := s.stored[node]
			if isMember {
				nodeset = append(nodeset, node)
			}
			if isMember && !truth.dataLoss[node] && node != s.unreported {
				loglets = append(loglets, row(node, object{
					"loglet_id": fmt.Sprint(log, "_", i), "local_tail": stored + 1, "known_global_tail": s.end - s.base + 1,
					"trim_point": min(trimmed, stored), "is_sealed": i+1 < len(segments),
				}))
			}
		}
		params := object{
			"loglet_id": uint64(log)<<32 | uint64(i), "sequencer": fmt.Sprintf("N%d:1", s.sequencer),
			"replication": object{"node": min(truth.nodes, 2)}, "nodeset": nodeset,
		}
		chain = append(chain, []any{s.base, object{"index": i, "kind": "replicated", "params": string(testpath.JSON(t, params))}})
	}
	return chain, loglets
}

// captureWithStartTimes is like capture, but also shows that every replica has had an hour to
// start. health.Assess then concludes what newModel assumes.
func (truth *groundTruth) captureWithStartTimes(t *testing.T) *evidence.Capture {
	t.Helper()
	status := " NODE-ID  NAME  UPTIME  ROLES\n"
	placement := &snapshots.PartitionConfiguration{ModifiedAt: time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)}
	for node := 1; node <= truth.nodes; node++ {
		status += fmt.Sprintf(" N%d:2     n%[1]d    1h      admin | http-ingress | log-server | worker\n", node)
		if _, isReplica := truth.replicas[node]; isReplica {
			placement.ReplicaSet = append(placement.ReplicaSet, cluster.NodeID(node))
		}
	}
	s := truth.capture(t, txtar.File{Name: "restatectl/status.txt", Data: []byte(status)})
	s.Epochs, s.Live.Time = []*snapshots.Epoch{{Current: placement}}, placement.ModifiedAt.Add(time.Hour)
	return s
}

func (truth *groundTruth) nodeEntries() (entries []any) {
	for node := 1; node <= truth.nodes; node++ {
		state := "read-write"
		if truth.dataLoss[node] {
			state = "data-loss"
		}
		entries = append(entries, []any{node, object{"Node": object{
			"name": fmt.Sprint("n", node), "address": fmt.Sprintf("http://n%d:5122/", node), "current_generation": []int{node, 2},
			"binary_version": "1.8.1", "roles": []string{"admin", "worker", "log-server", "http-ingress"},
			"log_server_config": object{"storage_state": state}, "worker_config": object{"worker_state": "active"},
		}}})
	}
	return entries
}

func (truth *groundTruth) processorRows() (rows []any) {
	for node := 1; node <= truth.nodes; node++ {
		replica, isReplica := truth.replicas[node]
		columns := object{
			"partition_id": 0, "effective_mode": "follower", "replay_status": "active",
			"applied_log_lsn": replica.applied, "durable_log_lsn": replica.durable,
		}
		switch {
		case !isReplica:
			continue
		case replica.applied == 0 && truth.trimPoint > 0:
			columns["replay_status"] = "starting"
		case replica.applied < truth.tail():
			columns["replay_status"] = "catching_up"
		case node == 1:
			columns["effective_mode"], columns["archived_log_lsn"] = "leader", truth.archived
		}
		rows = append(rows, row(node, columns))
	}
	return rows
}

func (truth *groundTruth) settingRows() (rows []any) {
	destination := "null"
	if truth.hasRepository {
		destination = "s3://bucket/snapshots"
	}
	for node := 1; node <= truth.nodes; node++ {
		rows = append(rows, row(node, object{"key": evidence.SettingSnapshotDestination, "value": destination}),
			row(node, object{"key": evidence.SettingSnapshotsRetained, "value": "1"}))
		if endpoint := truth.endpoints[node]; endpoint != "" {
			rows = append(rows, row(node, object{"key": evidence.SettingSnapshotEndpoint, "value": endpoint}))
		}
		if truth.mode != "" {
			rows = append(rows, row(node, object{"key": evidence.SettingDurabilityMode, "value": truth.mode}))
		}
	}
	return rows
}
