package timeline

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/page"
)

func TestMetadataChanges_OmitsOldestBeyondLimitUnlessAllAreRequested(t *testing.T) {
	for _, test := range []struct {
		extra          int
		showAll, omits bool
	}{{0, false, false}, {1, false, true}, {1, true, false}} {
		changes := slices.Repeat([]Event{{Title: "newer"}}, MaxEventsShown+test.extra)
		changes[0].Title = "oldest"
		p := &page.Page{Options: page.Options{ShowAll: test.showAll}}
		addMetadataChanges(p, &Timeline{MetadataChanges: changes})
		if got := string(page.RenderText(p)); strings.Contains(got, "oldest") == test.omits || strings.Contains(got, "--all") != test.omits {
			t.Errorf("%+v:\n%s", test, got)
		}
	}
}
