package serverlog

import "strings"

var ReadIncidentLogs, LineWrappers = readIncidentLogs, lineWrappers

// KnownTexts returns the identifying text of each known message.
func KnownTexts() (texts []string) {
	for key := range messagePatterns {
		parts := strings.Split(key, "…")
		texts = append(texts, parts[len(parts)-1])
	}
	return texts
}
