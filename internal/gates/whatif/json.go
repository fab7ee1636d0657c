package whatif

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/report"
)

// Each function of this file returns the JSON form of a command's result: the result's own fields,
// and its health, steps and findings as types of package report.

func whatIfJSON(result *WhatIf) any {
	return struct {
		*WhatIf
		Before      diagnosis.HealthJSON `json:"before"`
		Plan        []report.Step        `json:"plan"`
		After       diagnosis.HealthJSON `json:"after"`
		PlanAfter   []report.Step        `json:"plan_after"`
		Prohibition string               `json:"prohibition,omitempty"`
	}{
		WhatIf:      result,
		Before:      diagnosis.NewHealthJSON(result.Before),
		Plan:        report.NewPlan(result.Steps, result.LaterSteps),
		After:       diagnosis.NewHealthJSON(result.After),
		PlanAfter:   report.NewPlan(planner.Steps(result.After), nil),
		Prohibition: result.Current.Prohibition(),
	}
}

func surveyJSON(r *FailureSurvey) any {
	return struct {
		*FailureSurvey
		Before      diagnosis.HealthJSON `json:"before"`
		Prohibition string               `json:"prohibition,omitempty"`
	}{r, diagnosis.NewHealthJSON(r.Before), r.Current.Prohibition()}
}
