package health

import (
	"testing"

	"restate-lint/snapshots/evidence"
)

func TestAddCaptureFailure_NeedsMoreThanOneSilentAddress(t *testing.T) {
	for name, test := range map[string]struct {
		reason    evidence.FailureReason
		addresses int
		want      Service
	}{
		"all addresses refuse":       {evidence.ConnectionRefused, 2, Outage},
		"the only address refuses":   {evidence.ConnectionRefused, 1, ServiceUnknown},
		"all are ports of ingresses": {evidence.WrongPort, 2, ServiceUnknown},
		"the server lacks a quorum":  {evidence.Joining, 1, Outage},
	} {
		t.Run(name, func(t *testing.T) {
			record := new(evidence.CaptureRecord)
			for range test.addresses {
				record.Addresses = append(record.Addresses, "http://host:5122/")
			}
			status := new(Status)
			status.addCaptureFailure(&evidence.Capture{Record: record}, test.reason)
			if got := status.service(); got != test.want {
				t.Errorf("service is %s, want %s", got, test.want)
			}
		})
	}
}
