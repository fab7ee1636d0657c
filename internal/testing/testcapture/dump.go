package testcapture

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// Dump renders err and the metadata model of capture, one fact per line.
func Dump(t testing.TB, capture *evidence.Capture, err error) string {
	dumper := Dumper{T: t}
	if err != nil {
		dumper.WriteLine("error: %v", err)
	}
	for _, document := range capture.Documents {
		state := ""
		if !document.Complete {
			state = ", incomplete"
		}
		dumper.WriteLine("%s %v%s, %s",
			document.Key(), document.Version, state, dumper.FormatPos(document.Pos(document.Offset, "")))
	}
	for _, rival := range capture.Duplicates {
		dumper.WriteLine("kept %s %v of %s, not %v of %s%s", rival.Kept.Key(), rival.Kept.Version,
			dumper.FormatPos(rival.Kept.Pos(rival.Kept.Offset, "")),
			rival.Discarded.Version, dumper.FormatPos(rival.Discarded.Pos(rival.Discarded.Offset, "")),
			strings.TrimSuffix(fmt.Sprintf(" %q", rival.ClusterNames), ` ["" ""]`))
	}
	dumper.writeNodes(capture.Nodes)
	dumper.writePartitions(capture.Partitions)
	for _, epoch := range capture.Epochs {
		dumper.writeEpoch(epoch)
	}
	oddities := slices.Clone(capture.Anomalies)
	if capture.Logs != nil {
		dumper.writeProvider(capture.Logs.DefaultProvider)
		for log := range capture.Logs.All() {
			dumper.WriteLog(log)
			oddities = append(oddities, log.Anomalies...)
		}
	}
	for _, oddity := range oddities {
		dumper.WriteLine("odd: %s", dumper.FormatAnomaly(oddity))
	}
	for _, gap := range capture.Gaps {
		dumper.WriteLine("gap: %s", gap)
	}
	return dumper.String()
}

// A Dumper collects lines of text. It fails T if a source cannot be read.
type Dumper struct {
	strings.Builder
	T testing.TB
}

// WriteLine appends a line, formatted as by fmt.Sprintf.
func (d *Dumper) WriteLine(format string, values ...any) {
	_, _ = fmt.Fprintf(d, format+"\n", values...) // writing to memory cannot fail
}

// FormatPos renders a position as source:line:column.
func (d *Dumper) FormatPos(at text.Position) string {
	lines, err := at.Source.Lines([]text.Position{at})
	if err != nil {
		d.T.Fatal(err)
	}
	return fmt.Sprintf("%s:%d:%d", at.Source.Name, lines[0].Pos.Line, lines[0].Pos.Column)
}

// TextAt returns up to 24 bytes of the source line, starting at a position.
func (d *Dumper) TextAt(at text.Position) string {
	lines, err := at.Source.Lines([]text.Position{at})
	if err != nil {
		d.T.Fatal(err)
	}
	text := lines[0].Text[min(lines[0].Pos.Column-lines[0].StartColumn, int64(len(lines[0].Text))):]
	return string(text[:min(len(text), 24)])
}

var anomalyNames = map[text.AnomalyKind]string{
	text.DuplicateKey: "duplicate key", text.ControlCharacter: "control character", text.InvalidUTF8: "invalid UTF-8",
	text.RoundedNumber: "rounded number", text.UnknownValue: "unknown value", text.InvalidValue: "invalid value",
}

// FormatAnomaly renders an anomaly with its position and the text there.
func (d *Dumper) FormatAnomaly(o snapshots.Anomaly) string {
	text := fmt.Sprintf("%s: %s at %s %s %q",
		anomalyNames[o.Kind], o.Subject, d.FormatPos(o.Pos), o.Pos.Pointer, d.TextAt(o.Pos))
	if o.Value != "" {
		text += ", is " + o.Value
	}
	if o.Expected != "" {
		text += ", want " + o.Expected
	}
	return text
}

