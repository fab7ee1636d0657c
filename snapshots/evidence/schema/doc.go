// Package schema decodes the schema registry of a Restate cluster: its deployments, services and
// subscriptions. Package snapshots adds the result to a Snapshot.
package schema
