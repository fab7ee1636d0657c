package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// leadingSentences is the number of sentences that Verdict.Explanation takes by their rank: one for
// the state of the cluster, and one for its cause.
const leadingSentences = 2

// A sentence is a candidate for a verdict. Its rank decides whether the explanation has room for it,
// and its topic gives its place there.
type sentence struct {
	text  string
	kind  health.Kind // empty for a finding
	topic lint.Topic
	rank  rank
	// isDetail is true if a reader of the findings can do without the sentence.
	isDetail bool
	// isEssential is true if the sentence is part of the explanation whatever its rank, because it
	// says why data is at risk.
	isEssential bool
	// nodes are the nodes that the sentence is about.
	nodes []cluster.NodeID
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
		s := sentence{text: c.Text.String(), kind: c.Kind, topic: c.Kind.Topic(), rank: rankOther, nodes: c.Nodes}
		_, s.isEssential = dataRisks[c.Kind]
		switch {
		case s.topic <= lint.TopicUnknown && !hasState:
			s.rank, hasState = rankState, true
		case c.Kind == health.LogsUnwritable:
			s.rank, s.isDetail = rankConsequence, true
		case c.Kind == health.ReplicasUnready:
			s.rank = rankConsequence
		case c.Kind == health.SinglePointOfFailure && i > 0:
			// CriticalNodes has the warning. A sentence without a cause only restates it.
			s.isDetail = c.Cause == ""
		}
		sentences = append(sentences, s)
	}
	return sentences
}

// composeVerdict divides sentences among the explanation, the caveats and the details of the verdict
// on status.
func composeVerdict(status *health.Status, label string, sentences []sentence) Verdict {
	demoteRepeatedRisk(sentences)
	slices.SortStableFunc(sentences, func(a, b sentence) int { return cmp.Compare(a.rank, b.rank) })
	var explanation, caveats, details []sentence
	for i, s := range sentences {
		// Whether data is lost matters more than the next failure, and is the first of the caveats.
		followsDataRisk := status.Data == health.AtRisk && s.topic == lint.TopicRedundancy
		isLeading := i < leadingSentences && s.rank < rankConsequence && !followsDataRisk
		switch {
		case i == 0, s.isEssential, isLeading:
			explanation = append(explanation, s)
		case s.isDetail:
			details = append(details, s)
		default:
			caveats = append(caveats, s)
		}
	}
	if answer := describeDataLoss(status); answer != "" {
		caveats = slices.Insert(caveats, 0, sentence{text: answer, topic: lint.TopicData})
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

// demoteRepeatedRisk turns the sentence about missing copies into a detail if other essential
// sentences say what became of each of its nodes.
func demoteRepeatedRisk(sentences []sentence) {
	i := slices.IndexFunc(sentences, func(s sentence) bool { return s.kind == health.UnderReplicated })
	if i < 0 {
		return
	}
	explained := make(map[cluster.NodeID]bool)
	for k, s := range sentences {
		if k != i && s.isEssential {
			for _, id := range s.nodes {
				explained[id] = true
			}
		}
	}
	if lists.All(sentences[i].nodes, func(id cluster.NodeID) bool { return explained[id] }) {
		sentences[i].rank = rankConsequence
		sentences[i].isEssential = false
		sentences[i].isDetail = true
	}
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
