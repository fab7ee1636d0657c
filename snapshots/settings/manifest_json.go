package settings

import (
	"bytes"
	"errors"

	"github.com/tidwall/gjson"
)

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

func (v *value) print(out []byte) []byte {
	begin, end := byte('{'), byte('}')
	switch {
	case v == nil || v.null:
		return append(out, "null"...)
	case len(v.fields) > 0:
		for _, f := range v.fields {
			out = append(gjson.AppendJSONString(append(out, begin), f.name), ':')
			out, begin = f.print(out), ','
		}
	case len(v.items) > 0:
		end = ']'
		for i, item := range v.items {
			begin = ','
			if i == 0 {
				begin = '['
			}
			out = item.print(append(out, begin))
		}
	default:
		return gjson.AppendJSONString(out, v.text)
	}
	return append(out, end)
}
