package health_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

func TestAssess_EveryUnknownStateHasAReason(t *testing.T) {
	unknown := 0
	for _, s := range testcapture.FindAll(t, testpath.Captures("health/gray/*.txtar"), testpath.Captures("health/network/*.txtar")) {
		st := health.Assess(s)
		check := func(part string, id any, explains func(health.UnknownReason) bool) {
			unknown++
			if i := slices.IndexFunc(st.UnknownReasons, explains); i < 0 || strings.Contains(st.UnknownReasons[i].Reason.String(), "{") {
				t.Errorf("%s: %s %v is unknown, and the reasons are %v", s.Name, part, id, st.UnknownReasons)
			}
		}
		if st.IsAssessed() && st.Metadata.State == health.Unknown {
			check("the metadata", "quorum", func(r health.UnknownReason) bool { return r.Metadata })
		}
		for _, id := range st.Logs.Unknown {
			check("log", id, func(r health.UnknownReason) bool { return slices.Contains(r.Logs, id) })
		}
		for _, id := range st.Partitions.Unknown {
			check("partition", id, func(r health.UnknownReason) bool { return slices.Contains(r.Partitions, id) })
		}
	}
	if unknown == 0 {
		t.Error("no capture has an unknown state")
	}
}
