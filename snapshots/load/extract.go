package load

import (
	"errors"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/text"
)

// A File is the content of one file of a capture, or of one document from a store in the capture.
type File struct {
	// Name is the slash-separated path relative to the capture.
	Name    string
	Content []byte
}

// StoreSummaryFile is the name of the File in which Extract describes the capture's stores.
const StoreSummaryFile = "databases.json"

// maxExtractedSize bounds the total size of the files that Extract returns, in bytes. The
// largest log metadata that Restate can send is 64 MiB.
const maxExtractedSize = 128 << 20

var errCaptureTooLarge = errors.New("larger than 128 MiB: remove unneeded files from the capture")

// Extract returns the capture as plain files in memory: its own files, decompressed, and the
// documents of its stores as JSON. The stores themselves are replaced by a summary,
// StoreSummaryFile, so their other content is omitted. storeCount is the number of stores.
//
// It returns an error if a file cannot be read, or if the files exceed 128 MiB in total.
func Extract(capture Capture) (files []File, storeCount int, err error) {
	var sources []*text.Source
	parsed, err := read(capture, func(source *text.Source) { sources = append(sources, source) })
	if err != nil {
		return nil, 0, err
	}
	remaining := int64(maxExtractedSize)
	added := make(map[string]bool)
	add := func(name string, source *text.Source) {
		if !added[name] && err == nil {
			var content []byte
			content, err = source.Load(remaining)
			added[name] = true
			remaining -= int64(len(content))
			files = append(files, File{name, content})
		}
	}
	for _, source := range sources {
		add(string(source.Name), source)
	}
	if parsed.Repository != nil && parsed.Repository.IsCopy { // a listing replaces the data files
		files = append(files, File{"snapshots/copied-files.txt", repository.ListCopies(capture.FS, capture.Files)})
	}
	if len(parsed.Stores) > 0 {
		files = append(files, File{StoreSummaryFile, encodeStoreSummary(parsed.Stores)})
	}
	for _, document := range parsed.Documents {
		name := string(document.Source.Name)
		if document.Kind == documents.LogStore { // included in the store summary
			continue
		}
		if parsed.StoreOf(document.Source) != nil {
			name = "metadata/" + document.Key() + ".json"
			// the capture has a file with the same document, or with an error message in its place
			if added[name] {
				name = "metadata/stored/" + document.Key() + ".json"
			}
		}
		add(name, document.Source)
	}
	for _, config := range parsed.Configs { // files that a compose file mounts may not be in capture.Files
		add(string(config.Source.Name), config.Source)
	}
	if errors.Is(err, text.ErrSourceTooLarge) {
		err = errCaptureTooLarge
	}
	return files, len(parsed.Stores), err
}
