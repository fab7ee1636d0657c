package timeline_test

import (
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"restate-lint/analyze/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// Arbitrary messages, even about impossible nodes and partitions, must yield a timeline with a
// headline.
func TestNewPerCluster_AcceptsArbitraryMessages(t *testing.T) {
	start := time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC).UnixNano()
	at := rapid.Map(rapid.Int64Range(0, 100_000), func(ms int64) timeline.Time { return timeline.Time(start + ms*1e6) })
	node := rapid.Custom(func(r *rapid.T) cluster.GenerationalNodeID {
		return cluster.GenerationalNodeID{
			ID:         rapid.SampledFrom([]cluster.NodeID{0, 1, 2, 3, math.MaxUint32}).Draw(r, "node"),
			Generation: rapid.Uint32Range(0, 3).Draw(r, "generation"),
		}
	})
	id := rapid.SampledFrom([]uint32{0, 1, math.MaxUint32})
	wait := rapid.SampledFrom([]timeline.Time{0, serverlog.Second, 30 * serverlog.Second, math.MaxInt64})
	property.Check(t, func(r *rapid.T) {
		var logs []*serverlog.Log
		for range rapid.IntRange(1, 4).Draw(r, "logs") {
			log := &serverlog.Log{
				Source:   text.FromBytes("n1.log", nil),
				LastTime: timeline.Time(start) + serverlog.Hour,
				Lines:    100,
				Warnings: rapid.IntRange(0, 100).Draw(r, "warnings"),
			}
			for range rapid.IntRange(1, 3).Draw(r, "processes") {
				first := at.Draw(r, "first")
				last := min(first+wait.Draw(r, "length"), first+serverlog.Hour)
				p := &serverlog.Process{
					Node:      node.Draw(r, "of"),
					FirstTime: first,
					LastTime:  last,
					HasStart:  rapid.Bool().Draw(r, "begins"),
				}
				log.Processes = append(log.Processes, p)
				for range rapid.IntRange(0, 12).Draw(r, "messages") {
					written := at.Draw(r, "at")
					log.Messages = append(log.Messages, serverlog.Message{
						Kind: serverlog.Kind(rapid.Uint8Range(0, uint8(serverlog.Panicked)).Draw(r, "kind")), Process: p,
						Peer: node.Draw(r, "peer"), Count: 1,
						Nodes: []cluster.NodeID{node.Draw(r, "replica").ID, node.Draw(r, "replica").ID}[:rapid.IntRange(0, 2).Draw(r, "replicas")],
						Time:  written, LastTime: written, Duration: wait.Draw(r, "wait"), ID: id.Draw(r, "id"),
						Number: rapid.Uint64Range(0, 4).Draw(r, "number"),
					})
				}
			}
			logs = append(logs, log)
		}
		for _, got := range timeline.NewPerCluster(logs, timeline.Series{}) {
			got.ListedEvents()
			got.Select(timeline.Selection{Since: at.Draw(r, "since"), Partitions: []cluster.PartitionID{0}})
			if got.Headline == "" {
				r.Error("there is no headline")
			}
		}
	})
}
