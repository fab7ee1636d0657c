package safefile

import (
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// Limits on a YAML document. The parser is quadratic in the keys of one mapping and in the number of
// empty values, and it stores the whole path with every value.
const (
	maxYAMLEntries   = 100_000 // keys and list items
	maxYAMLKeys      = 10_000  // in one mapping
	maxYAMLDepth     = 100
	maxYAMLPathBytes = 4 << 10 // of the keys that lead to one value
)

// A yamlLevel is a mapping or a list that has not ended yet.
type yamlLevel struct {
	closer    token.Type // the bracket that ends it, or token.UnknownType in block style
	column    int        // of its entries, in block style
	keys      int
	pathBytes int // of the keys down to its current entry
}

// TokenizeYAML returns the tokens of a YAML document if it is safe to parse. Otherwise it returns the
// first limit that the document exceeds, such as "100 levels of YAML", and the token at which it does.
//
// The lexer cannot stop early, and a token takes about 400 bytes. A large document is therefore
// tokenized in prefixes of doubling length, and refused at the first prefix that exceeds a limit.
func TokenizeYAML(document string) (tokens token.Tokens, limit string, at *token.Token) {
	for size := 256 << 10; ; size *= 2 {
		tokens = lexer.Tokenize(document[:min(size, len(document))])
		if limit, at = exceededYAMLLimit(tokens); limit != "" {
			return nil, limit, at
		} else if size >= len(document) {
			return tokens, "", nil
		}
	}
}

func exceededYAMLLimit(tokens token.Tokens) (limit string, at *token.Token) {
	open := []yamlLevel{{}}
	top := func() *yamlLevel { return &open[len(open)-1] }
	entries, column := 0, 0 // column is where the current key or list item begins
	for _, t := range tokens {
		if t.Prev == nil || t.Prev.Position.Line != t.Position.Line || isEntryIndicator(t.Prev) {
			column = t.Position.Column
		}
		switch {
		case t.Type == token.SequenceStartType:
			open = append(open, yamlLevel{closer: token.SequenceEndType, pathBytes: top().pathBytes})
		case t.Type == token.MappingStartType:
			open = append(open, yamlLevel{closer: token.MappingEndType, pathBytes: top().pathBytes})
		case top().closer != token.UnknownType && t.Type == top().closer:
			open = open[:len(open)-1]
		case t.Type == token.CollectEntryType && t.Prev != nil && t.Prev.PreviousType() != token.MappingValueType:
			entries++
		case isEntryIndicator(t):
			entries++
			for len(open) > 1 && top().column > column && top().closer == token.UnknownType {
				open = open[:len(open)-1]
			}
			if len(open) == 1 || top().column < column && top().closer == token.UnknownType {
				open = append(open, yamlLevel{column: column, pathBytes: top().pathBytes})
			}
			if t.Type == token.MappingValueType && t.Prev != nil {
				top().keys++
				top().pathBytes = open[len(open)-2].pathBytes + len(t.Prev.Value)
			}
		}
		switch {
		case entries > maxYAMLEntries:
			return "100,000 keys and list items in a YAML document", t
		case top().keys > maxYAMLKeys:
			return "10,000 keys in a YAML mapping", t
		case len(open)-1 > maxYAMLDepth:
			return "100 levels of YAML", t
		case top().pathBytes > maxYAMLPathBytes:
			return "4 KiB for the YAML keys that lead to a value", t
		}
	}
	return "", nil
}

// isEntryIndicator reports whether t is one of "- ", "? " and ": ".
func isEntryIndicator(t *token.Token) bool {
	return t.Type == token.SequenceEntryType || t.Type == token.MappingKeyType || t.Type == token.MappingValueType
}
