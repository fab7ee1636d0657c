// Package diagnosis adds to the findings of the engine the health of the cluster, their causes, a plan
// and a verdict.
package diagnosis
