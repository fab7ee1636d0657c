package text

import (
	"errors"
	"testing"
)

func TestSyntaxError_DescribeNamesLookalikes(t *testing.T) {
	for content, want := range map[string]string{
		"{\n\u00a0\"a\": 1}":     "found a no-break space (U+00A0), expected a field name in double quotes",
		"{\"a\"\u202f: 1}":       "found a no-break space (U+202F), expected ':'",
		"[1\u200b]":              "found an invisible character (U+200B), expected ',' or ']'",
		`{"a": “b”}`:             "found a curly quote (U+201C), expected a value",
		`{"a”: "b"}`:             "found 'b', expected ':', after a curly quote (U+201D)",
		`nul`:                    "found ' ' in literal null (expecting 'l')",
		`[–1]`:                   "found the character (U+2013), expected a value",
		"{\"a\": \"“b”\"\n\"c\"": `found '"', expected ',' or '}'`,
	} {
		syntax, ok := errors.AsType[*SyntaxError](FindSyntaxError([]byte(content), 0))
		if !ok {
			t.Fatalf("FindSyntaxError(%q) found no mistake", content)
		}
		if got := syntax.Describe(FromBytes("a.json", []byte(content))); got != want {
			t.Errorf("the mistake in %q is described as %q, want %q", content, got, want)
		}
	}
}
