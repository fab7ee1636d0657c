package health

import (
	"testing"

	"restate-lint/snapshots/evidence/serverlog"
)

func TestSayMembersWithoutQuorum_ListsKnownAddresses(t *testing.T) {
	members := []serverlog.Member{
		{ID: 1, IsWaiting: true},
		{ID: 2, Name: "n2", Address: "http://b/"},
		{ID: 3, IsWaiting: true, Address: "http://c/", ListenAddress: "http://d/", HasMoved: true},
	}
	want := "The metadata store has no quorum: N1 and N3 wait for n2 (N2). " +
		"The members look for N2 at http://b/ and N3 at http://c/ (it now listens at http://d/)."
	if got := sayMembersWithoutQuorum(nil, &Condition{members: members}).String(); got != want {
		t.Errorf("sayMembersWithoutQuorum() = %q, want %q", got, want)
	}
}
