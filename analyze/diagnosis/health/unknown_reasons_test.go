package health_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

func TestAssess_EveryUnknownStateHasAReason(t *testing.T) {
	unknown := 0
	gray, network := testpath.Captures("health/gray/*.txtar"), testpath.Captures("health/network/*.txtar")
	for _, s := range testcapture.FindAll(t, gray, network) {
		st := health.Assess(s)
		check := func(part string, id any, explains func(health.UnknownReason) bool) {
			unknown++
			i := slices.IndexFunc(st.UnknownReasons, explains)
			if i < 0 {
				t.Errorf("%s: %s %v is unknown, want a reason for it among %v", s.Name, part, id, st.UnknownReasons)
				return
			}
			if reason := st.UnknownReasons[i].Reason.String(); strings.Contains(reason, "{") {
				t.Errorf("%s: the reason for %s %v is %q, want no placeholder in it", s.Name, part, id, reason)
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
