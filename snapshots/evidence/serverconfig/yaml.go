package serverconfig

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
	"github.com/tidwall/gjson"
)

// Limits on a YAML document. The parser's running time is quadratic in the number of keys.
const (
	maxFileSize     = 1 << 20
	maxKeys         = 2000
	maxNesting      = 100 // collections that begin on one line, or brackets open at once
	maxMergedFields = 20_000
	maxWeight       = 4 * maxFileSize // see yamlValue.weight
)

// A yamlValue is a scalar, mapping or sequence of a YAML document, with aliases and merge keys
// resolved. nil stands for an absent value, and the accessors accept a nil receiver.
type yamlValue struct {
	// text is the text of a scalar, without conversion to a number or boolean.
	text string
	null bool
	// childWeight is the total weight of the fields or items.
	childWeight int
	// lineOffsets are the byte offsets in the file at which the lines of a scalar begin.
	lineOffsets []int64
	fields      []yamlField
	items       []*yamlValue
}

// A yamlField is an entry of a YAML mapping. keyOffset is the byte offset of its key in the file.
type yamlField struct {
	name      string
	keyOffset int64
	*yamlValue
}

// weight estimates the cost of processing v with all aliases expanded: its bytes, plus 200 for each
// value. The result saturates just above maxWeight.
func (v *yamlValue) weight() int {
	if v == nil {
		return 200
	}
	return min(200+len(v.text)+v.childWeight, maxWeight+1)
}

func (v *yamlValue) addField(f yamlField) {
	v.fields = append(v.fields, f)
	v.childWeight = min(v.childWeight+len(f.name)+f.weight(), maxWeight)
}

// get returns the value at a path of mapping keys, or nil if there is none.
func (v *yamlValue) get(path ...string) *yamlValue {
	for _, name := range path {
		if v == nil {
			return nil
		}
		i := slices.IndexFunc(v.fields, func(f yamlField) bool { return f.name == name })
		if i < 0 {
			return nil
		}
		v = v.fields[i].yamlValue
	}
	return v
}

// getOrEmpty is like get, but returns an empty value instead of nil.
func (v *yamlValue) getOrEmpty(path []string) *yamlValue { return cmp.Or(v.get(path...), emptyValue) }

var emptyValue = new(yamlValue)

// str returns the text of the scalar at path, or "" if there is no scalar.
func (v *yamlValue) str(path ...string) string { return v.getOrEmpty(path).text }

func (v *yamlValue) list(path ...string) []*yamlValue { return v.getOrEmpty(path).items }

func (v *yamlValue) mapping(path ...string) []yamlField { return v.getOrEmpty(path).fields }

// oneOrMany returns the items of the sequence at path, or else the value at path as the only item.
func (v *yamlValue) oneOrMany(path ...string) []*yamlValue {
	if items := v.list(path...); len(items) > 0 {
		return items
	}
	return []*yamlValue{v.get(path...)}
}

// offset returns the byte offset of a scalar in the file.
func (v *yamlValue) offset() int64 { return v.lineOffset(0) }

// lineOffset returns the byte offset in the file of a line of a scalar. Lines are numbered from 0.
func (v *yamlValue) lineOffset(line int) int64 {
	if v == nil || len(v.lineOffsets) == 0 {
		return 0
	}
	return v.lineOffsets[min(line, len(v.lineOffsets)-1)]
}

// appendJSON appends v to out as JSON, with every non-null scalar as a string.
func (v *yamlValue) appendJSON(out []byte) []byte {
	switch {
	case v == nil || v.null:
		return append(out, "null"...)
	case len(v.fields) > 0:
		out = append(out, '{')
		for _, f := range v.fields {
			out = append(gjson.AppendJSONString(out, f.name), ':')
			out = append(f.appendJSON(out), ',')
		}
		return append(out[:len(out)-1], '}')
	case len(v.items) > 0:
		out = append(out, '[')
		for _, item := range v.items {
			out = append(item.appendJSON(out), ',')
		}
		return append(out[:len(out)-1], ']')
	}
	return gjson.AppendJSONString(out, v.text)
}

