// Package guides embeds the guides that reports refer to, so that an installed program can print
// them without the repository.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package guides

import _ "embed"

// AbsentNodes is the guide to nodesets that reference absent nodes, in Markdown.
//
//go:embed absent-nodes.md
var AbsentNodes string
