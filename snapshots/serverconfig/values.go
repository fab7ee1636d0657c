package serverconfig

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A kind is a sort of values.
type kind struct {
	// takes says what a setting of this kind takes.
	takes string
	fits  func(value any) bool
}

// kinds are those of settings by the names that the table has for them. Numbers and choices have none.
var kinds = map[string]kind{
	"bool":               {"true or false", is[bool]},
	"text":               {"a text", is[string]},
	"number":             {"a number", func(value any) bool { return is[int64](value) || is[float64](value) }},
	"headers":            {`a table, such as { x-name = "value" }`, is[map[string]any]},
	"table":              {"a table", is[map[string]any]},
	"list":               {`a list, such as ["name"]`, lists(anyText)},
	"list of tables":     {"tables with a name and a list of brokers", isClusters},
	"text or list":       {"a text, or a list of them", func(value any) bool { return is[string](value) || lists(anyText)(value) }},
	"duration":           {`a duration, such as "10s"`, texts(func(written string) bool { _, ok := ParseDuration(written); return ok })},
	"duration above 0":   {`a duration, such as "10s"`, texts(func(written string) bool { duration, ok := ParseDuration(written); return ok && duration > 0 })},
	"duration..duration": {`two durations, such as "250ms..1m"`, texts(isSpan)},
	"bytes":              {`a size, such as "100MB"`, func(value any) bool { _, ok := sizeOf(value); return ok }},
	"bytes above 0":      {`a size above 0, such as "100MB"`, func(value any) bool { size, ok := sizeOf(value); return ok && size > 0 }},
	"address":            {`an address, such as "http://host:5122"`, texts(isAddress)},
	"list of addresses":  {`a list of addresses, such as ["http://host:5122"]`, lists(isAddress)},
	"ip":                 {`an IP address, such as "0.0.0.0"`, texts(func(written string) bool { _, err := netip.ParseAddr(written); return err == nil })},
	"ip:port":            {`an IP address with a port, such as "0.0.0.0:5122"`, texts(isSocket)},
	"rate":               {`a rate, such as "5/s"`, texts(func(written string) bool { return rate().MatchString(written) })},
	"region.zone": {`a region, or "region.zone"`, texts(func(written string) bool {
		return strings.Count(written, ".") < 2 && !strings.ContainsAny(written, " :")
	})},
	"replication": {`a number of copies, or "{zone: 2, node: 3}"`, isReplication},
}

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

// texts are the values that are written as texts, and fit.
func texts(fits func(string) bool) func(any) bool {
	return func(value any) bool {
		written, ok := value.(string)
		return ok && fits(written)
	}
}

func anyText(string) bool { return true }

// lists are lists of texts that fit.
func lists(fits func(string) bool) func(any) bool {
	return func(value any) bool {
		list, ok := value.([]any)
		return ok && !slices.ContainsFunc(list, func(entry any) bool { return !texts(fits)(entry) })
	}
}

// isClusters judges the only list of tables that servers have. What else stands in them is free.
func isClusters(value any) bool {
	list, ok := value.([]any)
	return ok && !slices.ContainsFunc(list, func(entry any) bool {
		cluster, ok := entry.(map[string]any)
		return !ok || !is[string](cluster["name"]) || !is[[]any](cluster["brokers"])
	})
}

func isSpan(written string) bool {
	from, to, _ := strings.Cut(written, "..")
	shortest, ok := ParseDuration(strings.TrimSpace(from))
	longest, both := ParseDuration(strings.TrimSpace(to))
	return ok && both && 0 < shortest && shortest <= longest
}

// isAddress leaves out what no address can have. Servers take more than they can reach.
func isAddress(written string) bool {
	if strings.ContainsFunc(written, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("<>{}\"\\^`|#%", r) }) {
		return false
	}
	pathWithoutScheme := strings.Index(written, "/") > 0 && !strings.Contains(written, "://") && !strings.HasPrefix(written, "unix:")
	return written != "" && written[0] != '\'' && !strings.HasPrefix(written, "::") && !strings.HasSuffix(written, "://") && !pathWithoutScheme
}

func isSocket(written string) bool {
	_, err := netip.ParseAddrPort(written)
	_, withoutPort := netip.ParseAddr(written)
	return err == nil || withoutPort == nil
}

func isReplication(value any) bool {
	if table, ok := value.(map[string]any); ok {
		return len(table) > 0
	}
	_, err := cluster.ParseReplication(fmt.Sprint(value))
	return err == nil
}

// Takes says what values the setting takes, as the end of "want".
func (s *Setting) Takes() string {
	least, most, isNumber := s.limits()
	switch {
	case isNumber && most == math.MaxInt64:
		return fmt.Sprintf("a number from %d on", least)
	case isNumber:
		return fmt.Sprintf("a number from %d to %d", least, most)
	case len(s.choices()) > 0:
		quoted := `"` + strings.Join(s.choices(), `", "`) + `"`
		if s.isList() {
			return "a list of " + quoted
		}
		return "one of " + quoted
	}
	return kinds[s.Type].takes
}

