// Package format has the values of the --format flag: text, Markdown, HTML, JSON and the formats
// of CI systems.
//
// The results of a check, for any number of captures, are streamed through the Printer of a
// Format. Any other command passes a page.Answer, which its own package builds.
//
// Start with printer.go, which defines both types. formats.go lists the formats, and most have a
// file of their name. The CI formats share notes.go for what is not a finding, and positions.go for
// paths. Text, Markdown and HTML share the table of several captures in fleet.go.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package format
