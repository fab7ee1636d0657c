package load

import (
	"errors"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/text"
)

// A Text is a file of a snapshot, or a document that one of its stores holds.
type Text struct {
	// Name is relative to the snapshot, with forward slashes.
	Name    string
	Content []byte
}

// Databases is the name of the text that describes the stores of a snapshot.
const Databases = "databases.json"

// mostHeld bounds all texts of a snapshot, in bytes. The largest log metadata that Restate can send has 64 MiB.
const mostHeld = 128 << 20

var errTooMuch = errors.New("more than 128 MiB: leave out what nobody needs")

// Texts returns what the snapshot is read from: its files, unpacked, and the documents of its stores. What else a store has is in none of them. The error
// is non-nil if something cannot be read, or if it is more than fits into memory.
func (c Capture) Texts() (texts []Text, stores int, err error) {
	s, err := c.Read()
	if err != nil {
		return nil, 0, err
	}
	room := int64(mostHeld)
	has := make(map[string]bool)
	add := func(name string, source *text.Source) {
		if !has[name] && err == nil {
			var content []byte
			content, err = source.Hold(room)
			has[name], room = true, room-int64(len(content))
			texts = append(texts, Text{name, content})
		}
	}
	for _, name := range c.Files {
		source := unpacked(text.NewSource(c.FS, name), c.FS)
		if head := source.Head(storescan.HeadSize); !storescan.IsStore(name, head, source.Size) {
			add(name, source)
		}
	}
	if len(s.Stores) > 0 {
		texts = append(texts, Text{Databases, describe(s.Stores)})
	}
	for _, d := range s.Documents {
		name := string(d.Source.Name)
		if d.Kind == documents.LogStore { // the description has it
			continue
		} else if s.StoreOf(d.Source) != nil {
			name = metadataFolder + "/" + d.Key() + ".json"
			if has[name] { // a file with the same document, or with an error instead
				name = metadataFolder + "/stored/" + d.Key() + ".json"
			}
		}
		add(name, d.Source)
	}
	for _, config := range s.Configs { // a compose file may name them
		add(string(config.Source.Name), config.Source)
	}
	if errors.Is(err, text.ErrNoRoom) {
		err = errTooMuch
	}
	return texts, len(s.Stores), err
}
