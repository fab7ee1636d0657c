package serverconfig

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A valueType defines the values that the settings of one Setting.Type accept.
type valueType struct {
	// description names the accepted values in a message, such as "true or false".
	description string
	accepts     func(value any) bool
}

// valueTypes maps the type names in table.tsv to their definitions. Integer ranges and choices are
// not listed, because Setting.Type spells them out.
var valueTypes = map[string]valueType{
	"bool":               {"true or false", hasType[bool]},
	"text":               {"a string", hasType[string]},
	"number":             {"a number", isNumeric},
	"headers":            {`a table, such as { x-name = "value" }`, hasType[map[string]any]},
	"table":              {"a table", hasType[map[string]any]},
	"list":               {`a list, such as ["name"]`, listMatching(anyString)},
	"list of tables":     {"tables with a name and a list of brokers", isKafkaClusterList},
	"text or list":       {"a string or a list of strings", isTextOrList},
	"duration":           {`a duration, such as "10s"`, stringMatching(isDuration)},
	"duration above 0":   {`a duration, such as "10s"`, stringMatching(isPositiveDuration)},
	"duration..duration": {`two durations, such as "250ms..1m"`, stringMatching(isDurationRange)},
	"bytes":              {`a size, such as "100MB"`, isSize},
	"bytes above 0":      {`a size above 0, such as "100MB"`, isPositiveSize},
	"address":            {`an address, such as "http://host:5122"`, stringMatching(isAddress)},
	"list of addresses":  {`a list of addresses, such as ["http://host:5122"]`, listMatching(isAddress)},
	"ip":                 {`an IP address, such as "0.0.0.0"`, stringMatching(isIP)},
	"ip:port":            {`an IP address with a port, such as "0.0.0.0:5122"`, stringMatching(isSocketAddress)},
	"rate":               {`a rate, such as "5/s"`, stringMatching(isRate)},
	"region.zone":        {`a region, or "region.zone"`, stringMatching(isLocation)},
	"replication":        {`a number of copies, or "{zone: 2, node: 3}"`, isReplication},

	// The following types were read from the source of Restate 1.8.2.
	"duration or 0":          {`a duration, such as "10s"`, isDurationOrZero},
	"host":                   {"a host name, an IPv4 address, or an IPv6 address in brackets", stringMatching(isHost)},
	"address for HTTP":       {`an address, such as "http://host:5122"`, stringMatching(isHTTPAddress)},
	"list of gRPC addresses": {`a list of addresses, such as ["http://host:5122"]`, listMatching(isGRPCAddress)},
	"entries of addresses": {`at most 8 addresses, such as ["eu.a@http://host:5122"], ` +
		"with one for each location and scheme", isAddressEntries},
	"compression":        {`one to three of none, lz4 and zstd, such as "lz4,zstd"`, isCompression},
	"bytes of an upload": {"a size from 5 MiB to 5 GiB", isUploadSize},
	"number up to 1":     {"a number from 0 to 1", isShare},
	"number below 1":     {"a number from 0 to below 1", func(v any) bool { return isShare(v) && fmt.Sprint(v) != "1" }},
}

// changedTypes lists the settings that accept other values from some release on. A row applies to
// the settings with the given type, or with the given last segment of the name.
var changedTypes = map[string]struct {
	since   cluster.Feature
	newType string
}{
	"duration":                    {cluster.UnquotedZeroDuration, "duration or 0"},
	"list of addresses":           {cluster.AddressLists, "list of gRPC addresses"},
	"advertised-host":             {cluster.AddressLists, "host"},
	"advertised-address":          {cluster.AddressLists, "address for HTTP"},
	"advertised-admin-endpoint":   {cluster.AddressLists, "address for HTTP"},
	"advertised-ingress-endpoint": {cluster.AddressLists, "address for HTTP"},
}

