// Package redact takes out of a capture what it says of its owner, so that it can be shared. A list of places says what stays; all else is replaced or left
// out. A proof compares the reports before and after.
package redact

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/rules"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/settings"
)

// names replaces texts. The same one has the same replacement everywhere, which tells nothing of it.
type names struct {
	kinds map[string]string // what some texts are the names of
	kept  map[string]bool   // those that somebody wants to keep
	// given has the replacement of each text, and original the text of each replacement.
	given, original map[string]string
	random          *rand.Rand
}

// newNames makes names that are the same for the same capture, and that nobody can foretell who does not have all of it.
func newNames(capture []reading.Text) *names {
	hash := sha256.New()
	for _, f := range capture {
		hash.Write(f.Content)
	}
	return &names{
		kinds: make(map[string]string), kept: make(map[string]bool), given: make(map[string]string), original: make(map[string]string),
		random: rand.New(rand.NewChaCha8([32]byte(hash.Sum(nil)))), //nolint:gosec // it is a strong one
	}
}

// name replaces a whole text. If somebody forgot to fill in a placeholder, the replacement has one.
func (n *names) name(text string) string {
	name, found := n.like("", text), rules.Placeholder(text)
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
const mostNames = 500_000

// like replaces a text by one that begins with a word.
func (n *names) like(word, text string) string {
	switch {
	case text == "" || n.kept[text] || n.original[text] != "":
		return text
	case n.given[text] == "" && len(n.given) > mostNames:
		return "name"
	}
	if n.given[text] == "" {
		word = cmp.Or(word, n.kinds[text], "name")
		if documents.SeemsSecret(text) && !documents.SeemsSecret(word) {
			word = "secret"
		}
		given := ""
		for given == "" || n.original[given] != "" {
			given = word + strconv.Itoa(100_000+n.random.IntN(900_000))
			if n.kinds[text] != "" && container.MatchString(text) {
				given = fmt.Sprintf("%012x", n.random.Int64N(1<<48))
			}
		}
		n.given[text], n.original[given] = given, text
	}
	return n.given[text]
}

// host replaces the name or the address of a machine, unless it is that of every machine.
func (n *names) host(host string) string {
	lower := strings.ToLower(host)
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	switch {
	case err == nil && (ip.IsLoopback() || ip.IsUnspecified()), listed().hosts["name"].stays.MatchString(lower):
		return host
	case ip.IsLinkLocalUnicast():
		return "169.254.1.1"
	}
	if !n.kept[host] && rules.Placeholder(host) == "" {
		host = lower
	}
	return n.name(host)
}

var (
	// addressParts are the scheme, the user, the host, the port, the path and the query.
	addressParts = regexp.MustCompile(`^(?:([A-Za-z][\w+.-]*)://)?(?:([^/?#]*)@)?(\[[^\]]*\]|[^:/?#]*)(?::(\d{1,5}))?(/[^?]*)?(\?.*)?$`)
	schemes      = regexp.MustCompile(`^(?:https?|s3|gs|az|abfss?|file)?$`)
)

// address replaces all of an address but its scheme and port, or of a list of them.
func (n *names) address(text string) string {
	if inner, ok := strings.CutPrefix(text, "["); ok && strings.HasSuffix(inner, "]") {
		var all []string
		for one := range strings.SplitSeq(strings.TrimSuffix(inner, "]"), ",") {
			one = strings.TrimSpace(one)
			plain := strings.Trim(one, `"'`)
			all = append(all, strings.Replace(one, plain, n.address(plain), 1))
		}
		return "[" + strings.Join(all, ",") + "]"
	}
	if path, ok := strings.CutPrefix(text, "unix:"); ok {
		return "unix:/" + n.name(path)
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

// setting replaces the name of a setting, unless some release has one that is called so. A misspelt name gets one that is as near to what was meant.
func (n *names) setting(table, name string) string {
	if settings.Known(name) || listed().settings[name] != nil {
		return name
	}
	_, newest := settings.Releases()
	if meant := settings.Renamed(strings.TrimPrefix(table+"."+name, "."), newest); meant != "" && n.given[name] == "" {
		given := meant[strings.LastIndexByte(meant, '.')+1:] + "x"
		n.given[name], n.original[given] = given, name
	}
	return n.name(name)
}
