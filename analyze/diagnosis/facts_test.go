package diagnosis_test

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/schema"
)

func TestAddServiceFacts_RecordsHandlerOfDecodedSubscription(t *testing.T) {
	capture := evidence.NewReader("test").Capture()
	result := diagnosis.Check(capture, nil, analyze.Options{})
	capture.Registry = &schema.Registry{
		Document:      &documents.Document{},
		Subscriptions: []schema.Subscription{{ID: "a", Service: "Cart", Handler: "add"}, {ID: "b"}},
	}
	table := make(analyze.FactTable)
	result.Model.AddFacts(table, &result.Result)
	if got, want := table[analyze.NamedEntity("subscription", "a")]["handler"].Text, "Cart/add"; got != want {
		t.Errorf("the decoded subscription has the handler %q, want %q", got, want)
	}
	undecoded, exists := table[analyze.NamedEntity("subscription", "b")]
	if !exists {
		t.Errorf("the table is %v, want an entry for the undecoded subscription b", table)
	}
	if len(undecoded) > 0 {
		t.Errorf("the undecoded subscription has the facts %v, want none", undecoded)
	}
}