// In returns the setting with the type that it has in the given release. The catalog itself has the
// type of the first release that reads the setting.
func (s *Setting) In(release cluster.Release) *Setting {
	_, key := splitName(s.Name)
	change := cmp.Or(changedTypes[key], changedTypes[s.Type])
	if change.since == 0 || !release.Has(change.since) {
		return s
	}
	changed := *s
	changed.Type = change.newType
	return &changed
}

func hasType[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

// stringMatching returns a predicate that accepts the strings for which accepts is true, and no
// other type.
func stringMatching(accepts func(string) bool) func(any) bool {
	return func(value any) bool {
		written, ok := value.(string)
		return ok && accepts(written)
	}
}

func anyString(string) bool { return true }

// listMatching returns a predicate that accepts a list if every element is a string for which
// accepts is true.
func listMatching(accepts func(string) bool) func(any) bool {
	return func(value any) bool {
		list, ok := value.([]any)
		return ok && lists.All(list, stringMatching(accepts))
	}
}

// isKafkaClusterList validates kafka-clusters, the only list of tables among the settings. Each
// table needs a name and brokers, and may have any other keys.
func isKafkaClusterList(value any) bool {
	list, ok := value.([]any)
	return ok && lists.All(list, func(entry any) bool {
		cluster, ok := entry.(map[string]any)
		return ok && hasType[string](cluster["name"]) && hasType[[]any](cluster["brokers"])
	})
}

func isNumeric(value any) bool { return hasType[int64](value) || hasType[float64](value) }

func isTextOrList(value any) bool { return hasType[string](value) || listMatching(anyString)(value) }

func isSize(value any) bool {
	_, ok := valueAsSize(value)
	return ok
}

func isPositiveSize(value any) bool {
	size, ok := valueAsSize(value)
	return ok && size > 0
}

func isUploadSize(value any) bool {
	size, _ := valueAsSize(value)
	return 5<<20 <= size && size <= 5<<30
}

func isShare(value any) bool {
	share, _ := strconv.ParseFloat(fmt.Sprint(value), 64)
	return isNumeric(value) && 0 <= share && share <= 1
}

func isDurationOrZero(value any) bool { return value == int64(0) || stringMatching(isDuration)(value) }

// splitList returns the elements of a list of strings, or of a string with commas. ok is false for
// any other value.
func splitList(value any) (elements []string, ok bool) {
	if written, _ := value.(string); strings.TrimSpace(written) != "" {
		return lists.Map(strings.Split(written, ","), strings.TrimSpace), true
	}
	list, _ := value.([]any)
	return lists.Map(list, func(element any) string { return fmt.Sprint(element) }), isTextOrList(value)
}

func isCompression(value any) bool {
	levels, _ := splitList(value)
	isKnown := func(level string) bool { return level == "none" || level == "lz4" || level == "zstd" }
	return len(levels) >= 1 && len(levels) <= 3 && lists.All(levels, isKnown)
}

func isRate(written string) bool { return ratePattern().MatchString(written) }

func isLocation(written string) bool {
	return strings.Count(written, ".") < 2 && !strings.ContainsAny(written, " :")
}

func isDuration(written string) bool {
	_, ok := ParseDuration(written)
	return ok
}

func isPositiveDuration(written string) bool {
	duration, ok := ParseDuration(written)
	return ok && duration > 0
}

func isDurationRange(written string) bool {
	from, to, _ := strings.Cut(written, "..")
	shortest, ok := ParseDuration(strings.TrimSpace(from))
	longest, both := ParseDuration(strings.TrimSpace(to))
	return ok && both && 0 < shortest && shortest <= longest
}

// isAddress reports whether written could be a network address. It is lenient, because servers
// accept many addresses that they cannot connect to.
func isAddress(written string) bool {
	isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("<>{}\"\\^`|#%", r) }
	if strings.ContainsFunc(written, isForbidden) {
		return false
	}
	hasScheme := strings.Contains(written, "://") || strings.HasPrefix(written, "unix:")
	pathWithoutScheme := strings.Index(written, "/") > 0 && !hasScheme
	return written != "" && written[0] != '\'' && !strings.HasPrefix(written, "::") &&
		!strings.HasSuffix(written, "://") && !pathWithoutScheme
}

