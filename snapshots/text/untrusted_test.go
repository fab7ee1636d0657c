package text

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
)

func TestUntrusted_PrintsPlainNamesUnchanged(t *testing.T) {
	for _, name := range []string{
		"", "n1", "restate-0", "http://10.0.0.1:5122/", "http://[::1]:5122", "unix:/tmp/n1/fabric.sock", "eu-west.1",
		"köln-1", "节点", "my_cluster",
		"http://restate-cluster-0.restate-cluster.some-namespace.svc.cluster.local:5122/",
	} {
		u := Untrusted(name)
		if got := fmt.Sprintf("%v %s %q", u, u, u); got != fmt.Sprintf("%s %s %q", name, name, name) {
			t.Errorf("%q becomes %s", name, got)
		}
	}
}

func TestUntrusted_QuotesUnusualStrings(t *testing.T) {
	for text, want := range map[string]string{
		"n2 is dead":               `"n2_is_dead"`,
		"n2\nrestatectl":           `"n2\nrestatectl"`,
		"$(reboot)`reboot`":        `"\x24(reboot)\x60reboot\x60"`,
		"::error::x":               `"::error::x"`,
		"##[error]":                `"#\x23[error]"`,
		"\u3164":                   "\"\u3164\"",
		strings.Repeat("\x01", 99): `"` + strings.Repeat(`\x01`, 15) + "…" + strings.Repeat(`\x01`, 15) + `"`,
		strings.Repeat("a", 80) + " " + strings.Repeat("b", 80): `"` + strings.Repeat("a", 60) + "…" + strings.Repeat("b", 60) + `"`,
	} {
		if got := Untrusted(text).String(); got != strings.ReplaceAll(want, "_", NoBreakSpace) {
			t.Errorf("%q becomes %s, want %s", text, got, want)
		}
	}
}

// For any input, the output has no breaking space, newline, terminal escape or shell substitution,
// and no unescaped quote inside its quotes.
func TestUntrusted_CannotEscapeQuotes(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		got := Untrusted(rapid.String().Draw(t, "text")).String()
		if strings.ContainsAny(got, " \n\r\t\x1b$`") || len(got) > maxStringLength {
			t.Fatalf("got %q", got)
		}
		if inner, quoted := strings.CutPrefix(got, `"`); quoted &&
			strings.Contains(strings.ReplaceAll(strings.ReplaceAll(strings.TrimSuffix(inner, `"`), `\\`, ""), `\"`, ""), `"`) {
			t.Fatalf("%s ends early", got)
		}
	})
}

// For any node name, TOMLString parses back to that name and contains nothing that a shell would
// expand.
func TestUntrusted_TOMLStringRoundTrips(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		name := rapid.OneOf(rapid.StringN(0, 200, -1), rapid.StringMatching("[nN3 $`#\\[\"\\\\]{1,8}")).Draw(t, "name")
		literal := Untrusted(name).TOMLString()
		var read struct{ Name string }
		if err := toml.Unmarshal([]byte("name = "+literal), &read); err != nil || read.Name != name ||
			strings.ContainsAny(literal, " $`#\n\x1b"+NoBreakSpace) {
			t.Fatalf("%s is read as %q: %v", literal, read.Name, err)
		}
	})
}

func TestTruncate_CutsAtCharacterBoundary(t *testing.T) {
	for limit, want := range []string{"…", "a…", "a…", "a…", "a€…", "a€b"} {
		if got := Truncate("a€b", limit); got != want {
			t.Errorf("limit %d: got %q, want %q", limit, got, want)
		}
	}
}

func TestUntrusted_ShortensOnlyAboveLimits(t *testing.T) {
	word := Untrusted(strings.Repeat("a", maxStringLength+1))
	checkFacts(t, facts{
		"longest word":      {len(word[1:].String()), maxStringLength},
		"longer word":       {len(word.String()), maxQuotedLength + len(`"…"`)},
		"longest quotation": {len(word[:maxQuotedLength].Quoted()), maxQuotedLength + len(`""`)},
		"stored string":     {CloneUntrusted(string(word)), word[1:] + "…"},
	})
}

func TestUntrusted_QuotesSymbolsButNotLetters(t *testing.T) {
	checkFacts(t, facts{
		"upper case":     {Untrusted("N1").String(), "N1"},
		"symbol":         {Untrusted("a→b").String(), `"a→b"`},
		"line separator": {Untrusted("a\u2028").String(), `"a\u2028"`},
		"verb q":         {fmt.Sprintf("%q", Untrusted("$")), `"\x24"`},
		"TOML":           {Untrusted("n 1").TOMLString(), `"n\u00201"`},
	})
}
