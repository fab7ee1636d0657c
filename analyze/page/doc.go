// Package page renders human-readable output. A command describes its output once, as a Page of
// blocks such as paragraphs and tables, and this package renders the page for a terminal or as
// Markdown. The package contains nothing that is specific to one command: each command builds its
// own page, and returns it as an Answer together with its JSON form.
//
// Captures are untrusted. Every string from a capture passes through escape.Sanitize before it is
// added to a page, and each renderer adds the escaping of its own syntax.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package page