// parseYAML parses one YAML document that begins at the given byte offset of its file. It returns
// nil if the document is invalid or exceeds the limits.
func parseYAML(document []byte, offset int64) (root *yamlValue) {
	if bytes.Count(document, []byte(":")) > maxKeys || maxNestingPerLine(document) > maxNesting {
		return nil
	}
	defer func() {
		if recover() != nil { // the parser may panic on malformed input
			root = nil
		}
	}()
	tokens := lexer.Tokenize(strings.ReplaceAll(string(document), "\r\n", "\n"))
	if maxBracketDepth(tokens) > maxNesting {
		return nil
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil || len(file.Docs) == 0 {
		return nil
	}
	builder := &yamlBuilder{anchors: make(map[string]*yamlValue)}
	for line := range bytes.Lines(document) {
		builder.lineOffsets = append(builder.lineOffsets, offset)
		builder.indents = append(builder.indents, int64(len(line)-len(bytes.TrimLeft(line, " "))))
		offset += int64(len(line))
	}
	root = builder.buildValue(file.Docs[0].Body)
	if root.weight() > maxWeight {
		return nil
	}
	return root
}

// maxNestingPerLine returns an upper bound on the number of sequences and mappings that begin on
// any one line.
func maxNestingPerLine(document []byte) (deepest int) {
	for line := range bytes.Lines(document) {
		n := 0
		for _, symbol := range []string{"[", "{", "- ", "? ", ": "} {
			n += bytes.Count(line, []byte(symbol))
		}
		deepest = max(deepest, n)
	}
	return deepest
}

// maxBracketDepth returns the largest number of brackets and braces that are open at once, ignoring
// those in strings and comments.
func maxBracketDepth(tokens token.Tokens) (deepest int) {
	lists, mappings := 0, 0
	for _, t := range tokens {
		switch t.Type {
		case token.SequenceStartType:
			lists++
		case token.SequenceEndType:
			lists = max(lists-1, 0)
		case token.MappingStartType:
			mappings++
		case token.MappingEndType:
			mappings = max(mappings-1, 0)
		}
		deepest = max(deepest, lists+mappings)
	}
	return deepest
}

// A yamlBuilder converts the parser's syntax tree into yamlValues.
type yamlBuilder struct {
	lineOffsets, indents []int64 // byte offset and indentation of each line
	anchors              map[string]*yamlValue
	mergedFields         int
}

func (b *yamlBuilder) offsetOf(line, column int) int64 {
	if line < 1 || line > len(b.lineOffsets) {
		return 0
	}
	return b.lineOffsets[line-1] + int64(column-1)
}

func (b *yamlBuilder) buildValue(node ast.Node) *yamlValue {
	switch node := node.(type) {
	case nil:
		return nil
	case *ast.AnchorNode:
		v := b.buildValue(node.Value)
		b.anchors[node.Name.GetToken().Value] = v
		return v
	case *ast.AliasNode:
		return b.anchors[node.Value.GetToken().Value]
	case *ast.TagNode:
		return b.buildValue(node.Value)
	case *ast.MappingNode:
		return b.buildMapping(node.Values)
	case *ast.MappingValueNode:
		return b.buildMapping([]*ast.MappingValueNode{node})
	case *ast.SequenceNode:
		v := &yamlValue{}
		for _, item := range node.Values {
			inner := b.buildValue(item)
			v.items = append(v.items, inner)
			v.childWeight = min(v.childWeight+inner.weight(), maxWeight)
		}
		return v
	case *ast.LiteralNode:
		v := &yamlValue{text: node.Value.Value}
		for line := node.Start.Position.Line; line < len(b.lineOffsets); line++ {
			v.lineOffsets = append(v.lineOffsets, b.lineOffsets[line]+b.indents[line])
		}
		return v
	}
	token := node.GetToken()
	_, null := node.(*ast.NullNode)
	offset := b.offsetOf(token.Position.Line, token.Position.Column)
	v := &yamlValue{text: token.Value, null: null, lineOffsets: []int64{offset}}
	if null {
		v.text = ""
	}
	return v
}

func (b *yamlBuilder) buildMapping(entries []*ast.MappingValueNode) *yamlValue {
	mapping := &yamlValue{}
	var merged []*yamlValue
	for _, entry := range entries {
		inner := b.buildValue(entry.Value)
		if _, merges := entry.Key.(*ast.MergeKeyNode); !merges {
			key := entry.Key.GetToken()
			offset := b.offsetOf(key.Position.Line, key.Position.Column)
			mapping.addField(yamlField{strings.Clone(key.Value), offset, inner})
		} else if inner != nil {
			// the value of "<<" is a mapping, or a sequence of mappings
			merged = append(merged, inner)
			merged = append(merged, inner.items...)
		}
	}
	b.addMergedFields(mapping, merged)
	return mapping
}

// addMergedFields adds the fields of merged that mapping does not have yet.
func (b *yamlBuilder) addMergedFields(mapping *yamlValue, merged []*yamlValue) {
	for _, other := range merged {
		for _, f := range other.fields {
			b.mergedFields++
			if b.mergedFields > maxMergedFields {
				return
			}
			if !slices.ContainsFunc(mapping.fields, func(nearer yamlField) bool { return nearer.name == f.name }) {
				mapping.addField(f)
			}
		}
	}
}
