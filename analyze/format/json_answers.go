package format

import (
	"restate-lint/analyze/capturediff"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/report"
	"restate-lint/analyze/upgrade"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/lists"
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
	}{r, healthJSON(r.Before), planJSON(r.Steps, r.LaterSteps), healthJSON(r.After), planJSON(remediation.Steps(r.After), nil)}
}

func surveyJSON(r *whatif.FailureSurvey) any {
	return struct {
		*whatif.FailureSurvey
		Before report.Health `json:"before"`
	}{r, healthJSON(r.Before)}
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
		}{r.JointRemoval, lists.Map(r.JointRemoval.Steps, stepJSON)}
	}
	nodes := lists.Map(r.Nodes, func(n whatif.NodeRemoval) node { return node{n, lists.Map(n.Steps, stepJSON)} })
	return struct {
		*whatif.RemovalReport
		Health       report.Health `json:"health"`
		Nodes        []node        `json:"nodes"`
		JointRemoval any           `json:"joint_removal,omitempty"`
	}{r, healthJSON(r.Status), nodes, joint}
}

func diffJSON(d *capturediff.Diff) any {
	return struct {
		*capturediff.Diff
		Before   report.Health   `json:"before"`
		After    report.Health   `json:"after"`
		Findings []report.Change `json:"findings"`
	}{d, healthJSON(d.Before), healthJSON(d.After), ChangesJSON(d.Findings)}
}

func upgradeJSON(r *upgrade.Report) any {
	if r == nil {
		return nil
	}
	plan := stepIndex{steps: lists.Map(r.Steps, stepJSON)}
	findings := lists.Map(r.Findings, func(f upgrade.Finding) report.UpgradeFinding {
		return report.UpgradeFinding{
			Class: f.Class.String(), Gate: f.Gate, Source: f.Source, Missing: f.Missing,
			Finding: findingJSON(&f.Finding, lists.Map(f.Steps, plan.idOf)),
		}
	})
	return struct {
		*upgrade.Report
		Findings    []report.UpgradeFinding `json:"findings"`
		Plan        []report.Step           `json:"plan"`
		Alternative any                     `json:"alternative,omitempty"`
	}{r, findings, plan.steps, upgradeJSON(r.Alternative)}
}
