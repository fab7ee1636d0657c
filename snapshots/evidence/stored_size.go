package evidence

import (
	"io"

	"restate-lint/snapshots/documents"
)

// StoredSize returns the size in bytes of document in the metadata store. exact is set if the
// capture has a copy of the store. Otherwise the size is an estimate: seven eighths of the
// document's JSON without white space. Schema registries of about 1 MB had a ratio of 0.85 to 0.90
// (Restate 1.7.12 and 1.8.1).
//
// The estimate includes what follows document up to the next document, because redaction pads a
// file to its original size. It reads that part again, unless the file shows that the size is below
// atLeast. The result is then an upper bound.
func (c *Capture) StoredSize(document *documents.Document, atLeast int64) (size int64, exact bool) {
	if size, ok := c.sizeInCopiedStore(document); ok {
		return size, true
	}
	end := document.Source.Size
	for _, other := range c.Documents {
		if other.Source == document.Source && other.Offset > document.Offset {
			end = min(end, other.Offset)
		}
	}
	size = end - document.Offset
	if size >= atLeast {
		if rest, err := document.Source.Open(document.Offset + document.Size); err == nil {
			defer rest.Close()
			size = document.CompactSize + CompactJSONSize(io.LimitReader(rest, size-document.Size))
		}
	}
	return size * 7 / 8, false
}

// sizeInCopiedStore returns the size in bytes of document, if a store of the capture has it.
func (c *Capture) sizeInCopiedStore(document *documents.Document) (size int64, ok bool) {
	for _, store := range c.Stores {
		for _, value := range store.Values {
			if value.Key != document.Key() {
				continue
			}
			if c.storeBySource[document.Source] == store || value.Version == uint32(document.Version) {
				return int64(value.PayloadSize()), true
			}
		}
	}
	return 0, false
}

// CompactJSONSize returns the number of bytes in r, without the white space outside of JSON
// strings. It stops counting at a read error.
func CompactJSONSize(r io.Reader) (size int64) {
	buffer := make([]byte, 32<<10)
	inString, escaped := false, false
	for {
		n, err := r.Read(buffer)
		for _, c := range buffer[:n] {
			switch {
			case escaped:
				escaped = false
			case c == '"':
				inString = !inString
			case inString:
				escaped = c == '\\'
			case c == ' ' || c == '\n' || c == '\t' || c == '\r':
				continue
			}
			size++
		}
		if err != nil {
			return size
		}
	}
}
