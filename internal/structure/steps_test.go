package structure

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

const conditions = module + "/snapshots/condition."

// callers are the packages that may call the functions between data and words, beside package condition.
var callers = map[string][]string{
	// Who makes words prints them, or tells a headline within a text of its own.
	"(" + conditions + "Text).String": {"analyze/format", "analyze", "analyze/upgrade", "analyze/redact"},
	"(" + conditions + "Step).Words":  {"analyze/format"},
	conditions + "Lines":              {"analyze/format"},
	conditions + "Verbatim":           {"analyze/format"},
}

// Steps and headlines are constant rows with their values until they are printed, and their words decide nothing.
func TestStepsAreData(t *testing.T) {
	rows := 0
	for _, p := range loaded(t) {
		own := p.PkgPath+"." == conditions
		for _, file := range p.Syntax {
			for node := range ast.Preorder(file) {
				at := p.Fset.Position(node.Pos())
				for _, value := range compared(p, node) {
					if isWords(p, value) {
						t.Errorf("%v: the words of a step or a headline are compared: use Same", at)
					}
				}
				call, ok := node.(*ast.CallExpr)
				if !ok {
					continue
				}
				if is(p, call.Fun, "Row") && p.TypesInfo.Types[call].Value == nil && !own {
					t.Errorf("%v: a row is a constant: give it {} and values", at)
				}
				callee := typeutil.StaticCallee(p.TypesInfo, call)
				if callee == nil {
					continue
				}
				if may, limited := callers[callee.FullName()]; limited && !own && !slices.Contains(may, path(p)) {
					t.Errorf("%v: %s is not for %s: keep the step as data", at, callee.Name(), path(p))
				}
			}
			rows += checkValues(t, p, file)
		}
	}
	if rows < 150 {
		t.Errorf("found %d rows", rows)
	}
}

// checkValues checks that each row has as many values as places for them, and that none is a text in turn. It returns how many rows there are.
func checkValues(t *testing.T, p *packages.Package, file *ast.File) (rows int) {
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok {
			continue
		}
		at := slices.IndexFunc(call.Args, func(argument ast.Expr) bool { return is(p, argument, "Row") })
		if at < 0 {
			continue
		}
		row := p.TypesInfo.Types[call.Args[at]].Value
		if function, ok := p.TypesInfo.TypeOf(call.Fun).(*types.Signature); !ok || !function.Variadic() || row == nil {
			continue
		}
		rows++
		values := call.Args[at+1:]
		if strings.Count(constant.StringVal(row), "{}") != len(values) || slices.ContainsFunc(values, func(value ast.Expr) bool { return is(p, value, "Text") }) {
			t.Errorf("%v: the values do not fit %v", p.Fset.Position(call.Pos()), row)
		}
	}
	return rows
}

// compared are the values that a node compares with others, or looks up. Whether there are any words, everybody may ask.
func compared(p *packages.Package, node ast.Node) []ast.Expr {
	switch node := node.(type) {
	case *ast.BinaryExpr:
		if (node.Op == token.EQL || node.Op == token.NEQ) && types.ExprString(node.Y) != `""` {
			return []ast.Expr{node.X, node.Y}
		}
	case *ast.IndexExpr:
		return []ast.Expr{node.Index}
	case *ast.SwitchStmt:
		return []ast.Expr{node.Tag}
	case *ast.CallExpr:
		if callee := typeutil.StaticCallee(p.TypesInfo, node); callee != nil && (callee.FullName() == "slices.Contains" || callee.FullName() == "slices.Index") {
			return node.Args
		}
	}
	return nil
}

// isWords reports whether a value is the words of a step, a part of them, or those of a text.
func isWords(p *packages.Package, value ast.Expr) bool {
	if call, ok := value.(*ast.CallExpr); ok && !is(p, value, "Words") {
		method, ok := call.Fun.(*ast.SelectorExpr)
		return ok && method.Sel.Name == "String" && is(p, method.X, "Text")
	}
	field, ok := value.(*ast.SelectorExpr)
	return is(p, value, "Words") || ok && is(p, field.X, "Words") && !is(p, value, "Risk")
}

// is reports whether a value has a type of package condition.
func is(p *packages.Package, value ast.Expr, name string) bool {
	of := p.TypesInfo.TypeOf(value)
	return of != nil && types.Unalias(of).String() == conditions+name
}
