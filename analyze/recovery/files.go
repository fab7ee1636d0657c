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

// chooseInitialPlacement selects the log servers and workers that the recovered cluster starts
// with, and lowers replication to what they can satisfy. It prefers nodes that still have data, and
// otherwise uses nodes that restart empty. If only snapshots survive, N1 starts alone.
func (r *Plan) chooseInitialPlacement() error {
	s, one := r.capture, cluster.Replication{Node: 1}
	if r.startsFromScratch() {
		r.logServers = seed.Placement{Nodes: []cluster.NodeID{1}, Replication: one}
		r.workers, r.replicationReduced = r.logServers, true
		return nil
	}
	placeRole := func(
		role cluster.Role, wanted cluster.Replication, lower func(cluster.Replication, []cluster.Member) (cluster.Replication, bool),
	) seed.Placement {
		startsEmpty := func(n *snapshots.Node) bool {
			return r.needsReplacement(n) || role == cluster.RoleLogServer && r.hasWipedLogStore(n)
		}
		ids := r.survivorIDs(func(c *DataDir) bool { return c.node.HasRole(role) && !startsEmpty(c.node) })
		if len(ids) == 0 {
			ids = r.nodeIDs(func(n *snapshots.Node) bool { return n.HasRole(role) && startsEmpty(n) })
		}
		members := s.Nodes.Members(ids)
		for i := range members {
			members[i].State = cluster.StorageReadWrite
		}
		if wanted.Copies() == 0 {
			wanted = one
		}
		possible, _ := lower(wanted, members)
		r.replicationReduced = r.replicationReduced || possible != wanted
		return seed.Placement{Nodes: ids, Replication: possible}
	}
	r.logServers = placeRole(cluster.RoleLogServer, logReplication(s), cluster.LowerForLogs)
	r.workers = placeRole(cluster.RoleWorker, s.Partitions.Replication, cluster.LowerForPartitions)
	if s.Logs != nil && s.Logs.DefaultProvider != nil {
		r.logServers.TargetNodesetSize = s.Logs.DefaultProvider.TargetNodesetSize
	}
	if len(r.logServers.Nodes) == 0 || len(r.workers.Nodes) == 0 {
		return fmt.Errorf("%w without a log server and a worker", ErrNoRecovery)
	}
	return nil
}

// PlanFile is the name of the file that holds the Plan as JSON, which Verify takes as input.
const PlanFile = "plan.json"

// The cluster-independent files of a plan: the configuration changes, and the scripts that fill the
// metadata store and restore the rules. The generated put.sh is putScript followed by either
// newStoreScript or reuseStoreScript.
var (
	//go:embed files/restate.toml
	configChanges []byte
	//go:embed files/put.sh
	putScript string
	//go:embed files/new-store.sh
	newStoreScript string
	//go:embed files/kept-store.sh
	reuseStoreScript string
	//go:embed files/rules.sh
	rulesScript []byte
)

// maxDocumentVersion is the highest document version that a new metadata store can be advanced to.
// Each version takes one write.
const maxDocumentVersion = 100_000

// writesPerSecond is about how fast put.sh writes. It starts restatectl for each write.
const writesPerSecond = 20

// countWrites returns about how many writes put.sh needs to raise each of docs above its version.
func (r *Plan) countWrites(docs []seed.Document) (writes uint64) {
	stored := make(map[string]cluster.Version)
	if r.reuseStore {
		for _, d := range r.capture.Documents {
			stored[d.Key()] = d.Version
		}
	}
	for _, d := range docs {
		writes += uint64(d.Version-min(stored[d.Key], d.Version)) + 1
	}
	return writes
}

