package snapshots

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// This file checks values on which no analysis depends. Restate decodes a document as a whole, so
// the servers ignore the document if one of these is invalid. The rules were measured with Restate
// 1.8.1. An omitted key is accepted, because people write exports by hand.

// clusterFeatures returns the values of "features" in the nodes configuration that the newest of
// the given nodes can decode.
func clusterFeatures(nodes []*Node) []string {
	if slices.ContainsFunc(nodes, func(node *Node) bool { return node.Release.Has(cluster.EvenlySpacedBuckets) }) {
		return []string{"controlled-idempotent-sharding", "evenly-spaced-service-buckets", "unknown"}
	}
	return []string{"controlled-idempotent-sharding", "unknown"}
}

// checkPositive records an anomaly unless v is omitted, or an integer above 0. That is the form of
// timestamps and of the cluster fingerprint.
func checkPositive(v text.Value) {
	if n, _, _ := text.ParseUint(v.Result); n == 0 {
		v.Incidental().ReportInvalid("a positive integer, or null")
	}
}

// checkName records an anomaly unless v is omitted, or a string.
func checkName(v text.Value) {
	if v.Type != gjson.String {
		v.Incidental().ReportInvalid("a string, or null")
	}
}

// checkAddress records an anomaly unless v is omitted, or an address that Restate can decode.
func checkAddress(v text.Value) {
	if v.Type != gjson.String || !IsAddress(strings.TrimSpace(v.Str)) {
		v.Incidental().ReportInvalid(`an address such as "http://host:5122/"`)
	}
}

// PathAddressPattern matches the forms of a node's address that only Restate 1.8.2 and later can
// decode, such as "grpc+unix:/path".
var PathAddressPattern = text.LazyRegexp(`^\s*(?:grpc\+unix:|[A-Za-z][A-Za-z0-9+.-]*:/(?:[^/]|$))`)

// IsAddress reports whether every release can decode the address of a node: a Unix socket, a URI,
// or only the authority or the path of a URI. The node need not be reachable there.
func IsAddress(address string) bool {
	if strings.HasPrefix(address, "unix:") {
		return true
	}
	_, authority, hasScheme := strings.Cut(address, "://")
	if !hasScheme {
		authority = address
	}
	path := ""
	if i := strings.IndexAny(authority, "/?#"); i >= 0 {
		authority, path = authority[:i], authority[i:]
	}
	if authority == "" {
		return !hasScheme && strings.HasPrefix(path, "/") && !strings.ContainsAny(path, " <>")
	}
	host := authority[strings.LastIndexByte(authority, '@')+1:]
	if _, afterIPv6, ok := strings.Cut(host, "]"); ok && host[0] == '[' {
		host = afterIPv6
	}
	isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"<>\\^`{|}", r) }
	return (hasScheme || path == "") && !strings.ContainsAny(path, " <>") &&
		!strings.ContainsFunc(authority, isForbidden) && !strings.ContainsAny(host, "[]%") && strings.Count(host, ":") <= 1
}

// dropIncidentalAnomalies forgets the anomalies of this file if the cluster runs a newer release
// than restate-lint knows. Such a release may add values, as Restate 1.8.2 did for addresses.
func (s *Snapshot) dropIncidentalAnomalies() {
	if s.NewerRelease().IsZero() {
		return
	}
	isIncidental := func(a Anomaly) bool { return a.IsIncidental }
	s.Anomalies = slices.DeleteFunc(s.Anomalies, isIncidental)
	for log := range s.Logs.All() {
		log.Anomalies = slices.DeleteFunc(log.Anomalies, isIncidental)
	}
}
