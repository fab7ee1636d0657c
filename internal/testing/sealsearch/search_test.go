package sealsearch_test

import (
	"compress/gzip"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"restate-lint/internal/testing/sealsearch"
)

// The vectors come from a separate model, which was compared with runs of Restate 1.7.12 and 1.8.1.
// A member is "state" or "state@zone".
func TestCanLose_AgreesWithVectors(t *testing.T) {
	file, err := os.Open("testdata/vectors.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for decoder := json.NewDecoder(lines); decoder.More(); count++ {
		var vector struct {
			Members     []string
			Replication struct{ Node, Zone int }
			Sequencer   string
			CanSeal     bool `json:"can_seal"`
			CanLose     bool `json:"can_lose"`
		}
		if err := decoder.Decode(&vector); err != nil {
			t.Fatal(err)
		}
		segment := sealsearch.Segment{Copies: vector.Replication.Node, Zones: vector.Replication.Zone}
		for _, member := range vector.Members {
			state, zone, _ := strings.Cut(member, "@")
			segment.Members = append(segment.Members, sealsearch.Member{State: sealsearch.State(state), Zone: zone})
		}
		if got := segment.CanSeal(); got != vector.CanSeal {
			t.Errorf("CanSeal() = %t, want %t for %+v", got, vector.CanSeal, vector)
		}
		if got := vector.Sequencer == "gone" && segment.CanLose(); got != vector.CanLose {
			t.Errorf("CanLose() without a sequencer = %t, want %t for %+v", got, vector.CanLose, vector)
		}
	}
	if want := 2927; count != want {
		t.Errorf("read %d vectors, want %d", count, want)
	}
}