// buildFiles returns the files that the plan's steps need, by name: metadata documents, scripts and
// configuration. It also sets r.storeWrites.
func (r *Plan) buildFiles() (map[string][]byte, error) {
	docs, err := r.buildDocuments()
	if err != nil {
		return nil, err
	}
	fingerprint := r.capture.Fingerprint()
	if r.capture.Nodes == nil {
		fingerprint = r.capture.Repository.Latest[0].Fingerprint
	}
	r.storeWrites = r.countWrites(docs)
	files := map[string][]byte{"fingerprint": fmt.Appendln(nil, uint64(fingerprint)), "writes": fmt.Appendln(nil, r.storeWrites)}
	for _, d := range docs {
		if d.Version > maxDocumentVersion && !r.reuseStore {
			return nil, fmt.Errorf("%w with version %d of %s: restoring it takes one write per version. Contact Restate's developers",
				ErrNoRecovery, d.Version, d.Key)
		}
		files[d.Key+".json"] = d.Text
		files["versions"] = fmt.Appendln(files["versions"], d.Key, uint32(d.Version))
	}
	for kind, trims := range r.trims {
		script := []byte("#!/bin/sh\n# Trims records that snapshots cover. A partition that is behind the trim point then loads its " +
			"snapshot.\nset -eu\n")
		for _, t := range trims {
			script = fmt.Appendf(script, "restatectl --yes logs trim --trim-point %d %d\n", uint64(t.trimPoint), uint64(t.log))
		}
		files[kind.scriptName()] = script
	}
	if r.reuseStore {
		files["put.sh"], files["nodes.sh"] = []byte(putScript+reuseStoreScript), r.buildNodesScript()
		return files, nil
	}
	files["put.sh"], files["restate.toml"] = []byte(putScript+newStoreScript), configChanges
	if r.ruleBook != nil {
		files["rules.json"], files["rules.changed.json"] = seed.RuleRequests(r.ruleBook.Text)
		files["rules.version"], files["rules.sh"] = fmt.Appendln(nil, uint32(r.ruleBook.Version)), rulesScript
	}
	return files, nil
}

// buildDocuments returns the documents to write to the metadata store. A reused store keeps its
// nodes configuration and schema registry.
func (r *Plan) buildDocuments() ([]seed.Document, error) {
	s := r.capture
	seeds := make([]seed.Partition, len(r.Partitions))
	for i := range r.Partitions {
		seeds[i] = r.Partitions[i].initial
	}
	docs := seed.InitialDocuments(seeds, r.logServers, r.workers)
	for i, d := range []*documents.Document{s.Document(documents.BifrostConfig), s.Document(documents.PartitionTable)} {
		if d != nil {
			docs[len(docs)-2+i].Version = d.Version
		}
	}
	if r.schemaRegistry != nil && !r.reuseStore {
		docs = append(docs, *r.schemaRegistry)
	}
	if r.reuseStore || r.startsFromScratch() {
		return docs, nil
	}
	var text bytes.Buffer
	if err := load.PrintDocument(&text, s.Nodes.Document); err != nil {
		return nil, err
	}
	nodes, err := seed.RewriteNodesConfig(text.Bytes(), r.storageStateChanges())
	return append(docs, seed.Document{Key: string(documents.NodesConfig), Text: nodes, Version: s.Nodes.Document.Version}), err
}

// storageStateChanges returns the new storage state of each log server whose state the recovery
// changes.
func (r *Plan) storageStateChanges() map[cluster.NodeID]cluster.StorageState {
	states := make(map[cluster.NodeID]cluster.StorageState)
	for _, n := range r.capture.Nodes.Registered(func(n *snapshots.Node) bool { return !n.StorageState.IsProvisioning() }) {
		if r.needsReplacement(n) || r.hasWipedLogStore(n) {
			states[n.ID] = cluster.StorageProvisioning
			// the node was being decommissioned, but is needed again
		} else if slices.Contains(r.logServers.Nodes, n.ID) && !n.StorageState.IsActive() {
			states[n.ID] = cluster.StorageReadWrite
		}
	}
	return states
}

// buildNodesScript returns the script that updates node states in a reused metadata store. The
// nodes configuration cannot be overwritten instead, because every server start changes it.
func (r *Plan) buildNodesScript() []byte {
	script := []byte("# Run by put.sh. Allows the lost nodes to rejoin with empty disks.\n")
	states := r.storageStateChanges()
	for _, id := range slices.Sorted(maps.Keys(states)) {
		script = fmt.Appendf(script, "restatectl --yes nodes set-storage-state --nodes %v --storage-state %s --force\n", id, states[id])
	}
	for _, id := range r.lostMetadataMembers() {
		script = fmt.Appendf(script, "restatectl --yes metadata-server remove-node %v\n", id)
	}
	return script
}
