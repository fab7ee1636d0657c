package recovery

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/metadata"
	"restate-lint/snapshots/reading"
)

// NewPlan plans the recovery of a cluster from copies of its data directories and snapshots. The words name the nodes that are gone for good, as for
// NewWhatIf. The databases are in the file system. The steps name the files in a directory, a word of the shell.
func NewPlan(version string, s *snapshots.Snapshot, fsys fs.FS, words []string, dir string) (*Plan, error) {
	r := &Plan{
		Heading: analyze.NewHeading(version, s), Fingerprint: s.Fingerprint().String(), Lost: []string{}, Left: []string{}, Copies: []Copy{}, Partitions: []PartitionLeft{},
		Steps: []condition.Step{}, Promises: []Promise{}, Gaps: analyze.GapsOf(s), captured: s, dir: dir,
	}
	if !s.OnlyRepository() {
		gone, err := analyze.NodesOf(s, words)
		if err != nil {
			return nil, err
		}
		r.Copies = copiesOf(s, fsys)
		if r.suffices(nodeList(gone)) {
			return r, nil
		}
	}
	if err := r.judgeSnapshots(); err != nil {
		return nil, err
	}
	missing := r.missing(fsys)
	if len(missing) == 0 {
		partitions, err := r.table()
		if err == nil {
			missing, err = r.keep(fsys, partitions)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(missing) > 0 {
		r.Partitions = []PartitionLeft{}
		r.Headline += " The plan depends on what is left: more copies are needed."
		for _, what := range missing {
			r.Steps = append(r.Steps, condition.Step{Do: "Copy " + what})
		}
		r.Steps = append(r.Steps, condition.Step{Do: "Ask again."})
		return r, nil
	}
	r.Headline = strings.TrimSpace(r.Headline + r.losses())
	var err error
	if err = r.place(); err == nil {
		r.Files, err = r.files()
	}
	r.Steps = r.plan()
	return r, err
}

// place decides who begins with the partitions and their logs: the nodes that have some, or else those that begin anew. Without any copy, N1 begins alone.
func (r *Plan) place() error {
	s, one := r.captured, cluster.Replication{Node: 1}
	if len(r.left) == 0 {
		r.servers = metadata.Group{Nodes: nodeList{1}, Replication: one}
		r.workers, r.reduced = r.servers, true
		return nil
	}
	group := func(role cluster.Role, wanted cluster.Replication, lower func(cluster.Replication, []cluster.Member) (cluster.Replication, bool)) metadata.Group {
		var ids nodeList
		for _, c := range r.left {
			if c.node.Has(role) {
				ids = append(ids, c.node.ID)
			}
		}
		if len(ids) == 0 {
			ids = slices.DeleteFunc(slices.Clone(r.lost), func(id cluster.NodeID) bool { return !s.Nodes.Get(id).Has(role) })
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
		return metadata.Group{Nodes: ids, Replication: possible}
	}
	r.servers = group(cluster.RoleLogServer, logReplication(s), cluster.LowerForLogs)
	r.workers = group(cluster.RoleWorker, s.Partitions.Replication, cluster.LowerForPartitions)
	if len(r.servers.Nodes) == 0 || len(r.workers.Nodes) == 0 {
		return fmt.Errorf("%w without a log server and a worker", ErrNoRecovery)
	}
	return nil
}

// logReplication is that of new segments, or else that of the newest one.
func logReplication(s *snapshots.Snapshot) (newest cluster.Replication) {
	if s.Logs != nil && s.Logs.DefaultProvider != nil && s.Logs.DefaultProvider.Replication.Copies() > 0 {
		return s.Logs.DefaultProvider.Replication
	}
	for log := range s.Logs.All() {
		for _, segment := range log.Segments {
			if segment.Placement != nil {
				newest = segment.Placement.Replication
			}
		}
	}
	return newest
}

// PlanFile is the plan itself, for Outcome.
const PlanFile = "plan.json"

// What does not depend on the cluster: how the settings change, and scripts that make the metadata store and the rules.
var (
	//go:embed files/restate.toml
	settings []byte
	//go:embed files/put.sh
	putScript []byte
	//go:embed files/rules.sh
	rulesScript []byte
)

// mostVersions bounds how often a document is put, at some 20 versions a second.
const mostVersions = 100_000

// files are what the steps need, by their names: the documents, and the script that puts them.
func (r *Plan) files() (map[string][]byte, error) {
	s := r.captured
	begin := make([]metadata.Partition, len(r.Partitions))
	for i := range r.Partitions {
		begin[i] = r.Partitions[i].begin
	}
	documents := metadata.Begin(begin, r.servers, r.workers)
	for i, d := range []*snapshots.Document{s.Document(snapshots.BifrostConfig), s.Document(snapshots.PartitionTable)} {
		if d != nil {
			documents[len(documents)-2+i].Version = d.Version
		}
	}
	if r.services != nil {
		documents = append(documents, *r.services)
	}
	if len(r.left) > 0 {
		var text bytes.Buffer
		err := reading.Print(&text, s.Nodes.Document)
		if err != nil {
			return nil, err
		}
		nodes, err := metadata.StartAnew(text.Bytes(), r.lost)
		if err != nil {
			return nil, err
		}
		documents = append(documents, metadata.Document{Key: string(snapshots.NodesConfig), Text: nodes, Version: s.Nodes.Document.Version})
	}
	fingerprint := s.Fingerprint()
	if s.Nodes == nil {
		fingerprint = s.Repository.Latest[0].Fingerprint
	}
	files := map[string][]byte{"fingerprint": fmt.Appendln(nil, uint64(fingerprint)), "put.sh": putScript, "restate.toml": settings}
	for _, d := range documents {
		if d.Version > mostVersions {
			return nil, fmt.Errorf("%w with version %d of %s: each one takes a command. Ask Restate's developers", ErrNoRecovery, d.Version, d.Key)
		}
		files[d.Key+".json"] = d.Text
		files["versions"] = fmt.Appendln(files["versions"], d.Key, uint32(d.Version))
	}
	if r.rules != nil {
		files["rules.json"], files["rules.changed.json"] = metadata.Rules(r.rules.Text)
		files["rules.version"], files["rules.sh"] = fmt.Appendln(nil, uint32(r.rules.Version)), rulesScript
	}
	return files, nil
}

// plan are the steps, as they work with Restate 1.8.1.
func (r *Plan) plan() (steps []condition.Step) {
	s := r.captured
	add := func(step condition.Step, promises ...Promise) {
		for _, promise := range promises {
			promise.Step = len(steps)
			r.Promises = append(r.Promises, promise)
		}
		steps = append(steps, step)
	}
	lost := "any node"
	if len(r.lost) > 0 {
		lost = wording.Or(s.Nodes.Names(r.lost))
	}
	add(condition.Step{Do: "If the disk of " + lost + " can come back after all, stop here. Copy it as well, and ask again."})
	var disks, restored []*snapshots.Node
	for _, c := range r.left {
		if slices.Contains(r.Lost, c.Node) {
			restored = append(restored, c.node)
		} else {
			disks = append(disks, c.node)
		}
	}
	if slices.ContainsFunc(disks, func(n *snapshots.Node) bool { return n.Has(cluster.RoleWorker) }) {
		add(condition.Step{
			Do: "If " + wording.Say(disks, "still runs", "still run") + ", make snapshots, and go on if some fail. Stop " + wording.Agree(len(disks), "it", "them") +
				" as always, not with kill -9: all data is on disk then. Begin again with new copies.",
			Command: "restatectl snapshots create",
		})
	}
	add(condition.Step{Do: "Put the copies of all disks and snapshots into a safe place, and keep them.", Danger: "Do not go on without them."})
	others := r.strangers()
	if len(others) > 0 {
		add(condition.Step{Do: "Stop the " + wording.Agree(len(others), "server", "servers") + " of " + wording.And(others) + ", and move " + wording.Agree(len(others), "its data directory", "their data directories") + " away."})
	}
	if len(restored) > 0 {
		add(condition.Step{Do: "Put the " + wording.Agree(len(restored), "copy", "copies") + " of " + wording.And(restored) + " in place as data " + wording.Agree(len(restored), "directory", "directories") + "."})
	}
	place := ""
	if s.Repository == nil {
		place = " Also set worker.snapshots.destination: new nodes begin with snapshots."
	}
	all := "all nodes"
	if len(r.left) == 0 {
		all = "all servers"
		place = " Keep cluster-name = " + s.ClusterName().Quoted() + " and worker.snapshots.destination."
	}
	add(condition.Step{Do: "Change the restate.toml of " + all + " as " + r.dir + "/restate.toml says: the metadata gets a new place." + place})
	first, start := "the first server", "Start the first server alone, with an empty data directory and --metadata-migration-mode."
	again := condition.Step{Do: "Stop the first server, and start it as always."}
	if len(r.left) > 0 {
		first = r.left[0].node.String()
		old := ".cluster-marker"
		if r.left[0].Index > 0 {
			old = "replicated-metadata-server and .cluster-marker"
		}
		start = "Move " + old + " out of the data directory of " + first + ", and start it with --metadata-migration-mode."
		var nodes []*snapshots.Node
		for _, c := range r.left {
			nodes = append(nodes, c.node)
			if c.damage != nil && !errors.Is(c.damage, fs.ErrNotExist) && !errors.Is(c.damage, errSeveral) {
				add(condition.Step{Do: "Move the folder " + partitionFolder + " out of the data directory of " + c.node.String() + ": it is damaged. The partitions read their logs again."})
			}
		}
		again.Do = "Stop " + first + ", and move .cluster-marker back. Start " + wording.And(nodes) + " as always."
	}
	add(condition.Step{Do: "Copy the folder " + r.dir + " to " + first + ", and type all commands there. If it does not listen at port 5122, set RESTATECTL_ADDRESS first."})
	add(condition.Step{Do: start})
	fill, services := "Make the new metadata store, and fill it.", []Promise(nil)
	if r.services != nil {
		services = []Promise{{Of: PromisedServices, Behind: r.services.Version}}
	}
	if len(r.left) == 0 {
		fill += " If the old cluster was made with a release before 1.7, add --disable-feature controlled-idempotent-sharding."
	}
	add(condition.Step{
		Do: fill, Command: "sh " + r.dir + "/put.sh",
		Danger: "Type this only on " + first + ". Anywhere else it makes a second, empty cluster.", Proof: `It prints "done".`, Risk: condition.OfCommand,
	}, services...)
	const answers, leaders = " The cluster answers again then.", "restatectl partitions list shows a leader for each partition."
	anew := slices.Contains(r.lost, r.servers.Nodes[0]) || slices.Contains(r.lost, r.workers.Nodes[0]) // they begin without the others
	if !anew {
		again.Do, again.Proof = again.Do+answers, leaders
	}
	add(again)
	if r.services == nil && !s.HasNoSchema() {
		add(condition.Step{Do: "Register all services again. Nothing here has them, and invocations that were running do not go on.", Command: "restate deployments register URL"}, Promise{Of: PromisedServices})
	}
	rules := condition.Step{Do: "Make the rules again, and see that they count.", Command: "sh " + r.dir + "/rules.sh", Proof: `It prints "done".`}
	if r.rules != nil && !anew {
		add(rules, Promise{Of: PromisedRules, Behind: r.rules.Version})
	}
	if !anew && len(r.left) > 0 {
		add(condition.Step{Do: "Save all partitions: new nodes begin with that.", Command: "restatectl snapshots create", Proof: `It prints "Snapshot created" for each partition, and no ERROR.`})
	}
	const alive = "restatectl nodes list --extra shows all of them as Alive and read-write."
	switch {
	case len(r.left) == 0:
		add(condition.Step{Do: "Start the other servers, with empty data directories and the same settings.", Proof: alive})
	case len(r.lost) > 0:
		names, promises := make([]string, len(r.lost)), make([]Promise, len(r.lost))
		for i, id := range r.lost {
			name := s.Nodes.Get(id).Name
			names[i], promises[i] = name.Quoted(), Promise{Of: PromisedNode, Node: string(name)}
		}
		step := condition.Step{Do: "Start an empty server in the place of each lost node, with the same node-name: " + wording.And(names) + ".", Proof: alive}
		if anew {
			step.Do, step.Proof = step.Do+answers, leaders
		}
		add(step, promises...)
	}
	if r.rules != nil && anew {
		add(rules, Promise{Of: PromisedRules, Behind: r.rules.Version})
	}
	if r.reduced {
		logs := logReplication(s)
		if logs.Copies() == 0 {
			logs = cluster.Replication{Node: 2}
		}
		partitions := logs
		if s.Partitions != nil && s.Partitions.Replication.Copies() > 0 {
			partitions = s.Partitions.Replication
		}
		add(condition.Step{
			Do: "Keep as many copies as before.", Command: fmt.Sprintf("restatectl --yes config set --log-replication '%v' --partition-replication '%v'", logs, partitions),
			Proof: "restatectl logs list shows " + logs.String() + " for each log, after a while.",
		}, Promise{Of: PromisedCopies, Copies: logs.Copies()})
	}
	add(condition.Step{Do: "See whether all that was promised is there, and what to tell whom.", Command: "restate-lint capture | sh | restate-lint recover --verify " + r.dir + " -"})
	return steps
}
