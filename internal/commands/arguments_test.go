package commands

import (
	"path/filepath"
	"slices"
	"testing"
)

func TestExpandWildcards(t *testing.T) {
	arguments := []string{"completions/?sh", "nothing*", "completions/[z]sh", "-"}
	want := []string{filepath.FromSlash("completions/zsh"), "nothing*", "completions/[z]sh", "-"}
	if got := expandWildcards(arguments); !slices.Equal(got, want) {
		t.Errorf("expandWildcards(%q) = %q, want %q", arguments, got, want)
	}
}
