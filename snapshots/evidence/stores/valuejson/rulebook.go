package valuejson

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"restate-lint/snapshots/internal/wire"
)

// maxRules is the maximum number of rules in a rule book.
const maxRules = 1 << 16

// A rule is the JSON form of one rule book entry. It sets limits for the keys that match a pattern
// such as "*" or "scope/*".
type rule struct {
	Description  string `json:"description,omitempty"`
	Disabled     bool   `json:"disabled"`
	LastModified uint64 `json:"last_modified,omitempty"` // milliseconds since the Unix epoch
	Limits       struct {
		Concurrency uint64 `json:"concurrency,omitempty"`
	} `json:"limits"`
	Version uint64 `json:"version"`
}

// renderRuleBook renders the Bilrost message that Restate 1.7 stores under rule_book. The JSON
// layout is this package's own, because Restate has none.
func renderRuleBook(message []byte) (*Value, error) {
	book := wire.Bilrost(message)
	rules := [][2]any{}
	for pattern, content := range book.MapEntries(2) {
		if len(rules) == maxRules {
			return nil, errors.New("there are more than 65,536 rules")
		}
		fields := book.ParseNested(content)
		entry := rule{
			Version:      fields.Number(1),
			Description:  string(fields.Bytes(4)),
			Disabled:     fields.Number(5) != 0,
			LastModified: fields.Number(6),
		}
		entry.Limits.Concurrency = fields.Message(3).Number(1)
		rules = append(rules, [2]any{string(pattern), entry})
	}
	if book.Err() != nil {
		return nil, book.Err()
	}
	slices.SortStableFunc(rules, func(a, b [2]any) int { return cmp.Compare(a[0].(string), b[0].(string)) })
	// cannot fail for strings, numbers and booleans
	text, _ := json.Marshal(map[string]any{versionKey: book.Number(1), "rules": rules})
	return FromJSON(text)
}
