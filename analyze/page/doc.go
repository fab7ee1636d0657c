// Package page describes human-readable output once, as a Page of blocks, and renders it for a
// terminal or as Markdown. It knows no command: each feature builds its own page, and returns it
// as an Answer together with its JSON form.
//
// Captures are untrusted. Every string from a capture passes through escape.Sanitize before it is
// added to a page, and each renderer adds the escaping of its own syntax.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package page
