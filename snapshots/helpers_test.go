package snapshots_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/gather"
	"restate-lint/snapshots/text"
)

const smallNodes = `{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`

// newMapFS returns an in-memory file system with the given contents, keyed by path.
func newMapFS(files map[string]string) fstest.MapFS {
	fsys := make(fstest.MapFS)
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return fsys
}

// readFileMap reads files as one capture, in name order.
func readFileMap(files map[string]string) (*evidence.Capture, error) {
	fsys := newMapFS(files)
	names := make([]string, 0, len(files))
	for name := range files {
		names = append(names, name)
	}
	slices.Sort(names)
	return gather.ReadFS("test", fsys, names...)
}

// dumpSnapshot renders err and the metadata model of s, one fact per line.
func dumpSnapshot(t testing.TB, s *evidence.Capture, err error) string {
	d := dumper{t: t}
	if err != nil {
		d.writeLine("error: %v", err)
	}
	for _, document := range s.Documents {
		state := ""
		if !document.Complete {
			state = ", incomplete"
		}
		d.writeLine("%s %v%s, %s", document.Key(), document.Version, state, d.formatPos(document.Pos(document.Offset, "")))
	}
	for _, rival := range s.Duplicates {
		d.writeLine("kept %s %v of %s, not %v of %s%s", rival.Kept.Key(), rival.Kept.Version,
			d.formatPos(rival.Kept.Pos(rival.Kept.Offset, "")),
			rival.Discarded.Version, d.formatPos(rival.Discarded.Pos(rival.Discarded.Offset, "")),
			strings.TrimSuffix(fmt.Sprintf(" %q", rival.ClusterNames), ` ["" ""]`))
	}
	d.writeNodes(s.Nodes)
	d.writePartitions(s.Partitions)
	for _, epoch := range s.Epochs {
		d.writeEpoch(epoch)
	}
	oddities := slices.Clone(s.Anomalies)
	if s.Logs != nil {
		d.writeProvider(s.Logs.DefaultProvider)
		for log := range s.Logs.All() {
			d.writeLog(log)
			oddities = append(oddities, log.Anomalies...)
		}
	}
	for _, oddity := range oddities {
		d.writeLine("odd: %s", d.formatAnomaly(oddity))
	}
	for _, gap := range s.Gaps {
		d.writeLine("gap: %s", gap)
	}
	return d.String()
}

type dumper struct {
	strings.Builder
	t testing.TB
}

func (d *dumper) writeLine(format string, values ...any) { fmt.Fprintf(d, format+"\n", values...) }

// formatPos renders a position as source:line:column.
func (d *dumper) formatPos(at text.Position) string {
	lines, err := at.Source.Lines([]text.Position{at})
	if err != nil {
		d.t.Fatal(err)
	}
	return fmt.Sprintf("%s:%d:%d", at.Source.Name, lines[0].Pos.Line, lines[0].Pos.Column)
}

// textAt returns up to 24 bytes of the source line, starting at a position.
func (d *dumper) textAt(at text.Position) string {
	lines, err := at.Source.Lines([]text.Position{at})
	if err != nil {
		d.t.Fatal(err)
	}
	text := lines[0].Text[min(lines[0].Pos.Column-lines[0].StartColumn, int64(len(lines[0].Text))):]
	return string(text[:min(len(text), 24)])
}

var anomalyNames = map[text.AnomalyKind]string{
	text.DuplicateKey: "duplicate key", text.ControlCharacter: "control character", text.InvalidUTF8: "invalid UTF-8",
	text.RoundedNumber: "rounded number", text.UnknownValue: "unknown value", text.InvalidValue: "invalid value",
}

func (d *dumper) formatAnomaly(o snapshots.Anomaly) string {
	text := fmt.Sprintf("%s: %s at %s %s %q", anomalyNames[o.Kind], o.Subject, d.formatPos(o.Pos), o.Pos.Pointer, d.textAt(o.Pos))
	if o.Value != "" {
		text += ", is " + o.Value
	}
	if o.Expected != "" {
		text += ", want " + o.Expected
	}
	return text
}

