// Package testdump converts a capture to the file that `restatectl status --dump` would write for
// the same cluster, for tests of the dump parser.
package testdump
