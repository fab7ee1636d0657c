package message

import (
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestArgs_IsZeroCountsOnlyJSONFields(t *testing.T) {
	for _, test := range []struct {
		args Args
		want bool
	}{
		{Args{Count: 1, Total: 2, Text: "a"}, true},
		{Nodes(1), false},
		{Logs(0), false},
		{Partitions(0), false},
		{Args{OtherNodes: []cluster.NodeID{1}}, false},
		{Args{Groups: [][]cluster.NodeID{{1}}}, false},
		{Args{Invocations: []string{"inv_1"}}, false},
		{Args{Document: documents.NodesConfig}, false},
		{Args{Replication: cluster.Replication{Node: 1}}, false},
	} {
		if got := test.args.IsZero(); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestArgs_HasTooManyRangesOnlyAboveLimit(t *testing.T) {
	for _, test := range []struct {
		logs, partitions int
		want             bool
	}{
		{MaxRanges, MaxRanges, false},
		{MaxRanges + 1, 0, true},
		{0, MaxRanges + 1, true},
	} {
		var args Args
		for i := range test.logs {
			args.Logs = append(args.Logs, cluster.LogID(2*i))
		}
		for i := range test.partitions {
			args.Partitions = append(args.Partitions, cluster.PartitionID(2*i))
		}
		if got := args.HasTooManyRanges(); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
