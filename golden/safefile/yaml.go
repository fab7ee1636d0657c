package safefile

import "github.com/goccy/go-yaml/ast"

// AsWritten makes texts of all numbers in a YAML value. As a number, 1_0 would become "10" in a field for text.
func AsWritten(value ast.Node) ast.Node {
	switch n := value.(type) {
	case *ast.IntegerNode, *ast.FloatNode:
		return ast.String(n.GetToken())
	case *ast.MappingNode:
		for _, field := range n.Values {
			field.Value = AsWritten(field.Value)
		}
	case *ast.SequenceNode:
		for i, element := range n.Values {
			n.Values[i] = AsWritten(element)
		}
	}
	return value
}
