package documents

import (
	"strings"
)

// secretWords lists the lower-case substrings that mark a name as that of a secret.
var secretWords = []string{
	"authorization", "password", "passwd", "pwd", "passphrase", "secret", "token", "cookie",
	"api-key", "apikey", "api_key", "access-key", "access_key", "accesskey",
	"credential", "private", "jaas", "signature", "bearer",
}

// IsSecretName reports whether the name of a setting, header or property suggests that its value is
// a password or token.
func IsSecretName(name string) bool {
	name = strings.ToLower(name)
	for i := range len(name) {
		for _, word := range secretWordsByInitial[name[i]] {
			// Comparing the second letter first is faster, and rules out most words.
			if len(word) <= len(name)-i && word[1] == name[i+1] && strings.HasPrefix(name[i:], word) {
				return true
			}
		}
	}
	return false
}

// secretWordsByInitial groups secretWords by their first letter, so that a name is scanned only
// once. Every capture has hundreds of setting names.
var secretWordsByInitial = func() (groups [256][]string) {
	for _, word := range secretWords {
		groups[word[0]] = append(groups[word[0]], word)
	}
	return groups
}()

// IsSecretParameter reports whether the name of a URL query parameter suggests that its value is a
// secret.
func IsSecretParameter(name string) bool {
	return IsSecretName(name) || strings.HasPrefix(strings.ToLower(name), "x-amz-") || strings.EqualFold(name, "sig")
}
