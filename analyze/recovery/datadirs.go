package recovery

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/datadir"
)

// The subdirectories of a node's data directory, and the directory of the snapshot repository next
// to the data directories.
const (
	partitionStoreDir     = "db"
	logStoreDir           = "log-store"
	metadataServerDir     = "replicated-metadata-server"
	snapshotRepositoryDir = "snapshots"
)

// A DataDir is a copy of a node's data directory that the operator supplied.
type DataDir struct {
	Path string `json:"path"`
	Node Owner  `json:"node"`
	// RecordCount is the number of records that the node's log server has ever stored. Term and
	// Index identify the last entry of its metadata Raft log; the highest term, then the highest
	// index, is the most recent.
	RecordCount uint64 `json:"record_count"`
	Term        uint64 `json:"term"`
	Index       uint64 `json:"index"`
	// Use is the role of this directory in the plan.
	Use DataDirUse `json:"use"`

	node          *snapshots.Node
	fingerprint   cluster.Fingerprint
	logServer     *stores.Store
	walDir        string // path of the log store's write-ahead logs, if they are not in its directory
	partitions    map[cluster.PartitionID]datadir.PartitionState
	partitionsErr error // why the partition stores could not be read
	blankLogStore bool  // the log store is intact and has never been written to
	hasServices   bool  // its cluster has registered services; set only for DirOtherCluster
	isBackup      bool  // the node's disk is lost, so this directory is a backup
}

// An Owner is the node that a data directory belongs to, or that its server replaced. Known is a
// separate field because no id can mean "unknown": old clusters have a node N0.
type Owner struct {
	ID    cluster.NodeID
	Known bool
}

// String returns the node id, such as "N3", or "" if the owner is unknown.
func (o Owner) String() string {
	if !o.Known {
		return ""
	}
	return o.ID.String()
}

// MarshalText encodes the owner as String does, for the JSON form of a plan.
func (o Owner) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText parses the output of MarshalText.
func (o *Owner) UnmarshalText(text []byte) error {
	*o = Owner{Known: len(text) > 0}
	if !o.Known {
		return nil
	}
	return o.ID.UnmarshalJSON(text)
}

// A DataDirUse classifies a data directory by its role in a recovery plan.
type DataDirUse string

// The roles of data directories in a plan.
const (
	// DirUsed is a directory whose data the plan relies on.
	DirUsed DataDirUse = "used"
	// DirSuperseded is a directory that adds nothing to the others, such as an older copy of the
	// same node.
	DirSuperseded DataDirUse = "superseded"
	// DirEmpty belongs to a server that was started with an empty disk and has no data yet.
	DirEmpty DataDirUse = "empty"
	// DirOtherCluster belongs to a different cluster, typically one provisioned on replacement
	// servers.
	DirOtherCluster DataDirUse = "other cluster"
)

// classifyDataDirs finds the data directories in fsys, and determines the owner and use of each.
// The owner is taken from the content, and from the directory name only as a fallback. At most one
// directory per node is used. It fails if a partition store is not supported.
func classifyDataDirs(s *snapshots.Snapshot, fsys fs.FS) ([]DataDir, error) {
	dirs := []DataDir{}
	found := findDataDirs(s, fsys)
	for _, dir := range slices.Sorted(maps.Keys(found)) {
		c := found[dir]
		if c.node == nil {
			c.node = nodeByName(s, path.Base(c.Path))
		}
		if c.node != nil {
			c.Node = Owner{c.node.ID, true}
		}
		if c.readPartitions(fsys); errors.Is(c.partitionsErr, errors.ErrUnsupported) {
			return nil, unreadInputError("the partition stores in " + c.Path + ": " + c.partitionsErr.Error())
		}
		switch {
		case c.Use == DirOtherCluster || fingerprintsDiffer(c.fingerprint, s.Fingerprint()):
			c.Use = DirOtherCluster
			c.readOtherCluster(fsys)
		case c.node != nil && !isStateful(c.node):
			continue
		case c.RecordCount+c.Index == 0 && !c.hasAppliedRecords() && !c.hasCorruptPartitions():
			c.Use = DirEmpty
		case c.node == nil:
			c.Use = DirSuperseded
		}
		dirs = append(dirs, *c)
	}
	slices.SortFunc(dirs, func(a, b DataDir) int {
		return cmp.Or(cmp.Compare(a.Node.String(), b.Node.String()), cmp.Compare(a.Path, b.Path))
	})
	newest := make(map[*snapshots.Node]*DataDir)
	for i := range dirs {
		c := &dirs[i]
		switch other := newest[c.node]; {
		case c.Use != DirUsed:
		case other == nil:
			newest[c.node] = c
		case c.isNewerThan(other):
			newest[c.node], other.Use = c, DirSuperseded
		default:
			c.Use = DirSuperseded
		}
	}
	return dirs, nil
}

