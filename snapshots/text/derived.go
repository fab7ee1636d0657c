package text

import (
	"cmp"
	"slices"

	"github.com/tidwall/gjson"
)

// A derivation relates an in-memory source to the source that its content was extracted from.
type derivation struct {
	parent *Source
	// quoted is the JSON string at offset in parent that holds the content. It is "" if offsets are
	// the same in both sources.
	quoted string
	offset int64
}

// Masked returns a source that reads the given content, which must be a copy of the content of s in
// which some bytes were overwritten. Positions in the new source resolve to the lines of s.
func (s *Source) Masked(content []byte) *Source {
	masked := FromBytes(string(s.Name), content)
	masked.derived = &derivation{parent: s}
	return masked
}

// Unquoted decodes a JSON string that occurs in s, and returns a source that reads the decoded
// text. quoted is that string, which must be valid, and offset is its byte offset in s. Positions
// in the new source resolve to lines and columns of s.
func (s *Source) Unquoted(quoted string, offset int64) *Source {
	unquoted := FromBytes(string(s.Name), append([]byte{}, gjson.Parse(quoted).Str...))
	unquoted.derived = &derivation{parent: s, quoted: quoted, offset: offset}
	return unquoted
}

// Original returns the source that s was derived from with Masked and Unquoted, or else s.
func (s *Source) Original() *Source {
	for s.derived != nil {
		s = s.derived.parent
	}
	return s
}

// parentLines takes lines of the derived source, and returns the corresponding lines of its parent.
func (d *derivation) parentLines(lines []Line) ([]Line, error) {
	positions := make([]Position, len(lines))
	order := make([]int, len(lines))
	for i := range lines {
		positions[i] = lines[i].Pos
		order[i] = i
		positions[i].Source = d.parent
	}
	if d.quoted != "" {
		// One pass over the string converts all offsets.
		slices.SortFunc(order, func(a, b int) int { return cmp.Compare(positions[a].Offset, positions[b].Offset) })
		decoded := int64(0) // the previous offset in the content
		escaped := 1        // the same place in d.quoted
		for _, i := range order {
			escaped += escapedOffset(d.quoted[escaped-1:], int(positions[i].Offset-decoded)) - 1
			decoded = positions[i].Offset
			positions[i].Offset = d.offset + int64(escaped)
		}
	}
	parentLines, err := d.parent.Lines(positions)
	for i := range lines {
		if lines[i].Pos.Line == 0 { // beyond the end
			parentLines[i] = Line{}
		}
	}
	return parentLines, err
}
