package describe

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// A Source describes an input of the capture: a document, a server configuration or a
// directory listing.
type Source struct {
	Source text.Untrusted `json:"source"`
	// Kind is the metadata key, the SQL table, or a description such as "server configuration".
	Kind    string `json:"kind"`
	Version uint32 `json:"version,omitempty"`
	Bytes   int64  `json:"bytes"`
	// Store is the kind of store from which the document was read, or empty for a plain file.
	Store string `json:"store,omitempty"`
	// SupersededBy names the source that is used in place of this duplicate. It is empty if this
	// source is used.
	SupersededBy text.Untrusted `json:"superseded_by,omitempty"`
	// Complete is false if a part of the source could not be read. The gaps have the details.
	Complete bool `json:"complete"`
}

// A Store describes a database or bucket whose files are in the capture, such as the database of
// etcd or the data directories of metadata servers.
type Store struct {
	Store  text.Untrusted `json:"store"`
	Kind   string         `json:"kind"`
	Format string         `json:"format"`
	Bytes  int64          `json:"bytes"`
	// Values counts the keys of Restate's metadata, OlderValues the overwritten and deleted values
	// that the store retains, and OtherKeys the keys that are not Restate's.
	Values      int `json:"values"`
	OlderValues int `json:"superseded_values"`
	OtherKeys   int `json:"other_keys"`
	// Problems counts the unreadable or malformed parts of the store. Each is also listed as a gap.
	Problems int `json:"problems"`
	// Loglets counts the loglets in a log server's store.
	Loglets int `json:"loglets,omitempty"`
	// Members are the metadata servers whose data directories were read, in directory order.
	Members []MetadataServer `json:"members,omitempty"`
}

// A MetadataServer describes the data directory of one metadata server.
type MetadataServer struct {
	Directory text.Untrusted `json:"directory"`
	// Node and NodeName identify the node. They are zero if the directory does not record them.
	Node     cluster.NodeID `json:"node,omitempty"`
	NodeName text.Untrusted `json:"node_name,omitempty"`
	// ClusterName and Fingerprint come from this member's own copy of nodes_config.
	ClusterName text.Untrusted `json:"cluster_name"`
	Fingerprint uint64         `json:"cluster_fingerprint,omitempty,string"`
	Bytes       int64          `json:"bytes"`
	// LastEntry and Term are the index and the term of the last entry in the member's Raft log.
	LastEntry uint64 `json:"last_entry"`
	Term      uint64 `json:"term"`
	// EntriesBehind is the number of Raft log entries by which this member trails the used member.
	// It is 0 if the two logs are not comparable.
	EntriesBehind uint64 `json:"entries_behind,omitempty"`
	// Used marks the member whose values are shown. OtherCluster marks a member of a different
	// cluster, Diverged one whose log contradicts that of the used member, TornWAL one whose
	// write-ahead log ends within a record, and Standby one that is not a voter.
	Used         bool `json:"used,omitempty"`
	OtherCluster bool `json:"other_cluster,omitempty"`
	Diverged     bool `json:"diverged,omitempty"`
	TornWAL      bool `json:"torn_wal,omitempty"`
	Standby      bool `json:"standby,omitempty"`
}

func describeDocument(capture *evidence.Capture, document *documents.Document, supersededBy text.Untrusted) Source {
	described := Source{
		Source:       document.Source.Name,
		Kind:         document.Key(),
		Version:      uint32(document.Version),
		Bytes:        document.Source.Size,
		SupersededBy: supersededBy,
		Complete:     document.Complete,
	}
	if store := capture.StoreOf(document.Source); store != nil {
		described.Store = string(store.Kind)
	}
	return described
}

// describeDocuments returns the documents in use, followed by the duplicates that they supersede.
func describeDocuments(capture *evidence.Capture) []Source {
	sources := []Source{}
	used := make(map[string]*documents.Document, len(capture.Documents))
	for _, document := range capture.Documents {
		sources = append(sources, describeDocument(capture, document, ""))
		if !document.Kind.IsLive() {
			used[document.Key()] = document
		}
	}
	listed := make(map[*documents.Document]bool)
	for _, duplicate := range capture.Duplicates {
		for _, document := range []*documents.Document{duplicate.Kept, duplicate.Discarded} {
			if kept := used[document.Key()]; kept != nil && kept != document && !listed[document] {
				listed[document] = true
				sources = append(sources, describeDocument(capture, document, kept.Source.Name))
			}
		}
	}
	return sources
}

// describeSources returns the documents, server configurations and listings, sorted by source.
func describeSources(capture *evidence.Capture) []Source {
	sources := describeDocuments(capture)
	addOther := func(source *text.Source, kind string) {
		sources = append(sources, Source{Source: source.Name, Kind: kind, Bytes: source.Size, Complete: true})
	}
	for i, config := range capture.Configs {
		// a compose file can define several servers
		if i == 0 || config.Source != capture.Configs[i-1].Source {
			addOther(config.Source, "server configuration")
		}
	}
	for _, listing := range capture.Listings {
		addOther(listing.Source, "listing of data directories")
	}
	slices.SortStableFunc(sources, func(a, b Source) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Version, b.Version))
	})
	return sources
}

func describeStores(capture *evidence.Capture) []Store {
	described := []Store{}
	for _, store := range capture.Stores {
		entry := Store{
			Store:       capture.StoreName(store),
			Kind:        string(store.Kind),
			Format:      store.Format,
			Bytes:       store.Size,
			Values:      len(store.Values),
			OlderValues: store.SupersededCount + len(store.Deleted),
			OtherKeys:   store.UnrelatedKeyCount,
			Problems:    len(store.ReadErrors),
		}
		if store.LogServer != nil {
			entry.Loglets = len(store.LogServer.Loglets)
		}
		if store.Raft != nil {
			entry.Members = describeMetadataServers(capture, store)
		}
		described = append(described, entry)
	}
	return described
}

func describeMetadataServers(capture *evidence.Capture, store *stores.Store) (described []MetadataServer) {
	raft := store.Raft
	used := &raft.Members[raft.SourceMember]
	for i := range raft.Members {
		member := &raft.Members[i]
		server := MetadataServer{
			Directory:   capture.StoreName(&stores.Store{Name: member.Directory}),
			NodeName:    text.Untrusted(member.NodeName),
			ClusterName: text.Untrusted(member.ClusterName),
			Fingerprint: member.Fingerprint,
			Node:        cluster.NodeID(member.NodeID),
			Bytes:       member.Size,
			LastEntry:   member.LastEntry.Index,
			Term:        member.LastEntry.Term,
			Used:        i == raft.SourceMember,
			TornWAL:     member.TornWrite != nil,
			Standby:     member.Standby,
		}
		for _, conflict := range raft.Conflicts {
			if conflict.Member == i {
				server.OtherCluster = conflict.OtherCluster
				server.Diverged = !conflict.OtherCluster
			}
		}
		if !server.OtherCluster && !server.Diverged {
			server.EntriesBehind = used.LastEntry.Index - min(member.LastEntry.Index, used.LastEntry.Index)
		}
		described = append(described, server)
	}
	return described
}
