package describe

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/page"
)

func TestServiceTable_CountsOlderDeploymentsBeyondLimit(t *testing.T) {
	for _, extra := range []int{0, 3} {
		t.Run(fmt.Sprint(extra, " beyond the limit"), func(t *testing.T) {
			p, older := new(page.Page), make([]DeploymentRevision, maxMembersShown+extra)
			addServiceTable(p, &Description{Services: []Service{{Service: "Cart", Older: older}}})
			got := string(page.RenderText(p))
			if listed := strings.Count(got, "(revision"); listed != maxMembersShown {
				t.Errorf("the table lists %d revisions, want %d:\n%s", listed, maxMembersShown, got)
			}
			if rest, want := fmt.Sprint(extra, " more"), extra > 0; strings.Contains(got, rest) != want {
				t.Errorf("the table is %q, want %q in it: %t", got, rest, want)
			}
		})
	}
}
