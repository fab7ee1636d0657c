package commands_test

import (
	"errors"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/outcome"
	"restate-lint/golden"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// The library is called as in the first example of docs/go-api.md.
func TestLibrary_AgreesWithCommandsOnRealCaptures(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	for _, set := range testcapture.RealSets(t) {
		t.Run(set.Name, func(t *testing.T) {
			t.Parallel()
			for _, input := range set.Find(t) {
				t.Run(input.Name, func(t *testing.T) { compareLibraryWithCommands(t, input.Path) })
			}
		})
	}
}

func compareLibraryWithCommands(t *testing.T, path string) {
	exitCodes := map[outcome.State]int{outcome.Passed: 0, outcome.Failed: 1, outcome.NotChecked: 3}
	code, _, _ := runCLI(t, nil, "check", "--no-config", path)
	capture, err := load.Open(path)
	if err != nil {
		if code != exitCodes[outcome.NotChecked] {
			t.Errorf("check exits with %d, but the library fails: %v", code, err)
		}
		return
	}
	result := diagnosis.Check(capture, rules.All(), analyze.Options{})
	if code != exitCodes[result.Outcome.State] {
		t.Errorf("check exits with %d, but the library says %v", code, result.Outcome)
	}

	store := golden.Store{Dir: t.TempDir()}
	current := golden.FromResult(&result.Result)
	if code, _, _ := runCLI(t, nil, "golden", "accept", "--no-config", "--dir", store.Dir, path); code != 0 {
		if err := store.Write(current); !errors.Is(err, golden.ErrUnchecked) {
			t.Errorf("golden accept exits with %d, but the library's error is %v", code, err)
		}
		return
	}
	accepted, err := store.Read(current.Capture)
	if err != nil {
		t.Fatal(err)
	}
	difference, err := golden.Compare(accepted, current)
	if err != nil {
		t.Fatal(err)
	}
	if difference.HasChanges() || len(difference.AddedFacts) > 0 {
		t.Errorf("%s; added facts: %q", difference.Summary(), difference.AddedFacts)
	}
}
