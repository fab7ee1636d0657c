package whatif

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
)

// Each function of this file returns the JSON form of a command's result: the result's own fields,
// and its health, steps and findings as types of package report.

func whatIfJSON(r *WhatIf) any {
	return struct {
		*WhatIf
		Before    diagnosis.HealthJSON `json:"before"`
		Plan      []report.Step        `json:"plan"`
		After     diagnosis.HealthJSON `json:"after"`
		PlanAfter []report.Step        `json:"plan_after"`
	}{r, diagnosis.NewHealthJSON(r.Before), report.NewPlan(r.Steps, r.LaterSteps), diagnosis.NewHealthJSON(r.After), report.NewPlan(remediation.Steps(r.After), nil)}
}

func surveyJSON(r *FailureSurvey) any {
	return struct {
		*FailureSurvey
		Before diagnosis.HealthJSON `json:"before"`
	}{r, diagnosis.NewHealthJSON(r.Before)}
}

func removalJSON(r *RemovalReport) any {
	type node struct {
		NodeRemoval
		Steps []report.Step `json:"steps"`
	}
	var joint any
	if r.JointRemoval != nil {
		joint = struct {
			*JointRemoval
			Steps []report.Step `json:"steps"`
		}{r.JointRemoval, lists.Map(r.JointRemoval.Steps, report.NewStep)}
	}
	nodes := lists.Map(r.Nodes, func(n NodeRemoval) node { return node{n, lists.Map(n.Steps, report.NewStep)} })
	return struct {
		*RemovalReport
		Health       diagnosis.HealthJSON `json:"health"`
		Nodes        []node               `json:"nodes"`
		JointRemoval any                  `json:"joint_removal,omitempty"`
	}{r, diagnosis.NewHealthJSON(r.Status), nodes, joint}
}
