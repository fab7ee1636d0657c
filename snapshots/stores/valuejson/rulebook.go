package valuejson

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"restate-lint/snapshots/internal/wire"
)

// maxRules bounds the rules of a book.
const maxRules = 1 << 16

// A rule limits a part of the keys, by a pattern such as "*" or "scope/*".
type rule struct {
	Description  string `json:"description,omitempty"`
	Disabled     bool   `json:"disabled"`
	LastModified uint64 `json:"last_modified,omitempty"` // milliseconds since the epoch
	Limits       struct {
		Concurrency uint64 `json:"concurrency,omitempty"`
	} `json:"limits"`
	Version uint64 `json:"version"`
}

// newRuleBook prints what Restate 1.7 keeps under rule_book. Restate has no such form of it.
func newRuleBook(message []byte) (*Value, error) {
	book, rules := wire.Bilrost(message), [][2]any{}
	for pattern, content := range book.Pairs(2) {
		if len(rules) == maxRules {
			return nil, errors.New("there are too many rules")
		}
		said := book.Parse(content)
		r := rule{Version: said.Number(1), Description: string(said.Content(4)), Disabled: said.Number(5) != 0, LastModified: said.Number(6)}
		r.Limits.Concurrency = said.Message(3).Number(1)
		rules = append(rules, [2]any{string(pattern), r})
	}
	if book.Err() != nil {
		return nil, book.Err()
	}
	slices.SortStableFunc(rules, func(a, b [2]any) int { return cmp.Compare(a[0].(string), b[0].(string)) })
	text, _ := json.Marshal(map[string]any{versionKey: book.Number(1), "rules": rules}) // made of texts and numbers
	return FromJSON(text)
}
