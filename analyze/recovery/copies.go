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

// The folders of a data directory, and that of the snapshots beside it.
const (
	partitionFolder  = "db"
	logFolder        = "log-store"
	metadataFolder   = "replicated-metadata-server"
	repositoryFolder = "snapshots"
)

// A DataDir is the data directory of a node, as somebody brought it.
type DataDir struct {
	Folder string `json:"folder"`
	Node   Owner  `json:"node"`
	// Records is how many its log server ever got. Term and Index are those of the last write to the metadata: the highest term, and then the highest
	// index, is the newest.
	Records uint64 `json:"records"`
	Term    uint64 `json:"term"`
	Index   uint64 `json:"index"`
	// Use says what it is to the plan.
	Use CopyUse `json:"use"`

	node        *snapshots.Node
	fingerprint cluster.Fingerprint
	logServer   *stores.Store
	partitions  map[cluster.PartitionID]datadir.Partition
	damage      error // why there are no partitions
	blank       bool  // its log store is whole, and never had anything
	services    bool  // somebody registered some in its cluster; known for other clusters only
	backup      bool  // the disk itself is gone
}

// An Owner is the node that a copy is of, or in whose place it ran. No id stands for one that is not known: old clusters have an N0.
type Owner struct {
	ID    cluster.NodeID
	Known bool
}

// String is empty for an owner that is not known.
func (o Owner) String() string {
	if !o.Known {
		return ""
	}
	return o.ID.String()
}

// MarshalText prints the owner in a plan.
func (o Owner) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText reads it from a saved plan.
func (o *Owner) UnmarshalText(text []byte) error {
	*o = Owner{Known: len(text) > 0}
	if !o.Known {
		return nil
	}
	return o.ID.UnmarshalJSON(text)
}

// A CopyUse says what a copy is to a plan.
type CopyUse string

// What copies are.
const (
	InUse CopyUse = "used"
	// OldCopy has nothing that the others lack.
	OldCopy CopyUse = "older"
	// EmptyCopy is of a server that somebody started with an empty disk, and that has nothing yet.
	EmptyCopy CopyUse = "empty"
	// OtherCluster is of a server that somebody made a new cluster of.
	OtherCluster CopyUse = "other cluster"
)

// copiesOf finds the data directories, and says whose they are. Folders may have any name: what is in them tells.
func copiesOf(s *snapshots.Snapshot, fsys fs.FS) []DataDir {
	copies := []DataDir{}
	for _, c := range directories(s, fsys) {
		if c.node == nil {
			c.node = named(s, path.Base(c.Folder))
		}
		if c.node != nil {
			c.Node = Owner{c.node.ID, true}
		}
		c.readPartitions(fsys)
		switch {
		case c.Use == OtherCluster || differ(c.fingerprint, s.Fingerprint()):
			c.Use = OtherCluster
			c.readAlone(fsys)
		case c.node != nil && !holdsData(c.node):
			continue
		case c.Records+c.Index == 0 && !c.applied() && !c.torn():
			c.Use = EmptyCopy
		case c.node == nil:
			c.Use = OldCopy
		}
		copies = append(copies, *c)
	}
	slices.SortFunc(copies, func(a, b DataDir) int {
		return cmp.Or(cmp.Compare(a.Node.String(), b.Node.String()), cmp.Compare(a.Folder, b.Folder))
	})
	newest := make(map[*snapshots.Node]*DataDir)
	for i := range copies {
		c := &copies[i]
		switch other := newest[c.node]; {
		case c.Use != InUse:
		case other == nil:
			newest[c.node] = c
		case c.newer(other):
			newest[c.node], other.Use = c, OldCopy
		default:
			c.Use = OldCopy
		}
	}
	return copies
}

