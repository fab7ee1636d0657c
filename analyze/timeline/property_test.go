package timeline_test

import (
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"restate-lint/analyze/timeline"
	"restate-lint/internal/testing/draw"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// Arbitrary messages, even about impossible nodes and partitions, must yield a timeline with a
// headline.
func TestNewPerCluster_AcceptsArbitraryMessages(t *testing.T) {
	start := time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC).UnixNano()
	at := func(r *rapid.T, label string) timeline.Time {
		return timeline.Time(start + int64(draw.Int(r, 0, 100_000, label))*1e6)
	}
	node := func(r *rapid.T, label string) cluster.GenerationalNodeID {
		return cluster.GenerationalNodeID{
			ID:         draw.From(r, []cluster.NodeID{0, 1, 2, 3, math.MaxUint32}, label),
			Generation: draw.Uint32(r, 0, 3, "generation"),
		}
	}
	ids := []uint32{0, 1, math.MaxUint32}
	waits := []timeline.Time{0, serverlog.Second, 30 * serverlog.Second, math.MaxInt64}
	rapid.Check(t, func(r *rapid.T) {
		var logs []*serverlog.Log
		for range draw.Int(r, 1, 4, "logs") {
			log := &serverlog.Log{
				Source:   text.FromBytes("n1.log", nil),
				LastTime: timeline.Time(start) + serverlog.Hour,
				Lines:    100,
				Warnings: draw.Int(r, 0, 100, "warnings"),
			}
			for range draw.Int(r, 1, 3, "processes") {
				first := at(r, "first")
				last := min(first+draw.From(r, waits, "length"), first+serverlog.Hour)
				p := &serverlog.Process{
					Node:      node(r, "of"),
					FirstTime: first,
					LastTime:  last,
					HasStart:  draw.Bool(r, "begins"),
				}
				log.Processes = append(log.Processes, p)
				for range draw.Int(r, 0, 12, "messages") {
					written := at(r, "at")
					log.Messages = append(log.Messages, serverlog.Message{
						Kind: serverlog.Kind(draw.Uint8(r, 0, uint8(serverlog.Panicked), "kind")), Process: p,
						Peer: node(r, "peer"), Count: 1,
						Nodes: []cluster.NodeID{node(r, "replica").ID, node(r, "replica").ID}[:draw.Int(r, 0, 2, "replicas")],
						Time:  written, LastTime: written, Duration: draw.From(r, waits, "wait"), ID: draw.From(r, ids, "id"),
						Number: draw.Uint64(r, 0, 4, "number"),
					})
				}
			}
			logs = append(logs, log)
		}
		for _, got := range timeline.NewPerCluster(logs) {
			got.CondensedEvents(5)
			got.Select(timeline.Selection{Since: at(r, "since"), Partitions: []cluster.PartitionID{0}})
			if got.Headline == "" {
				r.Error("there is no headline")
			}
		}
	})
}
