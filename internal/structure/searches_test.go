package structure

import (
	"go/ast"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/types/typeutil"
)

// searches are the functions that look into a text, or take it apart.
var searches = regexp.MustCompile(`^(strings\.Equal|(strings|bytes)\.(Has|Contains|Cut|Index|LastIndex|Fields|Split|Count|TrimPrefix|TrimSuffix)|` +
	`regexp\.Regexp\.(Match|Find)|.*\.FindString$|unicode\.Is|strconv\.(Atoi|Parse)|fmt\.Sscan|restate-lint/snapshots/cluster\.Parse)`)

// sentences are fields with texts for people.
var sentences = []string{"Headline", "Do", "Command", "Danger", "Proof", "Title", "Says", "Together", "Observed", "Expected", "Why"}

// answering are the packages that make answers of what others have read. They have little reason to search a text.
var answering = []string{
	"snapshots/worlds", "snapshots/condition", "snapshots/timeline", "analyze", "analyze/config", "analyze/format", "analyze/recovery", "analyze/upgrade", "golden", "internal/commands",
}

// searchers are all functions of these packages that may, by whose text it is. A text that the program wrote for itself is no such reason.
var searchers = map[string]string{
	"people typed it": `
		analyze.domainOf analyze.nodeOf config.Matches config.matches format.filePath format.inside golden.Baseline golden.Baselines golden.file
		commands.arrange commands.complete commands.findFlag commands.formatOf commands.isCapture commands.isTree commands.nodeWords commands.removable
		commands.selectionOf commands.share commands.timesStdin commands.today commands.unknownCommand commands.unknownFlag commands.viewOf commands.wishesOf
		timeline.Called upgrade.ParseTarget`,
	"it comes from a file": `
		analyze.DecodeReport analyze.UnmarshalText analyze.identify analyze.outermost analyze.restore analyze.unpack config.oneLine config.validPattern
		golden.Apply golden.captureOf golden.check format.excerpt format.newHTMLProblem commands.appendListed commands.helpOf
		condition.stray condition.mend condition.step condition.unanswered recovery.incomplete upgrade.says`,
	"it is escaped, or laid out, whatever it says": `
		format.Clean format.EscapeJSON format.MarshalJSON format.isCommand format.markdown format.markdownCode format.fenced format.sarifMessage
		format.Wrap format.soft format.withStep format.explain format.ticks commands.complain`,
	"it is a constant row, before any fact is put into it": `condition.agree condition.Say condition.say condition.beginsWithNodes`,
}

// What the program knows, it keeps as data: it never reads its own sentences, nor the names and numbers that it has put into a text.
func TestNoSentenceIsSearchedForAFact(t *testing.T) {
	allowed := make(map[string]int)
	for _, functions := range searchers {
		for function := range strings.FieldsSeq(functions) {
			allowed[function] = 0
		}
	}
	for _, p := range loaded(t) {
		for _, file := range p.Syntax {
			for _, declaration := range file.Decls {
				within := p.Name + "."
				if function, ok := declaration.(*ast.FuncDecl); ok {
					within += function.Name.Name
				}
				for node := range ast.Preorder(declaration) {
					call, ok := node.(*ast.CallExpr)
					if !ok {
						continue
					}
					callee := typeutil.StaticCallee(p.TypesInfo, call)
					if callee == nil || !searches.MatchString(strings.NewReplacer("(", "", "*", "", ")", "").Replace(callee.FullName())) {
						continue
					}
					at := p.Fset.Position(call.Pos())
					if _, may := allowed[within]; may {
						allowed[within]++
					} else if slices.Contains(answering, path(p)) {
						t.Errorf("%v: %s calls %s: keep the fact as data, or say in searchers whose text it is", at, within, callee.FullName())
					}
					for part := range ast.Preorder(call.Args[0]) {
						if text, ok := part.(*ast.SelectorExpr); ok && slices.Contains(sentences, text.Sel.Name) && callee.Name() != "TrimSuffix" { // a full stop is no fact
							t.Errorf("%v: %s reads a sentence of the program", at, callee.FullName())
						}
					}
				}
			}
		}
	}
	for function, calls := range allowed {
		if calls == 0 {
			t.Errorf("%s searches no text any more: take it out of searchers", function)
		}
	}
}
