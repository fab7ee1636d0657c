package serverlog

// A charset is a lookup table of ASCII characters. It replaces strings.TrimLeft and
// strings.IndexAny in code that runs for each word of a log, because those functions rebuild their
// table in each call.
type charset [256]bool

var (
	separators     = newCharset("\t \"',;:|()[]{}<>=") // word delimiters in the prefix of a line
	prefixEnd      = newCharset(" \t]:|\",;)>}=")      // the punctuation that closes a prefix
	blanks         = newCharset(" \t")
	numberOrDate   = newCharset("0123456789.+-_/TZ")
	fractionOrZone = newCharset("0123456789.,:+-Z") // the end of a timestamp, after its seconds
)

func newCharset(characters string) *charset {
	set := new(charset)
	for i := range len(characters) {
		set[characters[i]] = true
	}
	return set
}

// trimLeft returns text with all leading characters that are in the given set removed.
func trimLeft(text string, set *charset) string {
	for i := range len(text) {
		if !set[text[i]] {
			return text[i:]
		}
	}
	return ""
}

// cutWord splits text before its first delimiter. rest is empty if text has no delimiter.
func cutWord(text string, delimiters *charset) (word, rest string) {
	for i := range len(text) {
		if delimiters[text[i]] {
			return text[:i], text[i:]
		}
	}
	return text, ""
}
