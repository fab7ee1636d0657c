package diagnosis

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/schema"
)

func TestAddServiceFacts_RecordsHandlerOfDecodedSubscription(t *testing.T) {
	table := make(analyze.FactTable)
	addServiceFacts(table, &schema.Registry{Document: &documents.Document{}, Subscriptions: []schema.Subscription{{ID: "a", Service: "Cart", Handler: "add"}, {ID: "b"}}})
	decoded := table[analyze.NamedEntity("subscription", "a")]
	undecoded, exists := table[analyze.NamedEntity("subscription", "b")]
	if decoded["handler"].Text != "Cart/add" || !exists || len(undecoded) > 0 {
		t.Errorf("got %v", table)
	}
}
