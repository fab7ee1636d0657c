package serverconfig

import (
	"bytes"
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/text"
)

var (
	manifest = text.LazyRegexp(`(?m)^["{ ]*(apiVersion|kind|services|volumes|networks|configs|image|replicaCount)"?:`)
	divider  = []byte("\n---")
	// empty matches a document that has nothing but comments.
	empty = text.LazyRegexp(`\A(?:\s|---|\.\.\.|#[^\n]*(?:\n|\z))*\z`)
)

// ErrOther says that a file is neither a compose file nor a manifest, nor the values of a Helm chart.
var ErrOther = errors.New("no manifest")

// ReadManifest returns the servers that a compose file or manifests start. Without an error, there may be none.
func ReadManifest(source *text.Source, file []byte) (servers []*Server, err error) {
	if len(file) > mostBytes || !manifest().Match(file) {
		return nil, ErrOther
	}
	var objects []*value
	var keys, weight int
	offset := int64(0)
	for len(file) > 0 {
		end := cmp.Or(bytes.Index(file, divider)+1, len(file))
		document := file[:end]
		lower := bytes.ToLower(document)
		if (bytes.Contains(lower, []byte("restate")) || bytes.Contains(lower, []byte("configmap")) || bytes.Contains(lower, []byte("kind: service"))) && !empty().Match(document) {
			keys += bytes.Count(document, []byte(":"))
			root := parseYAML(document, offset)
			weight += root.weight()
			switch {
			case bytes.Contains(document, []byte("{{")) && root == nil:
				return nil, errors.New("a template: render it first, such as with helm template, and check the result")
			case root == nil || keys > 2*mostKeys || weight > mostWeight:
				return nil, errors.New("no YAML, or too much of it: check the part with the Restate servers alone")
			case root.get("items") != nil:
				objects = append(objects, root.list("items")...)
			default:
				objects = append(objects, root)
			}
		}
		offset += int64(end)
		file = file[end:]
	}
	var found []workload
	for _, object := range objects {
		found = append(append(found, compose(object)...), chart(object)...)
	}
	for _, w := range append(found, kubernetes(objects)...) {
		servers = append(servers, w.server(source))
	}
	return servers, nil
}

// ManifestJSON returns the documents of a YAML file as JSON, with all scalars as texts. Aliases are resolved, and comments left out.
func ManifestJSON(file []byte) (documents [][]byte, err error) {
	if len(file) > mostBytes {
		return nil, ErrOther
	}
	weight := 0
	for _, document := range bytes.Split(file, divider) {
		if empty().Match(document) {
			continue
		}
		root := parseYAML(document, 0)
		weight += root.weight()
		if root == nil || weight > 8*mostWeight {
			return nil, errors.New("no YAML, or too much of it")
		}
		documents = append(documents, root.print(nil))
	}
	return documents, nil
}

// name matches the variables that count for a server.
const name = `((?:RESTATE|AWS|AZURE|MEMORY)_[A-Z0-9_]+)`

// assignment matches what a shell or a file sets. Quotes can stand around the whole of it, around the value, and within the value.
var assignment = text.LazyRegexp(`'` + name + `=([^'\n]*)'|"` + name + `=((?:[^"\\\n]|\\.)*)"|` +
	`\b` + name + `=((?:"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|\\.|[^\s"'\\])*)`)

// imageInText matches the image in a script or a Dockerfile.
var imageInText = text.LazyRegexp(`restatedev/restate:v?\d[\w.-]*`)

// ReadVariables returns the server that the variables in any text are for, such as a file of the environment, a unit of systemd or a script, if there
// is one. A file that a container of Restate uses counts whatever it holds.
func ReadVariables(source *text.Source, content []byte, mounted bool) []*Server {
	if mounted && path.Ext(string(source.Name)) == ".toml" {
		return []*Server{readFile(source, content, nil)}
	}
	w := workload{Container: Container{Nodes: 1, Open: true}}
	content = content[:min(len(content), mostBytes)]
	for _, match := range assignment().FindAllSubmatchIndex(content, mostKeys) {
		groups := slices.DeleteFunc(match[2:], func(at int) bool { return at < 0 })
		name, value := string(content[groups[0]:groups[1]]), string(content[groups[2]:groups[3]])
		for _, quote := range []string{`"`, `'`} {
			inner, quoted := strings.CutPrefix(value, quote)
			if quoted && strings.HasSuffix(inner, quote) {
				value = strings.TrimSuffix(inner, quote)
				break
			}
		}
		value = strings.ReplaceAll(value, `\"`, `"`)
		w.variables = append(w.variables, variable{name, value, strings.Contains(value, "$"), int64(groups[0])})
	}
	if !mounted && !w.isServer() {
		return nil
	}
	w.image = string(imageInText().Find(content))
	return []*Server{w.server(source)}
}
