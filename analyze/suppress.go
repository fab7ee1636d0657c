package analyze

import (
	"cmp"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// suppress applies match, which is Options.Suppress, and counts the findings of each outcome. A
// rule's outcome becomes Suppressed once all its findings are, unless the rule crashed.
func (r *Result) suppress(match func(*lint.Finding) *lint.Suppression, origins map[string]origin) {
	found, suppressed := make(map[string]int), make(map[string]int)
	for i := range r.Findings {
		f := &r.Findings[i]
		if found[f.Rule]++; match == nil {
			continue
		}
		if whole := match(f); whole != nil {
			f.Suppress(func(lint.Subject) *lint.Suppression { return whole })
			f.Suppressed = cmp.Or(f.Suppressed, whole)
		}
		if f.Suppressed != nil {
			suppressed[f.Rule]++
		} else if f.Active().Len() < f.Affected.Len() {
			f.Actions = activeActions(r.Snapshot, f, origins[f.Fingerprint])
		}
	}
	for i := range r.Outcomes {
		o := &r.Outcomes[i]
		if o.Findings, o.Suppressed = found[o.Rule], suppressed[o.Rule]; o.State == Found && o.Suppressed == o.Findings {
			o.State = Suppressed
		}
	}
}

// activeActions returns the actions of the unsuppressed part of f.
func activeActions(s *snapshots.Snapshot, f *lint.Finding, from origin) (list actions.List) {
	active := f.Active()
	if from.members != nil {
		isSuppressed := func(member *lint.Finding) bool { return active.Find(&member.Subject) == nil }
		return merge(slices.DeleteFunc(slices.Clone(from.members), isSuppressed), from.plural).Actions
	}
	partitions := make(map[cluster.PartitionID]bool) // all affected segments of their logs are suppressed
	for log := range f.Affected.Logs().Without(active.Logs()).Elements {
		partitions[s.Partitions.IDOfLog(cluster.LogID(log.First))] = true
	}
	for _, action := range f.Actions {
		args := &action.Args
		isGeneral := len(args.Logs)+len(args.Partitions) == 0
		args.Logs = slices.DeleteFunc(slices.Clone(args.Logs), func(id cluster.LogID) bool { return partitions[s.Partitions.IDOfLog(id)] })
		args.Partitions = slices.DeleteFunc(slices.Clone(args.Partitions), func(id cluster.PartitionID) bool { return partitions[id] })
		if isGeneral || len(args.Logs)+len(args.Partitions) > 0 {
			list = append(list, action)
		}
	}
	return list
}
