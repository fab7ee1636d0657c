package recovery

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/datadir"
	"restate-lint/snapshots/stores/rocksdb"
)

// A Copy is the data directory of a node, as somebody brought it.
type Copy struct {
	Folder string `json:"folder"`
	// Node is whose it is; empty for one of another cluster.
	Node string `json:"node"`
	// Records is how many its log server ever got. Term and Index are those of the last write to the metadata: the highest term, and then the highest
	// index, is the newest.
	Records uint64 `json:"records"`
	Term    uint64 `json:"term"`
	Index   uint64 `json:"index"`
	// Use says what it is to the plan.
	Use CopyUse `json:"use"`

	node       *snapshots.Node
	logServer  *stores.Store
	partitions map[cluster.PartitionID]datadir.Partition
	damage     error // why partitions may be missing, or too old
}

// A CopyUse says what a copy is to a plan.
type CopyUse string

// What copies are.
const (
	InUse CopyUse = "used"
	// OldCopy is one of a node of which there is a newer one.
	OldCopy CopyUse = "older"
	// EmptyCopy is of a server that somebody started with an empty disk, and that has nothing yet.
	EmptyCopy CopyUse = "empty"
	// OtherCluster is of a server that somebody made a new cluster of.
	OtherCluster CopyUse = "other cluster"
)

// copiesOf finds the data directories, and says whose they are. Folders may have any name: what is in them tells.
func copiesOf(s *snapshots.Snapshot, fsys fs.FS) []Copy {
	found := make(map[string]*Copy)
	at := func(dir string) *Copy {
		if found[dir] == nil {
			found[dir] = &Copy{Folder: dir, Use: InUse}
		}
		return found[dir]
	}
	named := func(name string) *snapshots.Node {
		nodes := s.Nodes.Registered(func(n *snapshots.Node) bool { return string(n.Name) == name })
		if name == "" || len(nodes) != 1 {
			return nil
		}
		return nodes[0]
	}
	for _, store := range s.Stores {
		if store.LogServer != nil {
			c := at(path.Dir(store.Name))
			c.logServer = store
			c.node = s.Nodes.Get(cluster.NodeID(store.LogServer.NodeID))
			for _, loglet := range store.LogServer.Loglets {
				c.Records += loglet.LocalTail - 1
			}
		}
		if store.Raft == nil {
			continue
		}
		for _, m := range store.Raft.Members {
			c := at(path.Dir(m.Directory))
			c.Term, c.Index = m.Last.Term, m.Last.Index
			c.node = named(m.NodeName)
			if c.node == nil {
				c.node = s.Nodes.Get(cluster.NodeID(m.NodeID))
			}
		}
		for _, conflict := range store.Raft.Conflicts {
			if conflict.Foreign {
				at(path.Dir(store.Raft.Members[conflict.Member].Directory)).Use = OtherCluster
			}
		}
	}
	if folders, err := fs.ReadDir(fsys, "."); err == nil {
		for _, folder := range folders {
			if _, err := fs.Stat(fsys, path.Join(folder.Name(), partitionFolder)); err == nil {
				at(folder.Name())
			}
		}
	}
	for _, marker := range s.Markers {
		c := found[path.Dir(string(marker.Document.Source.Name))]
		if c != nil && s.Fingerprint() != 0 && marker.Fingerprint != 0 && marker.Fingerprint != s.Fingerprint() {
			c.Use = OtherCluster
		}
	}
	copies := make([]Copy, 0, len(found))
	for dir, c := range found {
		if c.node == nil {
			c.node = named(path.Base(dir))
		}
		c.readPartitions(fsys)
		if c.Use == InUse && c.Records+c.Index == 0 && len(c.partitions) == 0 && (c.damage == nil || errors.Is(c.damage, fs.ErrNotExist)) {
			c.Use = EmptyCopy
		}
		if c.node != nil {
			c.Node = c.node.ID.String()
		}
		copies = append(copies, *c)
	}
	slices.SortFunc(copies, func(a, b Copy) int { // the newest of each node first
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(b.Records, a.Records), cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index), cmp.Compare(a.Folder, b.Folder))
	})
	has := make(map[*snapshots.Node]bool)
	for i := range copies {
		c := &copies[i]
		if c.Use == InUse && (c.node == nil || has[c.node]) {
			c.Use = OldCopy
		} else if c.Use == InUse {
			has[c.node] = true
		}
	}
	return copies
}

// partitionFolder is where a node keeps its partitions.
const partitionFolder = "db"

func (c *Copy) readPartitions(fsys fs.FS) {
	found, err := datadir.Partitions(fsys, path.Join(c.Folder, partitionFolder))
	if !errors.Is(err, rocksdb.ErrNone) { // it runs no partition
		c.damage = err
	}
	several, _ := fs.Glob(fsys, path.Join(c.Folder, partitionFolder+"-[0-9]*"))
	if len(several) > 0 {
		c.damage = errSeveral
	}
	c.partitions = make(map[cluster.PartitionID]datadir.Partition)
	for id, partition := range found {
		c.partitions[cluster.PartitionID(id)] = partition
	}
}

// errSeveral says that each partition has a database of its own.
var errSeveral = errors.New("folders such as db-0 cannot be read here")

type nodeList []cluster.NodeID

func (list nodeList) has(id cluster.NodeID) bool { return slices.Contains(list, id) }

func nodeNames(ids []cluster.NodeID) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = id.String()
	}
	return names
}
