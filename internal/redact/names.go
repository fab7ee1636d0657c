// Package redact takes out of a capture what it says of its owner, so that it can be shared. A list of places says what stays; all else is replaced or left
// out. A proof compares the reports before and after.
package redact

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverconfig"
)

// names replaces texts. The same one has the same replacement everywhere, which tells nothing of it.
type names struct {
	kinds map[string]string // what some texts are the names of
	kept  map[string]bool   // those that somebody wants to keep
	// given has the replacement of each text, and original the text of each replacement.
	given, original map[string]string
	slips           int // how many names of settings were looked up as misspelt ones
}

func newNames() *names {
	return &names{kinds: make(map[string]string), kept: make(map[string]bool), given: make(map[string]string), original: make(map[string]string)}
}

// name replaces a whole text. If somebody forgot to fill in a placeholder, the replacement has one.
func (n *names) name(text string) string {
	name, found := n.like("", text), serverconfig.Placeholder.FindString(text)
	if name == text || found == "" {
		return name
	}
	inner := strings.Trim(found, "<>${}()")
	if inner == found {
		return name + "<" + n.like("", inner) + ">"
	} else if listed().placeholders["name"].stays.MatchString(inner) {
		return name + found
	}
	return name + strings.Replace(found, inner, n.like("", inner), 1)
}

// container matches the id of a container. A node that is called so gets another one.
var container = regexp.MustCompile(`^[0-9a-f]{12}$`)

// mostNames bounds how many texts have a replacement of their own.
const mostNames = 100_000

// like replaces a text by one that begins with a word. The rest is drawn at random: a name that followed from the capture would tell a guess at a
// password from the right one.
func (n *names) like(word, text string) string {
	switch {
	case text == "" || n.kept[text]:
		return text
	case n.given[text] == "" && len(n.given) > mostNames:
		return "name"
	}
	for n.given[text] == "" {
		if given := n.draw(word, text); n.original[given] == "" {
			n.given[text], n.original[given] = given, text
		}
	}
	return n.given[text]
}

// draw makes up a replacement. The IP address of a host stays one, since some settings take nothing else. It is in a range that nobody routes.
//
//nolint:gosec // it is ChaCha8, with a seed from the system
func (n *names) draw(word, text string) string {
	if _, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil && n.kinds[text] == "host" {
		return fmt.Sprintf("240.%d.%d.%d", 100+rand.IntN(156), 100+rand.IntN(156), 100+rand.IntN(156)) // of one length: none begins with another
	}
	if n.kinds[text] != "" && container.MatchString(text) {
		return fmt.Sprintf("%012x", rand.Int64N(1<<48))
	}
	return cmp.Or(word, n.kinds[text], "name") + strconv.Itoa(100_000+rand.IntN(900_000))
}

// host replaces the name or the address of a machine, unless it is that of every machine.
func (n *names) host(host string) string {
	lower := strings.ToLower(host)
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	switch {
	case err == nil && ip.Zone() == "" && (ip.IsLoopback() || ip.IsUnspecified()), listed().hosts["name"].stays.MatchString(lower):
		return host
	case ip.IsLinkLocalUnicast():
		return "169.254.1.1"
	}
	if !n.kept[host] && serverconfig.Placeholder.FindString(host) == "" {
		host = lower
	}
	if err == nil {
		n.kinds[host] = "host"
	}
	return n.name(host)
}

var (
	// addressParts are the scheme, the user, the host, the port, the path and the query.
	addressParts = regexp.MustCompile(`^(?:([A-Za-z][\w+.-]*)://)?(?:([^/?#]*)@)?(\[[^\]]*\]|[^:/?#]*)(?::(\d{1,5}))?(/[^?]*)?(\?.*)?$`)
	schemes      = regexp.MustCompile(`^(?:https?|s3|gs|az|abfss?|file)?$`)
)

// addresses replaces an address, or a list of them.
func (n *names) addresses(text string) string {
	if inner, ok := strings.CutPrefix(text, "["); ok && strings.HasSuffix(inner, "]") {
		var all []string
		for one := range strings.SplitSeq(strings.TrimSuffix(inner, "]"), ",") {
			one = strings.TrimSpace(one)
			plain := strings.Trim(one, `"'`)
			all = append(all, strings.Replace(one, plain, n.address(plain), 1))
		}
		return "[" + strings.Join(all, ",") + "]"
	}
	return n.address(text)
}

// address replaces all of an address but its scheme and port.
func (n *names) address(text string) string {
	if path, ok := strings.CutPrefix(text, "unix:"); ok {
		return "unix:/" + n.name(path)
	}
	if _, err := netip.ParseAddr(text); err == nil { // one of IPv6 would be taken apart
		return n.host(text)
	}
	parts := addressParts.FindStringSubmatch(text)
	if _, err := url.Parse(text); strings.Contains(text, "://") && err != nil {
		return "://" + n.name(text) // nobody can read it
	} else if parts == nil || !schemes.MatchString(parts[1]) {
		return n.name(text)
	}
	out := ""
	if parts[1] != "" {
		out = parts[1] + "://"
	}
	if _, _, password := strings.Cut(parts[2], ":"); password {
		out += "user:password@"
	} else if parts[2] != "" {
		out += "user@"
	}
	out += n.host(parts[3])
	if parts[4] != "" {
		out += ":" + parts[4]
	}
	if path := strings.Trim(parts[5], "/"); path != "" {
		out += "/" + n.name(path)
	}
	if strings.HasSuffix(parts[5], "/") {
		out += "/"
	}
	query, _ := url.ParseQuery(strings.TrimPrefix(parts[6], "?")) // as far as it can be read
	before := "?"
	for _, key := range slices.Sorted(maps.Keys(query)) {
		if documents.SecretParameter(key) {
			out += before + n.like("secret", strings.ToLower(key)) + "=x"
			before = "&"
		}
	}
	return out
}

// mostSlips bounds how many names are compared with those of all settings.
const mostSlips = 1000

// setting replaces the name of a setting, unless some release has one that is called so. A misspelt name gets one that is as near to what was meant.
func (n *names) setting(table, name string) string {
	if serverconfig.Known(name) || listed().settings[name] != nil {
		return name
	}
	if n.given[name] != "" || n.slips == mostSlips {
		return n.name(name)
	}
	n.slips++
	_, newest := serverconfig.Releases()
	if meant := serverconfig.Renamed(strings.TrimPrefix(table+"."+name, "."), newest); meant != "" {
		given := ownName(meant) + "x"
		n.given[name], n.original[given] = given, name
	}
	return n.name(name)
}
