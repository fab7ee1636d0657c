package load

import (
	"errors"
	"io/fs"
	"slices"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A File is the content of one file of a capture, or of one metadata document that was decoded from
// a database or bucket in the capture.
type File struct {
	// Name is the slash-separated path relative to the capture.
	Name    string
	Content []byte
}

// StoreSummaryFile is the name of the File in which Extract describes the capture's stores, and
// the input that it could not read.
const StoreSummaryFile = "databases.json"

// maxExtractedSize bounds the total size of the files that Extract returns, in bytes. The
// largest log metadata that Restate can send is 64 MiB.
const maxExtractedSize = 128 << 20

var errCaptureTooLarge = errors.New("larger than 128 MiB: remove unneeded files from the capture")

// Extract returns the capture as plain files in memory. The files of the capture are decompressed.
// Its stores (copies of databases and buckets) are replaced by the metadata documents in them, as
// JSON, and by a summary named StoreSummaryFile. Any other content of the stores is omitted.
// storeCount is the number of stores.
//
// It returns an error if a file cannot be read, or if the files exceed 128 MiB in total.
func Extract(capture CaptureRef) (files []File, storeCount int, err error) {
	original := capture.Preread().preread
	if original.err != nil {
		return nil, 0, original.err
	}
	parsed := original.parsed
	result := extraction{isAdded: make(map[string]bool), remaining: maxExtractedSize}
	for _, config := range slices.Concat(parsed.Configs, parsed.InvalidConfigs) {
		if file := config.Source; config.SyntaxError == serverconfig.ErrUTF16 && config.Container == nil {
			// Restate cannot parse the original, so it must not be able to parse the decoded copy either.
			content := slices.Concat(file.Head(file.Size), []byte("\nwas UTF-16\n"))
			result.add(string(file.Name), text.FromBytes("", content))
		}
	}
	for _, source := range original.texts {
		if !parsed.Repository.IsElsewhere(source) {
			result.add(string(source.Name), source)
		}
	}
	if parsed.Repository != nil && parsed.Repository.IsCopy { // a listing replaces the data files
		listing := repository.ListCopies(capture.FS, capture.Files)
		result.files = append(result.files, File{"snapshots/copied-files.txt", listing})
	}
	unread := slices.DeleteFunc(slices.Clone(original.unread), func(gap documents.Gap) bool {
		return gap.Cause == documents.Skipped && !gap.MayBeCapture // which does not affect the result
	})
	if len(parsed.Stores)+len(unread) > 0 {
		result.files = append(result.files, File{StoreSummaryFile, encodeStoreSummary(parsed.Stores, unread)})
	}
	for _, document := range parsed.Documents {
		switch {
		case document.Kind == documents.LogStore: // included in the store summary
		case parsed.Repository.IsElsewhere(document.Source):
		case parsed.StoreOf(document.Source) != nil:
			result.addStoredDocument(document)
		default:
			result.add(string(document.Source.Name), document.Source)
		}
	}
	for _, config := range parsed.Configs { // files that a compose file mounts may not be in capture.Files
		result.add(string(config.Source.Name), config.Source)
		for _, name := range config.MountedFiles() { // an env file is merged into its container
			if info, err := fs.Stat(capture.siblingFS(), name); fs.ValidPath(name) && err == nil && info.Mode().IsRegular() {
				result.add(name, text.NewSource(capture.siblingFS(), name))
			}
		}
	}
	return result.files, len(parsed.Stores), result.err
}

// An extraction collects the result of Extract.
type extraction struct {
	files     []File
	isAdded   map[string]bool // by name
	remaining int64           // bytes that may still be loaded
	err       error
}

// add loads source and appends it to e.files under the given name. It does nothing if that name was
// added before, or if an earlier call failed.
func (e *extraction) add(name string, source *text.Source) {
	if e.isAdded[name] || e.err != nil {
		return
	}
	content, err := source.Load(e.remaining)
	if errors.Is(err, text.ErrSourceTooLarge) {
		err = errCaptureTooLarge
	}
	e.err = err
	e.isAdded[name] = true
	e.remaining -= int64(len(content))
	e.files = append(e.files, File{name, content})
}

// addStoredDocument adds a document from a store under the name that its export would have.
func (e *extraction) addStoredDocument(document *documents.Document) {
	name := "metadata/" + document.Key() + ".json"
	// The name is taken if the capture has a file with the same document, or with an error message in
	// its place.
	if e.isAdded[name] {
		name = "metadata/stored/" + document.Key() + ".json"
	}
	e.add(name, document.Source)
}
