package safefile

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// TextSniffSize is the number of bytes that NeedsDecoding needs from the start of a file.
const TextSniffSize = 512

// newTextDecoder returns a decoder that drops a byte order mark, and converts the UTF-16 that such a
// mark announces to UTF-8. Windows PowerShell writes that form. Bytes without a mark pass unchanged.
func newTextDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Text returns the content of a text file as UTF-8 without a byte order mark.
func Text(content []byte) []byte {
	text, _, _ := transform.Bytes(newTextDecoder(), content) // invalid UTF-16 becomes U+FFFD
	return text
}

// NeedsDecoding reports whether the file that begins with start is text that Text would change. It
// is false for binary content, even after a mark: an archive that was saved as text stays damaged.
func NeedsDecoding(start []byte) bool {
	text := Text(start)
	return !bytes.Equal(text, start) && bytes.IndexByte(text, 0) < 0
}

// IsUTF16 reports whether start begins with a byte order mark of UTF-16.
func IsUTF16(start []byte) bool {
	return bytes.HasPrefix(start, []byte("\xff\xfe")) || bytes.HasPrefix(start, []byte("\xfe\xff"))
}

// TextReader is Text for a stream. Binary content passes unchanged.
func TextReader(stream io.Reader) io.Reader {
	buffered := bufio.NewReaderSize(stream, 64<<10)
	if start, _ := buffered.Peek(TextSniffSize); !NeedsDecoding(start) {
		return buffered
	}
	return transform.NewReader(buffered, newTextDecoder())
}
