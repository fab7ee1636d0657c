// Package structure tests that references run one way: between packages from the commands down to the domain, and between the
// files of a package.
package structure

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/tools/go/packages"
)

const module = "restate-lint"

// layers has the packages from the bottom to the top. One that matches no pattern stands as high as the highest that it imports.
var layers = [][]string{
	{"snapshots/cluster"},
	{"snapshots", "snapshots/*", "snapshots/*/*"}, // Go itself forbids cycles among them
	{"rules"},
	{"analyze"},
	{"analyze/*", "golden"},
	{"internal/commands"},
	{"."},
}

// load reads the packages of the module, with their types.
var load = sync.OnceValues(func() ([]*packages.Package, error) {
	return packages.Load(&packages.Config{Mode: packages.LoadSyntax, Dir: "../.."}, "./...")
})

func loaded(t *testing.T) []*packages.Package {
	t.Helper()
	all, err := load()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 2 {
		t.Fatalf("found %d packages", len(all))
	}
	for _, p := range all {
		for _, err := range p.Errors {
			t.Fatal(err)
		}
	}
	return all
}

// TestCycles lists the files of a package that need each other. For one package: go test ./internal/structure -run Cycles/rules -v
func TestCycles(t *testing.T) {
	for _, p := range loaded(t) {
		t.Run(p.Name, func(t *testing.T) {
			for _, cycle := range references(p).cycles() {
				t.Error(cycle)
			}
		})
	}
}

func TestTheProgramLinksNoTestCode(t *testing.T) {
	program, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps, Dir: "../.."}, ".")
	if err != nil {
		t.Fatal(err)
	}
	forTests := regexp.MustCompile(`^testing|goldie|go-diff|go-internal|/rapid$|^` + module + `/(internal/(test|livecluster)|.*test$)`)
	linked := 0
	packages.Visit(program, nil, func(p *packages.Package) {
		linked++
		if forTests.MatchString(p.PkgPath) {
			t.Errorf("the program links %s", p.PkgPath)
		}
	})
	if linked < 100 {
		t.Errorf("found %d packages", linked)
	}
}

