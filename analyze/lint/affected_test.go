package lint

import (
	"testing"
)

func TestFinding_NarrowsToItsElements(t *testing.T) {
	active := Range{0, 1, 1, Warning, nil, false}
	suppressed := Range{0, 2, 2, Error, &Suppression{}, false}
	whole := Finding{Title: "Title", Evidence: []Evidence{
		{Subject: Subject{}.WithElement(LogUnit, active), Message: "first"},
		{Subject: Subject{}.WithElement(LogUnit, suppressed), Message: "second"},
		{Message: "general"},
	}}
	whole.SetAffected(NewSet(LogUnit, active, suppressed))
	part := whole.Part(NewSet(LogUnit, suppressed))
	for _, test := range []struct{ got, want string }{
		{whole.Elements().String(), "log 1"},
		{whole.Severity.String(), "warning"},
		{whole.Entity(), "logs"},
		{whole.Part(whole.Affected).Title, "Title"},
		{part.Title, "Title (here: log 2)"},
		{part.Elements().String(), "log 2"},
		{part.Severity.String(), "error"},
		{part.Examples()[0].Message, "second"},
		{part.OtherEvidence()[0].Message, "general"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
