package load

import (
	"bytes"
	"encoding/json"

	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/text"
)

// A description says which databases a capture was made from whose documents are all that is left of them. Texts writes one.
type description struct {
	Databases []*stores.Store
}

// descriptionHead begins it.
const descriptionHead = `{"Databases":[`

// describe leaves out of databases what they have of values, but for the codec.
func describe(databases []*stores.Store) []byte {
	var d description
	for _, store := range databases {
		without := *store
		without.Values = headsOf(store.Values)
		without.Deleted = headsOf(store.Deleted)
		without.History = nil
		d.Databases = append(d.Databases, &without)
	}
	printed, _ := json.Marshal(d) // made of texts and numbers
	return printed
}

func headsOf(values []stores.Value) (heads []stores.Value) {
	for _, v := range values {
		v.Payload = v.Payload[:min(len(v.Payload), 1)]
		heads = append(heads, v)
	}
	return heads
}

// described returns the databases that a file describes; nil for any other file.
func described(source *text.Source) []*stores.Store {
	var d description
	if source.Size > mostDescribed || !bytes.HasPrefix(source.Head(int64(len(descriptionHead))), []byte(descriptionHead)) || json.Unmarshal(source.Head(mostDescribed), &d) != nil {
		return nil
	}
	for _, store := range d.Databases {
		if store == nil || store.Raft != nil && !store.Raft.Sound() {
			return nil
		}
	}
	return d.Databases
}

// mostDescribed bounds a description, in bytes.
const mostDescribed = 4 << 20
