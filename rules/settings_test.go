package rules_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"restate-lint/snapshots/serverconfig"
)

// Every setting that a rule names must be in the table of known settings. A misspelled name would
// never match.
func TestRules_NameOnlyKnownSettings(t *testing.T) {
	source := declarations{t: t, values: make(map[string]ast.Expr), funcs: make(map[string]*ast.FuncDecl)}
	source.parse("*.go", "")
	source.parse("../snapshots/*.go", "snapshots.")
	names := source.contradictionSettings(source.value("contradictions"), nil)
	if len(names) == 0 {
		t.Error("contradictions names no setting")
	}
	for _, list := range []string{"placeholderProneSettings", "perNodeSettings", "clusterWideSettings",
		"otherMemorySettings", "comparableStringSettings"} {
		for _, element := range source.value(list).(*ast.CompositeLit).Elts {
			names = append(names, source.evaluate(element, nil))
		}
	}
	for _, constant := range []string{"rocksdbMemorySetting", "autoProvisionSetting"} {
		names = append(names, source.evaluate(source.value(constant), nil))
	}
	for _, name := range names {
		if isVariable := name == strings.ToUpper(name); serverconfig.LookupSetting(name) == nil && !isVariable {
			t.Errorf("%s is not a known setting", name)
		}
	}
}

// declarations holds package-level declarations by name. Its methods fail the test if a name is not
// declared or an expression cannot be evaluated.
type declarations struct {
	t      *testing.T
	values map[string]ast.Expr // initializers of constants and variables
	funcs  map[string]*ast.FuncDecl
}

// parse adds the declarations of the non-test files that match pattern, with qualifier before their
// names.
func (d declarations) parse(pattern, qualifier string) {
	paths, err := filepath.Glob(pattern)
	if err != nil {
		d.t.Fatal(err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			d.t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				if node.Recv == nil {
					d.funcs[qualifier+node.Name.Name] = node
				}
			case *ast.ValueSpec:
				for i, value := range node.Values {
					d.values[qualifier+node.Names[i].Name] = value
				}
			default:
				return true
			}
			return false
		})
	}
}

// value returns the initializer of the constant or variable name.
func (d declarations) value(name string) ast.Expr {
	if d.values[name] == nil {
		d.t.Fatalf("%s is not a package-level constant or variable", name)
	}
	return d.values[name]
}

// evaluate returns the value of a concatenation of string literals, constants and parameters. args
// maps the parameters of the enclosing function to their arguments.
func (d declarations) evaluate(expr ast.Expr, args map[string]ast.Expr) string {
	if sum, ok := expr.(*ast.BinaryExpr); ok {
		return d.evaluate(sum.X, args) + d.evaluate(sum.Y, args)
	}
	written := types.ExprString(expr)
	if literal, err := strconv.Unquote(written); err == nil {
		return literal
	}
	if arg, ok := args[written]; ok {
		return d.evaluate(arg, nil)
	}
	return d.evaluate(d.value(written), nil)
}

// contradictionSettings returns the setting fields and the keys of the settingPatterns in root, and
// in the package's functions that root calls. args is as for evaluate.
func (d declarations) contradictionSettings(root ast.Node, args map[string]ast.Expr) (names []string) {
	for node := range ast.Preorder(root) {
		switch node := node.(type) {
		case *ast.KeyValueExpr:
			if types.ExprString(node.Key) == "setting" {
				names = append(names, d.evaluate(node.Value, args))
			}
		case *ast.CompositeLit:
			if node.Type != nil && types.ExprString(node.Type) == "settingPatterns" {
				for _, entry := range node.Elts {
					names = append(names, d.evaluate(entry.(*ast.KeyValueExpr).Key, args))
				}
			}
		case *ast.CallExpr:
			if callee := d.funcs[types.ExprString(node.Fun)]; callee != nil {
				bound := make(map[string]ast.Expr)
				for _, field := range callee.Type.Params.List {
					for _, name := range field.Names {
						bound[name.Name] = node.Args[len(bound)]
					}
				}
				names = append(names, d.contradictionSettings(callee.Body, bound)...)
			}
		}
	}
	return names
}
