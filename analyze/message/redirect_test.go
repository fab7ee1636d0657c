package message_test

import (
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/snapshots"
)

func TestSparingInputs_RenamesOnlyTargetsThatAreInputs(t *testing.T) {
	builder := snapshots.NewBuilder("capture")
	builder.AddInputFile("in.json")
	for target, want := range map[string]string{"in.json": "in-2.json", "out.json": "out.json"} {
		t.Run(target, func(t *testing.T) {
			command := message.New("cat {}", "in.json").RedirectTo(target)
			if got := command.SparingInputs(builder.Snapshot()).String(); got != "cat in.json > "+want {
				t.Errorf("SparingInputs() = %q, want the target %s", got, want)
			}
			if command.String() != "cat in.json > "+target {
				t.Errorf("SparingInputs() changed its receiver to %q, want it unchanged", command)
			}
		})
	}
}
