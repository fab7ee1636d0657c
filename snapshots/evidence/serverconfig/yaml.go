package serverconfig

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/text"
)

// Limits on a manifest, beside those of safefile.TokenizeYAML.
const (
	maxFileSize = 4 << 20
	maxWeight   = 4 << 20 // that the aliases of a file may add; see yamlValue.weight
	maxServers  = 1000    // each is compared with every volume and Service
)

// The errors for a manifest that exceeds a limit.
var (
	errTooLarge       = exceededLimit("4 MiB for a manifest")
	errTooManyServers = exceededLimit("1,000 definitions of servers in a manifest")
	errTooHeavy       = exceededLimit("4 MiB for what YAML aliases add, counting 200 bytes for each value")
)

func exceededLimit(limit string) error {
	return text.Unsupportedf("exceeds the limit of %s: check only the part that defines the Restate servers", limit)
}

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

// parseYAML parses the YAML document file[start:end]. The error is ErrTemplate,
// a *SyntaxError or an exceeded limit. It adds the weight of the document's aliases to aliasWeight.
func parseYAML(file []byte, start, end int, aliasWeight *int) (root *yamlValue, err error) {
	if len(file) > maxFileSize {
		return nil, errTooLarge
	}
	document := file[start:end]
	syntaxError := func(line int, problem string) *SyntaxError {
		return newSyntaxError(file, bytes.Count(file[:start], []byte("\n"))+line, "not valid YAML: "+problem)
	}
	defer func() {
		if recover() != nil { // the parser may panic on malformed input
			root, err = nil, syntaxError(1, "the document that begins here cannot be parsed")
		}
	}()
	tokens, limit, _ := safefile.TokenizeYAML(strings.ReplaceAll(string(document), "\r\n", "\n"))
	if limit != "" {
		return nil, exceededLimit(limit)
	}
	parsed, err := parser.Parse(tokens, 0)
	if mistake, ok := errors.AsType[yaml.Error](err); ok {
		syntax := syntaxError(mistake.GetToken().Position.Line, mistake.GetMessage())
		line, _, _ := bytes.Cut(file[syntax.Offset:], []byte("\n"))
		if !isBrokenByMarkup(line, 0) && !hasTemplateTokens(tokens, true) {
			return nil, syntax
		}
	}
	if err != nil || hasTemplateTokens(tokens, false) {
		return nil, ErrTemplate
	}
	builder := &yamlBuilder{anchors: make(map[string]*yamlValue), aliasWeight: aliasWeight}
	offset := int64(start)
	for line := range bytes.Lines(document) {
		builder.lineOffsets = append(builder.lineOffsets, offset)
		builder.textOffsets = append(builder.textOffsets, offset+int64(len(line)-len(bytes.TrimLeft(line, " "))))
		offset += int64(len(line))
	}
	root = builder.buildValue(parsed.Docs[0].Body)
	if builder.unknownAliasLine > 0 {
		return nil, syntaxError(builder.unknownAliasLine, "an alias has no anchor above it")
	} else if *aliasWeight > maxWeight {
		return nil, errTooHeavy
	}
	return root, nil
}

// hasTemplateTokens reports whether a value or a key begins with {{ or {%. If inPlainText is set,
// these may also stand inside an unquoted scalar. Quoted and block scalars do not count, because
// dashboards and alerts have templates of their own.
func hasTemplateTokens(tokens token.Tokens, inPlainText bool) bool {
	return slices.ContainsFunc(tokens, func(t *token.Token) bool {
		if t.Type == token.MappingStartType && t.Next != nil {
			return t.Next.Type == token.MappingStartType || strings.HasPrefix(t.Next.Value, "%")
		}
		isBlock := t.PreviousType() == token.LiteralType || t.PreviousType() == token.FoldedType
		return inPlainText && t.Type == token.StringType && !isBlock && hasMarkup([]byte(t.Value))
	})
}

// A yamlBuilder converts the parser's syntax tree into yamlValues.
type yamlBuilder struct {
	lineOffsets, textOffsets []int64 // byte offset of each line, before and after its indentation
	anchors                  map[string]*yamlValue
	aliasWeight              *int // saturates just above maxWeight
	unknownAliasLine         int  // the first line with an alias that has no anchor, or 0
}

func (b *yamlBuilder) chargeAlias(weight int) {
	*b.aliasWeight = min(*b.aliasWeight+weight, maxWeight+1)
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
		v, isDefined := b.anchors[node.Value.GetToken().Value]
		if !isDefined {
			b.unknownAliasLine = cmp.Or(b.unknownAliasLine, node.Start.Position.Line)
		}
		b.chargeAlias(v.weight())
		return v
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
		firstLine := min(node.Start.Position.Line, len(b.textOffsets))
		return &yamlValue{text: node.Value.Value, lineOffsets: b.textOffsets[firstLine:]}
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
		if anchored, ok := entry.Key.(*ast.AnchorNode); ok {
			b.buildValue(anchored)
		}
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
			if b.chargeAlias(len(mapping.fields) / 10); *b.aliasWeight > maxWeight { // for the search below
				return
			}
			if !slices.ContainsFunc(mapping.fields, func(nearer yamlField) bool { return nearer.name == f.name }) {
				mapping.addField(f)
			}
		}
	}
}