func isSocketAddress(written string) bool {
	_, err := netip.ParseAddrPort(written)
	return err == nil || isIP(written)
}

func isIP(written string) bool {
	_, err := netip.ParseAddr(written)
	return err == nil
}

func isReplication(value any) bool {
	if table, ok := value.(map[string]any); ok {
		return len(table) > 0
	}
	_, err := cluster.ParseReplication(fmt.Sprint(value))
	return err == nil
}

// ExpectedValues describes the values that the setting accepts, such as "a number from 1 to 255",
// to follow "want" in a message.
func (s *Setting) ExpectedValues() string {
	lowest, highest, isNumber := s.intRange()
	switch {
	case isNumber && highest == math.MaxInt64:
		return fmt.Sprintf("a number of at least %d", lowest)
	case isNumber:
		return fmt.Sprintf("a number from %d to %d", lowest, highest)
	case len(s.choices()) > 0:
		quoted := `"` + strings.Join(s.choices(), `", "`) + `"`
		if s.isChoiceList() {
			return "a list of " + quoted
		}
		return "one of " + quoted
	}
	return valueTypes[s.Type].description
}

// Rejects reports whether restate-server rejects value for the setting. value is a string, int64,
// float64, bool, []any or map[string]any. The result is false if only a running server could
// decide.
func (s *Setting) Rejects(value any) bool {
	lowest, highest, isNumber := s.intRange()
	if isNumber {
		number, ok := value.(int64)
		isInRange := ok && lowest <= number && number <= highest
		isUnlimited := value == "unlimited" && strings.Contains(s.Type, "unlimited")
		return !isInRange && !isUnlimited
	}
	known := s.choices()
	if len(known) == 0 {
		kind, ok := valueTypes[s.Type]
		return ok && !kind.accepts(value)
	}
	chosen := func(word string) bool { return slices.Contains(known, word) }
	if s.isChoiceList() {
		return !listMatching(chosen)(value)
	}
	return !stringMatching(chosen)(value)
}

// intRange returns the inclusive bounds of an integer setting. ok is false for other types.
func (s *Setting) intRange() (lowest, highest int64, ok bool) {
	from, to, ok := strings.Cut(s.Type, "..")
	if !ok {
		return 0, 0, false
	}
	lowest, err := strconv.ParseInt(from, 10, 64)
	to, _, _ = strings.Cut(to, " ")
	highest = math.MaxInt64
	if to != "" && err == nil {
		highest, err = strconv.ParseInt(to, 10, 64)
	}
	return lowest, highest, err == nil
}

// choices returns the allowed words of an enumerated setting, or nil for other types.
func (s *Setting) choices() (words []string) {
	if !strings.Contains(s.Type, "|") {
		return nil
	}
	return strings.Split(strings.TrimPrefix(s.Type, "list of "), "|")
}

// isChoiceList reports whether the setting takes a list of enumerated words.
func (s *Setting) isChoiceList() bool {
	return strings.HasPrefix(s.Type, "list of ") && strings.Contains(s.Type, "|")
}

// SuggestValue returns the correct notation for a rejected value if only its form is wrong, and ""
// otherwise. inVariable means that the value comes from an environment variable. The result never
// repeats a free-form string, which might be a secret.
func (s *Setting) SuggestValue(value any, inVariable bool) string {
	written, isText := value.(string)
	if match := barePortPattern().FindStringSubmatch(fmt.Sprint(value)); s.Type == "ip:port" && match != nil {
		host, port := match[1], match[2]
		if host == "localhost" {
			return `"127.0.0.1:` + port + `"`
		}
		return `"0.0.0.0:` + port + `"`
	}
	switch {
	case isText:
		return s.suggestForString(written)
	case hasType[[]any](value) || hasType[map[string]any](value) || s.Rejects(fmt.Sprint(value)):
		return ""
	case inVariable:
		return `a string with nested quotes, as in '"1"'`
	default:
		return "a quoted string"
	}
}

