package evidence

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A TLSError is the reason why restatectl got no TLS connection to a node. The request was never
// delivered, so the error shows nothing about the node or the metadata store, unless the node's
// certificate has expired. The zero value means that there was no such error.
type TLSError struct {
	// Reason is one for which IsTLSFailure is true.
	Reason FailureReason
	// Text is the part of the error output that states the cause, such as "received fatal alert:
	// CertificateRequired". It consists of known phrases, and so names no file or host.
	Text string

	precision int // higher for an error that says more about the cause
}

// IsTLSFailure reports whether r is the reason of a TLSError.
func (r FailureReason) IsTLSFailure() bool {
	return r.isTLSRejection() || r == TLSTimedOut || r == TLSUnexplained
}

// isTLSRejection reports whether r means that one side refused the handshake of the other.
func (r FailureReason) isTLSRejection() bool {
	return r == TLSRejected || r == ServerCertificateExpired || r == ClientCertificateExpired
}

// NodesWithExpiredCertificates returns, in ascending order, the nodes at whose advertised addresses
// restatectl was shown an expired certificate.
func (c *Capture) NodesWithExpiredCertificates() (ids []cluster.NodeID) {
	for _, failed := range c.FailedRequests() {
		if failed.Reason == ServerCertificateExpired && failed.Through != 0 {
			ids = append(ids, failed.Through)
		}
	}
	for i := range c.Observations {
		if row := &c.Observations[i]; row.Reason == ServerCertificateExpired {
			ids = append(ids, row.Target.ID)
		}
	}
	return lists.SortedUnion(ids)
}

// tlsErrors lists substrings of the errors of restatectl 1.7.12, the most precise first. Those with
// isAmbiguous also occur without TLS. A server checks a client certificate after the client has
// finished its part of the handshake, so restatectl often sees only that the connection closed.
var tlsErrors = []struct {
	part        string
	reason      FailureReason
	isAmbiguous bool
	summary     string // replaces part in TLSError.Text
}{
	{part: "InvalidCertificate(Expired", reason: ServerCertificateExpired, summary: "invalid peer certificate"},
	{part: "invalid peer certificate: Expired", reason: ServerCertificateExpired, summary: "invalid peer certificate"},
	{part: "invalid peer certificate: certificate expired", reason: ServerCertificateExpired},
	{part: "CertificateExpired", reason: ClientCertificateExpired, summary: "received fatal alert"},
	{part: "without TLS enabled", reason: TLSRejected, summary: "Connecting to HTTPS without TLS enabled"},
	{part: "FRAME_SIZE_ERROR", reason: TLSRejected},         // http:// to a TLS port
	{part: "received corrupt message", reason: TLSRejected}, // https:// to a plain port
	{part: "invalid peer certificate", reason: TLSRejected},
	{part: "InvalidCertificate", reason: TLSRejected},
	{part: "received fatal alert", reason: TLSRejected},
	{part: "Failed to open cert file", reason: TLSRejected},
	{part: "No private key found", reason: TLSRejected},
	{part: "No certificates found", reason: TLSRejected},
	{part: "keys may not be consistent", reason: TLSRejected},
	{part: "required arguments were not provided: --tls", reason: TLSRejected, summary: "missing TLS argument"},
	{part: "tls handshake eof", reason: TLSRejected},
	{part: `error: "connection timed out"`, reason: TLSTimedOut, summary: "connection timed out"},
	{part: "connection closed", reason: TLSRejected, isAmbiguous: true},
	{part: "Connection reset", reason: TLSRejected, isAmbiguous: true},
	{part: "broken pipe", reason: TLSRejected, isAmbiguous: true},
	{part: "operation was canceled", reason: TLSUnexplained, isAmbiguous: true},
	{part: "transport error", reason: TLSUnexplained, isAmbiguous: true},
}

// isRelayedError reports whether output has an error that a node got from the metadata store or from
// a peer, and returned to restatectl.
func isRelayedError(output string) bool {
	return strings.Contains(output, "other error") || strings.Contains(output, "grpc request error")
}

