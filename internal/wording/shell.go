package wording

import "strings"

// shellSafeChars lists the characters that need no quoting in a POSIX shell.
const shellSafeChars = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_/.:@%=,+-"

// ShellQuote returns word as a single POSIX shell argument, in single quotes if necessary.
func ShellQuote(word string) string {
	if word != "" && strings.Trim(word, shellSafeChars) == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// ShellQuotePath is like ShellQuote, but prefixes "./" to a path that a command would parse as an
// option.
func ShellQuotePath(path string) string {
	// shell options start with either sign
	if strings.HasPrefix(path, "-") || strings.HasPrefix(path, "+") {
		path = "./" + path
	}
	return ShellQuote(path)
}
