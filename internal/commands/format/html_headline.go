package format

import (
	"strings"

	"restate-lint/analyze/page"
)

// maxHeadingBytes limits the main heading of an HTML page to what fits on two lines of a desktop
// browser, even in a wide fallback font.
const maxHeadingBytes = 105

// An htmlHeadline is a headline that is split into the main heading and the paragraph below it.
// Rest is empty if the whole headline fits in the heading.
type htmlHeadline struct{ Heading, Rest page.RichText }

// splitHeadline splits a headline so that its heading has at most maxHeadingBytes. Styled spans
// always stay in the heading, so that the markup does not depend on the length of captured text.
func splitHeadline(headline page.RichText) (split htmlHeadline) {
	spans := headline.PortableSpans()
	remaining := headingLength(spans.String())
	for i, span := range spans {
		if span.Style != page.Plain {
			remaining = max(remaining, len(spans[:i+1].String()))
		}
	}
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

// headingLength returns the number of bytes of headline that belong in the heading. It prefers to
// end the heading after a sentence, then after a clause, then after a word. A label such as "Not checked: "
// says little, so it is the heading only if no later clause fits.
func headingLength(headline string) int {
	if len(headline) <= maxHeadingBytes {
		return len(headline)
	}
	const maxLabelBytes = 25
	for _, end := range []struct {
		separator string
		after     int
	}{{". ", 0}, {"; ", 0}, {": ", maxLabelBytes}, {", ", maxLabelBytes}, {": ", 0}, {" ", 0}} {
		if i := strings.LastIndex(headline[:maxHeadingBytes], end.separator); i > end.after {
			return i + len(end.separator)
		}
	}
	return len(headline) // a single word cannot be split
}
