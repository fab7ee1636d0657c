package analyze

import (
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

// everyFieldOfActions makes cmp.Diff compare the unexported fields of actions, including those that
// Message.Equal ignores.
var everyFieldOfActions = cmp.Options{
	cmp.Exporter(func(reflect.Type) bool { return true }),
	cmp.Transformer("statements", func(m message.Message) (statements []any) {
		if m != nil {
			statements = []any{}
		}
		for _, statement := range m {
			statements = append(statements, statement)
		}
		return statements
	}),
}

// aboutPartition returns a finding about one partition, with the given actions.
func aboutPartition(id cluster.PartitionID, list ...actions.Action) lint.Finding {
	return lint.Finding{Subject: lint.Subject{Partition: &id}, Actions: list}
}

// The findings about partitions 0 and 1 merge if they are otherwise alike. Each row changes one
// property of the second finding, which must prevent that.
func TestMergeFindings_KeepsDifferentFindingsApart(t *testing.T) {
	countAfterMerging := func(change func(*lint.Finding)) int {
		first, second := new(aboutPartition(0, actions.Action{})), new(aboutPartition(1, actions.Action{}))
		change(second)
		origins := map[*lint.Finding]origin{first: {plural: "are bad"}, second: {plural: "are bad"}}
		merged, _ := mergeFindings([]*lint.Finding{first, second}, origins, nil)
		return len(merged)
	}
	if got := countAfterMerging(func(*lint.Finding) {}); got != 1 {
		t.Errorf("mergeFindings(unchanged findings) returns %d findings, want 1", got)
	}
	words := message.New("words")
	for name, change := range map[string]func(*lint.Finding){
		"rule":        func(f *lint.Finding) { f.Rule = "other" },
		"fault":       func(f *lint.Finding) { f.Fault.Kind = "other" },
		"unit":        func(f *lint.Finding) { f.Subject = lint.Subject{Log: new(cluster.LogID)} },
		"part":        func(f *lint.Finding) { f.Subject.Part = "other" },
		"transience":  func(f *lint.Finding) { f.IsTransient = true },
		"set":         func(f *lint.Finding) { f.Affected = lint.NewSet(lint.LogUnit, lint.Range{}) },
		"action":      func(f *lint.Finding) { f.Actions[0].Kind = actions.TrimLogs },
		"instruction": func(f *lint.Finding) { f.Actions[0].Do = words },
		"command":     func(f *lint.Finding) { f.Actions[0].Command = words },
		"warning":     func(f *lint.Finding) { f.Actions[0].Warning = words },
	} {
		t.Run(name+" differs", func(t *testing.T) {
			if got := countAfterMerging(change); got != 2 {
				t.Errorf("mergeFindings() returns %d findings, want both", got)
			}
		})
	}
}

// The findings about both partitions are alike, but only one of them explains another finding.
func TestMergeFindings_KeepsCauseApartFromItsPeers(t *testing.T) {
	cause, peer, effect := new(aboutPartition(0)), new(aboutPartition(1)), new(lint.Finding)
	origins := map[*lint.Finding]origin{cause: {plural: "are bad"}, peer: {plural: "are bad"}}
	merged, _ := mergeFindings([]*lint.Finding{cause, peer, effect}, origins, CauseMap{effect: {cause}})
	if len(merged) != 3 {
		t.Errorf("mergeFindings() returns %d findings, want all 3", len(merged))
	}
}

// A member is one of the findings that are merged. Its subject, observed value, position and
// nodeset become one piece of evidence, which follows the general evidence.
func TestMerge_TurnsMemberIntoExample(t *testing.T) {
	member := aboutPartition(1)
	member.Observed = "seen"
	member.Pos.Line = 3
	nodeset := lint.Nodeset{{Node: 4}}
	member.Evidence = []lint.Evidence{{Subject: member.Subject, Nodeset: nodeset}, {Message: "general"}}
	want := []lint.Evidence{
		{Message: "general"},
		{Subject: member.Subject, Message: "seen", Pos: member.Pos, Nodeset: nodeset},
	}
	got := merge([]*lint.Finding{&member}, "are bad").Evidence
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(member.Pos)); diff != "" {
		t.Errorf("merge().Evidence mismatch (-want +got):\n%s", diff)
	}
}

