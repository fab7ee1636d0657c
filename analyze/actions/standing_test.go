package actions

import (
	"slices"
	"testing"

	"restate-lint/analyze/message"
)

func TestStandingProhibitions_StatesEachOnceAndInOrder(t *testing.T) {
	worded := func(kind ProhibitionKind, text string) Prohibitions { return kind.Worded(message.Verbatim(text)) }
	steps := []Step{
		{Prohibitions: slices.Concat(worded(AsWorded, "A."), KeepLogServers.For(), KeepOldDisks.For(4))},
		{Prohibitions: slices.Concat(worded(KeepSequencers, "Both logs."), worded(AsWorded, "B."))},
		{Prohibitions: slices.Concat(worded(KeepSequencers, "One log."), worded(AsWorded, "A."))},
		{Prohibitions: slices.Concat(KeepOldDisks.For(3, 4), KeepLogServers.For(3), NoEmptyStart.For())},
	}
	const want = "Both logs. Keep any old disk of N3 and N4. Do not remove any log server. A. B."
	if got := StandingProhibitions(steps...).Message().String(); got != want {
		t.Errorf("StandingProhibitions() = %q, want %q", got, want)
	}
}

func TestProhibition_EveryKindHasWording(t *testing.T) {
	for kind := KeepSequencers + 1; kind < AsWorded; kind++ {
		if kind.For(1).Message() == nil {
			t.Errorf("the prohibition of kind %d has no wording", kind)
		}
	}
}
