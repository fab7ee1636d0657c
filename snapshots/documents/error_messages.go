package documents

import "restate-lint/snapshots/text"

// ErrorWords is a regular expression for the words by which a message is known to report an error.
const ErrorWords = `\b(?:error|fatal|failed|refused|denied|forbidden|unauthorized|unable to|cannot|could not|` +
	`not found|no such|no route|timed out|unreachable)\b`

// errorMessagePattern matches a line with one of ErrorWords, unless that word is a part of a name such
// as "error-budget", or follows a quote, as it does in JSON.
var errorMessagePattern = text.LazyRegexp(`(?im)^(?:[^"\n]{0,200}[^-"\n])?` + ErrorWords + `(?:[^-]|$)`)

// HasErrorMessage reports whether output has a line with an error of restatectl, the shell, ssh or
// kubectl. The result is a guess, so it may stop a run, but must never let one pass.
func HasErrorMessage(output []byte) bool {
	return errorMessagePattern().Match(text.StripColors(output))
}
