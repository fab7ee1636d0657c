package format

import (
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/analyze/upgrade"
	"restate-lint/analyze/whatif"
)

// Each function of this file returns the JSON form of a command's result: the result's own fields,
// and its health, steps and findings as types of package report.

func whatIfJSON(r *whatif.WhatIf) any {
	return struct {
		*whatif.WhatIf
		Before    report.Health `json:"before"`
		Plan      []report.Step `json:"plan"`
		After     report.Health `json:"after"`
		PlanAfter []report.Step `json:"plan_after"`
	}{r, healthJSON(&r.Before.Status), planJSON(r.Before), healthJSON(&r.After.Status), planJSON(r.After)}
}

func surveyJSON(r *whatif.FailureSurvey) any {
	type failure struct {
		whatif.FailureCase
		Health report.Health `json:"health"`
	}
	return struct {
		*whatif.FailureSurvey
		Before   report.Health `json:"before"`
		Failures []failure     `json:"failures"`
	}{r, healthJSON(&r.Before.Status), convertAll(r.Failures, func(c whatif.FailureCase) failure {
		return failure{c, healthJSON(&c.Status.Status)}
	})}
}

func removalJSON(r *whatif.RemovalReport) any {
	type node struct {
		whatif.NodeRemoval
		Steps []report.Step `json:"steps"`
	}
	var joint any
	if r.JointRemoval != nil {
		joint = struct {
			*whatif.JointRemoval
			Steps []report.Step `json:"steps"`
		}{r.JointRemoval, convertAll(r.JointRemoval.Steps, stepJSON)}
	}
	nodes := convertAll(r.Nodes, func(n whatif.NodeRemoval) node { return node{n, convertAll(n.Steps, stepJSON)} })
	return struct {
		*whatif.RemovalReport
		Health       report.Health `json:"health"`
		Nodes        []node        `json:"nodes"`
		JointRemoval any           `json:"joint_removal,omitempty"`
	}{r, healthJSON(&r.Status.Status), nodes, joint}
}

func diffJSON(d *statediff.Diff) any {
	return struct {
		*statediff.Diff
		Before   report.Health   `json:"before"`
		After    report.Health   `json:"after"`
		Findings []report.Change `json:"findings"`
	}{d, healthJSON(&d.Before.Status), healthJSON(&d.After.Status), ChangesJSON(d.Findings)}
}

func upgradeJSON(r *upgrade.Report) any {
	if r == nil {
		return nil
	}
	type reason struct {
		upgrade.Reason
		Steps []report.Step `json:"steps"`
	}
	reasons := func(list []upgrade.Reason) []reason {
		return convertAll(list, func(r upgrade.Reason) reason { return reason{r, convertAll(r.Steps, stepJSON)} })
	}
	return struct {
		*upgrade.Report
		Blockers    []reason      `json:"blockers"`
		Unknown     []reason      `json:"unknown"`
		Warnings    []reason      `json:"warnings"`
		Undecided   []reason      `json:"undecided"`
		Steps       []report.Step `json:"steps"`
		Alternative any           `json:"alternative,omitempty"`
	}{
		r, reasons(r.Blockers), reasons(r.Unknown), reasons(r.Warnings), reasons(r.Undecided),
		convertAll(r.Steps, stepJSON), upgradeJSON(r.Alternative),
	}
}
