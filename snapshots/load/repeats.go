package load

import (
	"bytes"
	"fmt"
	"io"
	"path"

	"restate-lint/snapshots/text"
)

// A RepeatDetector recognizes an export that has the same files as the one before it, without
// parsing either. The zero value is ready to use.
type RepeatDetector struct {
	previous, current bytes.Buffer // the names and contents of all files; empty if not comparable
}

// IsRepeat reports whether c equals the capture of the previous call, byte for byte. It returns
// false for a capture with damage, with more than 16 MiB, or with files other than JSON.
func (r *RepeatDetector) IsRepeat(c Capture) bool {
	r.previous, r.current = r.current, r.previous
	r.current.Reset()
	for _, name := range c.Files {
		if path.Ext(name) != ".json" || r.appendFile(c, name) != nil {
			r.current.Reset()
			return false
		}
	}
	if len(c.Gaps()) > 0 {
		r.current.Reset()
	}
	return r.current.Len() > 0 && bytes.Equal(r.previous.Bytes(), r.current.Bytes())
}

func (r *RepeatDetector) appendFile(c Capture, name string) error {
	file, err := text.NewSource(c.FS, name).OpenRegular()
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // opened read-only
	size, err := r.current.ReadFrom(io.LimitReader(file, int64(maxBufferedBytes-r.current.Len())))
	if r.current.Len() >= maxBufferedBytes {
		return text.ErrSourceTooLarge
	}
	fmt.Fprintf(&r.current, "\x00%s\x00%d", name, size)
	return err
}
