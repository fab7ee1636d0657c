package snapshots

import (
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// lists are the fields that are read element by element, with what an element is.
var lists = map[string]string{
	"nodes": "node", "partitions": "partition",
	"deployments_v2": "deployment", "deployments": "deployment", "subscriptions": "subscription", "kafka_clusters": "Kafka cluster",
}

// A draft also has the logs, which are decoded while they are read: their text is too large to be held.
type draft struct {
	documents.Draft
	logs *Logs
}

// readDraft reads the object that comes next.
func readDraft(w *text.Window, source *Source) *draft {
	d := new(draft)
	d.Read(w, source, d.readList)
	return d
}

func (d *draft) readList(w *text.Window, name string) (done bool, err error) {
	if name == "logs" {
		d.logs = &Logs{Document: d.Document}
		return true, w.Each('[', text.MaxElements, (&logsReader{Draft: &d.Draft, logs: d.logs, w: w}).log)
	}
	if lists[name] == "" {
		return false, nil
	}
	return true, d.ReadList(w, name, lists[name])
}
