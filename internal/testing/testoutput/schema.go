package testoutput

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/analyze/page"
	"restate-lint/internal/testing/testpath"
)

var schemaDir = testpath.Module("internal/commands/format/")

// CompileStrictSchema compiles a JSON schema so that it rejects undeclared properties. The
// published schemas allow them, but restate-lint must not write any.
func CompileStrictSchema(t *testing.T, schema []byte) *jsonschema.Schema {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	if err != nil {
		t.Fatal(err)
	}
	forbidAdditionalProperties(document)
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(strictSchemaLoader{})
	name := "under-test.json"
	if named, ok := document.(map[string]any); ok && named["$id"] != nil {
		name = fmt.Sprint(named["$id"])
	}
	if err := compiler.AddResource(name, document); err != nil {
		t.Fatal(err)
	}
	compiled, err := compiler.Compile(name)
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

// strictSchemaLoader loads referenced schemas from internal/commands/format, checks their $id, and
// forbids undeclared properties.
type strictSchemaLoader struct{}

func (strictSchemaLoader) Load(url string) (any, error) {
	text, err := os.ReadFile(schemaDir + path.Base(url))
	if err != nil {
		return nil, err
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	if named, _ := document.(map[string]any); named["$id"] != url {
		return nil, fmt.Errorf("%s is called %v", url, named["$id"])
	}
	forbidAdditionalProperties(document)
	return document, nil
}

// LoadSchema compiles one of the published schema files in internal/commands/format.
func LoadSchema(t *testing.T, file string) *jsonschema.Schema {
	t.Helper()
	text, err := os.ReadFile(schemaDir + file)
	if err != nil {
		t.Fatal(err)
	}
	return CompileStrictSchema(t, text)
}

func forbidAdditionalProperties(schema any) {
	switch schema := schema.(type) {
	case map[string]any:
		if schema["type"] == "object" {
			schema["additionalProperties"] = false
		}
		for _, inner := range schema {
			forbidAdditionalProperties(inner)
		}
	case []any:
		for _, inner := range schema {
			forbidAdditionalProperties(inner)
		}
	}
}

// AssertValidJSON fails the test unless text is a JSON document that matches schema.
func AssertValidJSON(t *testing.T, schema *jsonschema.Schema, text []byte) {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatalf("the output is not JSON: %v\n%s", err, text)
	}
	if err := schema.Validate(document); err != nil {
		t.Errorf("the output does not match its schema: %v\n%s", err, text)
	}
}

// AssertValidAnswer fails the test unless the JSON form of answer matches schema.
func AssertValidAnswer(t *testing.T, schema *jsonschema.Schema, answer page.Answer) {
	t.Helper()
	var out bytes.Buffer
	if err := answer.WriteJSON(&out); err != nil {
		t.Fatal(err)
	}
	AssertValidJSON(t, schema, out.Bytes())
}
