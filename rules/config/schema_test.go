package config_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/rules"
	"restate-lint/rules/config"
)

// compileSchema returns a validator for config.Schema that also checks formats, such as dates.
func compileSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(config.Schema()))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	c.AssertFormat()
	if err := c.AddResource("schema.json", document); err != nil {
		t.Fatal(err)
	}
	schema, err := c.Compile("schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

// validateYAML converts a YAML document to JSON and validates it against schema.
func validateYAML(schema *jsonschema.Schema, text []byte) error {
	document, err := yaml.YAMLToJSON(text)
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(document))
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

func TestSchema_AcceptsValidFiles(t *testing.T) {
	schema := compileSchema(t)
	for name, text := range map[string][]byte{
		"whole":       []byte(fullConfig),
		"starter":     config.StarterFile,
		"uncommented": uncommentedStarter(),
	} {
		t.Run(name, func(t *testing.T) {
			if err := validateYAML(schema, text); err != nil {
				t.Errorf("Validate() = %v, want no error", err)
			}
		})
	}
}

// The schema must reject the files in testdata/wrong, except those whose mistake is YAML syntax
// that the conversion to JSON hides.
func TestSchema_RejectsInvalidFiles(t *testing.T) {
	hiddenByConversion := []string{"tags", "anchors", "two-documents"}
	schema := compileSchema(t)
	for _, c := range readInvalidCases(t) {
		if slices.Contains(hiddenByConversion, c.name) {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			if text := c.Files[0].Data; validateYAML(schema, text) == nil {
				t.Errorf("Validate() = nil, want an error for:\n%s", text)
			}
		})
	}
}

// For every option of every rule, both the schema and Parse accept the minimum and the maximum, and
// reject the values just outside that range.
func TestSchema_CoversEveryRuleAndOption(t *testing.T) {
	schema := compileSchema(t)
	for _, rule := range rules.All() {
		for _, o := range rule.Options {
			for value, wantErr := range map[int64]bool{o.Min: false, o.Max: false, o.Min - 1: true, o.Max + 1: true} {
				t.Run(fmt.Sprintf("%s/%s=%d", rule.ID, o.Name, value), func(t *testing.T) {
					text, err := yaml.Marshal(map[string]any{"version": 1, "rules": map[string]any{
						rule.ID: map[string]any{"severity": "off", "options": map[string]int64{o.Name: value}},
					}})
					if err != nil {
						t.Fatal(err)
					}
					if err := validateYAML(schema, text); (err != nil) != wantErr {
						t.Errorf("Validate() = %v, want an error: %t", err, wantErr)
					}
					if _, err := config.Parse("f", text); (err != nil) != wantErr {
						t.Errorf("Parse() = %v, want an error: %t", err, wantErr)
					}
				})
			}
		}
	}
}
