// Package given describes the state of a small cluster for one row of a decision table. [Cluster]
// returns the capture of a healthy cluster, and each [Fact] changes one thing about it.
package given
