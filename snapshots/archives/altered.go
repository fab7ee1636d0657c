package archives

import (
	"bytes"
	"errors"
	"slices"
	"unicode/utf8"
)

// recaptureAdvice names the ways of taking a capture that leave its bytes unchanged. Windows
// PowerShell 5.1 decodes redirected output as text, and a terminal (-t) converts line endings.
const recaptureAdvice = "Capture again on a node with `restate-lint capture | sh > NEW-CAPTURE`, without 2>&1, " +
	"a login message or a terminal (-t). On Windows, use Git Bash, or cmd.exe with sh on its PATH"

// ErrAltered describes a file for which IsAltered is true.
var ErrAltered = errors.New("a damaged archive: other output probably precedes it, or it was saved as text. " +
	recaptureAdvice)

// ErrShifted is the ReadError.Err of a tar archive in which a header is not where it belongs.
var ErrShifted = errors.New("the archive is damaged, probably by other output or converted line endings in it. " +
	recaptureAdvice)

// IsAltered reports whether the file name, which starts with head, was an archive until other
// output was put before it, or its bytes were converted as text. Such a file must not be read as
// text: the documents of a capture can still be found in it, but not which requests failed.
func IsAltered(name string, head []byte) bool {
	isBinary := bytes.IndexByte(bytes.TrimRight(head, "\x00"), 0) >= 0
	isNamedBinary := isBinary && hasArchiveExtension(name)
	hasTraces := isNamedBinary || hasTarHeader(head) || isBinary && hasMagicAfterText(head)
	return hasTraces && matchMagic(head) == format{} && !isTarHeader(head[:min(len(head), tarBlockSize)])
}

// packageMagics begin a script, a Debian package, an RPM package, and the executables of Linux,
// Windows and macOS.
var packageMagics = []string{"#!", "!<arch>\n", "\xed\xab\xee\xdb", "\x7fELF", "MZ", "\xcf\xfa\xed\xfe"}

// IsSoftwarePackage reports whether the file name, which starts with head, is a package or a
// program, such as a self-extracting installer. IsAltered may be true for it, because it has an
// archive behind its own header. The result is false if the name or the content suggests a capture.
func IsSoftwarePackage(name string, head []byte) bool {
	hasMagic := slices.ContainsFunc(packageMagics, func(magic string) bool {
		return bytes.HasPrefix(head, []byte(magic))
	})
	return hasMagic && !hasArchiveExtension(name) &&
		!bytes.Contains(head, []byte("restatectl")) && !bytes.Contains(head, []byte("_config.json"))
}

// tarMagics is the magic of a tar header in ASCII, UTF-16 and UTF-32, of either byte order.
var tarMagics = []string{"ustar", "u\x00s\x00t\x00a\x00r", "u\x00\x00\x00s\x00\x00\x00t\x00\x00\x00a\x00\x00\x00r"}

// hasTarHeader reports whether content has the header of a tar member anywhere, even if its zero
// bytes were dropped, as by a shell variable, or replaced with spaces, as by an editor.
func hasTarHeader(content []byte) bool {
	magics := tarMagics
	if bytes.IndexByte(content, 0) < 0 {
		magics = tarMagics[:1] // UTF-16 and UTF-32 have zeros
	}
	for _, magic := range magics {
		before, rest, found := bytes.Cut(content, []byte(magic))
		for ; found; before, rest, found = bytes.Cut(rest, []byte(magic)) {
			if endsInTarNumbers(before) {
				return true
			}
		}
	}
	return false
}

// endsInTarNumbers reports whether content ends like the fields that precede the magic in the tar
// header of a file or directory. Apart from padding, all are octal digits (POSIX, ustar format).
func endsInTarNumbers(content []byte) bool {
	const digitCount = 11 + 11 + 6 // size, modification time and checksum
	for range digitCount {
		content = bytes.TrimRight(content, "\x00 ")
		last := len(content) - 1
		if last < 0 || content[last] < '0' || content[last] > '7' {
			return false
		}
		content = content[:last]
	}
	return true
}

// hasMagicAfterText reports whether content is text, followed by a zip archive or compressed data.
func hasMagicAfterText(content []byte) bool {
	content, _, _ = bytes.Cut(content, []byte{0}) // neither text nor these magic bytes have a zero
	for magic, kind := range formatByMagic {
		if before, _, found := bytes.Cut(content, []byte(magic)); found && kind.canOpen() && utf8.Valid(before) {
			return true
		}
	}
	return false
}
