package serverconfig

import (
	"regexp"
	"strings"

	"restate-lint/snapshots/text"
)

var (
	// Placeholder finds what nobody filled in: <host>, ${HOST}, $(POD_NAME), REPLACE_ME.
	Placeholder = placeholder{regexp.MustCompile(`<[^<>]*>|\$?\{[^{}]*\}+|\$\([^()]*\)|\$[A-Za-z_]+|(?i:replace[-_]?(?:me|this)|change[-_]?me|placeholder)|\b(?:(?:YOUR|UNIQUE|ADVERTISED)_[A-Z_]+|(?:NODE|CLUSTER)_NAME)\b`)}
	// Searchable are placeholders that do no harm in a shell: variables, and names that no command has.
	Searchable = regexp.MustCompile(`^\$(?:\w{1,50}|\{\w{1,50}\}|\([A-Z]{1,20}(?:_[A-Z]{1,20}){1,3}\))$`)
)

type placeholder struct{ *regexp.Regexp }

// FindString looks for a part of each alternative first: the pattern is slow, and few texts have one.
func (p placeholder) FindString(text string) string {
	if lower := strings.ToLower(text); !strings.ContainsAny(text, "<{$_") && !strings.Contains(lower, "place") && !strings.Contains(lower, "change") {
		return ""
	}
	return p.Regexp.FindString(text)
}

// ShownPlaceholder is a placeholder as people can search for it, if that is safe.
func ShownPlaceholder(found string) string {
	if Searchable.MatchString(found) {
		return found
	}
	return text.Untrusted(found).String()
}
