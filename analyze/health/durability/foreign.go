package durability

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// ForeignData lists the nodes whose data directories come from another cluster, or from a diverged
// history of this cluster. The evidence is in their log stores, their cluster markers and their
// metadata servers. Restate 1.7.12 and 1.8.1 accept such a data directory if the cluster name is
// the same, and serve its records.
type ForeignData struct {
	// Nodes maps each node that is known to have foreign data to the evidence.
	Nodes map[cluster.NodeID]*ForeignProof
	// IsUnattributed is true if the capture has data of two clusters, and does not show which node
	// uses the foreign part, or which part is foreign.
	IsUnattributed bool
	// Suspects are the registered nodes that may have foreign data if IsUnattributed is true, in
	// ascending order.
	Suspects []cluster.NodeID
}

// A ForeignProof is the evidence that a node has foreign data.
type ForeignProof struct {
	// Row, if not nil, is the row in which the node's log server reports another sequencer for a
	// segment than the log metadata does. If Row is nil, the evidence is a cluster marker or a
	// metadata server that belongs to another cluster, and Directory is the path of its data directory
	// in the capture.
	Row       *evidence.LogletWorker
	Directory text.Untrusted
	Pos       text.Position
}

// Exists reports whether any node has foreign data, or may have.
func (f *ForeignData) Exists() bool { return len(f.Nodes) > 0 || f.IsUnattributed }

// A ClusterIdentity is the name and the fingerprint of a cluster. Each is zero if it is not known.
type ClusterIdentity struct {
	Name        text.Untrusted
	Fingerprint cluster.Fingerprint
}

// IdentityOf returns the identity of the cluster that is recorded in marker.
func IdentityOf(marker *disks.Marker) ClusterIdentity {
	return ClusterIdentity{marker.ClusterName, marker.Fingerprint}
}

// Mismatch compares two identities. name is true if both names are known and differ, and
// fingerprint is true if both fingerprints are known and differ.
func (c ClusterIdentity) Mismatch(other ClusterIdentity) (name, fingerprint bool) {
	return c.Name != "" && other.Name != "" && c.Name != other.Name,
		c.Fingerprint != 0 && other.Fingerprint != 0 && c.Fingerprint != other.Fingerprint
}

// A dataDirectory describes to which cluster one captured data directory belongs, according to its
// cluster marker and the database of its metadata server.
type dataDirectory struct {
	path string
	// nodeName is the node name that the directory's metadata server has stored, or "".
	nodeName string
	// isOwn is true if a file in the directory records the same name and fingerprint as this cluster
	// has. If the cluster's fingerprint is unknown, the file must have none either.
	isOwn bool
	// foreign is the evidence that a file in the directory belongs to another cluster, or nil.
	foreign *ForeignProof
	// hasOtherName is true if that file records another cluster name, so that no server of this
	// cluster can run on the directory.
	hasOtherName bool
}

// findForeignDirectories returns the part of ForeignData that the captured data directories show.
// inspectLogStores adds the evidence of the log servers.
func findForeignDirectories(capture *evidence.Capture) ForeignData {
	data := ForeignData{Nodes: make(map[cluster.NodeID]*ForeignProof)}
	foreign, others := lists.Split(readDataDirectories(capture), func(d *dataDirectory) bool { return d.foreign != nil })
	hasTwoHistories := hasRaftConflict(capture, func(c stores.Conflict) bool { return c.SafetyViolation })
	if len(foreign) == 0 && !hasTwoHistories {
		return data
	}
	nodes := capture.Nodes.Registered(func(*snapshots.Node) bool { return true })
	all := snapshots.NodeIDs(nodes)
	own := lists.Filter(others, func(d *dataDirectory) bool { return d.isOwn })
	hasOwn := make(map[cluster.NodeID]bool)
	for _, directory := range own {
		if owners := directory.possibleOwners(nodes); len(owners) == 1 {
			hasOwn[owners[0]] = true
		}
	}
	for _, directory := range foreign {
		switch owners := directory.possibleOwners(nodes); {
		case len(owners) == 0:
			unseen := lists.Filter(all, func(id cluster.NodeID) bool { return !hasOwn[id] })
			data.Suspects = lists.SortedUnion(data.Suspects, unseen)
		case len(owners) > 1, hasOwn[owners[0]], directory.hasOtherName:
			data.Suspects = lists.SortedUnion(data.Suspects, owners)
		default:
			data.Nodes[owners[0]] = directory.foreign
		}
	}
	// The nodes configuration may itself come from the foreign cluster, so blame single nodes only if
	// a majority of the directories supports it. If the capture contains the metadata servers of two
	// clusters, the loader has only guessed which of them to read.
	isGuessed := hasRaftConflict(capture, func(c stores.Conflict) bool { return c.OtherCluster })
	isOutvoted := len(foreign) >= len(own) && (len(foreign) > 1 || isGuessed)
	isSideUnknown := hasTwoHistories || isOutvoted || 2*len(data.Nodes) >= len(all)
	if isSideUnknown {
		clear(data.Nodes)
		data.Suspects = all
	}
	data.IsUnattributed = isSideUnknown || len(data.Suspects) > 0
	return data
}

