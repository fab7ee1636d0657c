package serverconfig

import (
	"strings"

	"restate-lint/snapshots/text"
)

// This file has the checks that Restate applies to advertised addresses since 1.8.2. They were read
// from crates/types/src/net/address.rs and config/mod.rs.

const dnsLabel = `\w(?:[\w-]{0,61}\w)?`

var (
	dnsNamePattern      = text.LazyRegexp(`^(?:` + dnsLabel + `\.)*(` + dnsLabel + `)\.?$`)
	httpAddressPattern  = text.LazyRegexp(`^(?:(?i:https?)://|unix:|[^/]*$)`)
	addressEntryPattern = text.LazyRegexp(`(?s)^\s*([^:@]*@)?((?:((?i:https):)|(?:grpc\+)?(unix:))?.*?)\s*$`)
)

// isHost reports whether written is a DNS name, an IPv4 address, or an IPv6 address in brackets.
func isHost(written string) bool {
	host := strings.TrimSpace(written)
	if labels := dnsNamePattern().FindStringSubmatch(host); labels != nil {
		isLastLabelNumeric := strings.Trim(labels[1], "0123456789") == ""
		return len(host) <= 253 && (!isLastLabelNumeric || isIP(host))
	}
	return strings.HasPrefix(host, "[") && isSocketAddress(host+":1")
}

func isHTTPAddress(written string) bool {
	return isAddress(written) && httpAddressPattern().MatchString(written)
}

func isGRPCAddress(written string) bool {
	return isHTTPAddress(written) || strings.HasPrefix(written, "grpc+unix:")
}

// CutLocation splits an entry of advertised-addresses, such as "eu.a@http://host:5122". prefix is
// the location with its "@", or empty if the entry is for all callers.
func CutLocation(entry string) (prefix, address string) {
	parts := addressEntryPattern().FindStringSubmatch(entry)
	return parts[1], parts[2]
}

// isAddressEntries validates a list such as advertised-addresses.
func isAddressEntries(value any) bool {
	const maxEntries = 8
	entries, ok := splitList(value)
	isTaken := make(map[string]bool) // by location and scheme
	for _, entry := range entries {
		parts := addressEntryPattern().FindStringSubmatch(entry)
		prefix, address, use := parts[1], parts[2], strings.ToLower(parts[3]+parts[4])+parts[1]
		ok = ok && prefix != "@" && isLocation(prefix) && isGRPCAddress(address) && !isTaken[use]
		isTaken[use] = true
	}
	return ok && len(entries) <= maxEntries
}
