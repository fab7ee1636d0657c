package safefile

import "github.com/goccy/go-yaml/ast"

// NumbersAsStrings replaces the number nodes in a YAML tree with string nodes, in place, and
// returns the new root. Otherwise decoding 1_0 into a string field would give "10".
func NumbersAsStrings(value ast.Node) ast.Node {
	switch n := value.(type) {
	case *ast.IntegerNode, *ast.FloatNode:
		return ast.String(n.GetToken())
	case *ast.MappingNode:
		for _, field := range n.Values {
			field.Value = NumbersAsStrings(field.Value)
		}
	case *ast.SequenceNode:
		for i, element := range n.Values {
			n.Values[i] = NumbersAsStrings(element)
		}
	}
	return value
}
