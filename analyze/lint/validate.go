package lint

import (
	"errors"
	"fmt"
	"strings"
)

// IsRuleID reports whether id is in kebab case, as the id of every rule must be.
func IsRuleID(id string) bool {
	isOther := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	for word := range strings.SplitSeq(id, "-") {
		if word == "" || strings.ContainsFunc(word, isOther) {
			return false
		}
	}
	return true
}

// Validate checks the declarations of the given rules, and returns an error for the first mistake.
// It detects the mistakes that could let a capture pass unchecked, or produce findings that a
// golden file cannot store.
//
// The list must not be empty. Each rule needs a severity, either Run or WithModel, and a unique id
// in kebab case that did not belong to a retired rule.
func Validate(rules []*Rule) error {
	if len(rules) == 0 {
		return errors.New("the list of rules is empty")
	}
	seen := make(map[string]bool, len(rules))
	for i, rule := range rules {
		if rule == nil {
			return fmt.Errorf("the rule at index %d is nil", i)
		}
		if err := rule.validate(); err != nil {
			return err
		}
		if seen[rule.ID] {
			return fmt.Errorf("two rules have the id %s", rule.ID)
		}
		seen[rule.ID] = true
	}
	return nil
}

func (r *Rule) validate() error {
	_, isRetired := FindRetired(r.ID)
	hasOwnChecks := r.Run != nil || r.RunPartial != nil
	hasModelChecks := r.WithModel != nil && !r.WithModel.IsEmpty()
	switch {
	case !IsRuleID(r.ID):
		return fmt.Errorf("the rule id %q is not in kebab case", r.ID)
	case isRetired:
		return fmt.Errorf("the id %s belongs to a retired rule", r.ID)
	case r.Severity < Note || r.Severity > Error:
		return fmt.Errorf("the rule %s has no valid severity", r.ID)
	case r.WithModel != nil && hasOwnChecks:
		return fmt.Errorf("the rule %s sets WithModel, so its Run and RunPartial would be ignored", r.ID)
	case r.Run == nil && !hasModelChecks:
		return fmt.Errorf("the rule %s has no Run function", r.ID)
	}
	return nil
}
