// Package storescan detects metadata stores among the files of a capture, and passes them to the
// matching reader: package etcd, objectstore or datadir.
package storescan
