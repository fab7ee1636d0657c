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

// What a document may have at most. The parser takes time that grows with the square of the number of keys.
const (
	mostBytes  = 1 << 20
	mostKeys   = 2000
	mostNested = 100 // lists and mappings that begin on one line, or lie in each other in brackets
	mostMerged = 20_000
	mostWeight = 4 * mostBytes // see value.weight
)

// A value is a part of a YAML document; nil for what is not there. Aliases and merged mappings are resolved.
type value struct {
	// text is that of a scalar, as it is written.
	text string
	null bool
	// inner is the weight of all that stands in it.
	inner int
	// starts are where the lines of the text begin.
	starts []int64
	fields []field
	items  []*value
}

// A field is an entry of a mapping, and where its name stands.
type field struct {
	name string
	at   int64
	*value
}

// weight is the work that a value makes, with all that aliases stand for: its bytes, and 200 more for each part.
func (v *value) weight() int {
	if v == nil {
		return 200
	}
	return min(200+len(v.text)+v.inner, mostWeight+1)
}

func (v *value) addField(f field) {
	v.fields = append(v.fields, f)
	v.inner = min(v.inner+len(f.name)+f.weight(), mostWeight)
}

// get returns what a path of names leads to.
func (v *value) get(path ...string) *value {
	for _, name := range path {
		if v == nil {
			return nil
		}
		i := slices.IndexFunc(v.fields, func(f field) bool { return f.name == name })
		if i < 0 {
			return nil
		}
		v = v.fields[i].value
	}
	return v
}

// found is the same, and an empty value where the path leads nowhere.
func (v *value) found(path []string) *value { return cmp.Or(v.get(path...), nothing) }

var nothing = new(value)

// str is the text of a scalar; empty for everything else.
func (v *value) str(path ...string) string { return v.found(path).text }

func (v *value) list(path ...string) []*value { return v.found(path).items }

func (v *value) mapping(path ...string) []field { return v.found(path).fields }

// start is where a scalar stands.
func (v *value) start() int64 { return v.line(0) }

// line is where a line of a scalar begins. Lines count from 0.
func (v *value) line(line int) int64 {
	if v == nil || len(v.starts) == 0 {
		return 0
	}
	return v.starts[min(line, len(v.starts)-1)]
}

// print appends the value as JSON.
func (v *value) print(out []byte) []byte {
	switch {
	case v == nil || v.null:
		return append(out, "null"...)
	case len(v.fields) > 0:
		out = append(out, '{')
		for _, f := range v.fields {
			out = append(f.print(append(gjson.AppendJSONString(out, f.name), ':')), ',')
		}
		return append(out[:len(out)-1], '}')
	case len(v.items) > 0:
		out = append(out, '[')
		for _, item := range v.items {
			out = append(item.print(out), ',')
		}
		return append(out[:len(out)-1], ']')
	}
	return gjson.AppendJSONString(out, v.text)
}

// parseYAML reads one document, which stands at an offset of its file. It returns nil for what is no YAML, or too much of it.
func parseYAML(document []byte, offset int64) (root *value) {
	if bytes.Count(document, []byte(":")) > mostKeys || nested(document) > mostNested {
		return nil
	}
	defer func() {
		if recover() != nil { // the parser is not made for everything
			root = nil
		}
	}()
	tokens := lexer.Tokenize(strings.ReplaceAll(string(document), "\r\n", "\n"))
	if open(tokens) > mostNested {
		return nil
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil || len(file.Docs) == 0 {
		return nil
	}
	b := &builder{anchors: make(map[string]*value)}
	for line := range bytes.Lines(document) {
		b.lines = append(b.lines, offset)
		b.indents = append(b.indents, int64(len(line)-len(bytes.TrimLeft(line, " "))))
		offset += int64(len(line))
	}
	root = b.value(file.Docs[0].Body)
	if root.weight() > mostWeight {
		return nil
	}
	return root
}

// nested is the largest number of lists and mappings that may begin on one line.
func nested(document []byte) (most int) {
	for line := range bytes.Lines(document) {
		n := 0
		for _, sign := range []string{"[", "{", "- ", "? ", ": "} {
			n += bytes.Count(line, []byte(sign))
		}
		most = max(most, n)
	}
	return most
}

// open is the largest number of brackets that are open at once. Those in texts and comments do not count.
func open(tokens token.Tokens) (most int) {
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
		most = max(most, lists+mappings)
	}
	return most
}

type builder struct {
	lines, indents []int64 // where lines begin, and by how much they are indented
	anchors        map[string]*value
	merged         int
}

func (b *builder) at(line, column int) int64 {
	if line < 1 || line > len(b.lines) {
		return 0
	}
	return b.lines[line-1] + int64(column-1)
}

func (b *builder) value(node ast.Node) *value {
	switch node := node.(type) {
	case nil:
		return nil
	case *ast.AnchorNode:
		v := b.value(node.Value)
		b.anchors[node.Name.GetToken().Value] = v
		return v
	case *ast.AliasNode:
		return b.anchors[node.Value.GetToken().Value]
	case *ast.TagNode:
		return b.value(node.Value)
	case *ast.MappingNode:
		return b.mapping(node.Values)
	case *ast.MappingValueNode:
		return b.mapping([]*ast.MappingValueNode{node})
	case *ast.SequenceNode:
		v := &value{}
		for _, item := range node.Values {
			inner := b.value(item)
			v.items, v.inner = append(v.items, inner), min(v.inner+inner.weight(), mostWeight)
		}
		return v
	case *ast.LiteralNode:
		v := &value{text: node.Value.Value}
		for line := node.Start.Position.Line; line < len(b.lines); line++ {
			v.starts = append(v.starts, b.lines[line]+b.indents[line])
		}
		return v
	}
	token := node.GetToken()
	_, null := node.(*ast.NullNode)
	v := &value{text: token.Value, null: null, starts: []int64{b.at(token.Position.Line, token.Position.Column)}}
	if null {
		v.text = ""
	}
	return v
}

func (b *builder) mapping(entries []*ast.MappingValueNode) *value {
	v, merged := &value{}, []*value(nil)
	for _, entry := range entries {
		inner := b.value(entry.Value)
		if _, merges := entry.Key.(*ast.MergeKeyNode); !merges {
			key := entry.Key.GetToken()
			v.addField(field{strings.Clone(key.Value), b.at(key.Position.Line, key.Position.Column), inner})
		} else if inner != nil {
			merged = append(append(merged, inner), inner.items...)
		}
	}
	for _, other := range merged {
		for _, f := range other.fields {
			b.merged++
			if b.merged > mostMerged {
				return v
			}
			if !slices.ContainsFunc(v.fields, func(nearer field) bool { return nearer.name == f.name }) {
				v.addField(f)
			}
		}
	}
	return v
}
