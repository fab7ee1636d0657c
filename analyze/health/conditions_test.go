package health

import (
	"os"
	"slices"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/serverlog"
)

func TestKindTable_MatchesJSONSchema(t *testing.T) {
	schema, err := os.ReadFile("../format/schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var documented, defined []Kind
	for _, kind := range gjson.GetBytes(schema, "$defs.condition_kind.enum").Array() {
		documented = append(documented, Kind(kind.String()))
	}
	for _, row := range kindTable {
		defined = append(defined, row.kind)
	}
	slices.Sort(documented)
	if slices.Sort(defined); !slices.Equal(documented, defined) || len(kindIndex) != len(kindTable) {
		t.Errorf("the schema has %q, and the table %q", documented, defined)
	}
}

func TestKindAndFault_UnknownValuesHaveNoTraits(t *testing.T) {
	if kind := Kind("made-up"); kind.IsFault() || kind.IsAboutNodes() || kind.Phrase(1) != "" {
		t.Errorf("the kind has the traits %+v", kind.traits())
	}
	if fault := Fault("made-up"); fault.Label() != "" || fault.Describe(1) != "" {
		t.Errorf("the fault has the text %+v", fault.text())
	}
}

func TestSayMembersWithoutQuorum_ListsKnownAddresses(t *testing.T) {
	st := new(Status)
	st.details.MembersWithoutQuorum = []serverlog.Member{
		{ID: 1, IsWaiting: true},
		{ID: 2, Name: "n2", Address: "http://b/"},
		{ID: 3, IsWaiting: true, Address: "http://c/", ListenAddress: "http://d/", HasMoved: true},
	}
	want := "The metadata store has no quorum: N1 and N3 wait for N2 (n2). " +
		"The members look for N2 at http://b/ and N3 at http://c/ (it now listens at http://d/)."
	if got := sayMembersWithoutQuorum(st, nil).String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
