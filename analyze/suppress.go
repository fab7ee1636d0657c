package analyze

import (
	"cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// suppress applies the user's suppressions to the findings of r. It calls the function match (see
// Options.Suppress) for each finding, unless match is nil. If only some segments, logs or
// partitions of a finding are suppressed, the finding keeps only the remediation actions that the
// rest needs.
//
// suppress also fills in the counts of findings in r.RuleResults. A rule whose findings are all
// suppressed gets the state Suppressed, unless it crashed.
func (r *Result) suppress(match func(*lint.Finding) *lint.Suppression) {
	found, suppressed := make(map[string]int), make(map[string]int)
	for i := range r.Findings {
		f := &r.Findings[i]
		found[f.Rule]++
		if match == nil {
			continue
		}
		if whole := match(f); whole != nil {
			f.Suppress(func(lint.Subject) *lint.Suppression { return whole })
			f.Suppressed = cmp.Or(f.Suppressed, whole)
		}
		if f.Suppressed != nil {
			suppressed[f.Rule]++
		} else if f.Active().Len() < f.Affected.Len() {
			f.Actions = activeActions(r.Snapshot, f, r.grouper.origins[f.Fingerprint])
		}
	}
	for i := range r.RuleResults {
		o := &r.RuleResults[i]
		o.Findings = found[o.Rule]
		o.Suppressed = suppressed[o.Rule]
		if o.State == Found && o.Suppressed == o.Findings {
			o.State = Suppressed
		}
	}
}

// activeActions returns the actions that a partly suppressed finding still needs, leaving out the
// logs and partitions that are suppressed.
func activeActions(s *snapshots.Snapshot, f *lint.Finding, from origin) actions.List {
	active := f.Active()
	if from.members != nil {
		isActive := func(member *lint.Finding) bool { return active.Find(&member.Subject) != nil }
		return merge(lists.Filter(from.members, isActive), from.plural).Actions
	}

	// A partition counts as suppressed if all affected segments of its log are.
	isSuppressed := make(map[cluster.PartitionID]bool)
	for log := range f.Affected.Logs().Without(active.Logs()).Elements {
		isSuppressed[s.Partitions.IDOfLog(cluster.LogID(log.First))] = true
	}
	var remaining actions.List
	for _, action := range f.Actions {
		args := &action.Args
		isGeneral := len(args.Logs)+len(args.Partitions) == 0
		keepsLog := func(id cluster.LogID) bool { return !isSuppressed[s.Partitions.IDOfLog(id)] }
		args.Logs = lists.Filter(args.Logs, keepsLog)
		args.Partitions = lists.Filter(args.Partitions, func(id cluster.PartitionID) bool { return !isSuppressed[id] })
		if isGeneral || len(args.Logs)+len(args.Partitions) > 0 {
			remaining = append(remaining, action)
		}
	}
	return remaining
}
