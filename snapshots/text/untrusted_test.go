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
		for _, verb := range []string{"%v", "%s", "%q"} {
			if got, want := fmt.Sprintf(verb, Untrusted(name)), fmt.Sprintf(verb, name); got != want {
				t.Errorf("with %s, Untrusted(%q) prints as %s, want %s", verb, name, got, want)
			}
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
		if got, want := Untrusted(text).String(), strings.ReplaceAll(want, "_", NoBreakSpace); got != want {
			t.Errorf("Untrusted(%q).String() = %s, want %s", text, got, want)
		}
	}
}

// For any input, the output has no breaking space, newline, terminal escape or shell substitution,
// and no unescaped quote inside its quotes.
func TestUntrusted_CannotEscapeQuotes(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		got := Untrusted(rapid.String().Draw(t, "text")).String()
		if unsafe := " \n\r\t\x1b$`"; strings.ContainsAny(got, unsafe) {
			t.Fatalf("String() = %q, want none of %q in it", got, unsafe)
		}
		if len(got) > maxStringLength {
			t.Fatalf("String() returned %d bytes, want at most %d", len(got), maxStringLength)
		}
		inner, quoted := strings.CutPrefix(got, `"`)
		withoutEscapes := strings.ReplaceAll(strings.ReplaceAll(strings.TrimSuffix(inner, `"`), `\\`, ""), `\"`, "")
		if quoted && strings.Contains(withoutEscapes, `"`) {
			t.Fatalf("String() = %s, want every inner quote escaped", got)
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
		if err := toml.Unmarshal([]byte("name = "+literal), &read); err != nil {
			t.Fatalf("TOMLString() = %s, want valid TOML: %v", literal, err)
		}
		if read.Name != name {
			t.Fatalf("TOMLString() = %s, which parses as %q, want %q", literal, read.Name, name)
		}
		if unsafe := " $`#\n\x1b" + NoBreakSpace; strings.ContainsAny(literal, unsafe) {
			t.Fatalf("TOMLString() = %q, want none of %q in it", literal, unsafe)
		}
	})
}

func TestTruncate_CutsAtCharacterBoundary(t *testing.T) {
	for limit, want := range []string{"…", "a…", "a…", "a…", "a€…", "a€b"} {
		if got := Truncate("a€b", limit); got != want {
			t.Errorf("Truncate(a€b, %d) = %q, want %q", limit, got, want)
		}
	}
}

func TestUntrusted_ShortensOnlyAboveLimits(t *testing.T) {
	word := Untrusted(strings.Repeat("a", maxStringLength+1))
	if got := len(word[1:].String()); got != maxStringLength {
		t.Errorf("at the limit, String() returned %d bytes, want %d", got, maxStringLength)
	}
	if got, want := len(word.String()), maxQuotedLength+len(`"…"`); got != want {
		t.Errorf("above the limit, String() returned %d bytes, want %d", got, want)
	}
	if got, want := len(word[:maxQuotedLength].Quoted()), maxQuotedLength+len(`""`); got != want {
		t.Errorf("at the limit, Quoted() returned %d bytes, want %d", got, want)
	}
	if got, want := CloneUntrusted(string(word)), word[1:]+"…"; got != want {
		t.Errorf("above the limit, CloneUntrusted() = %q, want %q", string(got), string(want))
	}
}

func TestUntrusted_QuotesSymbolsButNotLetters(t *testing.T) {
	for text, want := range map[string]string{"N1": "N1", "a→b": `"a→b"`, "a\u2028": `"a\u2028"`} {
		if got := Untrusted(text).String(); got != want {
			t.Errorf("Untrusted(%q).String() = %s, want %s", text, got, want)
		}
	}
	if got, want := fmt.Sprintf("%q", Untrusted("$")), `"\x24"`; got != want {
		t.Errorf("with %%q, Untrusted($) prints as %s, want %s", got, want)
	}
	if got, want := Untrusted("n 1").TOMLString(), `"n\u00201"`; got != want {
		t.Errorf("Untrusted(n 1).TOMLString() = %s, want %s", got, want)
	}
}
