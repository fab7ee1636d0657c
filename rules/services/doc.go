// Package services has the rules about the schema registry: deployments and subscriptions.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package services
