package text

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

const curlyQuotes = "“”„‘’‚"

// Describe returns e.Msg, and names the character at fault if it is not ASCII. A chat or a word
// processor puts in spaces and quotes that look like those of JSON. source is the text that has
// the error.
func (e *SyntaxError) Describe(source *Source) string {
	start := max(e.Offset-200, 0)
	file, err := source.Open(start)
	if err != nil {
		return e.Msg
	}
	defer file.Close()
	around, _ := io.ReadAll(io.LimitReader(file, e.Offset-start+utf8.UTFMax)) // a part will do
	at := min(int(e.Offset-start), len(around))
	if c, size := utf8.DecodeRune(around[at:]); size > 1 {
		if _, expected, ok := strings.Cut(e.Msg, "expected "); ok {
			return "found " + nameCharacter(c) + ", expected " + expected
		}
		return "found " + nameCharacter(c)
	}
	// A curly quote does not end a string, so the error shows later.
	line := around[bytes.LastIndexByte(around[:at], '\n')+1 : at]
	if i := bytes.LastIndexAny(line, curlyQuotes); i >= 0 {
		c, _ := utf8.DecodeRune(line[i:])
		return e.Msg + ", after " + nameCharacter(c)
	}
	return e.Msg
}

func nameCharacter(c rune) string {
	name := "the character"
	switch {
	case c == '\u00a0' || c == '\u202f':
		name = "a no-break space"
	case strings.ContainsRune(curlyQuotes, c):
		name = "a curly quote"
	case unicode.IsSpace(c) || unicode.Is(unicode.Cf, c):
		name = "an invisible character"
	}
	return fmt.Sprintf("%s (%U)", name, c)
}
