package load

import (
	"bytes"
	"path"
	"slices"

	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/text"
)

// A RepeatDetector recognizes an export that has the same files as the one before it, without
// parsing either. The zero value is ready to use.
type RepeatDetector struct {
	previous CaptureRef
	contents [][]byte // of previous.Files; nil if they have not been loaded
}

// IsRepeat reports whether c equals the capture of the previous call, byte for byte, so that Read
// would return the same apart from the name. It returns false for a capture with damage, with more
// than 16 MiB, or with files other than JSON. It reads no file unless both captures have a date in
// their names, and the file names agree.
func (r *RepeatDetector) IsRepeat(c CaptureRef) bool {
	before := *r
	*r = RepeatDetector{previous: c}
	isSeries := dated.HasDate(c.Name) && dated.HasDate(before.previous.Name)
	if !isSeries || !slices.Equal(c.Files, before.previous.Files) || c.isLoose != before.previous.isLoose {
		return false
	}
	r.contents = c.loadExport()
	if r.contents == nil {
		return false
	}
	if before.contents == nil {
		before.contents = before.previous.loadExport()
	}
	return slices.EqualFunc(r.contents, before.contents, bytes.Equal)
}

// loadExport returns the content of each of c.Files, or nil if IsRepeat does not compare c.
func (c CaptureRef) loadExport() (contents [][]byte) {
	if slices.ContainsFunc(c.Files, func(name string) bool { return path.Ext(name) != ".json" }) {
		return nil
	}
	remaining := int64(maxBufferedBytes)
	for _, name := range c.Files {
		content, err := text.NewSource(c.FS, name).Load(remaining)
		if err != nil {
			return nil
		}
		remaining -= int64(len(content))
		contents = append(contents, content)
	}
	if len(c.Gaps()) > 0 {
		return nil
	}
	return contents
}
