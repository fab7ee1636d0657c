package datadir

import (
	"slices"
	"testing"
)

// Protobuf can encode the voter list as one field per voter or as a single packed field.
func TestLoadRaftMetadata_PackedAndUnpackedVoters(t *testing.T) {
	for name, test := range map[string]struct {
		state   string
		voters  []uint64
		readErr string
	}{
		"unpacked": {"\x08\x01\x08\x02\x10\x03", []uint64{1, 2}, ""},
		"packed":   {"\x0a\x03\x01\x80\x01\x12\x01\x03", []uint64{1, 128}, ""},
		"malformed packed field": {"\x08\x01\x0a\x02\x02\x80\x10\x03", []uint64{1},
			"conf-state of the raft storage: not a protobuf message"},
		"invalid protobuf": {"\xff", nil, "conf-state of the raft storage: not a protobuf message"},
		"without learner":  {"\x08\x01\x1d\x00\x00\x00\x00", []uint64{1}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var m replica
			m.loadRaftMetadata(raftConfStateKey, []byte(test.state))
			readErr := ""
			for _, p := range m.store.ReadErrors {
				readErr += p.Reason
			}
			if readErr != test.readErr {
				t.Errorf("the read error is %q, want %q", readErr, test.readErr)
			}
			if !slices.Equal(m.Voters, test.voters) {
				t.Errorf("Voters = %v, want %v", m.Voters, test.voters)
			}
		})
	}
}
