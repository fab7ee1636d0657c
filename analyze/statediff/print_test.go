package statediff

import (
	"testing"
)

func TestDescribeEvent_CountsEntitiesBeyondLimit(t *testing.T) {
	for count, want := range map[int]string{
		MaxNamesShown:     "partitions 0, 2, 4, 6, 8, 10",
		MaxNamesShown + 1: "7 of 24 partitions",
	} {
		t.Run(want, func(t *testing.T) {
			e := &Event{Kind: "partition", TotalEntities: 24}
			for i := range count {
				e.Entities = append(e.Entities, &FactChange{ID: uint32(2 * i)})
			}
			if got, _ := e.Columns(); got != want {
				t.Errorf("Columns() returned the subject %q, want %q", got, want)
			}
		})
	}
}
