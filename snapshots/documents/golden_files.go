package documents

import (
	"bytes"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/text"
)

// ReasonGoldenFile is the reason why a golden file cannot be used as input.
const ReasonGoldenFile = "a golden file, not a capture. " +
	"Pass only the capture: `golden check` compares the capture NAME with NAME.golden.json in --dir"

// IsGoldenFile reports whether head, the first SniffSize bytes of a file, begins a golden file of
// restate-lint. Versions 3 and 4 of that format had the outline of a report.
func IsGoldenFile(head []byte) bool {
	head = bytes.TrimSpace(bytes.TrimPrefix(head, []byte(text.ByteOrderMark)))
	has := func(path string) bool { return gjson.GetBytes(head, path).Exists() }
	return bytes.HasPrefix(head, []byte("{")) && (has("golden_version") || has("captures.0.facts"))
}
