package load

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/text"
)

// Subdirectories of a capture. Documents in metadataDir make its parent directory a capture.
// logsDir holds server logs, and repositoryDir a copy of the partition snapshot repository.
const (
	metadataDir   = "metadata"
	logsDir       = "logs"
	repositoryDir = "snapshots"
)

// scriptArchiveDir is the top-level directory in the archive that `restate-lint capture` writes.
const scriptArchiveDir = "capture"

var (
	// exportDirs are all subdirectories that belong to a capture.
	exportDirs = []string{metadataDir, "config", logsDir, "restatectl", repositoryDir, "sql"}
	// definingDirs are the subdirectories in which a document or a store makes their parent a capture.
	// The output of restatectl and of SQL queries suffices, because a cluster without metadata quorum
	// returns no documents.
	definingDirs = append([]string{metadataDir, "restatectl", "sql", "etcd", "bucket", "object-store"}, nodeDatabaseDirs...)
)

// nodeDatabaseDirs are the databases in a node's data directory that the loader reads.
var nodeDatabaseDirs = []string{"replicated-metadata-server", "log-store"}

// isUnreadDatabaseName reports whether name is that of a database in a node's data directory that
// the loader does not read.
func isUnreadDatabaseName(name string) bool {
	return name == "db" || strings.HasPrefix(name, "db-") || name == "local-loglet" || name == "local-metadata-store"
}

// A Capture is the location of one capture that has not been read yet. Read parses it into a
// snapshots.Snapshot.
type Capture struct {
	// Name distinguishes the capture from the others that the same call of Find returned. It is
	// never an absolute path.
	Name string
	// Files are the slash-separated paths in FS that make up the capture, in reading order. They
	// become the names of the snapshot's sources.
	Files []string
	FS    fs.FS
	// Path is the absolute path of the capture's file or directory, or of the archive that contains
	// it. For several loose files it is their common directory. It is empty for standard input and
	// pipes. It never appears in a report.
	Path string
	// Parts has a single-file capture for each loose file if the capture consists of several, and
	// is nil otherwise. The rest of the directory Path is then not part of the capture.
	Parts []Capture

	loc     location        // where Find found the capture; zero otherwise
	isLoose bool            // Files were named one by one, and not found in a directory
	skipped []documents.Gap // folders with evidence that is not among Files
	roles   map[string]role // of those Files that the search has classified
}

// Read parses the capture's files into a snapshot. Unreadable and unrecognized files are recorded
// as gaps.
//
// Read returns an error only if it finds no document, no server configuration, no pasted evidence
// and no record of an unresponsive cluster. The error then lists every reason. It does not repeat
// the name of the capture, nor that of its only file if the two are equal.
func (c Capture) Read() (*snapshots.Snapshot, error) { return c.read(func(*text.Source) {}) }

// read is Read, and calls onText with each file that is neither part of a store nor snapshot data.
func (c Capture) read(onText func(*text.Source)) (*snapshots.Snapshot, error) {
	r := snapshots.NewReader(c.Name)
	for _, name := range c.possibleOrigins() {
		r.AddInputFile(name)
	}
	if c.isLoose {
		r.ListInputs()
	}
	onlyFile := len(c.Files) == 1
	named := c.isLoose || onlyFile
	var storeFiles []string
	var summarized []*stores.Store // stores that are known only from a store summary
	// bytes of small files to keep in memory; a typical capture has about 500 KB
	bufferBudget := int64(16 << 20)
	skipped := slices.Clone(c.skipped)
	for _, name := range c.Files {
		source, role := c.open(name, &bufferBudget)
		if source != nil {
			onText(source)
		}
		switch {
		case role == roleSnapshotData:
		case role.isStored():
			storeFiles = append(storeFiles, name)
		case role == roleMinIO:
			folder, _, _ := strings.Cut(name, "/")
			skipped = append(skipped, documents.SkippedInput(text.Untrusted(folder), errMinIOFormat.Error()))
		case role == roleLFSPointer:
			r.AddInputFile(name)
			r.AddGap(snapshots.GapForFile(name, errLFSPointer.Error()))
		case role == roleStoreSummary:
			databases := parseStoreSummary(source)
			if summarized = append(summarized, databases...); databases == nil {
				r.AddGap(documents.Gap{Source: source.Name,
					Reason: "damaged, or written by an older restate-lint: run `restate-lint redact` on the original capture again"})
			}
		default:
			r.ReadFile(source, "", named)
		}
	}
	siblingFS := c.FS
	if file, ok := c.FS.(singleFileFS); ok {
		siblingFS = rootedFS(filepath.Dir(file.path))
	}
	r.ReadMounts(siblingFS)
	if hasIncompleteArchive(c.loc, storeFiles) {
		storeFiles = nil // the stores would seem damaged, and yield outdated values
	}
	scanned := storescan.Read(c.FS, storeFiles...)
	for _, name := range scanned.OtherFiles {
		r.ReadFile(text.NewSource(c.FS, name), "", named)
	}
	for _, problem := range scanned.Unreadable {
		r.AddGap(documents.Gap{Source: text.Untrusted(problem.Source), Cause: problem.Cause, Reason: problem.Reason})
	}
	r.ReadStores(scanned.Stores, summarized)
	r.AddRepositoryCopies(repository.ListCopies(c.FS, c.Files))
	for _, gap := range append(archiveGaps(c.loc, c.Files), slices.Compact(skipped)...) {
		r.AddGap(gap)
	}
	s := r.Snapshot()
	// Three inputs are useful without documents: a restate.toml before the cluster exists, the
	// error output of a cluster that did not respond, and pasted tables.
	if len(s.Documents) == 0 && !s.HasOnlySettings() && s.NoResponseReason() == "" && !s.HasPastedEvidence() {
		return s, s.NoDocumentsError(onlyFile, "")
	}
	return s, nil
}

