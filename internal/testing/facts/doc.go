// Package facts renders what the program decided, without any sentence, for golden files that a
// change of wording must not affect.
package facts
