package documents

import (
	"strings"

	"restate-lint/snapshots/text"
)

// tracingEndpointPattern matches the names of the settings tracing-endpoint,
// tracing-runtime-endpoint and tracing-services-endpoint.
var tracingEndpointPattern = text.LazyRegexp(`tracing-([a-z]+-)?endpoint`)

// beforePathPattern matches the optional scheme and the host of a URL, and a slash that ends it.
var beforePathPattern = text.LazyRegexp(`^([\w+.-]+://)?[^/#]*(/$)?`)

// lateAtSignPattern matches an @ that follows the host, unless a password contains a slash.
var lateAtSignPattern = text.LazyRegexp(`[^:/][/?#].*@`)

// HasAmbiguousHost reports whether the text after the last @ of a URL may be its host or a part of its
// path. No part of such a tracing endpoint is safe to keep.
func HasAmbiguousHost(url string) bool { return lateAtSignPattern().MatchString(url) }

// HasTracingEndpoint reports whether s contains the name of a setting for the address of a tracing
// collector. Some collectors expect their access token in the path of that address.
func HasTracingEndpoint(s string) bool {
	return strings.Contains(s, "tracing-") && tracingEndpointPattern().MatchString(s)
}

// WithoutTracingPath returns the given value of a setting, but without its path if the setting is a
// tracing endpoint. A value without a scheme gets none, so it is still not a URL. Remove any
// credentials first, because a password may contain a slash.
//
// The capture script drops the same part, so that captures with and without the path are equal.
func WithoutTracingPath(setting, value string) string {
	if !HasTracingEndpoint(setting) {
		return value
	}
	return beforePathPattern().FindString(value)
}
