package statediff_test

import (
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
)

func TestCompare_OnlyTheSameClusterLosesFeatures(t *testing.T) {
	state := func(name, features string) *statediff.State {
		return &statediff.State{Facts: analyze.FactTable{
			analyze.WholeCluster: {"name": {Text: name}, statediff.FeaturesFact: {Text: features}},
		}}
	}
	for name, want := range map[string]bool{"production": true, "staging": false} {
		difference := statediff.Compare(state("production", "a b"), state(name, "a"))
		if got := slices.ContainsFunc(difference.Findings, statediff.FindingChange.IsFeatureLoss); got != want {
			t.Errorf("from production to %s: features are lost: %t, want %t", name, got, want)
		}
	}
}
