// Package explains has the causal links between findings that several rules declare.
package explains
