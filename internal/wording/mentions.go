package wording

import (
	"strings"
)

// NodeMentions edits the sentences of one report so that the name of each node appears once, where
// its id is first used. A nil NodeMentions changes nothing.
type NodeMentions struct {
	suffixes map[string]string // what NodeLabel appends to each id
	named    map[string]bool
}

// A nodeID is a map key that prints as "N3".
type nodeID interface {
	comparable
	String() string
}

// NewNodeMentions returns the editor for a report on nodes with the given names.
func NewNodeMentions[ID nodeID, Name ~string](names map[ID]Name) *NodeMentions {
	if len(names) == 0 {
		return nil
	}
	m := &NodeMentions{suffixes: make(map[string]string), named: make(map[string]bool)}
	for id, name := range names {
		m.suffixes[id.String()] = strings.TrimPrefix(NodeLabel(id, name), id.String())
	}
	return m
}

// NameOnce edits the consecutive parts of one paragraph in place. It adds the name to the first
// mention of a node, and removes it from later ones. It adds none inside quotation marks, backticks
// or brackets, or to an id that has another remark, as in "N4 (removed)".
func (m *NodeMentions) NameOnce(parts ...*string) {
	if m == nil {
		return
	}
	var closing byte // ends the current quotation
	for _, part := range parts {
		var edited strings.Builder
		text := *part
		for i := 0; i < len(text); {
			id := nodeIDAt(text, i)
			suffix := m.suffixes[id]
			if suffix == "" {
				if text[i] == closing {
					closing = 0
				} else if closing == 0 {
					closing = closingMarks[text[i]]
				}
				edited.WriteByte(text[i])
				i++
				continue
			}
			rest, isNamed := strings.CutPrefix(text[i+len(id):], suffix)
			edited.WriteString(id)
			if !m.named[id] && (isNamed || closing == 0 && endsMention(rest)) {
				edited.WriteString(suffix)
				m.named[id] = true
			}
			i = len(text) - len(rest)
		}
		*part = edited.String()
	}
}

var closingMarks = [256]byte{'"': '"', '`': '`', '[': ']', '(': ')'}

// nodeIDAt returns the node id that begins a word at index i of text, or "".
func nodeIDAt(text string, i int) string {
	if text[i] != 'N' || i > 0 && text[i-1] != ' ' && text[i-1] != '[' {
		return ""
	}
	return text[i : len(text)-len(strings.TrimLeft(text[i+1:], "0123456789"))]
}

// endsMention reports whether rest, which follows a node id, lets the id stand as a word of a
// sentence, without a remark of its own.
func endsMention(rest string) bool {
	if rest != "" && strings.ContainsRune(".,;:", rune(rest[0])) {
		rest = rest[1:]
	}
	return rest == "" || rest[0] == ' ' && !strings.HasPrefix(rest, " (")
}
