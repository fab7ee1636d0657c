package safefile

import (
	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// NumbersAsStrings replaces the number nodes in a YAML tree with string nodes, in place, and
// returns the new root. Otherwise go-yaml 1.19.2 would decode 1_0 into a string field as "10".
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

// CheckYAML returns a *yaml.SyntaxError for the limit that text exceeds, or else for each tag and
// alias in it. YAML reads an unquoted "!prod" as a tag on an empty value, so the text that the user
// wrote would be dropped. An alias is usually an unquoted pattern, and nested ones take exponential
// time to expand.
func CheckYAML(text []byte) (errs []error) {
	tokens, limit, at := TokenizeYAML(string(text) + "\n") // a tag ends only at white space
	if limit != "" {
		return []error{limitError{&yaml.SyntaxError{Message: "exceeds the limit of " + limit, Token: at}}}
	}
	for _, current := range tokens {
		if current.Type == token.TagType {
			const message = "YAML tags are not supported, and ! does not negate a pattern; " +
				"quote a value that starts with !"
			errs = append(errs, &yaml.SyntaxError{Message: message, Token: current})
		}
		isSecondStar := current.Prev != nil && current.Prev.Type == token.AliasType // as in "**"
		if current.Type == token.AliasType && !isSecondStar {
			const message = "YAML aliases are not supported; quote a value that starts with *"
			errs = append(errs, &yaml.SyntaxError{Message: message, Token: current})
		}
	}
	return errs
}

// A limitError is a syntax error that does not quote the source, whose line may be huge.
type limitError struct{ *yaml.SyntaxError }

func (e limitError) Error() string { return e.FormatError(false, false) }
