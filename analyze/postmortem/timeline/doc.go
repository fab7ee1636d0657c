// Package timeline reconstructs the history of a cluster from its server logs and captures: when
// nodes were down, when partitions were unavailable, when each error began and ended, and why.
//
// [New] takes the messages that package serverlog parsed, and [NewPerCluster] also a [Series] of
// captures. Both call newTimeline in new.go, which is the place to start reading. It runs these
// stages, each of which returns a value for the later ones:
//
//  1. indexLogs (index.go) sorts the messages by time, kind, partition and node.
//  2. readHistory (history.go) checks the captures in order, compares neighbours with package
//     statediff, and follows each error through an [ErrorPeriod]. A capture shows only a state, so
//     the time of a change is a [Window]. error_changes.go finds how an error changes while it
//     lasts, and health.go adds what no error reports.
//  3. findNodeStates (nodes.go) infers each [Downtime] from the messages of a node and of its peers
//     (downtimes.go), and the gaps of the logs (log_gaps.go).
//  4. findCoverage (coverage.go) finds when a node may have run that no log covers.
//  5. findAbsences (absences.go) finds when a node certainly did not work.
//  6. findStoppages (stoppages.go) finds when too few nodes worked, and findQuorumDoubts
//     (quorum_doubts.go) when a log may have had no write quorum.
//  7. analyzePartitions (partitions.go) finds the outages of each [Partition]: from a stoppage
//     until the partition served again (recovery.go), and those that only the leaders show, such as
//     a failover (leaders.go) or a slow election (campaigns.go).
//  8. collectEvents (events.go) lists each [Event] of the logs, and collectDefects (defects.go) the
//     ways in which the logs are incomplete. findMetadataQuorumLosses and findLostDisks read the
//     states of the nodes.
//
// These results make the [Timeline], and the last stages draw the conclusions from it:
//
//  9. dateDeadNodes (dead_nodes.go) narrows the errors of the captures to the logged downtimes.
//     findIncidents (incidents.go) makes one list of each [Incident] in both sources. outages.go
//     joins their outages, causes.go explains them, and ranking.go orders the list. The headline,
//     the table, the order of the errors and the JSON report all follow that list.
//  10. mergeSources (merge.go) reconciles the events and the partitions with those incidents.
//  11. conclude adds the effects of events (effects.go), the caveats (caveats.go) and the [Summary]
//     (summary.go).
//
// [Timeline.Select] removes what is not selected, and runs conclude on the rest. If it selects
// partitions, it also runs findIncidents again. [Printable] renders the result.
//
// Outages are inferred, not measured, and those shorter than about a second are not reported.
// Incomplete logs are listed in [Timeline.Caveats], but not every gap can be detected. An
// undetected gap can hide an outage or distort its length, especially before Restate 1.7.4, which
// was the first release to log its leaders by default.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package timeline
