package snapshots

import (
	"cmp"
	"math"

	"restate-lint/snapshots/cluster"
)

// addView takes over the version of a metadata document that the answering node works with.
func (l *Live) addView(kind Kind, c *cells, version cluster.Version) {
	known := l.views[kind]
	if version > 0 && (known == nil || version > known.Version || version == known.Version && c.before(&known.row) < 0) {
		l.views[kind] = &View{row: c.row, Version: version}
	}
}

// memory returns what a row adds to.
func (l *Live) memory(c *cells, version cluster.Version) *memory {
	m := l.memories[c.document]
	if m == nil {
		m = &memory{table: c.document}
		l.memories[c.document] = m
	}
	m.version = max(m.version, version)
	l.remembered++
	return m
}

// registration is a row of the table nodes as an entry of the nodes configuration.
func (c *cells) registration(id cluster.GenerationalNodeID) *Node {
	n := newNode(id.ID, c.At())
	n.Generation = id
	n.Name = Untrusted(c.text("name"))
	n.Address = Untrusted(c.text("address"))
	n.Storage = cluster.StorageState(cmp.Or(c.word("storage_state"), string(cluster.StorageProvisioning)))
	n.Worker = cluster.WorkerState(cmp.Or(c.word("worker_state"), string(cluster.WorkerProvisioning)))
	n.Metadata = cluster.MetadataServerState(c.word("metadata_server_state"))
	for _, role := range []struct {
		column string
		role   cluster.Role
	}{
		{"has_ingress_role", cluster.RoleHTTPIngress}, {"has_admin_role", cluster.RoleAdmin}, {"has_worker_role", cluster.RoleWorker},
		{"has_log_server_role", cluster.RoleLogServer}, {"has_metadata_server_role", cluster.RoleMetadataServer},
	} {
		if c.bool(role.column) {
			n.Roles = append(n.Roles, role.role)
		}
	}
	if n.Metadata == "" && !c.bool("has_metadata_server_role") {
		n.Metadata = cluster.MetadataProvisioning
	}
	var err error
	if n.Location, err = cluster.ParseLocation(c.text("location")); err != nil {
		c.wrong("location", c.cell("location"))
	}
	if c.has("binary_version") {
		if n.Release, err = cluster.ParseRelease(c.text("binary_version")); err != nil {
			c.wrong("binary_version", c.cell("binary_version"))
		}
	}
	return n
}

func (l *Live) addSegment(c *cells) bool {
	version := c.version("logs_metadata_version", "metadata_ver")
	l.addView(BifrostConfig, c, version)
	if !c.has("base_lsn") || !c.has("kind") {
		return true
	}
	s := logSegment{cluster.LogID(c.uint("log_id", math.MaxUint32)), Segment{
		BaseLSN: c.lsn("base_lsn"), Index: cluster.SegmentIndex(c.uint("segment_index", math.MaxUint32)), Kind: parseKind(c.word("kind")),
		offset: c.offset, row: int32(c.number),
	}}
	if c.has("loglet_id") {
		id, err := cluster.ParseLogletID(c.text("loglet_id"))
		s.Loglet = id
		if err != nil {
			c.wrong("loglet_id", c.cell("loglet_id"))
		}
	}
	if s.Kind == Replicated {
		s.Sequencer = c.generational("sequencer")
		replication, err := cluster.ParseReplication(c.text("replication"))
		if err == nil {
			s.Placement, err = newPlacement(replication, nil, c.text("nodeset"))
		}
		if err != nil {
			c.problem(err.Error())
		}
	}
	m := l.memory(c, version)
	m.segments = append(m.segments, s)
	return true
}

func (l *Live) addPartition(c *cells) bool {
	version := c.version("partition_table_version", "metadata_ver")
	l.addView(PartitionTable, c, version)
	id, ok := c.partition()
	if !ok || !c.has("end_key") {
		return ok
	}
	log := uint64(id)
	if c.has("log_id") { // Restate 1.5
		log = c.uint("log_id", math.MaxUint32)
	}
	at, m := c.At(), l.memory(c, version)
	m.partitions = append(m.partitions, Partition{ID: id, Start: c.uint("start_key", math.MaxUint64), End: c.uint("end_key", math.MaxUint64), Log: cluster.LogID(log), At: at})
	epoch := &Epoch{Partition: id, Epoch: c.epoch("leader_epoch")}
	if leader := c.generational("leader_gen_node_id"); leader.ID > 0 {
		epoch.Leader = &Leader{Node: leader, At: at}
	}
	configuration := func(version, replicas string) *PartitionConfiguration {
		if !c.has(replicas) {
			return nil
		}
		set, err := nodeList(c.text(replicas))
		if err != nil {
			c.wrong(replicas, c.cell(replicas))
		}
		return &PartitionConfiguration{Version: c.version(version), ReplicaSet: set, At: at, ReplicationAt: at}
	}
	epoch.Current, epoch.Next = configuration("v_current", "current_replica_set"), configuration("v_next", "next_replica_set")
	m.epochs = append(m.epochs, epoch)
	return true
}