// certificateFaults are the details that restatectl adds to an alert or to an invalid certificate.
var certificateFaults = []string{
	"CertificateRequired", "CertificateExpired", "AccessDenied", "UnknownCA", "UnknownIssuer", "BadSignature",
	"Expired", "NotValidYet",
}

// parseTLSError returns the TLSError in the error output of restatectl, if there is one. isHTTPS is
// whether the request is known to have gone to an https:// address.
func parseTLSError(output string, isHTTPS bool) TLSError {
	has := func(part string) bool { return strings.Contains(output, part) }
	if isRelayedError(output) {
		return TLSError{}
	}
	for i, known := range tlsErrors {
		isConclusive := isHTTPS || !known.isAmbiguous
		if !isConclusive || !has(known.part) {
			continue
		}
		if known.reason == TLSUnexplained {
			if _, cause := classifyError(output); cause != UnknownReason { // such as a refused connection
				break
			}
		}
		cause := cmp.Or(known.summary, known.part)
		if fault := slices.IndexFunc(certificateFaults, has); fault >= 0 {
			cause += ": " + certificateFaults[fault]
		}
		return TLSError{Reason: known.reason, Text: cause, precision: len(tlsErrors) - i}
	}
	return TLSError{}
}

// findHTTPSTargets returns the nodes that the capture asked at an https:// address. Node 0 stands
// for addresses, to which all other requests went. entries is the list "asked" of capture.json.
func findHTTPSTargets(addresses []text.Untrusted, entries gjson.Result) map[cluster.NodeID]bool {
	isHTTPS := func(address text.Untrusted) bool { return strings.HasPrefix(string(address), "https:") }
	targets := map[cluster.NodeID]bool{0: slices.ContainsFunc(addresses, isHTTPS)}
	if !strings.Contains(entries.Raw, "https:") {
		return targets
	}
	for _, entry := range entries.ForEach {
		id, err := cluster.ParseNodeID(entry.Get("through").Str)
		if err == nil && strings.Contains(entry.Get("command").Str, "https:") && len(targets) < text.MaxElements {
			targets[id] = true
		}
	}
	return targets
}

// usesTLS reports whether the command of entry went to an https:// address.
func (rec *CaptureRecord) usesTLS(entry *recordEntry) bool {
	through, _ := cluster.ParseNodeID(entry.through.Str) // 0 if missing
	return rec.httpsTargets[through] || strings.Contains(entry.command.Str, "https:")
}

// recordTLSError notes in request, and in the record, if the command of entry got no TLS connection.
func (rec *CaptureRecord) recordTLSError(request *Request, entry *recordEntry) {
	if !request.Failed || !strings.Contains(entry.command.Str, "restatectl") {
		return
	}
	failure := parseTLSError(entry.error.Str, rec.usesTLS(entry))
	if failure.Reason == "" {
		return
	}
	request.tlsFailure = failure.Reason
	request.ErrorText, request.IsErrorTruncated = "no TLS connection: "+failure.Text, false
	request.NotFound = false
	if failure.precision > rec.TLSError.precision {
		rec.TLSError = failure
	}
}

// recordUnaskedServers adds a failed request for the metadata servers that restatectl lists as
// unreachable only because it got no TLS connection to them. Their state is then unknown.
func (c *Capture) recordUnaskedServers() {
	failed := FailedRequest{Kind: MetadataServersRequest}
	for i := range c.Observations {
		row := &c.Observations[i]
		isHTTPS := c.Record != nil && c.Record.httpsTargets[row.Target.ID]
		if isHTTPS && row.reasonIfHTTPS != "" {
			row.State, row.Reason = "", row.reasonIfHTTPS
		}
		if row.Reason.IsTLSFailure() {
			failed.Reason = row.Reason
			failed.MissingNodes = append(failed.MissingNodes, row.Target.ID)
		}
	}
	if failed.MissingNodes = slices.Compact(failed.MissingNodes); len(failed.MissingNodes) > 0 {
		c.addFailedRequest(failed)
	}
}
