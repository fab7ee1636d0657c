package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"math/rand/v2"
	"slices"
	"strings"
)

const mutantPackage = "restate-lint/internal/testing/mutations/mutant"

// The kinds of mutation.
const (
	flip     = "flip"     // a comparison has the opposite result
	boundary = "boundary" // < becomes <=, >= becomes >, and so on
	negation = "negation" // a ! is dropped
	andTerm  = "and"      // an operand of && counts as true
	orTerm   = "or"       // an operand of || counts as false
)

// A mutation is one change of one expression.
type mutation struct {
	kind       string
	pos        token.Position // of the operator, or of the dropped operand
	start, end int            // byte offsets of the expression
	operator   string         // of a comparison
	text       string         // the expression, on one line
}

// String returns FILE:LINE:COLUMN:KIND, which identifies m on the command line.
func (m mutation) String() string { return fmt.Sprintf("%s:%s", m.pos, m.kind) }

// findMutations returns every mutation of the Go source of the named file. The mutations of an
// expression precede those of its parts, which instrument relies on.
func findMutations(name string, source []byte) ([]mutation, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var found []mutation
	add := func(kind string, e ast.Expr, pos token.Pos, operator token.Token) {
		start, end := files.Position(e.Pos()).Offset, files.Position(e.End()).Offset
		text := strings.Join(strings.Fields(string(source[start:end])), " ")
		found = append(found, mutation{kind, files.Position(pos), start, end, operator.String(), text})
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch e := node.(type) {
		case *ast.GenDecl:
			return e.Tok != token.CONST // a constant cannot call a function
		case *ast.UnaryExpr:
			if e.Op == token.NOT {
				add(negation, e, e.OpPos, e.Op)
			}
		case *ast.BinaryExpr:
			switch e.Op {
			case token.EQL, token.NEQ:
				add(flip, e, e.OpPos, e.Op)
			case token.LSS, token.LEQ, token.GTR, token.GEQ:
				add(flip, e, e.OpPos, e.Op)
				add(boundary, e, e.OpPos, e.Op)
			case token.LAND, token.LOR:
				kind := map[token.Token]string{token.LAND: andTerm, token.LOR: orTerm}[e.Op]
				for _, operand := range []ast.Expr{e.X, e.Y} {
					// a && b && c has three operands, and a && b is not one of them.
					if chain, ok := operand.(*ast.BinaryExpr); !ok || chain.Op != e.Op {
						add(kind, operand, operand.Pos(), e.Op)
					}
				}
			}
		}
		return true
	})
	return found, nil
}

// draw returns count of all mutations, each with the same probability, in their original order.
func draw(all []mutation, seed uint64, count int) []mutation {
	indexes := rand.New(rand.NewPCG(seed, 0)).Perm(len(all))[:min(count, len(all))] //nolint:gosec // a draw must be repeatable
	slices.Sort(indexes)
	var drawn []mutation
	for _, i := range indexes {
		drawn = append(drawn, all[i])
	}
	return drawn
}

// choose returns the mutations at places, each of which is a file, FILE:LINE, or the full name of
// a mutation. It returns an error if a place has no mutation.
func choose(all []mutation, places []string) ([]mutation, error) {
	isAt := func(m mutation, place string) bool { return strings.HasPrefix(m.String()+":", place+":") }
	for _, place := range places {
		if !slices.ContainsFunc(all, func(m mutation) bool { return isAt(m, place) }) {
			return nil, fmt.Errorf("there is no mutation at %s", place)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(m mutation) bool {
		return !slices.ContainsFunc(places, func(place string) bool { return isAt(m, place) })
	}), nil
}

// instrument returns the source of the named file, with a call of package mutant around the
// expression of each mutation in that file. A mutation's number is its index. Lines do not move.
func instrument(name string, source []byte, mutations []mutation) ([]byte, error) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.PackageClauseOnly)
	if err != nil {
		return nil, err
	}
	type edit struct {
		offset, removed int
		inserted        string
	}
	edits := []edit{{int(file.Name.End() - file.FileStart), 0, fmt.Sprintf("; import _mutant %q", mutantPackage)}}
	for number, m := range mutations {
		if m.pos.Filename != name {
			continue
		}
		call := fmt.Sprintf("_mutant.Flip(%d, ", number)
		switch m.kind {
		case andTerm, orTerm:
			call = fmt.Sprintf("_mutant.Replace(%d, %t, ", number, m.kind == andTerm)
		case boundary:
			call = fmt.Sprintf("_mutant.Boundary(%d, ", number)
			edits = append(edits, edit{m.pos.Offset, len(m.operator), fmt.Sprintf(", %q,", m.operator)})
		}
		edits = append(edits, edit{m.start, 0, call}, edit{m.end, 0, ")"})
	}
	// If an operand ends where an operator begins, the operand's parenthesis comes first.
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Or(a.offset-b.offset, a.removed-b.removed) })
	var result []byte
	copied := 0
	for _, e := range edits {
		result = append(append(result, source[copied:e.offset]...), e.inserted...)
		copied = e.offset + e.removed
	}
	return append(result, source[copied:]...), nil
}
