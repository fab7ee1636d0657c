package describe

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/page"
)

func TestServiceTable_CountsOlderDeploymentsBeyondLimit(t *testing.T) {
	for _, extra := range []int{0, 3} {
		p, older := new(page.Page), make([]DeploymentRevision, maxMembersShown+extra)
		addServiceTable(p, &Description{Services: []Service{{Service: "Cart", Older: older}}})
		got := string(page.RenderText(p))
		if strings.Count(got, "(revision") != maxMembersShown || strings.Contains(got, fmt.Sprint(extra, " more")) != (extra > 0) {
			t.Errorf("%d beyond the limit:\n%s", extra, got)
		}
	}
}
