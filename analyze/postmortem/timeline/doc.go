// Package timeline reconstructs the history of a cluster from its server logs and captures: when
// nodes were down, when partitions were unavailable, when each error began and ended, and why.
//
// [New] takes the messages that package serverlog parsed, and [NewPerCluster] also a [Series] of
// captures. Both call newTimeline in new.go, which is the place to start reading. It runs these
// stages, each of which returns a value for the later ones. A file's prefix is its stage:
//
//  1. logs_*: indexLogs sorts the messages by time, kind, partition and node, and finds the
//     restores that they show. After stage 4, collectEvents lists each [Event] of the logs, and
//     collectDefects the ways in which the logs are incomplete.
//  2. captures_*: readHistory checks the captures in order, compares neighbours with package
//     statediff, and follows each error through an [ErrorPeriod] to its [Ending]. A capture shows
//     only a state, so the time of a change is a [Window].
//  3. nodes_*: findNodeStates infers each [Downtime] from the messages of a node and of its peers.
//     findCoverage finds when a node may have run that no log covers, and findAbsences when it
//     certainly did not work. The states also show a lost metadata quorum and lost disks.
//  4. outages_*: analyzePartitions (outages_of_partition.go) infers the outages of each [Partition]
//     from the logs. They come from stoppages, in which too few nodes worked, and from what only
//     the leaders show, such as a failover or a slow election. outage.go groups those that began
//     together. readHistory has already found the outages and risks that the captures show
//     (outages_from_captures.go).
//  5. incidents_*: narrowAndListIncidents (incident.go) makes one list of each [Incident] in both
//     sources: it narrows the captured outages to the logged ones, joins and explains them, and
//     puts the worst first. The headline, the table, the order of the errors and the JSON report
//     all follow that list. incidents_merge.go reconciles the other facts of the two sources.
//  6. report_*: conclude adds the effects of events, the caveats and the [Summary] with its
//     headline.
//
// Before these stages, [NewPerCluster] groups the input by cluster, and replacements.go decides
// which clusters have replaced each other.
//
// The other files have the [Timeline] and the types that the stages share. [Timeline.Select]
// removes what is not selected, and runs conclude on the rest. If it selects partitions, it also
// lists the incidents again. [Printable] renders the result.
//
// Outages are inferred, not measured, and those shorter than about a second are not reported.
// Incomplete logs are listed in [Timeline.Caveats], but not every gap can be detected. An
// undetected gap can hide an outage or distort its length, especially before Restate 1.7.4, which
// was the first release to log its leaders by default.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package timeline
