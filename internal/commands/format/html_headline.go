package format

import (
	"strings"

	"restate-lint/analyze/page"
)

// maxHeadingBytes is how much of the main heading of an HTML page fits on two lines of a desktop
// browser, even in a wide fallback font.
const maxHeadingBytes = 105

// An htmlHeadline is a headline that is split into the main heading and the paragraph below it.
// Rest is empty if the whole headline fits in the heading.
type htmlHeadline struct{ Heading, Rest page.RichText }

// splitHeadline splits a headline after a sentence. Styled spans always stay in the heading, so that
// the markup does not depend on the length of captured text.
func splitHeadline(headline page.RichText) (split htmlHeadline) {
	spans, styled := headline.PortableSpans(), 0
	for i, span := range spans {
		if span.Style != page.Plain {
			styled = len(spans[:i+1].String())
		}
	}
	remaining := headingLength(spans.String(), styled)
	for _, span := range spans {
		head, rest := span, span
		cut := min(remaining, len(span.Text))
		head.Text, rest.Text = span.Text[:cut], span.Text[cut:]
		remaining -= cut
		if head.Text != "" {
			split.Heading = append(split.Heading, head)
		}
		if rest.Text != "" {
			split.Rest = append(split.Rest, rest)
		}
	}
	return split
}

// headingLength returns the number of bytes of headline that belong in the heading: as many whole
// sentences as fit in maxHeadingBytes, but at least one, and at least the given number of bytes.
func headingLength(headline string, atLeast int) (length int) {
	for sentence := range strings.SplitAfterSeq(headline, ". ") {
		if length >= max(atLeast, 1) && length+len(sentence) > maxHeadingBytes {
			break
		}
		length += len(sentence)
	}
	return length
}
