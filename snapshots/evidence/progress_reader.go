package evidence

import (
	"slices"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// Columns that only the rows of `restate-lint capture` have.
const (
	// sampledByColumn holds the observer of a progress sample, or "" if the script did not know it.
	sampledByColumn = "sampled_by"
	// ingressReadColumn holds the result of a read through an ingress.
	ingressReadColumn = "ingress_read"
)

// sampleQueryPattern matches a query for a progress sample, and captures the observer, if any.
var sampleQueryPattern = text.LazyRegexp(`SELECT '(N\d+)?' AS ` + sampledByColumn)

// allReplicasQueryEnd is the suffix by which the query for a progress sample of all replicas is
// recognized. A sample with any other query lists only the leaders.
const allReplicasQueryEnd = "effective_mode FROM partition_state"

// addSampleRow adds a row of a progress sample: either the status of a replica or the tail of a
// loglet.
func (l *LiveState) addSampleRow(row *rowCells) bool {
	observer, err := cluster.ParseNodeID(row.Cell(sampledByColumn).Str)
	if err != nil && row.Cell(sampledByColumn).Str != "" {
		return false
	}
	loglet, logletErr := cluster.ParseLogletID(row.Cell("loglet_id").Str)
	var partition cluster.PartitionID
	node, isReplica := documents.DecodeGenerationalNodeID(row.Cell("gen_node_id"))
	if isReplica {
		partition, isReplica = row.partitionID()
	}
	if logletErr != nil && !isReplica { // a replica that did not report has no values: see addProcessor
		return row.hasColumn("partition_id") && !row.hasColumn("gen_node_id") && !row.hasColumn("updated_at")
	}
	sample := l.progress.sample(observer, text.Uint[uint64](row.Cell("sample")))
	if sample == nil {
		row.addError("the progress samples exceed the limit of 16 samples from each of 16 nodes")
		return true
	}
	l.progress.rowCount++
	// a sample consists of two queries
	if at := row.sampleTime(); at.After(sample.time) {
		sample.time = at
	}
	if !isReplica {
		stored := text.Uint[LogletOffset](row.Cell("local_tail"))
		sample.addTail(loglet, stored)
		if server, ok := documents.DecodeGenerationalNodeID(row.Cell("syncing_node")); ok {
			accepted := text.Uint[LogletOffset](row.Cell("staging_local_tail"))
			sample.backlogs[logletCopy{server, loglet}] = backlog{stored, accepted}
		}
		return true
	}
	sample.addReplicaRow(partition, node, row)
	return true
}

// addReplicaRow adds one replica's status to the sample. The row describes the replica of partition
// id that runs on the given node. A row without the column effective_mode counts as a leader,
// because it comes from a query that selected only leaders.
func (s *progressSample) addReplicaRow(id cluster.PartitionID, node cluster.GenerationalNodeID, row *rowCells) {
	applied := text.Uint[cluster.LSN](row.Cell("applied_log_lsn"))
	mode := cluster.ProcessorMode(row.Cell("effective_mode").LowerWord())
	reported := row.time("updated_at")
	if mode != "" {
		s.addReplica(id, replicaSample{node: node, mode: mode, applied: applied, reported: reported})
	}
	if mode == "" || mode == cluster.Leader {
		s.addLeader(id, leaderSample{
			rowRef:   row.rowRef,
			node:     node,
			epoch:    documents.DecodeLeaderEpoch(row.Cell("leader_epoch")),
			applied:  applied,
			reported: reported,
			archived: text.Uint[cluster.LSN](row.Cell("archived_log_lsn")),
			durable:  text.Uint[cluster.LSN](row.Cell("durable_log_lsn")),
		})
	}
}

// adoptProgressSamples updates each entry of l.Processors with the newer data in the progress
// samples. It stores the processor's newest mode, for NewestMode. If the processor was the leader
// in some sample, it also stores the applied and archived LSNs from those samples.
func (l *LiveState) adoptProgressSamples() {
	var samples []*progressSample // in a fixed order, which breaks ties
	for _, series := range lists.SortedEntries(l.progress.series) {
		for _, sample := range lists.SortedEntries(series) {
			samples = append(samples, sample)
		}
	}
	var asLeader []leaderSample
	for i := range l.Processors {
		processor := &l.Processors[i]
		newest := processor.ReportTime
		asLeader = asLeader[:0]
		for _, sample := range samples {
			status := sample.replicas[replicaID{processor.Partition, processor.Node.ID}]
			if status.node == processor.Node && status.reported.After(newest) {
				newest, processor.sampledMode = status.reported, status.mode
			}
			if leader, sampled := sample.leaders[processor.Partition]; sampled && leader.node == processor.Node {
				asLeader = append(asLeader, leader)
			}
		}
		if len(asLeader) > 0 {
			processor.adoptSamples(asLeader)
		}
	}
}

// adoptSamples sets p.SampledLSN, p.SampledDurableLSN, p.EarlierArchivedLSN and p.ArchivedAfter from
// the progress samples of this processor. There must be at least one sample.
//
// It also raises p.ArchivedLSN to the highest sampled value. Statuses are cached for seconds, so
// the table partition_state can miss a snapshot although loglet_workers already shows the trim that
// followed it (seen with Restate 1.8.1).
func (p *ProcessorStatus) adoptSamples(samples []leaderSample) {
	last := slices.MaxFunc(samples, func(a, b leaderSample) int { return a.reported.Compare(b.reported) }).reported
	ownRow := leaderSample{reported: p.ReportTime, archived: p.ArchivedLSN}
	for _, sample := range append(samples, ownRow) {
		p.SampledLSN = max(p.SampledLSN, sample.applied)
		p.ArchivedLSN = max(p.ArchivedLSN, sample.archived)
		p.SampledDurableLSN = max(p.SampledDurableLSN, sample.durable)
		if sample.archived > ownRow.archived { // the new snapshot has flushed the store
			p.SampledDurableLSN = max(p.SampledDurableLSN, sample.archived)
		}
		if !sample.reported.IsZero() && sample.reported.Before(last) {
			p.EarlierArchivedLSN = max(p.EarlierArchivedLSN, sample.archived)
		}
	}
	for _, sample := range append(samples, ownRow) {
		if sample.archived > 0 && sample.archived < p.ArchivedLSN && sample.reported.After(p.ArchivedAfter) {
			p.ArchivedAfter = sample.reported
		}
	}
}

// sampleTime returns the column sampled_at, or the zero time if it is missing or invalid. The SQL
// function now() returns UTC, which Restate 1.8.1 prints without a time zone.
func (c *rowCells) sampleTime() time.Time {
	const column = "sampled_at"
	if at, err := time.Parse("2006-01-02T15:04:05.999999999", c.Cell(column).Str); err == nil {
		return at
	}
	return c.time(column)
}

// addTables fills the sample from the tables partition_state and loglet_workers in tables.
func (s *progressSample) addTables(tables *LiveState) {
	for i := range tables.Loglets {
		s.addTail(tables.Loglets[i].Loglet, tables.Loglets[i].LocalTail)
	}
	for i := range tables.Processors {
		p := &tables.Processors[i]
		s.addReplica(p.Partition, replicaSample{
			node: p.Node, mode: p.EffectiveMode, applied: p.LastAppliedLSN, reported: p.ReportTime,
		})
		if p.EffectiveMode == cluster.Leader {
			s.addLeader(p.Partition, leaderSample{
				rowRef: p.rowRef, node: p.Node, epoch: p.LeaderEpoch, applied: p.LastAppliedLSN, reported: p.ReportTime,
			})
		}
	}
}

// addIngressRead adds the result of a read through an ingress, if it shows anything about the
// partition.
func (l *LiveState) addIngressRead(row *rowCells) bool {
	node, isNode := row.nodeID()
	partition, isPartition := row.partitionID()
	if !isNode || !isPartition {
		return false
	}
	l.hasIngressReads = true
	result := ReadResult(row.Cell(ingressReadColumn).LowerWord())
	if !slices.Contains(knownReadResults, result) {
		l.unknownRead = IngressRead{row.rowRef, partition, node.ID, result}
	}
	if result == ReadResponded || result == ReadTimedOut || result == ReadSkipped {
		l.progress.reads = append(l.progress.reads, IngressRead{row.rowRef, partition, node.ID, result})
		l.progress.rowCount++
	}
	return true
}
