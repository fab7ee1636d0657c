package timeline

import (
	"slices"
	"testing"
)

func TestShownEvents_KeepsAnOldErrorAndTheNewestChanges(t *testing.T) {
	changes := []Event{{Kind: kindErrorBegan, period: &ErrorPeriod{}}, {Kind: kindJoined}}
	changes = append(changes, slices.Repeat([]Event{{Kind: kindChanged}, {IsDetail: true}}, maxChangesShown)...)
	timeline := &Timeline{MetadataChanges: changes}
	shown, omitted := timeline.shownEvents(false)
	if len(shown) != maxChangesShown || omitted != len(changes)-len(shown) || shown[0].Kind != kindErrorBegan {
		t.Errorf("omitted %d, and showed %+v", omitted, shown)
	}
	if slices.ContainsFunc(shown[1:], func(e Event) bool { return e.Kind != kindChanged }) {
		t.Errorf("showed a detail or an old change: %+v", shown)
	}
	if all, _ := timeline.shownEvents(true); len(all) != len(changes) {
		t.Errorf("--all showed %d of %d events", len(all), len(changes))
	}
}
