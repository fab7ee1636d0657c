package documents

import (
	"slices"
	"strings"
)

// secretWords are parts of names that stand for secrets.
var secretWords = []string{"authorization", "password", "passwd", "pwd", "passphrase", "secret", "token", "cookie", "api-key", "apikey", "api_key", "access-key", "access_key", "accesskey", "credential", "private", "jaas", "signature", "bearer"}

// SeemsSecret reports whether what has this name is likely to be a password or a token.
func SeemsSecret(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(name, word) })
}

// SecretParameter reports whether the parameter of a URL is likely to be a secret.
func SecretParameter(name string) bool {
	return SeemsSecret(name) || strings.HasPrefix(strings.ToLower(name), "x-amz-") || strings.EqualFold(name, "sig")
}
