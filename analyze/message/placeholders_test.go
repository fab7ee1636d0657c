package message_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestExpand_HandlesEdgeCasesOfPlaceholders(t *testing.T) {
	for _, test := range []struct {
		args     message.Args
		template message.Template
		want     string
	}{
		{message.Args{Replication: cluster.Replication{Node: 2}}, "{replication}", "2"},
		{message.Args{Replication: cluster.Replication{Zone: 2}}, "{replication}", "'{zone: 2}'"},
		{message.Args{Replication: cluster.Replication{Region: 2}}, "{replication}", "'{region: 2}'"},
		{message.Logs(1, 3), "{Log names}", "Logs 1 and 3"},
		{message.Args{}, "{link start}-{link end}", "-"},
		{message.Args{OtherNodes: []cluster.NodeID{1, 2, 3}}, "{link start}-{link end}", "N1-N2"},
		{message.Args{Document: documents.NodesConfig}, "{document}: {table}", "nodes configuration: nodes"},
		{message.Args{Document: documents.PartitionTable}, "{document}: {table}", "partition table: partitions"},
		{message.Args{Count: 1}, "{a|b, c}", "{a|b, c}"},
		{message.Args{Count: 1}, "{az|AZ}", "az"},
		{message.Args{Count: 1}, "{1|2} {a_|b} {a~|b}", "{1|2} {a_|b} {a~|b}"},
		{message.Args{Count: 1}, "{node: {count}} {open", "{node: 1} {open"},
	} {
		t.Run(test.want, func(t *testing.T) {
			if got := test.args.Expand(test.template).String(); got != test.want {
				t.Errorf("Expand(%q) = %q, want %q", test.template, got, test.want)
			}
		})
	}
}

func TestMessage_EqualComparesTemplates(t *testing.T) {
	start, stop := message.New("Start {}.", 1), message.New("Stop {}.", 1)
	if start.Equal(stop) {
		t.Errorf("%q.Equal(%q) = true, want false", start, stop)
	}
	if both := start.Append(stop); both.Key() == stop.Key() {
		t.Errorf("%q and %q have the key %q, want different keys", both, stop, stop.Key())
	}
}

func TestMessage_AppendTemplatesKeepsOrder(t *testing.T) {
	got := message.New("Start {}.", 1).Append(message.New("Stop {}.", 1)).AppendTemplates([]string{"first"})
	if want := []string{"first", "Start {}.", "Stop {}."}; !slices.Equal(got, want) {
		t.Errorf("AppendTemplates() = %q, want %q", got, want)
	}
}

func TestNamer_NamesEveryFormOfNode(t *testing.T) {
	a, b := &snapshots.Node{ID: 1, Name: "a"}, &snapshots.Node{ID: 2, Name: "b"}
	snapshot := &snapshots.Snapshot{Nodes: new(snapshots.NodesConfiguration).WithNodes(a, b)}
	for name, m := range map[string]message.Message{
		"id and node":   message.New("{} and {}", a.ID, b),
		"list of nodes": message.New("{}", []*snapshots.Node{a, b}),
		"other nodes":   message.Args{OtherNodes: []cluster.NodeID{1, 2}}.Format("{other nodes}"),
	} {
		t.Run(name, func(t *testing.T) {
			namer := message.NewNamer(snapshot)
			if got, want := namer.Apply(m).String(), "a (N1) and b (N2)"; got != want {
				t.Errorf("the first mention is %q, want %q", got, want)
			}
			if got := namer.List(1, 2); got != "N1 and N2" {
				t.Errorf("the second mention is %q, want %q", got, "N1 and N2")
			}
			if got := message.NewNamer(new(snapshots.Snapshot)).Apply(m).String(); got != "N1 and N2" {
				t.Errorf("without a nodes configuration, Apply() = %q, want %q", got, "N1 and N2")
			}
		})
	}
}
