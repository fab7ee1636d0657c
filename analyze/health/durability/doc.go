// Package durability determines where the data of each partition exists, and whether a new replica
// could be built from it. The health assessment, the simulation, the rules and the planners all
// query this one model.
//
// Each log server reports a row for each loglet that it knows, with the end of its copies. [New]
// compares these rows with the log metadata (log_stores.go), and reads the workers' settings
// (settings.go). For each partition, it then finds the holes in the log (log.go), and whether a
// snapshot covers them (snapshot.go). Read partition.go first: it combines these results into
// [Partition.Safety].
//
// # The model
//
// A record of a partition can exist in three places:
//
//   - On a log server, until the log is trimmed or the server loses its disk.
//   - In the newest snapshot, for the workers whose snapshot destination holds that snapshot.
//   - In a replica: up to its applied LSN while it runs, and after a crash up to its durable LSN,
//     the last one that it has flushed to disk. A worker that leaves a replica set keeps its
//     partition store, although none of Restate's SQL tables shows that.
//
// A [Hole] is a range of LSNs that is on no log server. A new replica starts from the newest
// snapshot and replays the log, so it can be built only if the snapshot covers every hole.
// Otherwise the data is [AtRisk]. It is [Lost] if no present or former replica can have the records
// either. The exception is the durability mode replica-set-only, in which Restate trims what all
// replicas have flushed: see [Partition.TrimmedByDesign].
//
// The model describes disks, not processes: it assumes that the disks of unresponsive nodes are
// intact. Package sim determines which disks can be reached. [Partition.NeededForReplay] returns
// the nodes whose disks would be needed after a crash of the workers.
//
// # What the evidence proves
//
// These facts were measured on Restate 1.7.12 and 1.8.1. [Partition.Inferences] lists the
// conclusions that apply to a partition, each with its source.
//
//   - The base LSN of the next segment proves how many records a sealed segment had. A log server
//     that reports no row for a segment may have all of them.
//   - archived_log_lsn is a cached lower bound for the newest snapshot. It can also outlive its
//     snapshot, so a captured repository takes precedence.
//   - durable_log_lsn bounds only the snapshots that the same replica created. Healthy followers
//     can be at 0, below the trim point.
//   - Restate parks (stops) a replica as ahead_of_log if it has applied records beyond the tail of
//     its log. The log may have lost these records, but that is not certain: a node that returned
//     as the sequencer of its old segment also parked its replica, and nothing was lost.
//   - If all members report a sealed segment and too few reach its end, one of them lost records.
//   - An open segment can be empty. Only a replica or a log server proves that it had a record.
//   - A snapshot beyond the tail of its log proves that the cluster was restored from a backup,
//     unless the snapshot may have been created after the tail was read.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package durability
