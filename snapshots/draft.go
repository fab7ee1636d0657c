package snapshots

import "restate-lint/snapshots/documents"

// A draft also has the logs, which are decoded while they are read: their text is too large to be held.
type draft struct {
	documents.Draft
	logs *Logs
}