// directories are the folders that have a database of a node, with what the capture read of them.
func directories(s *snapshots.Snapshot, fsys fs.FS) map[string]*DataDir {
	found := make(map[string]*DataDir)
	at := func(dir string) *DataDir {
		if found[dir] == nil {
			found[dir] = &DataDir{Folder: dir, Use: InUse}
		}
		return found[dir]
	}
	for _, store := range s.Stores {
		if store.LogServer != nil {
			c := at(path.Dir(store.Name))
			c.logServer, c.Records = store, store.LogServer.Records()
			c.node = cmp.Or(s.Nodes.Get(cluster.NodeID(store.LogServer.NodeID)), c.node)
		}
		if store.Raft == nil {
			continue
		}
		for _, m := range store.Raft.Members {
			c := at(path.Dir(m.Directory))
			c.Term, c.Index = m.Last.Term, m.Last.Index
			c.node = cmp.Or(named(s, m.NodeName), s.Nodes.Get(cluster.NodeID(m.NodeID)), c.node)
		}
		for _, conflict := range store.Raft.Conflicts {
			if conflict.Foreign {
				at(path.Dir(store.Raft.Members[conflict.Member].Directory)).Use = OtherCluster
			}
		}
	}
	partitions, _ := fs.Glob(fsys, "*/"+partitionFolder) // the pattern is valid
	for _, folder := range partitions {
		at(path.Dir(folder))
	}
	for _, marker := range s.Markers {
		dir := path.Dir(string(marker.Document.Source.Name))
		if exists(fsys, dir, logFolder) || exists(fsys, dir, partitionFolder) || found[dir] != nil { // a capture of a running node has the marker alone
			at(dir).fingerprint = marker.Fingerprint
		}
	}
	for dir, c := range found {
		if c.logServer == nil {
			c.blank = datadir.IsIntact(fsys, path.Join(dir, logFolder))
		}
	}
	return found
}

// newer compares two copies of one node. The metadata tells best: a node that was replaced has fewer records than its backup.
func (c *DataDir) newer(other *DataDir) bool {
	order := 0
	if c.Index > 0 && other.Index > 0 {
		order = cmp.Or(cmp.Compare(c.Term, other.Term), cmp.Compare(c.Index, other.Index))
	}
	return cmp.Or(order, cmp.Compare(c.Records, other.Records), cmp.Compare(c.Index, other.Index)) > 0
}

// readPartitions reads the folder db, or db-0, db-1 and so on where each partition has its own. Nothing counts of a damaged one: the plan moves it away.
func (c *DataDir) readPartitions(fsys fs.FS) {
	folders := []string{partitionFolder}
	entries, _ := fs.ReadDir(fsys, c.Folder) // if it cannot be read, neither can db
	for _, entry := range entries {
		if own, _ := path.Match(partitionFolder+"-[0-9]*", entry.Name()); own {
			folders = append(folders, entry.Name())
		}
	}
	c.partitions = make(map[cluster.PartitionID]datadir.Partition)
	for _, folder := range folders {
		found, err := datadir.Partitions(fsys, path.Join(c.Folder, folder))
		if errors.Is(err, datadir.ErrNoDatabase) || errors.Is(err, fs.ErrNotExist) && len(folders) > 1 { // no partition is there
			continue
		} else if err != nil {
			c.partitions, c.damage = nil, err
			return
		}
		maps.Copy(c.partitions, found)
	}
}

// applied reports whether it has something of a partition.
func (c *DataDir) applied() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.partitions)), func(p datadir.Partition) bool { return p.Applied > 0 })
}

// torn reports whether its partitions are there, and damaged.
func (c *DataDir) torn() bool { return c.damage != nil && !errors.Is(c.damage, fs.ErrNotExist) }

// readAlone reads what a capture leaves out of another cluster.
func (c *DataDir) readAlone(fsys fs.FS) {
	found, _ := datadir.Read(fsys, path.Join(c.Folder, metadataFolder), path.Join(c.Folder, logFolder)) // it need not have both
	for _, store := range found {
		if store.LogServer != nil {
			c.Records = store.LogServer.Records()
		}
		c.services = c.services || slices.ContainsFunc(store.Values, func(v stores.Value) bool { return v.Key == string(documents.SchemaRegistry) })
	}
	for _, partition := range c.partitions {
		c.services = c.services || partition.Services != nil
	}
}

// holdsData is false for a node that only passes requests on, or only administers.
func holdsData(n *snapshots.Node) bool {
	return n.Has(cluster.RoleLogServer) || n.Has(cluster.RoleWorker) || n.Has(cluster.RoleMetadataServer)
}

func named(s *snapshots.Snapshot, name string) *snapshots.Node {
	nodes := s.Nodes.Registered(func(n *snapshots.Node) bool { return string(n.Name) == name })
	if name == "" || len(nodes) != 1 {
		return nil
	}
	return nodes[0]
}

// differ reports whether two fingerprints are those of different clusters. Old releases have none.
func differ(a, b cluster.Fingerprint) bool { return a != 0 && b != 0 && a != b }

func exists(fsys fs.FS, names ...string) bool {
	_, err := fs.Stat(fsys, path.Join(names...))
	return err == nil
}
