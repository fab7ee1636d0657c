package serverlog

import "strings"

var LogsOf, Wraps = logsOf, wraps

// Known are the texts by which messages are known.
func Known() (texts []string) {
	for key := range forms {
		parts := strings.Split(key, "…")
		texts = append(texts, parts[len(parts)-1])
	}
	return texts
}
