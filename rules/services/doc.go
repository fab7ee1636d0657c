// Package services has the rules about the schema registry: deployments and subscriptions.
package services
