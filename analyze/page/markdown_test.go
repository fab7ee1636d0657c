package page

import (
	"slices"
	"strings"
	"testing"
)

func TestFencedCodeBlock_CommandCannotCloseFence(t *testing.T) {
	const command = "a\n````\nb"
	lines := fencedCodeBlock(command)
	if fence := lines[len(lines)-1]; strings.Contains(command, fence) || !strings.HasPrefix(lines[0], fence) {
		t.Errorf("got %q", lines)
	}
}

// A lone dash would turn the previous line into a heading.
func TestMarkdownBlock_OmitsEmptyItem(t *testing.T) {
	for body, want := range map[string][]string{"": nil, "text": {"- text"}} {
		if got := markdownBlock(&Block{Kind: ItemBlock, Body: Join(body)}); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
