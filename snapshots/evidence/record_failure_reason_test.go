package evidence_test

import (
	"fmt"
	"testing"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// The errors are shortened from those of restatectl 1.7.12.
func TestTLSError_Decisions(t *testing.T) {
	const rejected, timedOut = evidence.TLSRejected, evidence.TLSTimedOut
	const nodeExpired, clientExpired = evidence.ServerCertificateExpired, evidence.ClientCertificateExpired
	const query = `Error: Failed to run query Caused by: message: "transport error", source: `
	for _, row := range []struct {
		name, output        string
		overHTTPS, overHTTP evidence.FailureReason
	}{
		{"no CA", "Connecting to HTTPS without TLS enabled", rejected, rejected},
		{"another CA", query + "invalid peer certificate: UnknownIssuer", rejected, rejected},
		{"expired node", query + "InvalidCertificate(ExpiredContext { time: UnixTime(2) })", nodeExpired, nodeExpired},
		{"expired node, short form", query + "invalid peer certificate: certificate expired", nodeExpired, nodeExpired},
		{"expired client", query + "received fatal alert: CertificateExpired", clientExpired, clientExpired},
		{"missing CA file", "Error: Failed to open cert file 'ca.pem'", rejected, rejected},
		{"no client certificate", query + "received fatal alert: CertificateRequired", rejected, rejected},
		{"no client certificate, alert lost", query + "operation was canceled connection closed", rejected, ""},
		{"no client certificate, write failed", query + "stream closed because of a broken pipe", rejected, ""},
		{"slow handshake", query + `Custom { kind: TimedOut, error: "connection timed out" }`, timedOut, timedOut},
		{"no cause", "Error: https://n1:5122/: Unknown error: transport error", evidence.TLSUnexplained, ""},
		{"stopped node", query + "tcp connect error Connection refused (os error 111)", "", ""},
		{"stopped host", query + `"tcp connect error", Custom { kind: TimedOut, error: Elapsed(()) }`, "", ""},
		{"slow response", "Error: https://n1:5122/: The operation was cancelled: Timeout expired", "", ""},
		{"the node cannot reach the store", "other error: [retryable] [https://n2:5122/] transport error", "", ""},
		{"the node rejects the certificate of etcd", "grpc request error: invalid peer certificate: Expired", "", ""},
	} {
		for scheme, want := range map[string]evidence.FailureReason{"https": row.overHTTPS, "http": row.overHTTP} {
			record := fmt.Appendf(nil, `{"captured_at": "2026-12-01T00:00:00Z", "address": "%s://n1:5122/",
				"asked": [{"command": "restatectl status", "exit": 1, "error": %q}]}`, scheme, row.output)
			reader := evidence.NewReader("")
			reader.ReadFile(text.FromBytes("capture.json", record), false)
			if got := reader.Capture().Record.TLSError.Reason; got != want {
				t.Errorf("%s, over %s: the reason is %q, want %q", row.name, scheme, got, want)
			}
		}
	}
}