func (d *Dumper) writeNodes(nodes *snapshots.NodesConfiguration) {
	if nodes == nil {
		return
	}
	d.WriteLine("cluster %q, fingerprint %d, modified %d, features %v", string(nodes.ClusterName),
		uint64(nodes.Fingerprint), uint64(nodes.ModifiedAt), nodes.Features)
	for node := range nodes.All() {
		if node.Unreadable {
			d.WriteLine("  %v unreadable at %s", node.ID, d.FormatPos(node.Pos))
			continue
		}
		if node.Removed {
			d.WriteLine("  %v removed at %s", node.ID, d.FormatPos(node.Pos))
			continue
		}
		d.WriteLine("  %v %q %v at %s, address %q, roles %v, location %q, "+
			"storage %s, worker %s, metadata %q, release %v",
			node.ID, string(node.Name), node.Generation, d.FormatPos(node.Pos), string(node.Address), node.Roles,
			node.Location, node.StorageState,
			node.WorkerState, node.MetadataServerState, node.Release)
	}
	for _, lookup := range nodes.NameLookup {
		d.WriteLine("  name %q is %v", string(lookup.Name), lookup.Node)
	}
}

func (d *Dumper) writePartitions(table *snapshots.Partitions) {
	if table == nil {
		return
	}
	d.WriteLine("%d partitions, replication %v", table.Count, table.Replication)
	for partition := range table.All() {
		d.WriteLine("  partition %d: keys %d to %d, log %d, at %s", partition.ID, partition.Start, partition.End,
			partition.Log, d.FormatPos(partition.Pos))
	}
}

func (d *Dumper) writeEpoch(epoch *snapshots.Epoch) {
	leader := "none"
	if epoch.Leader != nil {
		leader = fmt.Sprintf("%v at %s", epoch.Leader.Node, d.FormatPos(epoch.Leader.Pos))
	}
	d.WriteLine("epoch of partition %d: %v, leader %s", epoch.Partition, epoch.Epoch, leader)
	d.writeConfiguration("current", epoch.Current)
	d.writeConfiguration("next", epoch.Next)
}

func (d *Dumper) writeConfiguration(name string, c *snapshots.PartitionConfiguration) {
	if c != nil {
		d.WriteLine("  %s %v: replication %v, replicas %v at %s",
			name, c.Version, c.Replication, c.ReplicaSet, d.FormatPos(c.Pos))
	}
}

func (d *Dumper) writeProvider(provider *snapshots.Provider) {
	if provider != nil {
		d.WriteLine("default provider %v, replication %v, nodeset size %d",
			provider.Kind, provider.Replication, provider.TargetNodesetSize)
	}
}

// WriteLog appends a log with its segments and their mistakes.
func (d *Dumper) WriteLog(log *snapshots.Log) {
	d.WriteLine("log %d at %s", log.ID, d.FormatPos(log.Pos()))
	for i, segment := range log.Segments {
		text := fmt.Sprintf("  %d: LSN %d, %v, index %d", i, segment.BaseLSN, segment.Kind, segment.Index)
		switch segment.Kind {
		case snapshots.Local, snapshots.InMemory:
			text += fmt.Sprintf(", loglet %v", segment.Loglet)
		case snapshots.Replicated:
			text += fmt.Sprintf(", loglet %v", segment.Loglet)
			if p := segment.Placement; p != nil {
				text += fmt.Sprintf(", sequencer %v, replication %v, nodeset %v",
					segment.Sequencer, p.Replication, p.Nodeset)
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
		d.WriteLine("%s, at %s", text, d.FormatPos(log.SegmentPos(i)))
	}
	for _, undecoded := range log.Undecoded {
		at := log.ParamsPos(undecoded.Segment)
		d.WriteLine("  mistake in %d at %s %s: %s", undecoded.Segment, d.FormatPos(at), at.Pointer, undecoded.Mistakes.Reasons())
	}
}
