package serverlog

// A class says which characters belong to it.
type class [256]bool

func classOf(characters string) (c class) {
	for _, character := range []byte(characters) {
		c[character] = true
	}
	return c
}

// span is how many characters of the class a text starts with.
func (c *class) span(text []byte) (n int) {
	for n < len(text) && c[text[n]] {
		n++
	}
	return n
}

var (
	ofNumber   = classOf("0123456789.,")
	ofTime     = classOf("0123456789.,:+-Z")
	ofStamp    = classOf("0123456789.+-_/TZ") // in a word of a time, however it is written
	special    = classOf(`"\`)                // in quotes
	ofColour   = classOf("0123456789;")
	digits     = classOf("0123456789.")
	ofJournal  = classOf("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") // in the name of a field
	separators = classOf("\t \"',;:|()[]{}<>=")                   // end a word in what stands before a message
)

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func hasPrefix(text []byte, prefix string) bool {
	return len(text) >= len(prefix) && string(text[:len(prefix)]) == prefix
}

// longestName bounds a name, and the lines that hold little more than one.
const longestName = 200
