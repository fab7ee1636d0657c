// Package services contains the rules about the deployments and subscriptions in the schema
// registry, which is the document in which Restate records the registered services.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package services
