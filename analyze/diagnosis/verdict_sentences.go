package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
)

// maxVerdictSentences limits Verdict.Explanation.
const maxVerdictSentences = 2

// A sentence is a candidate for a verdict. Its rank decides whether the explanation has room for it,
// and its topic gives its place there.
type sentence struct {
	text  string
	kind  health.Kind // empty for a finding
	topic lint.Topic
	rank  rank
	// isDetail is true if a reader of the findings can do without the sentence.
	isDetail bool
}

// A rank orders the sentences that compete for the explanation of a verdict.
type rank int

const (
	rankState       rank = iota // what is unavailable, or why that is unknown
	rankCause                   // the worst problem
	rankAbsent                  // the absent nodeset members
	rankOther                   // any other fact
	rankConsequence             // follows from another sentence, and never takes the place of one
)

// conditionSentences returns a sentence for each of conditions, which are in the order of a status.
func conditionSentences(conditions []health.Condition) (sentences []sentence) {
	hasState := false
	for i, c := range conditions {
		s := sentence{text: c.Text.String(), kind: c.Kind, topic: c.Kind.Topic(), rank: rankOther}
		switch {
		case s.topic <= lint.TopicUnknown && !hasState:
			s.rank, hasState = rankState, true
		case c.Kind == health.LogsUnwritable:
			s.rank, s.isDetail = rankConsequence, true
		case c.Kind == health.ReplicasUnready:
			s.rank = rankConsequence
		case c.Kind == health.SinglePointOfFailure && i > 0: // CriticalNodes has the warning
			s.isDetail = true
		}
		sentences = append(sentences, s)
	}
	return sentences
}

// composeVerdict divides sentences among the explanation, the caveats and the details of a verdict.
func composeVerdict(label string, sentences []sentence) Verdict {
	slices.SortStableFunc(sentences, func(a, b sentence) int { return cmp.Compare(a.rank, b.rank) })
	var explanation, caveats, details []sentence
	for i, s := range sentences {
		switch {
		case i == 0, i < maxVerdictSentences && s.rank < rankConsequence:
			explanation = append(explanation, s)
		case s.isDetail:
			details = append(details, s)
		default:
			caveats = append(caveats, s)
		}
	}
	v := newVerdict(label, joinSentences(explanation))
	v.Cause = strings.TrimSuffix(causeAmong(sentences), ".")
	v.Caveats, v.Details = wording.Capitalize(joinSentences(caveats)), wording.Capitalize(joinSentences(details))
	return v
}

// causeAmong returns the first of sentences, which are sorted by rank, that names a fault or an
// error. If none does, it returns the first sentence, or "" if there is none.
func causeAmong(sentences []sentence) string {
	for _, s := range sentences {
		if s.rank != rankState && s.rank != rankConsequence && s.topic <= lint.TopicFault {
			return s.text
		}
	}
	if len(sentences) == 0 {
		return ""
	}
	return sentences[0].text
}

// joinSentences joins sentences in the order of their topics. It capitalizes all but the first, and
// adds missing periods.
func joinSentences(sentences []sentence) string {
	slices.SortStableFunc(sentences, func(a, b sentence) int { return cmp.Compare(a.topic, b.topic) })
	texts := make([]string, len(sentences))
	for i, s := range sentences {
		if i > 0 && s.topic == lint.TopicHousekeeping { // or it would read as a consequence
			s.text = "Also, " + wording.Uncapitalize(s.text)
		} else if i > 0 && s.kind == "" {
			s.text = wording.Capitalize(s.text)
		}
		texts[i] = strings.TrimSuffix(s.text, ".") + "."
	}
	return strings.Join(texts, " ")
}

// newVerdict returns a verdict whose text is the label, a colon and the explanation, with a period.
func newVerdict(label, explanation string) Verdict {
	clause := strings.TrimSuffix(explanation, ".")
	return Verdict{Label: label, Punctuation: ':', Explanation: clause + ".", Cause: clause}
}
