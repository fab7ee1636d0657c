// Package schema decodes the schema registry of a Restate cluster: its deployments, services and
// subscriptions. Package evidence adds the result to a Capture.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package schema
