// Package timeline reconstructs the history of a cluster from its server logs and captures: when
// nodes were down, when partitions were unavailable, when each error began and ended, and why.
//
// [New] takes the messages that package serverlog parsed. It derives outages from the nodes first,
// and from the leaders second: nodes.go finds the downtimes, stoppages.go the times in which too
// few nodes worked, and recovery.go when each partition served again. partitions.go adds what only
// the leaders show, such as a failover, and campaigns.go the slow elections. [Printable] renders
// the result. Read new.go first, which calls these stages in order. For captures, begin with
// history.go.
//
// [NewPerCluster] also takes a [Series] of captures. It checks them in order, compares neighbours
// with package statediff, and follows each error through an [ErrorPeriod]. A capture shows only a
// state, so the time of a change is a [Window]. health.go adds what no error reports.
//
// incidents.go makes one list of each [Incident] in both sources, and ranking.go orders it. The
// headline, the table, the choice of events and the JSON report all read that list.
//
// Outages are inferred, not measured, and those shorter than about a second are not reported.
// Incomplete logs are listed in [Timeline.Caveats], but not every gap can be detected. An
// undetected gap can hide an outage or distort its length, especially before Restate 1.7.4, which
// was the first release to log its leaders by default.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package timeline