// findDataDirs returns, by path, the directories that contain a node's databases, with the log
// server and Raft state that the capture read from them.
func findDataDirs(s *snapshots.Snapshot, fsys fs.FS) map[string]*DataDir {
	found := make(map[string]*DataDir)
	dirAt := func(dir string) *DataDir {
		if found[dir] == nil {
			found[dir] = &DataDir{Path: dir, Use: DirUsed}
		}
		return found[dir]
	}
	for _, store := range s.Stores {
		if store.LogServer != nil {
			c := dirAt(path.Dir(store.Name))
			c.logServer, c.RecordCount = store, store.LogServer.RecordCount()
			c.walDir = datadir.WALDir(fsys, store.Name)
			c.node = cmp.Or(s.Nodes.Get(cluster.NodeID(store.LogServer.NodeID)), c.node)
		}
		if store.Raft == nil {
			continue
		}
		for _, m := range store.Raft.Members {
			c := dirAt(path.Dir(m.Directory))
			c.Term, c.Index = m.LastEntry.Term, m.LastEntry.Index
			c.node = cmp.Or(nodeByName(s, m.NodeName), s.Nodes.Get(cluster.NodeID(m.NodeID)), c.node)
		}
		for _, conflict := range store.Raft.Conflicts {
			if conflict.OtherCluster {
				dirAt(path.Dir(store.Raft.Members[conflict.Member].Directory)).Use = DirOtherCluster
			}
		}
	}
	partitions, _ := fs.Glob(fsys, "*/"+partitionStoreDir) // cannot fail: the pattern is valid
	for _, folder := range partitions {
		dirAt(path.Dir(folder))
	}
	for _, marker := range s.Markers {
		dir := path.Dir(string(marker.Document.Source.Name))
		// a capture of a running node has only the cluster marker
		if pathExists(fsys, dir, logStoreDir) || pathExists(fsys, dir, partitionStoreDir) || found[dir] != nil {
			dirAt(dir).fingerprint = marker.Fingerprint
		}
	}
	for dir, c := range found {
		if c.logServer == nil {
			c.blankLogStore = datadir.IsIntact(fsys, path.Join(dir, logStoreDir))
		}
	}
	return found
}

// isNewerThan reports whether d is a more recent copy of a node than other. The Raft position takes
// precedence over the record count, because a node whose disk was replaced has fewer records than
// its older backup.
func (d *DataDir) isNewerThan(other *DataDir) bool {
	order := 0
	if d.Index > 0 && other.Index > 0 {
		order = cmp.Or(cmp.Compare(d.Term, other.Term), cmp.Compare(d.Index, other.Index))
	}
	return cmp.Or(order, cmp.Compare(d.RecordCount, other.RecordCount), cmp.Compare(d.Index, other.Index)) > 0
}

// readPartitions reads the partition stores in "db", or in "db-0", "db-1", ... if each partition
// has its own database. If any database is corrupt, it discards all partition stores and sets
// partitionsErr.
func (d *DataDir) readPartitions(fsys fs.FS) {
	folders := []string{partitionStoreDir}
	entries, _ := fs.ReadDir(fsys, d.Path) // if this fails, reading "db" reports the error
	for _, entry := range entries {
		if perPartition, _ := path.Match(partitionStoreDir+"-[0-9]*", entry.Name()); perPartition {
			folders = append(folders, entry.Name())
		}
	}
	d.partitions = make(map[cluster.PartitionID]datadir.PartitionState)
	for _, folder := range folders {
		found, err := datadir.ReadPartitions(fsys, path.Join(d.Path, folder))
		// no partition stores in this directory
		if errors.Is(err, datadir.ErrNoDatabase) || errors.Is(err, fs.ErrNotExist) && len(folders) > 1 {
			continue
		} else if err != nil {
			d.partitions, d.partitionsErr = nil, err
			return
		}
		maps.Copy(d.partitions, found)
	}
}

// hasAppliedRecords reports whether any partition store in d has applied a log record.
func (d *DataDir) hasAppliedRecords() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(d.partitions)), func(p datadir.PartitionState) bool { return p.AppliedLSN > 0 })
}

// hasCorruptPartitions reports whether d has a partition database that exists but cannot be read.
func (d *DataDir) hasCorruptPartitions() bool {
	return d.partitionsErr != nil && !errors.Is(d.partitionsErr, fs.ErrNotExist)
}

// readOtherCluster sets the record count and hasRestoredSchema for a directory of another cluster,
// whose stores the capture omits.
func (d *DataDir) readOtherCluster(fsys fs.FS) {
	// either database may be absent
	found, _ := datadir.Read(fsys, path.Join(d.Path, metadataServerDir), path.Join(d.Path, logStoreDir))
	for _, store := range found {
		if store.LogServer != nil {
			d.RecordCount = store.LogServer.RecordCount()
		}
		d.hasServices = d.hasServices ||
			slices.ContainsFunc(store.Values, func(v stores.Value) bool { return v.Key == string(documents.SchemaRegistry) })
	}
	for _, partition := range d.partitions {
		d.hasServices = d.hasServices || partition.SchemaRegistry != nil
	}
}

// isStateful reports whether n stores data. It is false for a node with only the ingress or admin
// role.
func isStateful(n *snapshots.Node) bool {
	return n.HasRole(cluster.RoleLogServer) || n.HasRole(cluster.RoleWorker) || n.HasRole(cluster.RoleMetadataServer)
}

// nodeByName returns the only registered node with the given name, or nil.
func nodeByName(s *snapshots.Snapshot, name string) *snapshots.Node {
	nodes := s.Nodes.Registered(func(n *snapshots.Node) bool { return string(n.Name) == name })
	if name == "" || len(nodes) != 1 {
		return nil
	}
	return nodes[0]
}

// fingerprintsDiffer reports whether a and b identify different clusters. A zero fingerprint, which
// old releases have, matches any cluster.
func fingerprintsDiffer(a, b cluster.Fingerprint) bool { return a != 0 && b != 0 && a != b }

func pathExists(fsys fs.FS, names ...string) bool {
	_, err := fs.Stat(fsys, path.Join(names...))
	return err == nil
}