// lines counts those that are neither blank nor comment in the files whose paths match.
func lines(t *testing.T, files string) (n int) {
	t.Helper()
	code, wanted := regexp.MustCompile(`(?m)^[ \t]*([^\s/]|/[^/])`), regexp.MustCompile("^("+files+`)\.go$`)
	for _, p := range loaded(t) {
		for _, file := range p.GoFiles {
			if !wanted.MatchString(path(p) + "/" + filepath.Base(file)) {
				continue
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			n += len(code.FindAllIndex(text, -1))
		}
	}
	if n == 0 {
		t.Errorf("there are no files %s", files)
	}
	return n
}

// A package that nobody can read in an afternoon gets a second room. Only rules has a file for each of many things alike.
func TestPackagesAreSmall(t *testing.T) {
	const most = 4_500
	for _, p := range loaded(t) {
		if len(p.GoFiles) > 0 && path(p) != "rules" && lines(t, path(p)+"/[^/]*") > most {
			t.Errorf("%s has %d lines, and may have %d", path(p), lines(t, path(p)+"/[^/]*"), most)
		}
	}
}

// Those who ask one model have less to do than when each had its own, on commit f901497.
func TestOneModelTakesLessCode(t *testing.T) {
	for files, before := range map[string]int{
		"snapshots/condition/.*|analyze/(whatif|removable.*|causes)": 3_322,
		"snapshots/(serverlog|timeline)/.*|internal/wording/length":  3_229,
	} {
		if now := lines(t, files); now >= before {
			t.Errorf("%s have %d lines, and had %d", files, now, before)
		}
	}
}

func TestImportsRunDownwards(t *testing.T) {
	heights := map[*packages.Package]int{}
	var height func(*packages.Package) int
	height = func(p *packages.Package) int {
		if h, known := heights[p]; known {
			return h
		}
		highest := 0
		for _, imported := range p.Imports {
			if imported.PkgPath == module || strings.HasPrefix(imported.PkgPath, module+"/") {
				highest = max(highest, height(imported))
			}
		}
		own := slices.IndexFunc(layers, func(patterns []string) bool {
			return slices.ContainsFunc(patterns, func(pattern string) bool {
				matches, _ := filepath.Match(pattern, path(p))
				return matches
			})
		})
		if own >= 0 && own < highest {
			t.Errorf("%s imports a package above it: %v", path(p), slices.Sorted(maps.Keys(p.Imports)))
		}
		heights[p] = max(own, 0)
		if own < 0 {
			heights[p] = highest
		}
		return heights[p]
	}
	for _, p := range loaded(t) {
		height(p)
	}
}

// A file that is renamed over another one replaces devices, pipes and links as well. Package committed takes care of that.
func TestFilesAreReplacedInOnePlace(t *testing.T) {
	for _, p := range loaded(t) {
		for identifier, used := range p.TypesInfo.Uses {
			if function, ok := used.(*types.Func); ok && used.Pkg() != nil && used.Pkg().Path() == "os" && used.Name() == "Rename" && path(p) != "internal/committed" {
				t.Errorf("%v: use committed.Write in place of %s", p.Fset.Position(identifier.Pos()), function.FullName())
			}
		}
	}
}

// A condition asks, and changes nothing: whoever reads on from there would miss it. An error may be assigned there, as everywhere in Go.
func TestConditionsChangeNothing(t *testing.T) {
	for _, p := range loaded(t) {
		for _, file := range p.Syntax {
			ast.Inspect(file, func(node ast.Node) bool {
				var first ast.Stmt
				switch statement := node.(type) {
				case *ast.IfStmt:
					first = statement.Init
				case *ast.SwitchStmt:
					first = statement.Init
				}
				changes := false
				switch statement := first.(type) {
				case *ast.IncDecStmt:
					changes = true
				case *ast.AssignStmt:
					last, isName := statement.Lhs[len(statement.Lhs)-1].(*ast.Ident)
					changes = statement.Tok != token.DEFINE && !(isName && last.Name == "err")
				}
				if changes {
					t.Errorf("%v: give the assignment a line of its own", p.Fset.Position(first.Pos()))
				}
				return true
			})
		}
	}
}

// Nobody matches three names with three values at a glance. The results of one call are no such list.
func TestNoThreeThingsAreAssignedAtOnce(t *testing.T) {
	for _, p := range loaded(t) {
		for _, file := range p.Syntax {
			for node := range ast.Preorder(file) {
				var values []ast.Expr
				switch node := node.(type) {
				case *ast.AssignStmt:
					values = node.Rhs
				case *ast.ValueSpec:
					values = node.Values
				}
				if len(values) > 2 {
					t.Errorf("%v: give each assignment a line of its own", p.Fset.Position(node.Pos()))
				}
			}
		}
	}
}

// path is the package's folder in the module.
func path(p *packages.Package) string {
	if p.PkgPath == module {
		return "."
	}
	return strings.TrimPrefix(p.PkgPath, module+"/")
}

// graph has for each file the files that it needs, and the names that it uses from them.
type graph map[string]map[string][]string

func references(p *packages.Package) graph {
	fields := map[types.Object]string{}
	for _, name := range p.Types.Scope().Names() {
		if structure, ok := p.Types.Scope().Lookup(name).Type().Underlying().(*types.Struct); ok {
			for field := range structure.Fields() {
				if fields[field] == "" {
					fields[field] = name + "." + field.Name()
				}
			}
		}
	}
	needs := graph{}
	for _, file := range p.Syntax {
		from := p.Fset.Position(file.Pos()).Filename
		needs[from] = map[string][]string{}
		ast.Inspect(file, func(node ast.Node) bool {
			identifier, ok := node.(*ast.Ident)
			if !ok {
				return true
			}
			used := p.TypesInfo.Uses[identifier]
			if used == nil || used.Pkg() != p.Types {
				return true
			}
			to := p.Fset.Position(used.Pos()).Filename
			name := cmp.Or(fields[used], used.Name())
			if function, ok := used.(*types.Func); ok {
				name = strings.NewReplacer("("+p.PkgPath+".", "", "(*"+p.PkgPath+".", "", ")", "", p.PkgPath+".", "").Replace(function.FullName())
			}
			if to != from && !slices.Contains(needs[from][to], name) {
				needs[from][to] = append(needs[from][to], name)
			}
			return true
		})
	}
	return needs
}

// cycles arranges the files so that few references run upwards, and returns the shortest cycle through each that does.
func (g graph) cycles() []string {
	var found []string
	rest := slices.Sorted(maps.Keys(g))
	for len(rest) > 0 {
		// The next file is the one that is needed most and needs least of those above it.
		weight := func(file string) (needs, needed int) {
			for _, other := range rest {
				needs += len(g[file][other])
				needed += len(g[other][file])
			}
			return needs, needed
		}
		lowest := slices.MaxFunc(rest, func(a, b string) int {
			needsA, neededA := weight(a)
			needsB, neededB := weight(b)
			return cmp.Or(-cmp.Compare(min(needsA, 1), min(needsB, 1)), cmp.Compare(neededA-needsA, neededB-needsB))
		})
		rest = slices.DeleteFunc(rest, func(file string) bool { return file == lowest })
		for _, above := range rest {
			if len(g[lowest][above]) == 0 {
				continue
			}
			if back := g.way(above, lowest); back != nil {
				found = append(found, g.describe(append([]string{lowest}, back...)))
			}
		}
	}
	return found
}

// way returns the shortest way along references, nil if there is none.
func (g graph) way(from, to string) []string {
	ways := [][]string{{from}}
	seen := map[string]bool{from: true}
	for len(ways) > 0 {
		way := ways[0]
		ways = ways[1:]
		last := way[len(way)-1]
		if last == to {
			return way
		}
		for _, next := range slices.Sorted(maps.Keys(g[last])) {
			if !seen[next] {
				seen[next] = true
				ways = append(ways, append(slices.Clone(way), next))
			}
		}
	}
	return nil
}

func (g graph) describe(cycle []string) string {
	var text strings.Builder
	text.WriteString(filepath.Base(cycle[0]))
	for i, file := range cycle[1:] {
		if i > 0 {
			text.WriteString(", which")
		}
		names, more := g[cycle[i]][file], ""
		if len(names) > 10 {
			names, more = names[:8], fmt.Sprintf(" and %d more", len(names)-8)
		}
		fmt.Fprintf(&text, " needs %s (%s%s)", filepath.Base(file), strings.Join(names, ", "), more)
	}
	return text.String()
}
