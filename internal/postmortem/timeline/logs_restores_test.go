package timeline

import (
	"testing"

	"restate-lint/snapshots/evidence/serverlog"
)

func TestTimeOfVersion_StopsAtTheNextRestore(t *testing.T) {
	reconfigured := func(at Time) message { return message{&serverlog.Message{Time: at, Number: 9}} }
	ix := &logIndex{
		byKind:   messagesByKind{serverlog.LogReconfigured: {reconfigured(1 * minute), reconfigured(4 * minute)}},
		restores: []restore{{at: 3 * minute}},
	}
	for seenAt, want := range map[Time]Time{2 * minute: 1 * minute, 5 * minute: 4 * minute} {
		if got := ix.timeOfVersion(serverlog.LogReconfigured, 0, 9, seenAt); got != want {
			t.Errorf("timeOfVersion() for a capture at minute %d = minute %d, want %d", seenAt/minute, got/minute, want/minute)
		}
	}
}
