package page

import (
	"slices"
	"strings"
	"testing"
)

func TestFencedCodeBlock_CommandCannotCloseFence(t *testing.T) {
	const command = "a\n````\nb"
	lines := fencedCodeBlock(command)
	fence := lines[len(lines)-1]
	if strings.Contains(command, fence) {
		t.Errorf("the block closes with %q, want a fence that %q does not contain", fence, command)
	}
	if !strings.HasPrefix(lines[0], fence) {
		t.Errorf("the block opens with %q, want the fence %q", lines[0], fence)
	}
}

// A lone dash would turn the previous line into a heading.
func TestMarkdownBlock_OmitsEmptyItem(t *testing.T) {
	for body, want := range map[string][]string{"": nil, "text": {"- text"}} {
		if got := markdownBlock(&Block{Kind: ItemBlock, Body: Join(body)}); !slices.Equal(got, want) {
			t.Errorf("markdownBlock(item %q) = %q, want %q", body, got, want)
		}
	}
}
