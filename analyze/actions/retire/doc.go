// Package retire lists the actions that end the references to a node. It needs only metadata.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package retire
