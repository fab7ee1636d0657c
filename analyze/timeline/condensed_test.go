package timeline

import (
	"strings"
	"testing"
)

func TestListedEvents_VerbAgreesWithSeveralNodes(t *testing.T) {
	for cause, phrase := range causePhrases {
		t.Run(string(cause), func(t *testing.T) {
			var history Timeline
			for _, name := range []string{"n1", "n2"} {
				node := nodeHistory{displayName: name}
				history.Events = append(history.Events, node.newEvent(minute, string(cause), "%s: it was late", phrase))
			}
			events := history.ListedEvents()
			if len(events) != 1 {
				t.Fatalf("ListedEvents() returned %d events, want 1", len(events))
			}
			plural := strings.Replace(" "+phrase, " was ", " were ", 1)
			if got, want := events[0].Title, "n1 and n2"+plural+": it was late"; got != want {
				t.Errorf("Title = %q, want %q", got, want)
			}
		})
	}
}
