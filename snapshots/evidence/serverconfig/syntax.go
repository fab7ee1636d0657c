package serverconfig

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/text"
)

// A SyntaxError is the first mistake in a TOML or YAML text.
type SyntaxError struct {
	// Line is counted from 1, and begins at the byte Offset.
	Line   int
	Offset int64
	// Problem may quote a key or a character of the text.
	Problem string
	// IsAtPlaceholder is set if the mistake is a placeholder such as ${ID}. The start script of a
	// container may fill it in.
	IsAtPlaceholder bool
}

// Error implements error.
func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

func newSyntaxError(content []byte, line int, problem string) *SyntaxError {
	parts := bytes.SplitAfterN(content, []byte("\n"), max(line, 1))
	fromLineOn := parts[len(parts)-1]
	return &SyntaxError{Line: len(parts), Offset: int64(len(content) - len(fromLineOn)), Problem: problem}
}

// ErrTemplate means that a tool has to fill in a file before Restate or Kubernetes can read it.
var ErrTemplate = errors.New("a template: render it first, for example with helm template, and check the result")

// templatePattern matches {{ }} or {% %} outside of a comment.
var templatePattern = text.LazyRegexp(`(?m)^[^#\n]*\{(?:\{(?s:.*?)\}|%(?s:.*?)%)\}`)

// hasMarkup reports whether content has the markup of Helm, Jinja or a similar tool.
func hasMarkup(content []byte) bool { return templatePattern().Match(content) }

// templatedIdentityPattern matches a name or a list of addresses in TOML that has such markup.
var templatedIdentityPattern = text.LazyRegexp(
	`(?m)^[^#=\n]*(?:(?:cluster|node)-name|address|addresses)\s*=\s*(?:\[[^\]]*|["'][^"'\n]*)\{[{%]`)

// IsValidTemplate reports whether the named file is a template although its content is valid TOML.
// Any string may contain braces. They count as markup only if the file has a name such as
// restate.toml.j2, or in the name or address of a server, where they cannot be meant literally.
func IsValidTemplate(name string, content []byte) bool {
	return hasMarkup(content) && (path.Ext(name) != ".toml" || templatedIdentityPattern().Match(content))
}

var (
	// quotedPattern matches a string or a comment. A string that is not closed ends with its line.
	quotedPattern = text.LazyRegexp(`"""(?s:.*?)"""|'{3}(?s:.*?)'{3}|"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?|#.*`)
	// breakingMarkupPattern matches a first line with markup in which quotedPattern would begin or end a
	// match, as in "{{ env "HOST" }}" or {{#if a}}.
	breakingMarkupPattern = text.LazyRegexp(`\A[^#\n]*\{[{%][^{}\n]*["'#][^{}\n]*[}%]\}`)
)

// isBrokenByMarkup reports whether the markup of a template explains why content cannot be parsed.
// The line with the mistake begins at offset. Markup inside a string or a comment explains nothing.
func isBrokenByMarkup(content []byte, offset int64) bool {
	return breakingMarkupPattern().Match(content[offset:]) || hasMarkup(quotedPattern().ReplaceAll(content, []byte(`""`)))
}

// swarmFieldPattern matches the markup that Docker Swarm itself expands when it starts a container.
var swarmFieldPattern = text.LazyRegexp(`\{\{ *\.(?:Service|Node|Task)\.`)

// isTemplate reports whether the image or a setting of the container has the markup of a template.
// In quotes, or after other text, such markup is valid YAML.
func (w *workload) isTemplate() bool {
	return hasMarkup([]byte(w.image)) || slices.ContainsFunc(w.variables, func(v variable) bool {
		return strings.HasPrefix(v.name, envPrefix) && hasMarkup([]byte(v.value)) &&
			!swarmFieldPattern().MatchString(v.value)
	})
}
