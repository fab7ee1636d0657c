package format

import (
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
