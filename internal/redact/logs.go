package redact

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// redactLog redacts a server log, and writes it in Restate's compact log format.
func (r *rewriter) redactLog(source *text.Source, logs []*serverlog.Log) (out []byte, err error) {
	failures := fatalErrors(logs)
	file, err := source.OpenRegular()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	_, err = serverlog.ReadFrom(file, source, func(line serverlog.Line) {
		if !r.chargeWork(workPerRecord) {
			return
		}
		if line.Labels != "" {
			out = fmt.Appendf(out, "%s | ", r.replaceName(line.Labels))
		}
		redacted := r.redactLogMessage(line.Text)
		if redacted != "" && r.chargeWork(len(line.Text)/4) {
			kind, cause := line.Failure()
			if complete, ok := failures[line.Time]; ok && kind == serverlog.FatalError {
				cause = complete
			}
			if shown := cmp.Or(cause.Phrase, r.pseudonym("", cause.Quote)); shown != "" {
				redacted += cause.Label + shown
			}
		}
		level := "INFO"
		if line.IsWarning {
			level = "WARN"
		}
		out = fmt.Appendf(out, "%s %s restate_server: %s\n",
			line.Time.UTC().Format(time.RFC3339Nano), level, cmp.Or(redacted, "not shown"))
	})
	return out, err
}

// fatalErrors returns the cause of each fatal error in logs, by the time of its message. It includes
// what the lines after the message say.
func fatalErrors(logs []*serverlog.Log) map[serverlog.Time]serverlog.Cause {
	failures := make(map[serverlog.Time]serverlog.Cause)
	for _, log := range logs {
		for i := range log.Messages {
			if m := &log.Messages[i]; m.Kind == serverlog.FatalError {
				failures[m.Time] = m.Cause()
			}
		}
	}
	return failures
}

// redactLogMessage keeps the longest allowlisted prefix of a log message and the phrases allowed
// after that prefix. It returns "" if no prefix matches.
func (r *rewriter) redactLogMessage(text string) string {
	prefix := ""
	var phrases *regexp.Regexp
	for _, rule := range loadAllowlist().log {
		found := rule.prefix.FindString(text[:min(len(text), maxPrefixSize)])
		if found == prefix+" " { // the parser's spelling of a listed prefix
			prefix = found
		} else if len(found) > len(prefix) {
			prefix, phrases = found, rule.phrases
		}
	}
	if phrases == nil {
		return ""
	}
	rest := r.redactMessage(phrases, text[len(prefix):])
	continuesList := strings.HasSuffix(prefix, "[") && !strings.HasPrefix(text[len(prefix):], " ")
	// Restate's pretty log format quotes the value of a field. Redacted logs are written in the
	// compact format, in which that quotation mark would become the first character of the message.
	prefix = strings.Replace(prefix, `: "`, ": ", 1)
	if strings.HasSuffix(prefix, " ") { // the parser needs that space, and trims it at the end of a line
		return prefix + cmp.Or(rest, "...")
	}
	if rest == "" || continuesList {
		return prefix + rest
	}
	return prefix + " " + rest
}

// redactMessage keeps only the parts of text that match the given regexp. Within those parts, it
// redacts the names that the regexp's capturing groups match.
func (r *rewriter) redactMessage(phrases *regexp.Regexp, text string) string {
	text = text[:min(len(text), maxMessageSize)]
	if !r.chargeWork(len(text) * len(phrases.String()) / 1000) {
		return ""
	}
	var out []byte
	previousEnd := 0
	for _, match := range phrases.FindAllStringSubmatchIndex(text, -1) {
		start, end := match[0], match[1]
		if start > previousEnd && len(out) > 0 {
			out = append(out, ' ')
		}
		phrase := text[start:end]
		for group := range slices.Chunk(match[2:], 2) {
			if nameStart, nameEnd := group[0], group[1]; nameStart >= 0 {
				phrase = strings.TrimSuffix(text[start:nameStart], `"`) + r.replaceMentioned(text[nameStart:nameEnd])
			}
		}
		out = append(out, phrase...)
		previousEnd = end
	}
	return string(out)
}

// replaceMentioned redacts a URL, IP address or other name that a message mentions.
func (p *pseudonymizer) replaceMentioned(name string) string {
	if strings.Contains(name, "://") {
		return p.replaceAddress(strings.TrimRight(name, "':"))
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return p.replaceHost(name)
	}
	return p.replaceName(name)
}
