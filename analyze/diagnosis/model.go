package diagnosis

import (
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// model is the analyze.Model of an assessed cluster.
type model struct{ *health.Status }

func (m model) Members(segment *snapshots.Segment) []cluster.Member {
	return m.Evidence().Durability.Members(segment)
}

func (m model) CountLost(segment *snapshots.Segment) int {
	return m.Evidence().Durability.CountLost(segment)
}
