package config

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"text/template"

	"restate-lint/analyze/format"
	"restate-lint/rules"
)

// schemaTemplate is filled in with the rules of this version.
//
//go:embed schema.json.tmpl
var schemaTemplate string

// Schema returns the JSON Schema (draft 2020-12) of the file, for editors: it knows every rule and option of this version.
// What it accepts, Parse may still refuse, such as a pattern that no rule matches.
func Schema() []byte {
	encode := func(value any) (string, error) {
		text, err := json.Marshal(value)
		return string(text), err
	}
	filling := template.Must(template.New("").Funcs(template.FuncMap{"json": encode}).Parse(schemaTemplate))
	var filled, indented bytes.Buffer
	var schema any
	err := filling.Execute(&filled, map[string]any{"Rules": rules.All(), "Documents": documents()})
	if err := cmp.Or(err, json.Unmarshal(filled.Bytes(), &schema), format.EncodeJSON(&indented, &schema)); err != nil {
		panic(err) // a mistake in the template
	}
	return indented.Bytes()
}