// A merged finding keeps the predefined actions of both partitions, because the planner combines
// them later. Of actions with their own wording it keeps only the first, and asks the operator to
// repeat it if the second differs.
func TestMerge_AsksToRepeatWordedActions(t *testing.T) {
	unpin := func(id cluster.PartitionID) actions.Action { return actions.UnpinLeader.For(message.Partitions(id)) }
	do := func(id int) actions.Action { return actions.Action{Do: message.New("Fix {}.", id)} }
	run := func(id int) actions.Action { return actions.Action{Command: message.New("fix {}", id)} }
	repeat := actions.Inspect.Described("These steps are for {}. Repeat them for {}.", "partition 0", "partition 1")
	for _, test := range []struct {
		name          string
		first, second actions.Action // for the partitions 0 and 1
		want          actions.List
	}{
		{"actions of the catalog", unpin(0), unpin(1), actions.List{unpin(0), unpin(1)}},
		{"same instruction", do(0), do(0), actions.List{do(0)}},
		{"different instructions", do(0), do(1), actions.List{do(0), repeat}},
		{"different commands", run(0), run(1), actions.List{run(0), repeat}},
	} {
		t.Run(test.name, func(t *testing.T) {
			members := []*lint.Finding{new(aboutPartition(0, test.first)), new(aboutPartition(1, test.second))}
			if diff := cmp.Diff(test.want, merge(members, "are bad").Actions, everyFieldOfActions); diff != "" {
				t.Errorf("merge().Actions mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// Partition 0 and log 0 are suppressed, so only the general action and those for partition 1 and
// log 1 remain. That holds for a finding that is merged from one for each partition, and for a
// single finding about segments of both logs.
func TestSuppress_DropsActionsOfSuppressedElements(t *testing.T) {
	unpin := func(ids ...cluster.PartitionID) actions.Action {
		return actions.UnpinLeader.For(message.Partitions(ids...))
	}
	trim := func(ids ...cluster.LogID) actions.Action { return actions.TrimLogs.For(message.Logs(ids...)) }
	general := actions.Inspect.Described("Read {}.", "this")
	onlyOfPartition0 := actions.Inspect.Described("Read {}.", "that")
	suppressPartitionAndLog0 := Options{Suppress: func(f *lint.Finding) *lint.Suppression {
		f.Suppress(func(subject lint.Subject) *lint.Suppression {
			if _, element := subject.Element(); element == (lint.Range{Log: 0, First: 0, Last: 0}) {
				return &lint.Suppression{}
			}
			return nil
		})
		return nil // the finding as a whole is not suppressed
	}}
	want := actions.List{general, unpin(1), trim(1)}
	for _, rule := range []*lint.Rule{
		ruleReporting("merged",
			aboutPartition(0, onlyOfPartition0, unpin(0), trim(0)),
			aboutPartition(1, general, unpin(1), trim(1))),
		ruleReporting("segments", lint.Finding{
			Affected: lint.NewSet(lint.SegmentUnit, lint.Range{Log: 0}, lint.Range{Log: 1}),
			Actions:  actions.List{general, unpin(0), trim(0), unpin(0, 1), trim(0, 1)},
		}),
	} {
		t.Run(rule.ID, func(t *testing.T) {
			got := runRules(exportWith(t), suppressPartitionAndLog0, rule).Findings[0].Actions
			if diff := cmp.Diff(want, got, everyFieldOfActions); diff != "" {
				t.Errorf("the actions of the finding mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSuppress_WholeFindingIncludesItsRanges(t *testing.T) {
	all := Options{Suppress: func(*lint.Finding) *lint.Suppression { return &lint.Suppression{} }}
	got := runRules(exportWith(t), all, ruleReporting("rule", aboutPartition(1))).Findings[0].Affected.Lines()
	if want := []string{"suppressed warning: partition 1"}; !slices.Equal(got, want) {
		t.Errorf("the finding affects %q, want %q", got, want)
	}
}
