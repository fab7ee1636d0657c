package rules_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// checkRestartsDeclared sees only the steps that some case produces. This test reads the source, to
// find the others: calls of manualStep, and step literals with a Do and without a Downtime.
func TestRules_DeclareDowntimeInEveryStep(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	positions, examined := token.NewFileSet(), 0
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if do := instructionWithoutDowntime(node); do != nil {
				examined++
				if text := joinStringLiterals(do); restartInstruction.MatchString(text) {
					t.Errorf("%v: the step %q declares no downtime", positions.Position(do.Pos()), text)
				}
			}
		}
	}
	if examined < 50 {
		t.Errorf("found only %d steps", examined)
	}
}

// instructionWithoutDowntime returns the instruction if node creates a step without a Downtime, and
// otherwise nil.
func instructionWithoutDowntime(node ast.Node) ast.Expr {
	switch node := node.(type) {
	case *ast.CallExpr:
		if function, ok := node.Fun.(*ast.Ident); ok && function.Name == "manualStep" {
			return node.Args[0]
		}
	case *ast.CompositeLit:
		fields := make(map[string]ast.Expr)
		for _, element := range node.Elts {
			if field, ok := element.(*ast.KeyValueExpr); ok {
				if key, ok := field.Key.(*ast.Ident); ok {
					fields[key.Name] = field.Value
				}
			}
		}
		if fields["Downtime"] == nil {
			return fields["Do"]
		}
	}
	return nil
}

func joinStringLiterals(expression ast.Expr) string {
	var joined strings.Builder
	for node := range ast.Preorder(expression) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has validated it
			joined.WriteString(text)
		}
	}
	return joined.String()
}
