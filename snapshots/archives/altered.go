package archives

import (
	"bytes"
	"errors"
	"slices"
	"unicode/utf8"
)

// recaptureAdvice tells the user how to take a capture without corrupting its archive. Windows
// PowerShell 5.1 decodes redirected output as text, and a terminal (-t) converts line endings.
const recaptureAdvice = "Capture again on a node with `restate-lint capture | sh > NEW-CAPTURE`, without 2>&1, " +
	"a login message or a terminal (-t). On Windows, use Git Bash, or cmd.exe with sh on its PATH"

// ErrAltered is the error to report for a corrupted archive that IsAltered has detected.
var ErrAltered = errors.New("a damaged archive: other output probably precedes it, or it was saved as text. " +
	recaptureAdvice)

// ErrShifted is the ReadError.Err of a tar archive in which a header is not at its expected offset.
var ErrShifted = errors.New("the archive is damaged, probably by other output or converted line endings in it. " +
	recaptureAdvice)

// IsAltered reports whether a file is an archive that was corrupted when it was saved: other output
// precedes it, or its bytes were converted as text. It judges by the file's name and by head, the
// beginning of its content.
//
// Such a file must not be read as text. The documents of a capture could still be found in it, but
// the record of which requests failed could not.
func IsAltered(name string, head []byte) bool {
	isBinary := bytes.IndexByte(bytes.TrimRight(head, "\x00"), 0) >= 0
	isNamedBinary := isBinary && hasArchiveExtension(name)
	hasTraces := isNamedBinary || hasTarHeader(head) || isBinary && hasMagicAfterText(head)
	return hasTraces && matchMagic(head) == format{} && !isTarHeader(head[:min(len(head), tarBlockSize)])
}

// packageMagics are the first bytes of a script, a Debian package, an RPM package, and the
// executables of Linux, Windows and macOS.
var packageMagics = []string{"#!", "!<arch>\n", "\xed\xab\xee\xdb", "\x7fELF", "MZ", "\xcf\xfa\xed\xfe"}

// IsSoftwarePackage reports whether a file is a software package or a program, such as a
// self-extracting installer. IsAltered may mistake such a file for a corrupted archive, because it
// contains an archive after its own header. head is the beginning of the file. The result is false
// if the name or the content suggests a capture.
func IsSoftwarePackage(name string, head []byte) bool {
	hasMagic := slices.ContainsFunc(packageMagics, func(magic string) bool {
		return bytes.HasPrefix(head, []byte(magic))
	})
	return hasMagic && !hasArchiveExtension(name) &&
		!bytes.Contains(head, []byte("restatectl")) && !bytes.Contains(head, []byte("_config.json"))
}

// tarMagics is the magic of a tar header in ASCII, UTF-16 and UTF-32, of either byte order.
var tarMagics = []string{"ustar", "u\x00s\x00t\x00a\x00r", "u\x00\x00\x00s\x00\x00\x00t\x00\x00\x00a\x00\x00\x00r"}

// hasTarHeader reports whether content contains the header of a tar member at any offset. It also
// recognizes a header whose zero bytes were dropped (as by a shell variable) or replaced with
// spaces (as by an editor).
func hasTarHeader(content []byte) bool {
	magics := tarMagics
	if bytes.IndexByte(content, 0) < 0 {
		magics = tarMagics[:1] // without zero bytes, this is neither UTF-16 nor UTF-32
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

// endsInTarNumbers reports whether the end of content looks like the numeric fields that precede
// the magic in the tar header of a file or directory. Apart from padding, these fields consist of
// octal digits (POSIX, ustar format).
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
