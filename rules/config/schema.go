package config

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"text/template"

	"restate-lint/rules"
	"restate-lint/snapshots/text/escape"
)

// schemaTemplate is the text/template of the JSON Schema, which Schema fills in with the current
// rules.
//
//go:embed schema.json.tmpl
var schemaTemplate string

// Schema returns the JSON Schema (draft 2020-12) of the configuration file, for use in editors. It
// covers every rule and option. Parse is stricter: for example, it also rejects a pattern that
// matches no rule.
func Schema() []byte {
	encode := func(value any) (string, error) {
		text, err := json.Marshal(value)
		return string(text), err
	}
	tmpl := template.Must(template.New("").Funcs(template.FuncMap{"json": encode}).Parse(schemaTemplate))
	var filled, indented bytes.Buffer
	var schema any
	err := tmpl.Execute(&filled, map[string]any{"Rules": rules.All()})
	if err := cmp.Or(err, json.Unmarshal(filled.Bytes(), &schema), escape.EncodeJSON(&indented, &schema)); err != nil {
		panic(err) // only a bug in the embedded template gets here
	}
	return indented.Bytes()
}
