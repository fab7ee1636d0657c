// Package timeline reconstructs the history of a cluster from its server logs and captures: when
// nodes were down, when partitions were unavailable, when each error began and ended, and why.
//
// [New] takes the messages that package serverlog parsed. It derives the downtimes of nodes, the
// gaps in the logs and the leaders of each partition, and from these the outages, the events and a
// headline. [Printable] renders the result. Read new.go first, which calls these stages in order,
// and then nodes.go and partitions.go. For captures, begin with history.go.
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
