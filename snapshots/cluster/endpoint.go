package cluster

import (
	"cmp"
	"net/netip"
	"net/url"
	"strings"
)

// DefaultNodePort is the port on which nodes connect to each other, unless they set another.
const DefaultNodePort = "5122"

// An Endpoint is a parsed and normalized network address.
type Endpoint struct {
	// Scheme is in lower case, such as "http" or "unix".
	Scheme string
	// Host is a lower-case name or an IP address in canonical form. Host and Port are empty for a
	// Unix socket.
	Host, Port string
	// IP is the zero value if Host is a name.
	IP netip.Addr
}

// ParseEndpoint parses an address of the form http://host:port/, https://host:port/, unix:/path or
// host:port. The port defaults to that of the scheme or, without a scheme, to DefaultNodePort. The
// host of an address such as http://:5122/ defaults to 127.0.0.1. Both defaults are those of Restate
// 1.8.1 (net/address.rs). The result is false if the address is malformed, or has neither a host nor
// a port.
func ParseEndpoint[Address ~string](input Address) (Endpoint, bool) {
	address := string(input)
	if strings.HasPrefix(address, "unix:") {
		return Endpoint{Scheme: "unix"}, true
	}
	hasScheme := strings.Contains(address, "://")
	if !hasScheme {
		address = "http://" + address
	}
	parsed, err := url.Parse(address)
	if err != nil || parsed.Host == "" {
		return Endpoint{}, false
	}
	e := Endpoint{
		Scheme: strings.ToLower(parsed.Scheme),
		Host:   cmp.Or(strings.ToLower(parsed.Hostname()), "127.0.0.1"),
		Port:   parsed.Port(),
	}
	if ip, err := netip.ParseAddr(e.Host); err == nil {
		e.IP = ip.Unmap()
		e.Host = e.IP.String()
	}
	if e.Port == "" && !hasScheme {
		e.Port = DefaultNodePort
	} else if e.Port == "" {
		e.Port = map[string]string{"http": "80", "https": "443"}[e.Scheme]
	}
	return e, true
}

// IsLoopback reports whether the endpoint is a loopback address, a localhost name or a Unix socket.
func (e Endpoint) IsLoopback() bool {
	return e.Scheme == "unix" || e.IP.IsLoopback() || e.Host == "localhost" || strings.HasSuffix(e.Host, ".localhost")
}

// IsHostLocal reports whether the endpoint is unreachable from other machines, because it is a
// loopback or an unspecified address.
func (e Endpoint) IsHostLocal() bool { return e.IsLoopback() || e.IP.IsUnspecified() }