// suggestForString is SuggestValue for a string that was meant as a choice, a number or a list.
func (s *Setting) suggestForString(written string) string {
	for _, word := range s.choices() {
		if !s.isChoiceList() && separatorRemover.Replace(word) == separatorRemover.Replace(strings.ToLower(written)) {
			return strconv.Quote(word)
		}
	}
	if number := parseEnvValue(written); !hasType[string](number) && !hasType[[]any](number) && !s.Rejects(number) {
		return fmt.Sprint(number, ", without quotes")
	}
	if list := parseEnvValue("[" + written + "]"); s.isChoiceList() && !s.Rejects(list) {
		return strings.ReplaceAll(fmt.Sprintf("%q", list), `" "`, `", "`)
	}
	return ""
}

var (
	barePortPattern = text.LazyRegexp(`^(?:(localhost)?:)?([1-9]\d{0,3}|[1-5]\d{4})$`)
	ratePattern     = text.LazyRegexp(`(?i)^\s*0*[1-9]\d*(\s*/\s*(s|sec|second|m|min|minute|h|hour))?$`)
	sizePattern     = text.LazyRegexp(`(?i)^\+?(\d{1,18}|\d{0,18}\.\d{1,9}) *([kmgtpe]?)(i?)(b?)$`)
	sizeUnitLetters = "kmgtpe"
)

// ParseSize parses a byte size as Restate and Kubernetes write it: 1500000, 512MB, 2.5 GiB or 8Gi.
// Units with an i are powers of 1024, the others powers of 1000.
func ParseSize(written string) (bytes uint64, ok bool) { return parseSizeWithBase(written, 1000) }

// parseSizeWithBase is like ParseSize, but units without an i are powers of base.
func parseSizeWithBase(written string, base float64) (bytes uint64, ok bool) {
	parts := sizePattern().FindStringSubmatch(written)
	if parts == nil {
		return 0, false
	}
	number, unit, binaryMark := parts[1], parts[2], parts[3]
	if isFractionOfByte := strings.Contains(number, ".") && unit == ""; isFractionOfByte {
		return 0, false
	}
	n, err := strconv.ParseFloat(number, 64)
	if binaryMark != "" {
		base = 1024
	}
	if unit != "" {
		exponent := strings.Index(sizeUnitLetters, strings.ToLower(unit)) + 1
		for range exponent {
			n *= base
		}
	}
	return uint64(n), err == nil && n < 1<<63
}

func valueAsSize(value any) (bytes uint64, ok bool) {
	switch value := value.(type) {
	case int64:
		return uint64(max(value, 0)), value >= 0
	case string:
		return ParseSize(value)
	}
	return 0, false
}

// FormatSize formats a byte size as Restate does, such as "244.1 MiB".
func FormatSize(bytes uint64) string {
	if bytes < 1024 {
		return fmt.Sprint(bytes, " B")
	}
	size := float64(bytes) / 1024
	unit := 0
	for ; size >= 1024 && unit < 4; unit++ {
		size /= 1024
	}
	return fmt.Sprintf("%.1f %ciB", size, "KMGTP"[unit])
}

var clockOrISODurationPattern = text.LazyRegexp(`(?i)^(?:\d{1,9}:\d\d:\d\d|` +
	`P(?:\d{1,9}W)?(?:\d{1,9}D)?(?:T(?:\d{1,9}H)?(?:\d{1,9}M)?(?:\d{1,9}(?:[.,]\d{1,9})?S)?)?)$`)

// ParseDuration parses a duration such as "90s", "1m 30s" or "2 minutes". The forms "1:30:00" and
// "PT90S" are recognized but not evaluated: they yield one nanosecond, which stands for any
// positive duration.
func ParseDuration(written string) (duration time.Duration, ok bool) {
	if written == "0" { // the only duration without a unit
		return 0, true
	}
	written = strings.TrimPrefix(written, "+")
	if clockOrISODurationPattern().MatchString(written) {
		return time.Nanosecond, true
	}
	duration, rest := text.CutDuration(written)
	return duration, written != "" && rest == ""
}
