// Package format implements the output formats that --format selects: text, Markdown, HTML, JSON
// and the formats of CI systems.
//
// The check command streams its results, for any number of captures, through the Printer of a
// Format. Other commands build a page.Answer, and pass it to Format.WriteAnswer.
//
// Start with printer.go, which defines Printer and Format. formats.go lists the formats, and most
// of them are implemented in a file of the same name. The CI formats share notes.go, for messages
// that are not findings, and positions.go, for file paths. Text, Markdown and HTML share fleet.go,
// which builds the summary table of a report on several captures (a fleet).
//
// The API of this package may change in any release. See docs/reference/stability.md.
package format
