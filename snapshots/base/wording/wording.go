package wording

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Count formats n with a regular noun: "1 log" or "1,234 logs".
func Count(n int, noun string) string { return GroupDigits(n) + " " + Plural(n, noun, noun+"s") }

// Plural returns singular if n is 1, and otherwise plural.
func Plural(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// GroupDigits formats n with thousands separators: "1,048,576".
func GroupDigits(n int) string {
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// DateTime formats t in UTC, to the minute: "22 December 2026, 07:22 UTC".
func DateTime(t time.Time) string { return t.UTC().Format("2 January 2006, 15:04 UTC") }

// maxListItems is the number of items that JoinAnd and JoinOr print, including the final "N more".
const maxListItems = 8

// JoinAnd formats items as an English list: "none", "N1" or "N1 and N2". A list of more than eight
// items is shortened to seven, followed by "and 2 more" or similar.
func JoinAnd[T any](items []T) string { return joinList(items, " and ") }

// JoinOr is like JoinAnd with the conjunction "or".
func JoinOr[T any](items []T) string { return joinList(items, " or ") }

func joinList[T any](items []T, conjunction string) string {
	var words []string
	for _, item := range items[:min(len(items), maxListItems)] {
		words = append(words, fmt.Sprint(item))
	}
	if more := len(items) - maxListItems; more > 0 {
		words[maxListItems-1] = GroupDigits(more+1) + " more"
	}
	last := len(words) - 1
	switch last {
	case -1:
		return "none"
	case 0:
		return words[0]
	}
	return strings.Join(words[:last], ", ") + conjunction + words[last]
}

// Join formats all items and joins them with separator, as for commands and tables: "N1,N2".
func Join[T any](items []T, separator string) string {
	words := make([]string, len(items))
	for i, item := range items {
		words[i] = fmt.Sprint(item)
	}
	return strings.Join(words, separator)
}

// CountWithVerb formats a count and the verb form that agrees with it: "1 log is" or "2 logs are".
func CountWithVerb(n int, noun, singular, plural string) string {
	return Count(n, noun) + " " + Plural(n, singular, plural)
}

// ListWithVerb formats items and the predicate that agrees with their number: "N1 is dead" or "N1
// and N2 are dead".
func ListWithVerb[T any](items []T, singular, plural string) string {
	return JoinAnd(items) + " " + Plural(len(items), singular, plural)
}

// looksLikeNodeID reports whether name is "n" or "N" followed by digits.
func looksLikeNodeID(name string) bool {
	digits, found := strings.CutPrefix(strings.ToLower(name), "n")
	return found && digits != "" && strings.Trim(digits, "0123456789") == ""
}

// FormatRanges collapses sorted ids into ranges of consecutive values, such as "0-3" and "7".
func FormatRanges[ID ~uint16 | ~uint32 | ~uint64](ids []ID) []string {
	return FirstRanges(ids, len(ids))
}

// FirstRanges is like FormatRanges, but returns at most limit ranges.
func FirstRanges[ID ~uint16 | ~uint32 | ~uint64](ids []ID, limit int) (ranges []string) {
	for start := 0; start < len(ids) && len(ranges) < limit; {
		end := start + 1
		for end < len(ids) && ids[end] <= ids[end-1]+1 {
			end++
		}
		text := strconv.FormatUint(uint64(ids[start]), 10)
		if last := ids[end-1]; last != ids[start] {
			text += "-" + strconv.FormatUint(uint64(last), 10)
		}
		ranges = append(ranges, text)
		start = end
	}
	return ranges
}

// maxRanges is the number of ranges that IDRanges prints before "…".
const maxRanges = 12

// IDRanges formats sorted ids as ranges: "0, 3-5, 8". It prints at most 12 ranges.
func IDRanges[ID ~uint16 | ~uint32 | ~uint64](ids []ID) string {
	all := FirstRanges(ids, maxRanges+1)
	if len(all) > maxRanges {
		all = append(all[:maxRanges], "…")
	}
	return strings.Join(all, ", ")
}

// NounWithIDs formats a regular noun and sorted ids: "log 4" or "logs 0-2, 5 and 7". It returns ""
// if ids is empty.
func NounWithIDs[ID ~uint16 | ~uint32 | ~uint64](noun string, ids []ID) string {
	if len(ids) == 0 {
		return ""
	}
	if ids[0] != ids[len(ids)-1] {
		noun += "s"
	}
	ranges := IDRanges(ids)
	if last := strings.LastIndex(ranges, ", "); last >= 0 && !strings.HasSuffix(ranges, "…") {
		ranges = ranges[:last] + " and " + ranges[last+len(", "):]
	}
	return noun + " " + ranges
}

// Uncapitalize converts the first letter of text, which must be ASCII, to lower case, unless text
// begins with a node id or with the name of a product.
func Uncapitalize(text string) string {
	word, _, _ := strings.Cut(text, " ")
	if looksLikeNodeID(strings.TrimRight(word, ",:.")) || word == "Restate" || word == "Kafka" {
		return text
	}
	first := min(len(text), 1)
	return strings.ToLower(text[:first]) + text[first:]
}

// Capitalize converts the first letter of text, which must be ASCII, to upper case. It leaves a text
// unchanged that begins with an identifier such as nodes_config.
func Capitalize(text string) string {
	if word, _, _ := strings.Cut(text, " "); strings.Contains(word, "_") {
		return text
	}
	first := min(len(text), 1)
	return strings.ToUpper(text[:first]) + text[first:]
}

// Letter returns the label for a zero-based index, as spreadsheets label their columns: A to Z,
// then AA, AB and so on.
func Letter(index int) string {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if index >= len(alphabet) {
		return Letter(index/len(alphabet)-1) + Letter(index%len(alphabet))
	}
	return alphabet[index : index+1]
}

// ErrorLines returns the messages of errs, one per line. It serves as the ErrorFormat of a
// multierror.Error. errs must have at least one error that is not nil.
func ErrorLines(errs []error) string { return errors.Join(errs...).Error() }
