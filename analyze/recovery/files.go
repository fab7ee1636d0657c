package recovery

import (
	"bytes"
	_ "embed"
	"fmt"
	"maps"
	"slices"

	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// place decides who begins with the partitions and their logs: the nodes that have some, or else those that begin anew. Without any copy, N1 begins alone.
func (r *Plan) place() error {
	s, one := r.captured, cluster.Replication{Node: 1}
	if r.anew() {
		r.servers = seed.Group{Nodes: []cluster.NodeID{1}, Replication: one}
		r.workers, r.reduced = r.servers, true
		return nil
	}
	group := func(role cluster.Role, wanted cluster.Replication, lower func(cluster.Replication, []cluster.Member) (cluster.Replication, bool)) seed.Group {
		anew := func(n *snapshots.Node) bool { return r.replaced(n) || role == cluster.RoleLogServer && r.emptied(n) }
		ids := r.survivors(func(c *DataDir) bool { return c.node.Has(role) && !anew(c.node) })
		if len(ids) == 0 {
			ids = r.nodes(func(n *snapshots.Node) bool { return n.Has(role) && anew(n) })
		}
		members := s.Nodes.Members(ids)
		for i := range members {
			members[i].State = cluster.StorageReadWrite
		}
		if wanted.Copies() == 0 {
			wanted = one
		}
		possible, _ := lower(wanted, members)
		r.reduced = r.reduced || possible != wanted
		return seed.Group{Nodes: ids, Replication: possible}
	}
	r.servers = group(cluster.RoleLogServer, logReplication(s), cluster.LowerForLogs)
	r.workers = group(cluster.RoleWorker, s.Partitions.Replication, cluster.LowerForPartitions)
	if s.Logs != nil && s.Logs.DefaultProvider != nil {
		r.servers.Size = s.Logs.DefaultProvider.TargetNodesetSize
	}
	if len(r.servers.Nodes) == 0 || len(r.workers.Nodes) == 0 {
		return fmt.Errorf("%w without a log server and a worker", ErrNoRecovery)
	}
	return nil
}

// PlanFile is the plan itself, for Verify.
const PlanFile = "plan.json"

// What does not depend on the cluster: how the settings change, and scripts that fill the metadata store and make the rules.
// put.sh goes on with one of the two scripts behind it.
var (
	//go:embed files/restate.toml
	settings []byte
	//go:embed files/put.sh
	putScript string
	//go:embed files/new-store.sh
	newStoreScript string
	//go:embed files/kept-store.sh
	keptStoreScript string
	//go:embed files/rules.sh
	rulesScript []byte
)

// mostVersions bounds how often a document is put, at some 20 versions a second.
const mostVersions = 100_000

// files are what the steps need, by their names: the documents, and the script that puts them.
func (r *Plan) files() (map[string][]byte, error) {
	docs, err := r.documents()
	if err != nil {
		return nil, err
	}
	fingerprint := r.captured.Fingerprint()
	if r.captured.Nodes == nil {
		fingerprint = r.captured.Repository.Latest[0].Fingerprint
	}
	files := map[string][]byte{"fingerprint": fmt.Appendln(nil, uint64(fingerprint))}
	for _, d := range docs {
		if d.Version > mostVersions && !r.kept {
			return nil, fmt.Errorf("%w with version %d of %s: each one takes a command. Ask Restate's developers", ErrNoRecovery, d.Version, d.Key)
		}
		files[d.Key+".json"] = d.Text
		files["versions"] = fmt.Appendln(files["versions"], d.Key, uint32(d.Version))
	}
	for kind, trims := range r.trims {
		script := []byte("#!/bin/sh\n# Trims records that snapshots have. A partition that is behind them loads its snapshot then.\nset -eu\n")
		for _, t := range trims {
			script = fmt.Appendf(script, "restatectl --yes logs trim --trim-point %d %d\n", uint64(t.until), uint64(t.log))
		}
		files[kind.script()] = script
	}
	if r.kept {
		files["put.sh"], files["nodes.sh"] = []byte(putScript+keptStoreScript), r.nodesScript()
		return files, nil
	}
	files["put.sh"], files["restate.toml"] = []byte(putScript+newStoreScript), settings
	if r.rules != nil {
		files["rules.json"], files["rules.changed.json"] = seed.Rules(r.rules.Text)
		files["rules.version"], files["rules.sh"] = fmt.Appendln(nil, uint32(r.rules.Version)), rulesScript
	}
	return files, nil
}

// documents are those that the store gets. One that is kept has its nodes, services and rules.
func (r *Plan) documents() ([]seed.Document, error) {
	s := r.captured
	begin := make([]seed.Partition, len(r.Partitions))
	for i := range r.Partitions {
		begin[i] = r.Partitions[i].begin
	}
	docs := seed.Begin(begin, r.servers, r.workers)
	for i, d := range []*documents.Document{s.Document(documents.BifrostConfig), s.Document(documents.PartitionTable)} {
		if d != nil {
			docs[len(docs)-2+i].Version = d.Version
		}
	}
	if r.services != nil && !r.kept {
		docs = append(docs, *r.services)
	}
	if r.kept || r.anew() {
		return docs, nil
	}
	var text bytes.Buffer
	if err := load.Print(&text, s.Nodes.Document); err != nil {
		return nil, err
	}
	nodes, err := seed.StartAnew(text.Bytes(), r.states())
	return append(docs, seed.Document{Key: string(documents.NodesConfig), Text: nodes, Version: s.Nodes.Document.Version}), err
}

// states are those of the log servers that get another one.
func (r *Plan) states() map[cluster.NodeID]cluster.StorageState {
	states := make(map[cluster.NodeID]cluster.StorageState)
	for _, n := range r.captured.Nodes.Registered(func(n *snapshots.Node) bool { return n.Storage != cluster.StorageProvisioning }) {
		if r.replaced(n) || r.emptied(n) {
			states[n.ID] = cluster.StorageProvisioning
		} else if slices.Contains(r.servers.Nodes, n.ID) && n.Storage != cluster.StorageReadWrite { // it was on its way out
			states[n.ID] = cluster.StorageReadWrite
		}
	}
	return states
}

// nodesScript changes the nodes in a store that is kept. Their document cannot be put: each start of a server changes it.
func (r *Plan) nodesScript() []byte {
	script := []byte("# put.sh runs this. It lets the lost nodes come back empty.\n")
	states := r.states()
	for _, id := range slices.Sorted(maps.Keys(states)) {
		script = fmt.Appendf(script, "restatectl --yes nodes set-storage-state --nodes %v --storage-state %s --force\n", id, states[id])
	}
	for _, id := range r.lostMembers() {
		script = fmt.Appendf(script, "restatectl --yes metadata-server remove-node %v\n", id)
	}
	return script
}
