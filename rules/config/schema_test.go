package config_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"golang.org/x/tools/txtar"

	"restate-lint/rules"
	"restate-lint/rules/config"
)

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
		if err := validateYAML(schema, text); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The schema must reject the files in testdata/wrong, except those whose mistake is YAML syntax
// that the conversion to JSON hides.
func TestSchema_RejectsInvalidFiles(t *testing.T) {
	lenient := map[string]bool{"merge-conflict": false, "bad-patterns": false, "tags": true, "anchors": true, "two-documents": true}
	schema := compileSchema(t)
	paths, err := filepath.Glob("testdata/wrong/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(path[:len(path)-len(".txtar")])
		if validateYAML(schema, archive.Files[0].Data) == nil && !lenient[name] {
			t.Errorf("%s: the schema accepts it", name)
		}
	}
}

func TestSchema_CoversEveryRuleAndOption(t *testing.T) {
	schema := compileSchema(t)
	for _, rule := range rules.All() {
		for _, o := range rule.Options {
			for value, right := range map[int64]bool{o.Min: true, o.Max: true, o.Min - 1: false, o.Max + 1: false} {
				text, err := yaml.Marshal(map[string]any{"version": 1, "rules": map[string]any{
					rule.ID: map[string]any{"severity": "off", "options": map[string]int64{o.Name: value}},
				}})
				if err != nil {
					t.Fatal(err)
				}
				_, err = config.Parse("f", text)
				if accepts := validateYAML(schema, text) == nil; accepts != right || (err == nil) != right {
					t.Errorf("%s: %s: %d: the schema says %v, and reading it %v", rule.ID, o.Name, value, accepts, err)
				}
			}
		}
	}
}
