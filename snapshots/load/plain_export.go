package load

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
)

// IsPlainExport reports whether c is an ordinary directory on disk into which documents were
// exported, so that a report may be written beside them. It is false for a data directory, a copy
// of a bucket and an unpacked full capture, which must stay as they are. It may open each file of
// c.
func (c CaptureRef) IsPlainExport() bool {
	isExported := func(name string) bool {
		return path.Dir(name) == "." && (hasDocumentName(name) || c.roles[name] >= roleDocument)
	}
	isCopied := func(name string) bool {
		_, role := c.open(name, new(int64))
		return role == roleStore || role == roleDatabase || role == roleMinIO || role.isSnapshot() ||
			isCaptureRecord(name)
	}
	info, err := os.Stat(c.Path)
	isDir := err == nil && info.IsDir() && !c.isLoose
	if !isDir || !slices.ContainsFunc(c.Files, isExported) {
		return false
	}
	return !slices.ContainsFunc(c.Files, isCopied) && !isPartOfCopy(filepath.Clean(realPath(c.Path)))
}

// isPartOfCopy reports whether the directory dir is a subdirectory of a full capture, or is a
// node's data directory or lies directly in one. It examines dir and its parent on disk, because
// the files of the capture do not reveal this.
func isPartOfCopy(dir string) bool {
	parent := filepath.Dir(dir)
	_, err := os.Stat(filepath.Join(parent, documents.CaptureRecordFile))
	isInFullCapture := err == nil && slices.Contains(exportDirs, filepath.Base(dir))
	return isInFullCapture || isNodeDir(dir) || isNodeDir(parent)
}

// isNodeDir reports whether dir is the data directory of a node: it contains the cluster marker
// file and one of a node's databases.
func isNodeDir(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, documents.MarkerFile)); err != nil {
		return false
	}
	entries, _ := os.ReadDir(dir) // the search reports an unreadable directory
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		return isUnreadDatabaseName(entry.Name()) || slices.Contains(nodeDatabaseDirs, entry.Name())
	})
}

// EvidencePaths returns the files and folders of c that contain information about the cluster,
// whether they are read or skipped. It is meant for a capture for which IsPlainExport is true.
// Unlike c.Files, it omits earlier reports and unrelated files. The paths are slash-separated, and
// relative to c.Path.
func (c CaptureRef) EvidencePaths() []string {
	return append(c.inputFiles(), lists.Map(c.Gaps(), func(gap documents.Gap) string { return string(gap.Source) })...)
}

// inputFiles returns the files of c that affect its report. These include unreadable files and
// failed exports, which contribute only an error.
func (c CaptureRef) inputFiles() []string {
	return lists.Filter(c.Files, func(name string) bool {
		class := classify(c.FS, name, false)
		return class.role != roleOther || class.err != nil || class.isFailedOutput
	})
}
