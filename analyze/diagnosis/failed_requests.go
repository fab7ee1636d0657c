package diagnosis

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// WhyUnanswered implements lint.RequestLog.
func (m model) WhyUnanswered(kind documents.Kind) string {
	for i := range m.FailedRequests {
		if failed := &m.FailedRequests[i]; failed.Kind() == kind {
			return failed.Describe()
		}
	}
	// After the probes of the store have failed, the capture script asks for no document.
	if capture := m.Evidence().Capture; capture.IsFromCache(kind) && capture.Record.MetadataStoreUnresponsive() {
		return "the metadata store did not respond"
	}
	return ""
}

// listGaps returns the gaps of the capture, followed by one for each failed request that has none.
func listGaps(status *health.Status) []documents.Gap {
	capture := status.Evidence().Capture
	gaps := analyze.ListGaps(capture.Snapshot)
	for i := range status.FailedRequests {
		failed := &status.FailedRequests[i]
		// Rows that are missing have a gap of their table, or the request reported no failure.
		if capture.Record == nil || len(failed.MissingNodes) > 0 || failed.ShowsFault || hasGap(capture, failed) {
			continue
		}
		cause := failed.Error + wording.If(failed.IsErrorTruncated, "…")
		gaps = append(gaps, documents.Gap{
			Key: string(failed.Kind()), Source: capture.Record.Source.Name, Cause: documents.FailedRequest,
			Reason: wording.JoinNonEmpty(": ", failed.Describe(), cause), NamesRequest: true,
		})
	}
	return gaps
}

// hasGap reports whether the reader of the capture has already recorded a gap for a failed request.
func hasGap(capture *evidence.Capture, failed *health.LostEvidence) bool {
	return slices.ContainsFunc(capture.Gaps, func(gap documents.Gap) bool {
		isUncopied := failed.Kind() == documents.ServerConfigs && gap.Cause == documents.Skipped &&
			strings.HasPrefix(gap.Reason, evidence.ReasonUncopiedConfig)
		return isUncopied || gap.Kind == failed.Kind()
	})
}

// AddFailedRequests adds a line for each of gaps that names a failed request, unless headline does.
func AddFailedRequests(p *page.Page, gaps []documents.Gap, headline string) {
	for _, gap := range gaps {
		if failure, _, _ := strings.Cut(gap.Reason, ": "); gap.NamesRequest && !strings.Contains(headline, failure) {
			p.AddLine(wording.Capitalize(gap.Reason))
		}
	}
}
