// Package given builds the capture of a small cluster for one case of a table-driven test.
// [Cluster] returns the capture of a healthy cluster, and each [Fact] that is passed to it changes
// one thing, as in given.Cluster(t, given.Removed(3)). Nodes are identified by number: 3 means N3.
package given
