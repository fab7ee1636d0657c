package wording

import "strings"

// plain are the characters that mean nothing to a shell.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_/.:@%=,+-"

// ShellWord is a text as one word of a shell, in quotes if it needs them.
func ShellWord(word string) string {
	if word != "" && strings.Trim(word, plain) == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// ShellPath is a path as one word of a shell. No command takes it for an option.
func ShellPath(path string) string {
	if strings.HasPrefix(path, "-") || strings.HasPrefix(path, "+") { // a shell has options with both
		path = "./" + path
	}
	return ShellWord(path)
}
