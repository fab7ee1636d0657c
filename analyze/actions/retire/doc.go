// Package retire returns the remediation actions after which the cluster no longer refers to a
// node, such as moving writes to new segments and trimming the logs. It needs only the metadata of
// a cluster, and no live state.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package retire
