// Package message is the template language for headlines, findings and remediation steps.
//
// A Message keeps a constant Template and its arguments as data until it is printed. Callers can
// therefore compare and deduplicate messages by meaning, and escape the values that come from a
// capture.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package message
