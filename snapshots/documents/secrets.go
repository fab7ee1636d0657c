package documents

import (
	"slices"
	"strings"
)

// secretWords lists the lower-case substrings that mark a name as that of a secret.
var secretWords = []string{"authorization", "password", "passwd", "pwd", "passphrase", "secret", "token", "cookie",
	"api-key", "apikey", "api_key", "access-key", "access_key", "accesskey", "credential", "private", "jaas", "signature", "bearer"}

// IsSecretName reports whether the name of a setting, header or property suggests that its value is
// a password or token.
func IsSecretName(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(name, word) })
}

// IsSecretParameter reports whether the name of a URL query parameter suggests that its value is a
// secret.
func IsSecretParameter(name string) bool {
	return IsSecretName(name) || strings.HasPrefix(strings.ToLower(name), "x-amz-") || strings.EqualFold(name, "sig")
}
