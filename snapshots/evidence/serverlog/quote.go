package serverlog

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/snapshots/text"
)

// Place returns the file and the line at which m begins, such as "n1.log:8". A report prints it
// beside a quote, so that the user can read what the quote omits.
func (m *Message) Place() string { return fmt.Sprintf("%v:%d", m.Source.Name, m.Line) }

// quoteError returns the part of an error message that states the cause, masked and shortened by
// quoteClause. If the message contains a phrase of reasonTable, the quote begins with the clause
// that contains the phrase. Otherwise it is the first cause after "Caused by:", or else the given
// fallback.
func quoteError(message, fallback string) string {
	message = maskCredentials(message) // a clause may begin between a credential and its label
	if reason, at := findKnownError(message); reason != "" {
		before := message[max(at-maxClauseLength, 0):at]
		if clause := clauseStartPattern().FindStringIndex(before); clause != nil {
			at -= len(before) - clause[1]
		} else if at <= maxClauseLength { // the message begins with this clause
			at = 0
		}
		return quoteClause(message[at:])
	}
	if cause := causedByPattern().FindStringIndex(message); cause != nil {
		return quoteClause(message[cause[1]:])
	}
	return quoteClause(fallback)
}

// maxClauseLength is how many bytes before a known text are searched for the start of its clause.
const maxClauseLength = 60

// maxQuotePart is how many bytes quoteClause keeps at each end of a long error. The beginning says
// what failed, and the end why, because Restate appends each cause to the error that wraps it.
const maxQuotePart = 100

// quoteClause returns the first sentence of an error, with everything masked that may be secret,
// and sanitized for output. It omits the leading "... failed: " wrappers, the fields of the log
// message, and everything after a double quote that remains after masking. A long sentence loses
// words in its middle. A failed assertion keeps its prefix, without which the condition would read
// like a fact.
func quoteClause(text string) string {
	clause := quoteTrailerPattern().ReplaceAllString(maskValues(text), "")
	if clause = maskTokens(clause); !strings.HasPrefix(clause, "assertion ") {
		clause = quoteWrapperPattern().ReplaceAllString(clause, "")
	}
	clause = quoteNoisePattern().ReplaceAllString(clause, "")
	if len(clause) > 2*maxQuotePart {
		head := clause[:maxQuotePart]
		_, tail, _ := strings.Cut(clause[len(clause)-maxQuotePart:], " ")
		clause = head[:strings.LastIndexByte(head, ' ')+1] + "… " + tail
	}
	return strings.Clone(strings.TrimRight(clause, " .:[{"))
}

// MaskSecrets returns a line of unknown text, with everything masked that may be secret.
func MaskSecrets(line string) string { return maskTokens(maskValues(line)) }

// maskTokens replaces each token of clause with "…", unless it consists only of plain words,
// numbers and ids, as a path or "Lsn(12)" may. Tokens are separated by spaces, and the punctuation
// around a token stays. A token is masked as a whole, because parts of a key can look like words.
func maskTokens(clause string) string {
	tokens := strings.Fields(clause)
	for i, token := range tokens {
		core := strings.Trim(token, "()[]{}<>'`\\,.:;!?-")
		if slices.ContainsFunc(tokenSeparatorPattern().Split(core, -1), isUnquotable) {
			tokens[i] = strings.Replace(token, core, "…", 1)
		}
	}
	return repeatedMaskPattern().ReplaceAllString(strings.Join(tokens, " "), "…")
}

func isUnquotable(part string) bool {
	return !quotablePattern().MatchString(part) || unpronounceablePattern().MatchString(part)
}

// maskValues hides the values in an error message that may be secret even if they consist of plain
// words. It reduces a URL to its scheme, a labelled credential or a quoted value to "…", and
// an XML or HTML response to its error code. If the cause itself is in double quotes, they are
// changed to single quotes, because a double quote ends a message in the "json" log format.
//
// If a quoted value contains quotes itself, the pattern ends the value at the first inner quote. A
// word that directly follows that quote is therefore masked too.
func maskValues(message string) string {
	message = responseBodyPattern().ReplaceAllString(message, "$1")
	message = urlPattern().ReplaceAllString(message, "://…")
	message = replaceUnless(singleQuotedPattern(), quotedNamePattern(), maskCredentials(message), "$1…$2")
	message = quotedCausePattern().ReplaceAllString(message, "$1'$2'")
	return quotedValuePattern().ReplaceAllString(message, "$1…")
}

// maskBackticks hides what a panic quotes in backticks, such as the string that it could not slice.
// That text may contain backticks itself, so the mask extends to the last one. The names in Rust's
// standard panics stay.
func maskBackticks(payload string) string {
	return backtickedPattern().ReplaceAllString(rustNamePattern().ReplaceAllString(payload, "$1"), "…")
}

// maskCredentials replaces the word after a label such as "password" with "…".
func maskCredentials(message string) string {
	return replaceUnless(credentialPattern(), prosePattern(), message, "$1…")
}

