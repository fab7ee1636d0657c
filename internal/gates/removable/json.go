package removable

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
)

// removalJSON returns the JSON form of result: its own fields, and its health and steps as types of
// package report.
func removalJSON(result *RemovalReport) any {
	type node struct {
		NodeRemoval
		Steps []report.Step `json:"steps"`
	}
	var joint, roles any
	if result.JointRemoval != nil {
		joint = struct {
			*JointRemoval
			Steps []report.Step `json:"steps"`
		}{result.JointRemoval, lists.Map(result.JointRemoval.Steps, report.NewStep)}
	}
	if result.RoleChange != nil {
		roles = struct {
			*RoleChange
			Steps []report.Step `json:"steps"`
		}{result.RoleChange, lists.Map(result.RoleChange.Steps, report.NewStep)}
	}
	nodes := lists.Map(result.Nodes, func(n NodeRemoval) node { return node{n, lists.Map(n.Steps, report.NewStep)} })
	return struct {
		*RemovalReport
		Health       diagnosis.HealthJSON `json:"health"`
		Nodes        []node               `json:"nodes"`
		JointRemoval any                  `json:"joint_removal,omitempty"`
		RoleChange   any                  `json:"role_change,omitempty"`
		Prohibition  string               `json:"prohibition,omitempty"`
	}{result, diagnosis.NewHealthJSON(result.Status), nodes, joint, roles, result.Current.Prohibition()}
}
