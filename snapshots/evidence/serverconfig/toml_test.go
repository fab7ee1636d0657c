package serverconfig

import (
	"errors"
	"testing"
)

// Restate reads TOML 1.0. The expected value is the line of the mistake, 0, or template.
func TestDecodeTOML_Decisions(t *testing.T) {
	const template = -1
	for name, test := range map[string]struct {
		file string
		want int
	}{
		"inline table":                     {"a = {b = 1, c = {d = 2}}\n", 0},
		"line break in an inline table":    {"a = 1\nb = {\n  c = 1 }\n", 2},
		"comment in an inline table":       {"a = { b = 1 # c\n}\n", 1},
		"comma at its end":                 {"\na = { b = 1, }\n", 2},
		"list that spans lines in a table": {"a = { b = [\n  1,\n] }\n", 0},
		"table that spans lines in a list": {"a = [\n{ b = 1,\nc = 2 }]\n", 2},
		"long string in an inline table":   {"a = { b = \"\"\"\n,}\n\"\"\" }\n", 0},
		"braces in text":                   {"a = '{' # {\nb = \", }\"\n", 0},
		"escape e":                         {`a = "\e"`, 1},
		"escape x in a key":                {`"\x41" = 1`, 1},
		"escaped backslash":                {`a = "c:\\etc\\x"`, 0},
		"backslash in a literal string":    {`a = 'c:\etc\x'`, 0},
		"time without seconds":             {"a = 07:32\n", 1},
		"time with an offset":              {"a = 1979-05-27T07:32:00-07:00\n", 0},
		"missing quote":                    {"a = 1\nb = \"c\n", 2},
		"repeated key":                     {"a = 1\na = 2\n", 2},
		"markup in a string":               {"a = \"{{a}}\"\nb = [c]\n", 2},
		"markup in a long string":          {"a = '''\n{% a %}\n'''\nb = [c]\n", 4},
		"markup in the line of a mistake":  {"a = ['{{a}}', b]\n", 1},
		"markup in a comment":              {"a = b # {{ 'a' }}\n", 1},
		"markup after a missing quote":     {"a = \"b\nc = \"{{a}}\"\n", 1},
		"markup as a value":                {"a = 1\nb = n{{ a }}\n", template},
		"markup after a placeholder":       {"a = ${A}\nb = {{ a }}\n", template},
		"markup with quotes":               {`a = "{{ env "A" }}"`, template},
		"markup with a hash":               {"{{#if a}}\na = 1\n", template},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := decodeTOML([]byte(test.file))
			got := 0
			if syntax, ok := errors.AsType[*SyntaxError](err); ok {
				got = syntax.Line
			} else if errors.Is(err, ErrTemplate) {
				got = template
			} else if err != nil {
				t.Fatal(err)
			}
			if got != test.want {
				t.Errorf("decodeTOML(%q) found a mistake in line %d (%v), want %d", test.file, got, err, test.want)
			}
		})
	}
}