// open returns the role of the file name, and its content unless the file is part of a store or is
// not read at all. It keeps a small file in memory, and subtracts its size from bufferBudget.
func (c Capture) open(name string, bufferBudget *int64) (*text.Source, role) {
	r := cmp.Or(c.roles[name], roleByPath(name))
	if r.isStored() || r == roleSnapshotData || r == roleMinIO {
		return nil, r
	}
	source := text.NewSource(c.FS, name)
	buffered, _ := source.Load(min(*bufferBudget, 1<<20)) // the parser reports any error when it reads the file
	*bufferBudget -= int64(len(buffered))
	source, head := sniff(c.FS, source)
	if r == unclassified {
		r = roleBySignature(c.FS, source, head)
	}
	if r.isStored() {
		return nil, r
	}
	return source, r
}

// possibleOrigins returns the names of the files from which the capture was or may have been read,
// apart from c.Files. An extracted capture usually lies beside its archive, and an archive on
// standard input has lost its name.
func (c Capture) possibleOrigins() []string {
	names := []string{filepath.ToSlash(c.Path), c.Name + ".tar"}
	if path.Base(c.loc.dir) == scriptArchiveDir || filepath.Base(c.Path) == scriptArchiveDir {
		names = append(names, scriptArchiveDir+".tar")
	}
	return names
}

// Read parses the given files of fsys as one capture called name. See Capture.Read for the error.
func Read(name string, fsys fs.FS, files ...string) (*snapshots.Snapshot, error) {
	return Capture{Name: name, FS: fsys, Files: files}.Read()
}

// PrintDocument writes d to w byte for byte as `restatectl metadata get` prints it, regardless of
// the layout of its source. It returns an error if the document is damaged.
func PrintDocument(w io.Writer, d *documents.Document) error {
	raw, err := d.Text()
	if err != nil {
		return err
	}
	printed, err := valuejson.FromJSON(raw)
	if err == nil {
		_, err = w.Write(printed.Text)
	}
	return err
}

// archiveGaps returns a gap for each problem found so far in the archives that contain the capture
// at loc or one of its files.
func archiveGaps(loc location, files []string) (gaps []documents.Gap) {
	tree, ok := loc.fsys.(*archives.FS)
	if !ok {
		return nil
	}
	for _, problem := range tree.Problems() {
		source, affected := problem.Path, true
		switch {
		case source == ".":
			source = path.Base(loc.archivePath)
		// the archive contains the whole capture
		case source == loc.dir || strings.HasPrefix(loc.dir, source+"/"):
			source = path.Base(source)
		default:
			if loc.dir != "." {
				source, affected = strings.CutPrefix(source, loc.dir+"/")
			}
			affected = affected && belongsToCapture(files, source)
		}
		if affected {
			gap := snapshots.GapForFile(source, problem.Err.Error())
			gap.Cause = documents.CauseOf(problem.Err)
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// hasIncompleteArchive reports whether one of files, which are relative to loc, is in an archive
// that was not read to its end because of a limit of restate-lint, or is itself unsupported.
func hasIncompleteArchive(loc location, files []string) bool {
	tree, ok := loc.fsys.(*archives.FS)
	return ok && len(files) > 0 && slices.ContainsFunc(tree.Problems(), func(problem archives.Problem) bool {
		return errors.Is(problem.Err, errors.ErrUnsupported) && slices.ContainsFunc(files, func(file string) bool {
			return problem.Path == "." || strings.HasPrefix(path.Join(loc.dir, file)+"/", problem.Path+"/")
		})
	})
}

// belongsToCapture reports whether the path name is one of a capture's files, or lies in one of its
// subdirectories.
func belongsToCapture(files []string, name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return slices.Contains(exportDirs, archives.TrimExtensions(first)) ||
		slices.ContainsFunc(files, func(file string) bool { return file == name || strings.HasPrefix(file, first+"/") })
}
