package documents

import "restate-lint/snapshots/text"

// errorMessagePattern matches a line with an error of restatectl, etcdctl, the shell, kubectl or a
// proxy. The line begins with a word or a path, so no line of valid JSON matches, and no comment.
var errorMessagePattern = text.LazyRegexp(`(?im)^(?:/?[a-z][^#\x00\n"]{0,200})?` + ErrorWords)

// ErrorWords is a regular expression for the words by which a message is known to report an error.
const ErrorWords = `\b(?:error|fatal|failed|refused|denied|forbidden|unauthorized|unable to|cannot|could not|` +
	`not found|no such|no route|timed out|unreachable)\b`

// HasErrorMessage reports whether output, which a command should have filled with JSON, has a line
// that reports an error instead. The result is a guess, so it may stop a run, but never let one pass.
func HasErrorMessage(output []byte) bool {
	return errorMessagePattern().Match(text.StripColors(output))
}
