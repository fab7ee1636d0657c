// Package removable decides from a capture whether nodes may permanently leave a Restate cluster, for
// the command removable. The nodes are selected by the operator (NewRemovalReport), or by a manifest
// that no longer starts them (NewScaleDownReport). It also decides whether nodes that stay may give
// up roles (NewRoleReport). It builds on the cluster model of packages sim and health.
//
// Read removable.go first. It records which evidence the capture lacks, collects the blockers of
// each node, which are the reasons why the node cannot be removed yet (blockers.go), and plans the
// steps that resolve them (plan.go). roles.go and roles_plan.go do the same for roles, and addresses.go
// decides whether the other nodes can still start. answer.go derives one answer from all verdicts.
// The report contains the results as data, and print.go formats them.
package removable
