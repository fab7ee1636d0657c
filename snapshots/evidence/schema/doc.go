// Package schema decodes the schema registry of a Restate cluster: its deployments, services and
// subscriptions. Package evidence adds the result to a Capture.
package schema
