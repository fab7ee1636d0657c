package load

import (
	"bytes"
	"path"
	"slices"

	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/text"
)

// A RepeatDetector recognizes an export whose files are identical to those of the previous export,
// so that the caller need not parse it. The zero value is ready to use.
type RepeatDetector struct {
	previous CaptureRef
	contents [][]byte // of previous.Files; nil if they have not been loaded
}

// IsRepeat reports whether c equals the capture of the previous call, byte for byte, so that Read
// would return the same result apart from the name.
//
// It reads the files only if the names of both captures contain a date, and both captures have the
// same file names. Otherwise it returns false. It also returns false for a capture that has gaps
// (see CaptureRef.Gaps), is larger than 16 MiB, or contains files other than JSON. The same holds if it
// deploys a server, because Read follows a compose file to mounted files that are not among c.Files.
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
	deploysServer := func(name string) bool {
		return !hasDocumentName(name) && classify(c.FS, name, false).role == roleConfig
	}
	return slices.EqualFunc(r.contents, before.contents, bytes.Equal) && !slices.ContainsFunc(c.Files, deploysServer)
}

// loadExport returns the content of each of c.Files, for IsRepeat to compare. It returns nil if a
// file is not JSON or cannot be read, if the files exceed maxBufferedBytes, or if c has gaps.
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
