package text

import (
	"bytes"
	"strings"

	"github.com/tidwall/gjson"
)

// plainRow reads the row that a text begins with, if it is printed as most are: without spaces, escapes, lists and fractions. That takes one pass, where
// cutting, validating and parsing take three. It returns the length of the row; 0 if it has another form, whatever columns were added by then.
func plainRow(text []byte, add func(name string, value gjson.Result) bool) int {
	length := bytes.IndexByte(text[:min(len(text), 4<<10)], '}') + 1
	if length == 0 || text[0] != '{' {
		return 0
	}
	for rest := string(text[1:length]); ; rest = rest[1:] {
		name := plainValue(rest)
		if name.Type != gjson.String || rest[len(name.Raw)] != ':' {
			return 0
		}
		value := plainValue(rest[len(name.Raw)+1:])
		rest = rest[len(name.Raw)+1+len(value.Raw):]
		switch {
		case value.Raw == "" || rest[0] != ',' && rest[0] != '}' || !add(name.Str, value):
			return 0
		case rest[0] == '}':
			return length
		}
	}
}

// plainValue reads the string, integer or truth value at the start of a text that ends with a brace. It returns nothing for any other.
func plainValue(text string) gjson.Result {
	end := 1
	switch first := text[0]; {
	case first == '"':
		for end < len(text)-1 && text[end] >= ' ' && text[end] != '"' && text[end] != '\\' {
			end++
		}
		if text[end] == '"' {
			return gjson.Result{Type: gjson.String, Raw: text[:end+1], Str: text[1:end]}
		}
	case '0' <= first && first <= '9':
		for first != '0' && '0' <= text[end] && text[end] <= '9' {
			end++
		}
		return gjson.Result{Type: gjson.Number, Raw: text[:end]}
	case strings.HasPrefix(text, "true"):
		return gjson.Result{Type: gjson.True, Raw: "true"}
	case strings.HasPrefix(text, "false"):
		return gjson.Result{Type: gjson.False, Raw: "false"}
	}
	return gjson.Result{}
}
