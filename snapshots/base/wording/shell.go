package wording

import (
	"runtime"
	"strings"
)

// shellSafeChars lists the characters that need no quoting in a POSIX shell.
const shellSafeChars = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_/.:@%=,+-"

// ShellQuote returns word as a single POSIX shell argument, in single quotes if necessary.
func ShellQuote(word string) string {
	if word != "" && strings.Trim(word, shellSafeChars) == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// ShellQuotePath quotes a path for use as an argument of a shell command. Unlike ShellQuote, it
// prefixes "./" to a path that a command would parse as an option. On Windows, it uses slashes and
// quotes that cmd.exe, PowerShell and Git Bash accept.
func ShellQuotePath(path string) string { return quotePath(path, runtime.GOOS) }

// quotePath is ShellQuotePath for the operating system goos.
func quotePath(path, goos string) string {
	// shell options start with either sign
	if strings.HasPrefix(path, "-") || strings.HasPrefix(path, "+") {
		path = "./" + path
	}
	if goos == "windows" {
		path = strings.ReplaceAll(path, `\`, "/")
		// cmd.exe supports only double quotes. Use them unless the path contains a character that one of
		// the three shells interprets within double quotes.
		if ShellQuote(path) != path && !strings.ContainsAny(path, "\"$`%!“”„") {
			return `"` + path + `"`
		}
	}
	// A raw line break would let the rest of the name pass for another command, or for our advice.
	return strings.ReplaceAll(ShellQuote(path), "\n", `'$'\n''`)
}
