// Package timeline reconstructs the history of a cluster from its server logs and captures: when
// nodes were down, when partitions were unavailable, when each error began and ended, and why.
//
// Outages are inferred, not measured, and those shorter than about a second are not reported.
// Incomplete logs are listed in [Timeline.Caveats], but not every gap can be detected. An
// undetected gap can hide an outage or distort its length, especially before Restate 1.7.4, which
// was the first release to log its leaders by default.
//
// # Terms
//
// "The logs" are the text logs that the servers write, and "logged" means that these show
// something. "The log of a partition" and "the log metadata" refer to Restate's replicated logs.
//
// For captures, the comments use these terms:
//   - An export is a capture that contains only metadata. A full capture also contains the live
//     state of the nodes.
//   - A [Sample] is a capture before it is checked, with just enough information to sort it. An
//     observation is a capture after the rules have run on it. A parameter named now is the
//     observation that is being added to the history.
//   - A gap is a capture that could not be checked. A stale capture contains outdated metadata,
//     such as the cached copy of a node. A witness is an earlier observation that is kept to prove
//     that an error had not begun yet.
//   - An error is a finding with the severity error, which its fingerprint identifies across
//     captures. A sighting is a capture that shows an error or an outage.
//   - A [Window] gives the earliest and the latest time of something whose exact time is unknown.
//     modified_at is the timestamp of the last change in the nodes configuration.
//   - A restore resets the cluster to an earlier state, from a backup. A replacement is a new
//     cluster that takes the place of an old one. Both are discontinuities.
//
// For server logs, they use these terms:
//   - A message is a log line that package serverlog recognized. Its writer is the node that logged
//     it, and its peer is the other node that it is about, if any. A log is unidentified if its
//     writer is unknown.
//   - Nodes exchange heartbeats by gossip. A node declares a peer dead if the gossip age, the time
//     since the last heartbeat of that peer, grows too high.
//   - A [Downtime] is a time in which a node was stopped, crashed, paused or cut off. An absence is
//     a time in which a node certainly did not work. (This is unrelated to an absent member of a
//     nodeset, which is missing from the nodes configuration.) A stoppage is a time in which no
//     node worked, or most were down and writes failed.
//   - A doubt is a time in which the state of a partition is unknown while the cluster is disturbed.
//   - A campaign is the attempt of a node to become the leader of a partition. Each campaign gets a
//     higher number than the last, its leader epoch.
//
// An [Incident] is one thing that went wrong, such as an outage, according to either source.
//
// # Stages
//
// [New] takes the messages that package serverlog parsed, and [NewPerCluster] also a [Series] of
// captures. NewPerCluster first groups the input by cluster, and replacements.go decides which
// clusters have replaced each other. Both functions call newTimeline in new.go, which is the place
// to start reading. It runs the following stages, each of which returns a value for the later ones.
// The prefix of a file's name is its stage.
//
// Stage 1, logs_*: indexLogs sorts the messages by time, kind, partition and node, and finds the
// restores that they show. After stage 4, collectEvents lists each [Event] of the logs, and
// collectCaveats the ways in which the logs are incomplete.
//
// Stage 2, captures_*: readHistory checks the captures in order, compares neighbours with package
// statediff, and follows each error through an [ErrorPeriod] to its [Ending].
//
// Stage 3, nodes_*: findNodeStates infers each [Downtime] from the messages of a node and of its
// peers. findCoverage finds the times in which a node may have run without a log in the input, and
// findAbsences finds the absences. The downtimes also reveal a lost metadata quorum and lost disks.
//
// Stage 4, outages_*: analyzePartitions (outages_of_partition.go) infers the outages of each
// [Partition] from the logs. They follow from stoppages, and from the messages of leaders, as in a
// failover or a slow election. outages_doubts.go decides which of their times are exact, and
// outage.go groups the outages that began together. readHistory has already found the outages and
// risks that the captures show (outages_from_captures.go).
//
// Stage 5, incidents_*: narrowAndListIncidents (incident.go) lists the incidents of both sources.
// It narrows the times of the captured outages to those of the logged ones, joins and explains
// them, and puts the worst first. The headline, the table, the order of the errors and the JSON
// report all follow that list. incidents_stages.go tells the stages of one outage apart, and
// incidents_merge.go reconciles the other facts of the two sources.
//
// Stage 6, report_*: conclude adds the effects of events, the caveats and the [Summary] with its
// headline.
//
// The other files contain the [Timeline] and the types that the stages share. [Timeline.Select]
// removes what is not selected, and runs conclude on the rest. If it selects partitions, it also
// lists the incidents again. [Printable] renders the result.
package timeline
