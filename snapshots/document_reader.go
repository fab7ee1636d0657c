package snapshots

import (
	"restate-lint/snapshots/text"
)

// lists are the fields that are read element by element, with what an element is.
var lists = map[string]string{
	"nodes": "node", "partitions": "partition",
	"deployments_v2": "deployment", "deployments": "deployment", "subscriptions": "subscription", "kafka_clusters": "Kafka cluster",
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
		return true, w.Each('[', text.MaxElements, (&logsReader{draft: d, w: w}).log)
	}
	if lists[name] == "" {
		return false, nil
	}
	return true, d.ReadList(w, name, lists[name])
}
