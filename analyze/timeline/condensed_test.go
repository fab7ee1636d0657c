package timeline

import (
	"strings"
	"testing"
)

func TestListedEvents_VerbAgreesWithSeveralNodes(t *testing.T) {
	for cause, phrase := range causePhrases {
		var history Timeline
		for _, name := range []string{"n1", "n2"} {
			node := nodeHistory{displayName: name}
			history.Events = append(history.Events, node.newEvent(minute, string(cause), "%s: it was late", phrase))
		}
		events := history.ListedEvents()
		if len(events) != 1 {
			t.Fatalf("%s: got %d events, want 1", cause, len(events))
		}
		plural := strings.Replace(" "+phrase, " was ", " were ", 1)
		if title := events[0].Title; title != "n1 and n2"+plural+": it was late" {
			t.Errorf("%s: %q, want %q", cause, title, "n1 and n2"+plural+": it was late")
		}
	}
}
