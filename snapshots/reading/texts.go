package reading

import (
	"bytes"
	"errors"
	"io"

	"restate-lint/snapshots"
	"restate-lint/snapshots/stored"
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
	add := func(name string, source *text.Source) error {
		if has[name] {
			return nil
		}
		has[name] = true
		if source.Size > room {
			return errTooMuch
		}
		content, err := source.Open(0)
		if err != nil {
			return err
		}
		defer content.Close()
		held := bytes.NewBuffer(make([]byte, 0, max(source.Size, 0)+bytes.MinRead))
		size, err := held.ReadFrom(io.LimitReader(content, room+1))
		room -= size
		if err == nil && room < 0 {
			err = errTooMuch
		}
		texts = append(texts, Text{name, held.Bytes()})
		return err
	}
	for _, name := range c.Files {
		source := unpacked(text.NewSource(c.FS, name), c.FS)
		content, err := source.OpenRegular()
		if err != nil {
			return nil, 0, err
		}
		_ = content.Close() // only its size was wanted
		if stored.IsStore(name, source.Head(stored.HeadSize), source.Size) {
			continue
		}
		if err := add(name, source); err != nil {
			return nil, 0, err
		}
	}
	if len(s.Stores) > 0 {
		texts = append(texts, Text{Databases, describe(s.Stores)})
	}
	for _, d := range s.Documents {
		name := string(d.Source.Name)
		if d.Kind == snapshots.LogStore { // the description has it
			continue
		} else if s.StoreOf(d.Source) != nil {
			name = metadataFolder + "/" + d.Key() + ".json"
			if has[name] { // a file with the same document, or with an error instead
				name = metadataFolder + "/stored/" + d.Key() + ".json"
			}
		}
		if err := add(name, d.Source); err != nil {
			return nil, 0, err
		}
	}
	for _, config := range s.Configs { // a compose file may name them
		if err := add(string(config.Source.Name), config.Source); err != nil {
			return nil, 0, err
		}
	}
	return texts, len(s.Stores), nil
}
