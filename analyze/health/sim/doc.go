// Package sim simulates the availability of a captured Restate cluster: as it is, after nodes fail,
// and after a repair. The health assessment, the what-if analysis and the planners all query this
// one model.
//
// Read evidence_new.go first. The package works in four stages, and the files of each stage share a
// prefix:
//
//  1. evidence*: [NewEvidence] collects the observations of a capture in a [ClusterEvidence], which
//     has the state of each node, link, log and partition.
//  2. inferences*: NewEvidence then applies the steps that inferences.go lists. They conclude which
//     nodes run, which are not what they seem, which partitions make progress, and whether the
//     cluster is new or in maintenance.
//  3. scenario*: scenarios.go turns the evidence into scenarios and has their queries. The files
//     scenario_* answer them for one [Scenario]: whether a log is writable, where a new segment is
//     placed, how a failover ends, and whether a partition is available.
//  4. simulator*: a [Simulator] repeats the queries for many failures, and returns each [Loss].
//
// All stages use [Tristate] and [ModelRule].
//
// # The model
//
// [ClusterEvidence] is what a capture shows: which nodes run, which can connect to which, where
// each partition runs, and the state of each log. A capture is rarely conclusive. An unresponsive
// node, for example, may have crashed or may be running behind a network partition. Such facts are
// [Unknown].
//
// A [Scenario] is one state of all nodes and links that fits the evidence. Its running nodes form
// components: sets of nodes that consider each other alive, directly or through others. A query
// such as [Scenario.PartitionAvailable] is evaluated for each component, and the best result
// counts, because leaders and sequencers move to where they can work.
//
// [ClusterEvidence.Scenarios] builds the pessimistic scenario (uncertain nodes are down, uncertain
// links broken) and the optimistic one. [Scenarios.Unanimous] returns their common result, or
// Unknown if they disagree. [Scenarios.Without], [Scenarios.AfterRemoval] and
// [Scenarios.AfterRepair] derive hypothetical clusters without changing the original.
//
// [Simulator.LossWithout] returns what stops without a set of nodes. Every command asks it.
//
// # Rules
//
// Each inference and each case of the failover model is a [ModelRule], with a name, a source and
// the releases that it was measured on. The tables are inferences and failoverCases. Inferences
// never modify the observations that they start from. [Scenarios.WhyUnknown] returns the rules that
// made a result unknown.
//
// In a fully connected cluster, a further node failure never improves a result, except by a rule
// with [ModelRule.MayImprove].
//
// # When a partition is available
//
// A partition needs a node that accepts requests, and a writable log: the open segment has its
// sequencer and a write quorum, or Restate can seal and replace that segment. See [LogOutlook]. In
// addition:
//
//   - With a metadata quorum, the cluster controller replaces dead replicas and moves the leader,
//     which seals the log. So the open segment needs an f-majority unless no replica has died. A
//     dead leader is replaced only while a node with the admin role runs. If no replica is left,
//     the log must be untrimmed or a readable snapshot must cover its trim point.
//   - Without a metadata quorum nothing moves. The partition stays available only while its leader
//     runs on the same node as the sequencer of its log.
//
// A new segment is judged by the nodeset that Restate selects for it: among the read-write log
// servers, dead or alive. Replica sets are selected among the active workers that are alive; with
// too few, the old set stays. A partition that reports no leader is never available.
//
// These rules were derived from 52 trials (428 partition results) that killed 1 to 4 nodes of
// Restate 1.8.1 clusters of 3 to 6 nodes, and sent requests 22 s later. Few results support the
// cases without an admin node (4) and with an unusable snapshot (5).
//
// # Assumptions
//
//   - Observation outranks inference. A partition whose leader applied records between two samples
//     is available. One whose leader left a stored record unapplied, or whose reads timed out
//     through most ingresses, is unavailable. A metadata store that responded has a quorum.
//   - A result that holds in both extreme scenarios holds in all scenarios between them. A test
//     checks this for the captures of real clusters, but it is not proven.
//   - Flakiness and clock skew affect all links of a node alike. A sequencer with only some working
//     links could be worse off than one that is isolated, and the extremes would not show that.
//   - A link without observations works, unless the reverse link or gossip shows otherwise.
//   - Clock skew is recognized by thresholds, which are documented at their constants. A crash loop
//     is only suspected, and changes no result.
//
// # What is not guaranteed
//
//   - Results describe the state after failover has finished. The model has no time, so it predicts
//     neither how long a failover takes nor latency, load or resource exhaustion.
//   - A capture is not atomic, and only admin nodes report which peers they reach. A fault that no
//     node observed is not in the model.
//   - A single scenario can also yield Unknown: if metadata is missing, or if the outcome depends
//     on the order in which failures are detected or on where leaders move.
//   - Links are not modeled in clusters of more than 256 nodes.
//   - Other releases of Restate may behave differently from the measured one.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package sim
