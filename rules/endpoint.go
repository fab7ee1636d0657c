package rules

import (
	"net/netip"
	"net/url"
	"strings"

	"restate-lint/snapshots/text"
)

// An endpoint is where a node can be reached.
type endpoint struct {
	scheme string
	// host is in lower case, an IP address in its shortest form; empty for unix sockets.
	host, port string
	ip         netip.Addr // the zero value for names
}

// parseEndpoint reads an advertised address: http://host:port/, https://…, unix:/path, or host:port.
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

// local is true for what leads every machine to itself.
func (e endpoint) local() bool {
	return e.scheme == "unix" || e.ip.IsLoopback() || e.host == "localhost" || strings.HasSuffix(e.host, ".localhost")
}

// onlyHere is true for what no other machine reaches.
func (e endpoint) onlyHere() bool { return e.local() || e.ip.IsUnspecified() }
