package message

import (
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestArgs_IsZeroCountsOnlyJSONFields(t *testing.T) {
	for _, test := range []struct {
		name string
		args Args
		want bool
	}{
		{"fields that JSON omits", Args{Count: 1, Total: 2, Text: "a"}, true},
		{"nodes", Nodes(1), false},
		{"logs", Logs(0), false},
		{"partitions", Partitions(0), false},
		{"other nodes", Args{OtherNodes: []cluster.NodeID{1}}, false},
		{"groups", Args{Groups: [][]cluster.NodeID{{1}}}, false},
		{"invocations", Args{Invocations: []string{"inv_1"}}, false},
		{"document", Args{Document: documents.NodesConfig}, false},
		{"replication", Args{Replication: cluster.Replication{Node: 1}}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.args.IsZero(); got != test.want {
				t.Errorf("IsZero() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestArgs_HasTooManyRangesOnlyAboveLimit(t *testing.T) {
	for _, test := range []struct {
		name             string
		logs, partitions int
		want             bool
	}{
		{name: "both at the limit", logs: MaxRanges, partitions: MaxRanges},
		{name: "too many logs", logs: MaxRanges + 1, want: true},
		{name: "too many partitions", partitions: MaxRanges + 1, want: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			var args Args
			for i := range test.logs {
				args.Logs = append(args.Logs, cluster.LogID(2*i))
			}
			for i := range test.partitions {
				args.Partitions = append(args.Partitions, cluster.PartitionID(2*i))
			}
			if got := args.HasTooManyRanges(); got != test.want {
				t.Errorf("HasTooManyRanges() = %t, want %t", got, test.want)
			}
		})
	}
}