// replaceUnless replaces those matches of pattern in message that do not match exception.
func replaceUnless(pattern, exception *regexp.Regexp, message, replacement string) string {
	return pattern.ReplaceAllStringFunc(message, func(match string) string {
		if exception.MatchString(match) {
			return match
		}
		return pattern.ReplaceAllString(match, replacement)
	})
}

// The kinds of token that a quote may contain. Their lengths are limited, because keys are long.
const (
	// plainWord matches "refused", "Connection", "UNAVAILABLE", and codes such as "NoSuchBucket".
	plainWord = `[a-z]{1,16}|[A-Z]{1,12}|gRPC|[A-Z]{0,4}([A-Z][a-z]{1,15}){1,5}[A-Z]{0,4}`
	// compoundWord matches "log-server", "max_retries", "latest.json" and "000018.sst". A passphrase
	// usually has more than three words.
	compoundWord = `([A-Z]?[a-z]{1,12}|\d{1,6})([-_.]([a-z]{1,12}|[a-z]?\d{1,6}|\dxx)){1,2}`
	// number matches a count, a version or an IPv4 address, with an optional unit.
	number = `-?\d{1,20}(\.\d{1,9}){0,3}([a-z]{1,2}|[KMGT]i?B|%)?`
	// restateID matches "N1", "v12", "RT0002", the ids of invocations, snapshots, deployments and
	// subscriptions, and the pseudonym of an error in a redacted log.
	restateID = `([A-Za-z]{1,2}|META)\d{1,6}|name\d{6}|(inv|snap|dp|sub)_1[0-9A-Za-z]{1,63}`
)

var (
	// quotablePattern matches a part of a token that may be quoted, with an optional port or generation.
	quotablePattern = text.LazyRegexp(`^(` + plainWord + `|` + compoundWord + `|` + number + `|` + restateID +
		`)?(:\d{0,5})?$`)
	unpronounceablePattern = text.LazyRegexp(`^[a-z]*[b-df-hj-np-tv-xz]{6}[a-z]*$`)
	tokenSeparatorPattern  = text.LazyRegexp(`[/,()\[\]{}'…]|::|\.\.`)
	repeatedMaskPattern    = text.LazyRegexp(`…( …)+`)
)

// restOfWord is a regular expression for the text up to the next space or double quote, without
// trailing punctuation.
const restOfWord = `[^\s"]*[^\s"\\\])':,.]`

var (
	clauseStartPattern  = text.LazyRegexp(`(?s)^.*(: |\n|[="])`)
	causedByPattern     = text.LazyRegexp(`Caused by:(\s|\\n)*(0: )?`)
	quoteTrailerPattern = text.LazyRegexp(`(?s)([.!] |  +[^- ]| [\w.]+=[^=:\s]|"|\n|\\n| restate\.error\.code).*`)
	quoteWrapperPattern = text.LazyRegexp(`^(([^:]|:[^ ])*(failed|error): )+`)
	quoteNoisePattern   = text.LazyRegexp("[^ -~…]|[`$\\\\<>#]")
	responseBodyPattern = text.LazyRegexp(`(?s)<(?i:\?xml|!doctype|html|error>)(?:.*?<Code>(\w+)</Code>)?.*`)
	quotedCausePattern  = text.LazyRegexp(`(message: |error: |\(None, )\\?"([^",}\n][^"\n]*)"`)
	quotedValuePattern  = text.LazyRegexp(`([ (])\\?"[^",}\n][^"\n]*"(?:\w[^\s"]*)?`)
	singleQuotedPattern = text.LazyRegexp(`(\w*[ (=:\[])'[^'\s][^'\n]*'(\B)`)
	quotedNamePattern   = text.LazyRegexp(`^(?i:cluster|node|name|version) `)
	backtickedPattern   = text.LazyRegexp("(?s)`(.*`|.*)")
	rustNamePattern     = text.LazyRegexp("`" + `([A-Z]\w*::\w+\(\)|Poll::Ready|None|Ok|Err|async fn|left [=!]= right)` + "`")
	// urlPattern matches a URL from "://" on. A mistyped URL may have any character in its password,
	// so after "user:" the password extends to the last "@" of the clause. If the text after the colon
	// cannot be a port number, the password may also extend to a later "@", or to a "/".
	urlPattern = text.LazyRegexp(`://([^/:\n]*:[^ ]([^:\n-]|[:-]+[^ :-])*[:-]*@|` +
		`[^\s/:\[]*:\d*[^\d\s/:,.'"\\\])](.*@|[^/\n]*/)|\S*@)?(` + restOfWord + `)?`)
	credentialPattern = text.LazyRegexp(`(?i)((?:(?:bearer|basic|pass(?:word|wd|phrase)|token|signature|` +
		`credential|authorization: \w+|(?:access|account|api|private|secret)[ _-]?key(?:[ _-]?id)?|secret)` +
		`(?: ?= ?|:? (?:is )?))+)` +
		`(?:'[^'\n]*'|` + restOfWord + `)`)
	// prosePattern matches the exceptions to credentialPattern, such as "token has expired", in which
	// an ordinary word follows the label.
	prosePattern = text.LazyRegexp(`^(?i:token|signature|credential):? (is )?[A-Za-z][a-z]{0,13}$`)
)