// Refuses reports whether a server refuses a value: a text, an int64, a float64, a truth value, a list or a table. It is false for what only a
// server can tell.
func (s *Setting) Refuses(value any) bool {
	least, most, isNumber := s.limits()
	if number, ok := value.(int64); isNumber {
		return !(ok && least <= number && number <= most) && !(value == "unlimited" && strings.Contains(s.Type, "unlimited"))
	}
	known := s.choices()
	if len(known) == 0 {
		kind, ok := kinds[s.Type]
		return ok && !kind.fits(value)
	}
	chosen := func(word string) bool { return slices.Contains(known, word) }
	if s.isList() {
		return !lists(chosen)(value)
	}
	return !texts(chosen)(value)
}

// limits are those of a whole number.
func (s *Setting) limits() (least, most int64, ok bool) {
	from, to, ok := strings.Cut(s.Type, "..")
	if !ok {
		return 0, 0, false
	}
	least, err := strconv.ParseInt(from, 10, 64)
	to, _, _ = strings.Cut(to, " ")
	most = math.MaxInt64
	if to != "" && err == nil {
		most, err = strconv.ParseInt(to, 10, 64)
	}
	return least, most, err == nil
}

// choices are the words that a setting takes, if it has them.
func (s *Setting) choices() (words []string) {
	if !strings.Contains(s.Type, "|") {
		return nil
	}
	return strings.Split(strings.TrimPrefix(s.Type, "list of "), "|")
}

// isList is true for lists of choices.
func (s *Setting) isList() bool {
	return strings.HasPrefix(s.Type, "list of ") && strings.Contains(s.Type, "|")
}

// Instead is how to write a value that a server refuses, if only its form is wrong; empty if something else is. It repeats no text: that may be a secret.
func (s *Setting) Instead(value any, inVariable bool) string {
	written, isText := value.(string)
	port := onlyPort().FindStringSubmatch(fmt.Sprint(value))
	switch {
	case s.Type == "ip:port" && port != nil && port[1] == "":
		return `"0.0.0.0:` + port[2] + `"`
	case s.Type == "ip:port" && port != nil:
		return `"127.0.0.1:` + port[2] + `"`
	case isText:
	case is[[]any](value) || is[map[string]any](value) || s.Refuses(fmt.Sprint(value)):
		return ""
	case inVariable:
		return `a text with quotes of its own, as in '"1"'`
	default:
		return "a text in quotes"
	}
	for _, word := range s.choices() {
		if !s.isList() && plain.Replace(word) == plain.Replace(strings.ToLower(written)) {
			return strconv.Quote(word)
		}
	}
	if number := parse(written); !is[string](number) && !is[[]any](number) && !s.Refuses(number) {
		return fmt.Sprint(number, ", without quotes")
	}
	if list := parse("[" + written + "]"); s.isList() && !s.Refuses(list) {
		return strings.ReplaceAll(fmt.Sprintf("%q", list), `" "`, `", "`)
	}
	return ""
}

var (
	onlyPort   = text.LazyRegexp(`^(?:(localhost)?:)?([1-9]\d{0,3}|[1-5]\d{4})$`)
	rate       = text.LazyRegexp(`(?i)^\s*0*[1-9]\d*(\s*/\s*(s|sec|second|m|min|minute|h|hour))?$`)
	size       = text.LazyRegexp(`(?i)^\+?(\d{1,18}|\d{0,18}\.\d{1,9}) *([kmgtpe]?)(i?)(b?)$`)
	magnitudes = "kmgtpe"
)

// ParseSize reads an amount of memory in bytes, as Restate and Kubernetes write it: 1500000, 512MB, 2.5 GiB, 8Gi. Units with an i are powers of 1024.
func ParseSize(written string) (bytes uint64, ok bool) { return parseSize(written, 1000) }

func parseSize(written string, thousand float64) (bytes uint64, ok bool) {
	parts := size().FindStringSubmatch(written)
	if parts == nil || strings.Contains(parts[1], ".") && parts[2] == "" {
		return 0, false
	}
	n, err := strconv.ParseFloat(parts[1], 64)
	if parts[3] != "" {
		thousand = 1024
	}
	for range strings.Index(magnitudes, strings.ToLower(parts[2])) + len(parts[2]) {
		n *= thousand
	}
	return uint64(n), err == nil && n < 1<<63
}

func sizeOf(value any) (bytes uint64, ok bool) {
	switch value := value.(type) {
	case int64:
		return uint64(max(value, 0)), value >= 0
	case string:
		return ParseSize(value)
	}
	return 0, false
}

// FormatSize writes an amount of memory as Restate does: 244.1 MiB.
func FormatSize(bytes uint64) string {
	if bytes < 1024 {
		return fmt.Sprint(bytes, " B")
	}
	size, unit := float64(bytes)/1024, 0
	for ; size >= 1024 && unit < 4; unit++ {
		size /= 1024
	}
	return fmt.Sprintf("%.1f %ciB", size, "KMGTP"[unit])
}

var otherForms = text.LazyRegexp(`(?i)^(?:\d{1,9}:\d\d:\d\d|P(?:\d{1,9}W)?(?:\d{1,9}D)?(?:T(?:\d{1,9}H)?(?:\d{1,9}M)?(?:\d{1,9}(?:[.,]\d{1,9})?S)?)?)$`)

// ParseDuration reads 90s, 1m 30s, or 2 minutes. Of the forms 1:30:00 and PT90S it only knows that they are some time above 0.
func ParseDuration(written string) (duration time.Duration, ok bool) {
	written = strings.TrimPrefix(written, "+")
	if otherForms().MatchString(written) {
		return time.Nanosecond, true
	}
	duration, rest := text.CutDuration(written)
	return duration, written != "" && rest == ""
}
