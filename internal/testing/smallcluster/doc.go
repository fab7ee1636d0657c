// Package smallcluster generates the metadata of a cluster whose nodes, segments and replica sets a
// test lists one by one. The tests of the gates share it. Package given builds a cluster with live
// state, and package testcluster a large one.
package smallcluster
