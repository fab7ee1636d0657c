package rules

import (
	"net/netip"
	"net/url"
	"strings"

	"restate-lint/snapshots/text"
)

// An endpoint is a parsed and normalized network address.
type endpoint struct {
	scheme string
	// host is a lower-case name or an IP address in canonical form. host and port are empty for a
	// Unix socket.
	host, port string
	ip         netip.Addr // the zero value if host is a name
}

// parseEndpoint parses an address of the form http://host:port/, https://host:port/, unix:/path or
// host:port. The port defaults to that of the scheme. The result is false if the address has no
// valid host.
func parseEndpoint(untrusted text.Untrusted) (endpoint, bool) {
	address := string(untrusted)
	if strings.HasPrefix(address, "unix:") {
		return endpoint{scheme: "unix"}, true
	}
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	parsed, err := url.Parse(address)
	if err != nil || parsed.Hostname() == "" {
		return endpoint{}, false
	}
	e := endpoint{scheme: strings.ToLower(parsed.Scheme), host: strings.ToLower(parsed.Hostname()), port: parsed.Port()}
	if ip, err := netip.ParseAddr(e.host); err == nil {
		e.ip = ip.Unmap()
		e.host = e.ip.String()
	}
	if e.port == "" {
		e.port = map[string]string{"http": "80", "https": "443"}[e.scheme]
	}
	return e, true
}

// isLoopback reports whether the endpoint is a loopback address, a localhost name or a Unix socket.
func (e endpoint) isLoopback() bool {
	return e.scheme == "unix" || e.ip.IsLoopback() || e.host == "localhost" || strings.HasSuffix(e.host, ".localhost")
}

// isHostLocal reports whether the endpoint is unreachable from other machines, because it is a
// loopback or an unspecified address.
func (e endpoint) isHostLocal() bool { return e.isLoopback() || e.ip.IsUnspecified() }