func hasRaftConflict(capture *evidence.Capture, match func(stores.Conflict) bool) bool {
	return slices.ContainsFunc(capture.Stores, func(store *stores.Store) bool {
		return store.Raft != nil && slices.ContainsFunc(store.Raft.Conflicts, match)
	})
}

// readDataDirectories returns the captured data directories, sorted by path, and determines which
// of them belong to this cluster. It takes the cluster's identity from the nodes configuration or,
// if that is missing, from the first files that record one.
func readDataDirectories(capture *evidence.Capture) []*dataDirectory {
	var own ClusterIdentity
	if nodes := capture.Nodes; nodes != nil {
		own.Name = nodes.ClusterName
		if len(capture.Markers)+len(capture.Stores) > 0 && !capture.HasInexactNumbers(nodes.Document) {
			own.Fingerprint = nodes.Fingerprint
		}
	}
	byPath := make(map[string]*dataDirectory)
	compare := func(file string, found ClusterIdentity, pos text.Position) *dataDirectory {
		if capture.Nodes == nil {
			own = ClusterIdentity{cmp.Or(own.Name, found.Name), cmp.Or(own.Fingerprint, found.Fingerprint)}
		}
		directory := cmp.Or(byPath[path.Dir(file)], &dataDirectory{path: path.Dir(file)})
		byPath[directory.path] = directory
		directory.isOwn = directory.isOwn || found == own
		if name, fingerprint := own.Mismatch(found); name || fingerprint {
			directory.foreign = &ForeignProof{Directory: text.Untrusted(directory.path), Pos: pos}
			directory.hasOtherName = name
		}
		return directory
	}
	for _, store := range lists.Filter(capture.Stores, func(s *stores.Store) bool { return s.Raft != nil }) {
		for _, member := range store.Raft.Members {
			found := ClusterIdentity{text.Untrusted(member.ClusterName), cluster.Fingerprint(member.Fingerprint)}
			pos := capture.ReadErrorPos(store, stores.ReadError{Source: member.Directory})
			compare(member.Directory, found, pos).nodeName = member.NodeName
		}
	}
	for _, marker := range capture.Markers {
		if found := IdentityOf(marker); found != (ClusterIdentity{}) {
			compare(string(marker.Document.Source.Name), found, marker.FingerprintPos)
		}
	}
	return slices.SortedFunc(maps.Values(byPath), func(a, b *dataDirectory) int { return cmp.Compare(a.path, b.path) })
}

// possibleOwners returns those of the given nodes that may use the directory, because their name is
// that of the directory, or the one that its metadata server has stored. A server uses
// BASE-DIR/NODE-NAME, and the capture script replaces the slashes of that path by underscores. The
// node id in the directory is ignored, because an id from another cluster means nothing in this
// one.
func (d *dataDirectory) possibleOwners(nodes []*snapshots.Node) []cluster.NodeID {
	folder := "_" + path.Base(d.path)
	return snapshots.NodeIDs(lists.Filter(nodes, func(node *snapshots.Node) bool {
		name := string(node.Name)
		return name != "" && (name == d.nodeName || strings.HasSuffix(folder, "_"+name))
	}))
}
