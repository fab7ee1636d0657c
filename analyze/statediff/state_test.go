package statediff

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/snapshots/evidence/schema"
)

func TestAddServices_RecordsHandlerOfDecodedSubscription(t *testing.T) {
	state := &State{Facts: make(map[analyze.Entity]analyze.Facts)}
	state.addServices(&schema.Registry{Subscriptions: []schema.Subscription{{ID: "a", Service: "Cart", Handler: "add"}, {ID: "b"}}})
	decoded := state.Facts[analyze.NamedEntity("subscription", "a")]
	undecoded, exists := state.Facts[analyze.NamedEntity("subscription", "b")]
	if decoded["handler"].Text != "Cart/add" || !exists || len(undecoded) > 0 {
		t.Errorf("got %v", state.Facts)
	}
}
