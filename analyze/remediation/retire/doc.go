// Package retire lists the actions that end the references to a node. It needs only metadata.
package retire
