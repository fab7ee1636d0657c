// Package wording makes sentences of names, numbers and lists. No other package joins words.
package wording

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"restate-lint/snapshots/cluster"
)

// Count is "1 log" or "1,234 logs".
func Count(n int, noun string) string { return Thousands(n) + " " + Agree(n, noun, noun+"s") }

// Agree is the form for so many things: "is" for one, "are" for any other number.
func Agree(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

// Thousands is a number with separators: 1,048,576.
func Thousands(n int) string {
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Minute is "22 December 2026, 07:22 UTC".
func Minute(t time.Time) string { return t.UTC().Format("2 January 2006, 15:04 UTC") }

// listed is how many things a sentence names.
const listed = 8

// And is "none", "N1", "N1 and N2" or "N1, N2 and 7 more".
func And[T any](things []T) string { return list(things, " and ") }

// Or is the same with "or".
func Or[T any](things []T) string { return list(things, " or ") }

func list[T any](things []T, conjunction string) string {
	var words []string
	for _, thing := range things[:min(len(things), listed)] {
		words = append(words, fmt.Sprint(thing))
	}
	if more := len(things) - listed; more > 0 {
		words[listed-1] = Thousands(more+1) + " more"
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

// Joined are things with a separator, as commands and tables have them: "N1,N2".
func Joined[T any](things []T, separator string) string {
	words := make([]string, len(things))
	for i, thing := range things {
		words[i] = fmt.Sprint(thing)
	}
	return strings.Join(words, separator)
}

// Counted is "1 log is" or "2 logs are".
func Counted(n int, noun, one, several string) string {
	return Count(n, noun) + " " + Agree(n, one, several)
}

// Say is a sentence about some things: "N1 is dead", "N1 and N2 are dead".
func Say[T any](things []T, one, several string) string {
	return And(things) + " " + Agree(len(things), one, several)
}

// Node is how a sentence names a node: "N3 (restate-2)", or "N3" where the name says no more, or too much.
func Node[Name ~string](id cluster.NodeID, name Name) string {
	if name == "" || len(name) >= 64 || string(name) == strings.ToLower(id.String()) {
		return id.String()
	}
	return fmt.Sprintf("%v (%v)", id, name)
}

// ranges is how many ranges of numbers are listed.
const ranges = 12

// Numbers is "0, 3-5, 8" of ascending numbers.
func Numbers[ID ~uint16 | ~uint32 | ~uint64](ids []ID) string {
	all := cluster.Ranges(ids)
	if len(all) > ranges {
		all = append(all[:ranges], "…")
	}
	return strings.Join(all, ", ")
}

// Numbered is "log 4" or "logs 0-2, 7" of ascending numbers; empty without any.
func Numbered[ID ~uint16 | ~uint32 | ~uint64](noun string, ids []ID) string {
	if len(ids) == 0 {
		return ""
	}
	if ids[0] != ids[len(ids)-1] {
		noun += "s"
	}
	return noun + " " + Numbers(ids)
}

// Clause is a text with a small letter at its start, to follow a comma.
func Clause(text string) string {
	first := min(len(text), 1)
	return strings.ToLower(text[:first]) + text[first:]
}

// Sentence is a text with a capital letter at its start.
func Sentence(text string) string {
	first := min(len(text), 1)
	return strings.ToUpper(text[:first]) + text[first:]
}
