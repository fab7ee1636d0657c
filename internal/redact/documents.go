package redact

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

var jsonStartPattern = text.LazyRegexp(`^[{[]`)

// isJSONFile reports whether the parser read file as JSON. parsed is the capture of that one file.
func isJSONFile(file load.File, parsed *evidence.Capture) bool {
	start := trimStart(file.Content)
	hasJSONDocument := slices.ContainsFunc(parsed.Documents, func(d *documents.Document) bool {
		return d.Kind != documents.SnapshotRepository
	})
	isRepositoryJSON := !hasJSONDocument && len(parsed.Documents) > 0 &&
		jsonStartPattern().Match(start) && !repository.IsListing(start)
	return hasJSONDocument || isRepositoryJSON || parsed.Record != nil || file.Name == load.StoreSummaryFile
}

// redactEmbeddedDocuments redacts documents that were quoted, or inside a JSON string.
func (r *rewriter) redactEmbeddedDocuments(embedded []*documents.Document) (out []byte) {
	for _, document := range embedded {
		content, _ := document.Text() // verification notices a document that is lost
		out = append(out, r.redactJSONStream(content)...)
	}
	return out
}

// padToSizeOf appends a JSON string to redacted, so that it has the size of original if white space
// is not counted. The rule metadata-oversize measures that size. Small documents are not padded.
func padToSizeOf(original, redacted []byte) []byte {
	size := evidence.CompactJSONSize(bytes.NewReader(original))
	lost := int(size-evidence.CompactJSONSize(bytes.NewReader(redacted))) - len(`""`)
	if size <= padThreshold || lost < 0 {
		return redacted
	}
	return fmt.Appendf(redacted, "\"%s\"\n", bytes.Repeat([]byte("x"), lost))
}

// redactJSONStream redacts a sequence of JSON documents. Damaged parts stay damaged, but lose their
// content. Other text, such as a prompt, becomes the word "text", which evidence.FirstStrayLine accepts.
func (r *rewriter) redactJSONStream(content []byte) (out []byte) {
	if !documentStartPattern().Match(trimStart(content)) { // the parser masks only such a transcript
		if masked := pasted.Mask(content); masked != nil {
			content = masked
		}
	}
	clean := blankControlCharacters(content)
	for rest := trimStart(content); len(rest) > 0 && r.chargeWork(workPerRecord); rest = trimStart(rest) {
		decoder := json.NewDecoder(bytes.NewReader(clean[len(clean)-len(rest):]))
		var next json.RawMessage
		switch {
		case bytes.IndexByte([]byte(",]}"), rest[0]) >= 0: // punctuation after a damaged row
			out = append(out, rest[0], '\n')
			rest = rest[1:]
		case outputStartPattern().Match(rest) && decoder.Decode(&next) == nil:
			end := int(decoder.InputOffset())
			redacted := append(r.redactJSON(nil, gjson.ParseBytes(rest[:end]), loadAllowlist().fields, denyAll), '\n')
			end += evidence.PaddingLength(rest[end:]) // the content may be a redacted copy
			out, rest = append(out, padToSizeOf(rest[:end], redacted)...), rest[end:]
		case documentStartPattern().Match(rest):
			out, rest = r.redactDamagedJSON(out, rest)
		default:
			out = append(out, "text\n"...)
			next := pastedValuePattern().FindIndex(rest)
			if next == nil {
				return out
			}
			rest = rest[next[0]:]
		}
	}
	return out
}

// outputStartPattern matches the beginning of any JSON value that Restate prints. Other values are text,
// such as the start of the prompt "truenas:~$".
var outputStartPattern = text.LazyRegexp(`^(?:[{[]|null\b)`)

// documentStartPattern matches the beginning of a document or a query result, even if that is cut off,
// but not a prompt or a timestamp in brackets.
var documentStartPattern = text.LazyRegexp(`^(?:\{|\[\s*(?:\{|$))`)

// pastedValuePattern finds where a document or a query result begins after other text: on a new line,
// or directly behind a prompt.
var pastedValuePattern = text.LazyRegexp(`\n[ \t]*(?:\[\s*)?\{|(?:\[\s*)?\{\s*"`)

// blankControlCharacters returns a copy of content with a space for each control character in a JSON
// string. The parser of captures reads such a string, and package json does not.
func blankControlCharacters(content []byte) []byte {
	clean := bytes.Clone(content)
	inString := false
	for i := 0; i < len(clean); i++ {
		switch c := clean[i]; {
		case c == '\\':
			i++
		case c == '"', c == '\n':
			inString = c == '"' && !inString
		case c < ' ' && inString:
			clean[i] = ' '
		}
	}
	return clean
}

// redactDamagedJSON handles content that starts with a damaged JSON document. It redacts the part
// before the damage, appends it to out, and returns the extended slice. The second result is the
// remaining content, starting at the next object.
func (r *rewriter) redactDamagedJSON(out, content []byte) (extended, rest []byte) {
	repaired, brackets, validLen := repairJSON(content)
	out = r.redactJSON(out, gjson.ParseBytes(repaired), loadAllowlist().fields, denyAll)
	out = out[:max(len(out)-len(brackets), 0)] // undo the repair
	if field, isKept := bytes.CutSuffix(out, []byte("null")); isKept && len(repaired) > int(validLen)+len(brackets) {
		out = field
		if bytes.HasPrefix(bytes.TrimLeft(content[validLen:], ": \t\r\n"), []byte(`"`)) {
			out = append(out, '"') // the damage lies inside a string
		}
	}
	rest = skipToNextObject(content[validLen:])
	if rowBrackets, inArray := bytes.CutSuffix(brackets, []byte("]")); inArray && rest != nil {
		// The next row may be valid, so this row is closed after a syntax error.
		out = fmt.Appendf(out, "!%s,\n", rowBrackets)
	}
	return out, rest
}

// skipToNextObject returns content from the next line break that is followed by "{", or nil.
func skipToNextObject(content []byte) []byte {
	if i := bytes.Index(content, []byte("\n{")); i >= 0 {
		return content[i:]
	}
	return nil
}

// repairJSON completes the valid prefix of a damaged document. It returns the completed document,
// the closing brackets that it appended, and the length of the prefix in bytes.
func repairJSON(document []byte) (repaired, brackets []byte, validLen int64) {
	decoder := json.NewDecoder(bytes.NewReader(document))
	for {
		token, err := decoder.Token()
		if err != nil || len(brackets) > maxJSONDepth {
			break
		}
		switch token {
		case json.Delim('{'):
			brackets = append(brackets, '}')
		case json.Delim('['):
			brackets = append(brackets, ']')
		case json.Delim('}'), json.Delim(']'):
			brackets = brackets[:len(brackets)-1]
		}
		validLen = decoder.InputOffset()
	}
	slices.Reverse(brackets)
	repaired = slices.Concat(document[:validLen], brackets)
	if !gjson.ValidBytes(repaired) { // the prefix ends after a field name
		repaired = slices.Concat(document[:validLen], []byte(":null"), brackets)
	}
	return repaired, brackets, validLen
}