func (d *dumper) writeNodes(nodes *snapshots.NodesConfiguration) {
	if nodes == nil {
		return
	}
	d.writeLine("cluster %q, fingerprint %d, modified %d, features %v", string(nodes.ClusterName),
		uint64(nodes.Fingerprint), uint64(nodes.ModifiedAt), nodes.Features)
	for node := range nodes.All() {
		if node.Unreadable {
			d.writeLine("  %v unreadable at %s", node.ID, d.formatPos(node.Pos))
			continue
		}
		if node.Removed {
			d.writeLine("  %v removed at %s", node.ID, d.formatPos(node.Pos))
			continue
		}
		d.writeLine("  %v %q %v at %s, address %q, roles %v, location %q, storage %s, worker %s, metadata %q, release %v", node.ID, string(node.Name),
			node.Generation, d.formatPos(node.Pos), string(node.Address), node.Roles, node.Location, node.StorageState,
			node.WorkerState, node.MetadataServerState, node.Release)
	}
	for _, lookup := range nodes.NameLookup {
		d.writeLine("  name %q is %v", string(lookup.Name), lookup.Node)
	}
}

func (d *dumper) writePartitions(table *snapshots.Partitions) {
	if table == nil {
		return
	}
	d.writeLine("%d partitions, replication %v", table.Count, table.Replication)
	for partition := range table.All() {
		d.writeLine("  partition %d: keys %d to %d, log %d, at %s", partition.ID, partition.Start, partition.End,
			partition.Log, d.formatPos(partition.Pos))
	}
}

func (d *dumper) writeEpoch(epoch *snapshots.Epoch) {
	leader := "none"
	if epoch.Leader != nil {
		leader = fmt.Sprintf("%v at %s", epoch.Leader.Node, d.formatPos(epoch.Leader.Pos))
	}
	d.writeLine("epoch of partition %d: %v, leader %s", epoch.Partition, epoch.Epoch, leader)
	d.writeConfiguration("current", epoch.Current)
	d.writeConfiguration("next", epoch.Next)
}

func (d *dumper) writeConfiguration(name string, c *snapshots.PartitionConfiguration) {
	if c != nil {
		d.writeLine("  %s %v: replication %v, replicas %v at %s", name, c.Version, c.Replication, c.ReplicaSet, d.formatPos(c.Pos))
	}
}

func (d *dumper) writeProvider(provider *snapshots.Provider) {
	if provider != nil {
		d.writeLine("default provider %v, replication %v, nodeset size %d", provider.Kind, provider.Replication, provider.TargetNodesetSize)
	}
}

func (d *dumper) writeLog(log *snapshots.Log) {
	d.writeLine("log %d at %s", log.ID, d.formatPos(log.Pos()))
	for i, segment := range log.Segments {
		text := fmt.Sprintf("  %d: LSN %d, %v, index %d", i, segment.BaseLSN, segment.Kind, segment.Index)
		switch segment.Kind {
		case snapshots.Local, snapshots.InMemory:
			text += fmt.Sprintf(", loglet %v", segment.Loglet)
		case snapshots.Replicated:
			text += fmt.Sprintf(", loglet %v", segment.Loglet)
			if p := segment.Placement; p != nil {
				text += fmt.Sprintf(", sequencer %v, replication %v, nodeset %v", segment.Sequencer, p.Replication, p.Nodeset)
				if p.ReplicationErr != nil {
					text += ", invalid: " + p.ReplicationErr.Error()
				}
			}
		case snapshots.SealMarker:
			if log.Seal != nil {
				text += fmt.Sprintf(", permanent %t", log.Seal.Permanent)
			}
		}
		if log.IsOpen(i) {
			text += ", open"
		}
		d.writeLine("%s, at %s", text, d.formatPos(log.SegmentPos(i)))
	}
	for _, defect := range log.Defects {
		at := log.ParamsPos(defect.Segment)
		d.writeLine("  defect in %d at %s %s: %s", defect.Segment, d.formatPos(at), at.Pointer, defect.Reason)
	}
}

// sourceGaps returns the text of each gap that refers to a source, as opposed to a document that is
// simply absent.
func sourceGaps(s *evidence.Capture) []string {
	var list []string
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			list = append(list, gap.String())
		}
	}
	return list
}
