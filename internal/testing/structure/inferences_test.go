package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"strings"
	"testing"
)

// The table of inferences in package durability is private, and a white-box test there would make Go
// compile nearly the whole program a second time.
func TestInferences_HaveSourceAndTest(t *testing.T) {
	checked := 0
	forEachSourceFile(t, func(name string, source []byte) {
		if !strings.HasSuffix(name, "/durability/inferences.go") {
			return
		}
		testFile := path.Dir(name) + "/inferences_test.go"
		tests := readModuleFile(t, testFile)
		for _, fields := range tableRows(t, source, "inferences") {
			checked++
			if !strings.Contains(tests, fields["Name"]) {
				t.Errorf("%s has no row in %s", fields["Name"], testFile)
			}
			if given := fields["Source"]; given == "" || given == `""` {
				t.Errorf("%s has no Source", fields["Name"])
			}
		}
	})
	if checked == 0 {
		t.Error("found no inference, want at least one")
	}
}

// tableRows returns, for each struct in the slice literal of a variable, the source text of its
// fields by name.
func tableRows(t *testing.T, source []byte, variable string) (rows []map[string]string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	textOf := func(n ast.Node) string { return string(source[n.Pos()-file.FileStart : n.End()-file.FileStart]) }
	for node := range ast.Preorder(file) {
		spec, isSpec := node.(*ast.ValueSpec)
		if !isSpec || spec.Names[0].Name != variable {
			continue
		}
		for _, row := range spec.Values[0].(*ast.CompositeLit).Elts {
			fields := make(map[string]string)
			for _, element := range row.(*ast.CompositeLit).Elts {
				field := element.(*ast.KeyValueExpr)
				fields[textOf(field.Key)] = textOf(field.Value)
			}
			rows = append(rows, fields)
		}
	}
	return rows
}
