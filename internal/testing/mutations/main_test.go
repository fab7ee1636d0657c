package main

import (
	"log"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func mutationsOf(t *testing.T, body string) []mutation {
	t.Helper()
	found, err := findMutations("p.go", []byte("package p\n"+body))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestFindMutations_ListsEachChangeOnce(t *testing.T) {
	var got []string
	for _, m := range mutationsOf(t, "const c = 1 < 2\nvar v = a && !b && c < d || e == f") {
		got = append(got, m.kind+" "+m.text)
	}
	want := []string{"or a && !b && c < d", "or e == f", "and c < d", "and a", "and !b", "negation !b",
		"flip c < d", "boundary c < d", "flip e == f"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSelectMutations_BySeedOrPlace(t *testing.T) {
	all := mutationsOf(t, strings.Repeat("var _ = a < b\n", 100))
	selected := func(arguments ...string) []mutation {
		mutations, _ := selectMutations(all, arguments)
		return mutations
	}
	if !slices.Equal(selected(), selected("1", "60")) || slices.Equal(selected("1"), selected("2")) {
		t.Error("the seed does not determine the draw")
	}
	for arguments, want := range map[string]int{"3 7": 7, "3 999": 200, "p.go": 200, "p.go:2 p.go:3:11:flip": 3, "p.go:2 p.go:1": 0} {
		if got := len(selected(strings.Fields(arguments)...)); got != want {
			t.Errorf("%s selects %d mutations, want %d", arguments, got, want)
		}
	}
}

func TestMeasure_TellsCaughtFromSurvived(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles another module")
	}
	runtime, err := os.ReadFile("mutant/mutant.go")
	if err != nil {
		t.Fatal(err)
	}
	module := fstest.MapFS{}
	for name, content := range map[string]string{
		"go.mod": "module restate-lint\ngo 1.26",
		"internal/testing/mutations/mutant/mutant.go": string(runtime),
		"rules/r.go": `package rules
func Own(n int, b bool) bool { return n >= 2 && !b }
func Imported(n int) bool { return n < 0 || n > 9 }
func Unused(n int) bool { return n == 0 }`,
		"rules/r_test.go": `package rules
import "testing"
func TestOwn(t *testing.T) { if Own(1, false); !Own(2, false) { t.Fail() } }`,
		"user/u_test.go": `package user
import ("testing"; "restate-lint/rules")
func TestImported(t *testing.T) { if rules.Imported(0) || !rules.Imported(10) { t.Fail() } }`,
	} {
		module[name] = &fstest.MapFile{Data: []byte(content)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", module); err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	if err := measure(log.New(&printed, "", 0), nil, false); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(strings.Fields(printed.String()), " ")
	for name, result := range map[string]string{
		"2:39:and": survived, "2:41:flip": caught, "2:41:boundary": caught, "2:49:and": survived, "2:49:negation": caught,
		"3:36:or": survived, "3:38:flip": caught, "3:38:boundary": caught, "3:45:or": caught, "3:47:boundary": survived,
		"4:36:flip": notReached,
	} {
		if !strings.Contains(got, result+" rules/r.go:"+name) {
			t.Errorf("%s: want %s in\n%s", name, result, &printed)
		}
	}
}
