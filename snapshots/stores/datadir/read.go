// Package datadir reads the RocksDB directories in the data directories of nodes: those of metadata servers and of log
// servers. A node that was stopped or killed leaves them behind.
package datadir

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/stores"
)

// Read reads the RocksDB directories of one cluster's nodes, and tells from their content what they are. The directories of
// metadata servers give one store, as they are copies of one log; those of log servers, which come after it, one each. Log servers of another cluster are left
// out. Unread says of each directory that could not be read at all, or that is none of these, why; the others are read all the same.
func Read(fsys fs.FS, dirs ...string) (found []*stores.Store, unread []stores.Problem) {
	byKind := make(map[stores.Kind][]directory)
	for _, name := range dirs {
		dir, err := openDirectory(fsys, name)
		if err != nil {
			unread = append(unread, stores.Problem{Source: name, Reason: err.Error()})
		} else if kind := dir.kind(); kind != "" {
			byKind[kind] = append(byKind[kind], dir)
		} else { // what could not be read may be why
			unread = append(append(unread, dir.db.Problems()...), stores.Problem{Source: name, Reason: dir.unknown()})
		}
	}
	var servers []*stores.Store
	written := make(map[string]uint64) // how many records a node ever got, by its directory
	for _, dir := range byKind[stores.LogServer] {
		server := logServer(dir)
		servers = append(servers, server)
		written[path.Dir(dir.name)] += server.LogServer.Records()
	}
	if members := byKind[stores.MetadataServer]; len(members) > 0 {
		found = append(found, metadataServers(members, written))
		raft := found[0].Raft
		for _, conflict := range raft.Conflicts {
			node := path.Dir(raft.Members[conflict.Member].Directory)
			servers = slices.DeleteFunc(servers, func(server *stores.Store) bool { return conflict.Foreign && path.Dir(server.Name) == node })
		}
	}
	return append(found, servers...), unread
}

// kind tells what a database is of from its families and keys; it is empty for others.
func (d directory) kind() stores.Kind {
	for entry := range d.db.Scan("metadata") {
		switch key := string(entry.Key); {
		case key == storageMarkerKey: // a server that has nothing else yet
			if name, id, _ := readMarker(entry.Value); name != "" {
				return stores.MetadataServer
			} else if id > 0 {
				return stores.LogServer
			}
		case key == raftSnapshotKey, key == raftHardStateKey, key == raftConfStateKey, key == raftServerStateKey:
			return stores.MetadataServer
		case isLogletKey(entry.Key):
			return stores.LogServer
		}
	}
	for key := range d.db.Highest("data", 1) {
		switch {
		case len(key) == raftLogKeySize && key[0] == raftLogKey:
			return stores.MetadataServer
		case len(key) == logletKeySize+8 && key[0] == recordKey:
			return stores.LogServer
		}
	}
	return ""
}

// partitionFamily is how the families are called in which partitions keep their state, but for the number.
const partitionFamily = "data-"

// unknown says what a database is that is of none of these.
func (d directory) unknown() string {
	families := d.db.Families()
	if slices.ContainsFunc(families, func(name string) bool { return strings.HasPrefix(name, partitionFamily) }) {
		return "a RocksDB database in which partitions keep their state: it holds no metadata of the cluster, and is not read"
	}
	text := "a RocksDB database, but as far as it can be read neither that of a metadata server nor of a log server"
	if len(families) > 0 {
		names := strings.Join(families, ", ")
		text += " (its column families: " + names[:min(len(names), maxText)] + ")"
	}
	return text
}
