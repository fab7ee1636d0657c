package text

import (
	"bytes"
	"iter"
)

// escapeSpellings are the escape character, and how terminals and log collectors spell it.
var escapeSpellings = []string{"\x1b", "^[", `\u001b`, `\u001B`, `\x1b`, `\033`, "#033"}

// Colors yields the start and the end index of each terminal color code in output, and of each code
// that sets the title of the window, as Debian's prompt does. It does not read output before the end of
// the code that it has yielded last.
func Colors(output []byte) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		if bytes.IndexByte(output, '[') < 0 && bytes.IndexByte(output, '\x1b') < 0 {
			return
		}
		done := 0
		for at, c := range output {
			if c != '[' && c != '(' && c != ']' || at < done {
				continue
			}
			before, isEscaped := cutEscape(output[done:at])
			if length := colorLength(output[at:], isEscaped); length > 0 {
				start := done + len(before)
				if done = at + length; !yield(start, done) {
					return
				}
			}
		}
	}
}

// cutEscape returns text without the escape character at its end, and whether it had one.
func cutEscape(text []byte) (before []byte, found bool) {
	for _, spelling := range escapeSpellings {
		if before, found = bytes.CutSuffix(text, []byte(spelling)); found && spelling[0] == '\\' {
			return bytes.TrimRight(before, `\`), true // nested JSON doubles the backslashes
		} else if found {
			return before, true
		}
	}
	return text, false
}

// colorLength returns the length of the code that begins with the bracket at the start of text, or
// 0 if there is none. Pasted text may have lost the escape character, so a code such as "[31m"
// counts without it.
func colorLength(text []byte, isEscaped bool) int {
	if text[0] == ']' {
		if !isEscaped {
			return 0
		}
		return len(titlePattern().Find(text[:min(len(text), maxTitleBytes)]))
	}
	end := len(text) - len(bytes.TrimLeft(text[1:], "0123456789;?"))
	if end == len(text) {
		return 0
	}
	isLetter := 'a' <= text[end]|0x20 && text[end]|0x20 <= 'z'
	switch {
	case text[0] == '(' && isEscaped && text[1] == 'B', // tput sgr0 also resets the character set
		text[0] == '[' && isEscaped && isLetter,
		text[0] == '[' && text[end] == 'm' && '0' <= text[1] && text[1] <= '9':
		return end + 1
	}
	return 0
}

// titlePattern matches an operating system command of a terminal without its first escape character.
var titlePattern = LazyRegexp(`^\]\d+;[^\a\x1b\n]*(?:\a|\x1b\\)`)

const maxTitleBytes = 1 << 10

// StripColors returns a copy of output without terminal color codes.
func StripColors(output []byte) []byte { return AppendWithoutColors(nil, output) }

// AppendWithoutColors appends output to kept, without terminal color codes. kept may be output[:0].
func AppendWithoutColors(kept, output []byte) []byte {
	done := 0
	for start, end := range Colors(output) {
		kept, done = append(kept, output[done:start]...), end
	}
	return append(kept, output[done:]...)
}
