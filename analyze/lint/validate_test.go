package lint

import "testing"

func TestValidate_RejectsEachMistake(t *testing.T) {
	run := func(*Pass) {}
	other := &Rule{ID: "other", Severity: Note, WithModel: fixedChecks{Run: run}}
	// with returns two valid rules, after a change to the second.
	with := func(change func(*Rule)) []*Rule {
		rule := &Rule{ID: "custom-1", Severity: Error, Run: run}
		change(rule)
		return []*Rule{other, rule}
	}
	if err := Validate(with(func(*Rule) {})); err != nil {
		t.Fatalf("Validate(unchanged rules) = %v, want no error", err)
	}
	for name, rules := range map[string][]*Rule{
		"empty list":        nil,
		"nil rule":          {other, nil},
		"repeated id":       with(func(r *Rule) { r.ID = other.ID }),
		"no id":             with(func(r *Rule) { r.ID = "" }),
		"id with @":         with(func(r *Rule) { r.ID = "a@b" }),
		"retired id":        with(func(r *Rule) { r.ID = retiredRules[0].ID }),
		"no severity":       with(func(r *Rule) { r.Severity = 0 }),
		"unknown severity":  with(func(r *Rule) { r.Severity = Error + 1 }),
		"no Run":            with(func(r *Rule) { r.Run = nil }),
		"only RunPartial":   with(func(r *Rule) { r.Run, r.RunPartial = nil, run }),
		"empty WithModel":   with(func(r *Rule) { r.Run, r.WithModel = nil, fixedChecks{} }),
		"Run and WithModel": with(func(r *Rule) { r.WithModel = other.WithModel }),
	} {
		t.Run(name, func(t *testing.T) {
			if Validate(rules) == nil {
				t.Error("Validate() = nil, want an error")
			}
		})
	}
}

func TestIsRuleID(t *testing.T) {
	for id, want := range map[string]bool{
		"a": true, "az-09": true,
		"": false, "-a": false, "a-": false, "a--b": false, "A": false, "a_b": false, "a\n": false, "ä": false,
	} {
		if got := IsRuleID(id); got != want {
			t.Errorf("IsRuleID(%q) = %t, want %t", id, got, want)
		}
	}
}
