// Package format has the values of the --format flag: text, Markdown, HTML, JSON and the formats
// of CI systems.
//
// The results of a check, for any number of captures, are streamed through the Printer of a
// Format. Any other command passes a page.Answer, which its own package builds.
package format
