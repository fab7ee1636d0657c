package load

import (
	"bufio"
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Collector reads the captures and the server logs that Loader.Collect finds.
type Collector interface {
	// ReadCapture returns an error if the capture has no usable content.
	ReadCapture(Capture) error
	// ReadLogFile reads file if it is a server log. dir is the directory of the path argument,
	// which distinguishes files of the same name from different hosts.
	ReadLogFile(file Entry, dir string) (isLog bool, err error)
	// ReadLogStream reads in if it starts like a server log, and otherwise consumes nothing.
	ReadLogStream(name string, in *bufio.Reader) (isLog bool, err error)
}

// Collect passes all server logs and captures at or below paths to collector, including those in
// archives. The path "-" reads l.Stdin: a log is streamed, and other input is buffered in memory.
// Loose files form one capture, as for Find.
//
// The error has a *PathError for each path or file that was unreadable or skipped (ErrSkipped).
func (l Loader) Collect(collector Collector, paths ...string) error {
	c := &collection{finder: l.newFinder(), collector: collector}
	c.keepsFiles = true
	for _, arg := range paths {
		if err := c.readPath(arg); err != nil {
			c.reportError(arg, err)
		}
	}
	loc, capture, ok := c.looseCapture()
	if ok {
		if err := c.readCapture(capture); err != nil {
			c.reportError(cmp.Or(loc.displayPath, capture.Name), err)
		}
	}
	return c.errs.ErrorOrNil()
}

// A collection is the state of one call of Loader.Collect.
type collection struct {
	*finder
	collector    Collector
	logFileCount int
	currentDir   string // directory of the path argument being read
}

func (c *collection) readPath(arg string) error {
	dir, _ := cutEllipsis(arg)
	if dir == stdinPath {
		in := bufio.NewReaderSize(c.stdin, documents.SniffSize)
		isLog, err := c.collector.ReadLogStream(stdinName, in)
		if isLog {
			return err
		}
		c.stdin = in
	}
	loc, isDir, err := c.locate(dir)
	if err != nil {
		return err
	}
	c.currentDir = loc.absPath
	if loc.archivePath != "" || !isDir {
		c.currentDir = path.Dir(loc.place())
	}
	defer c.reportArchiveReadErrors(loc)
	if isDir {
		return c.readDir(loc)
	}
	return c.readFile(loc)
}

// reportArchiveReadErrors reports what could not be read of the archives and compressed files at,
// above and below loc. A log in them would otherwise just seem to end early.
func (c *collection) reportArchiveReadErrors(loc location) {
	for _, readErr := range archiveReadErrors(loc) {
		affected := loc
		if !isAtOrBelow(loc.dir, readErr.Path) {
			affected = loc.child(loc.relative(readErr.Path))
		}
		c.reportError(affected.displayPath, readErr.Err)
	}
}

// readFile reads the file at loc, which may be a server log, a document or a store.
func (c *collection) readFile(loc location) error {
	file := Entry{Name: loc.dir, Role: RoleOther, Source: text.NewSource(loc.fsys, loc.dir)}
	isLog, err := c.collector.ReadLogFile(file, c.currentDir)
	if isLog {
		return err
	}
	class := c.classify(loc.fsys, loc.dir, true)
	isLoose := c.collectIfLoose(loc, class)
	if !isLoose {
		return c.readCapture(newFileCapture(loc, class.role))
	}
	return nil
}

// readCapture passes capture to the collector, and returns errNoLogOrCapture if it is unreadable.
func (c *collection) readCapture(capture Capture) error {
	if err := c.collector.ReadCapture(capture); err != nil {
		return errNoLogOrCapture
	}
	return nil
}

var (
	errNoLogOrCapture = errors.New("contains neither a Restate server log nor a capture")
	// ErrSkipped is the reason in a PathError of Collect for a .log file that contains no message
	// of a Restate server.
	ErrSkipped = errors.New("skipped: contains no Restate server messages")
)

// readDir reads the captures and server logs in and below the directory loc.
func (c *collection) readDir(loc location) error {
	logsBefore := c.logFileCount
	errsBefore := len(c.errs.Errors)
	s, found := c.search(loc, true)
	s.reportUnreadable(nil)
	for _, match := range found {
		capture := s.capture(match)
		capture.Files = slices.DeleteFunc(capture.Files, func(file string) bool {
			return strings.HasPrefix(file, logsDir+"/") // left to readIfLog
		})
		_ = c.collector.ReadCapture(capture) // its logs may be all that is usable
	}
	s.walk(s.root, func(d *folder) bool {
		for _, f := range d.files {
			if err := c.readIfLog(loc, f); err != nil {
				c.reportError(loc.child(loc.relative(f.path)).displayPath, err)
			}
		}
		return true
	})
	if c.logFileCount == logsBefore && len(found) == 0 && len(c.errs.Errors) == errsBefore {
		return errNoLogOrCapture
	}
	return nil
}

// readIfLog reads f, a file below the directory loc, if it is a server log. It returns ErrSkipped
// for any other text file with the extension .log.
func (c *collection) readIfLog(loc location, f *file) error {
	if f.err != nil || f.role == RoleStore || f.role == RoleDatabase || f.role.isSnapshot() {
		return nil //nolint:nilerr // the search reports f.err
	}
	name := loc.relative(f.path)
	source, _ := sniff(loc.fsys, text.NewSource(loc.fsys, f.path))
	source.Name = text.Untrusted(name)
	isLog, err := c.collector.ReadLogFile(Entry{name, f.role, source}, c.currentDir)
	if isLog {
		c.logFileCount++
		return err
	}
	if path.Ext(f.path) == ".log" && !c.formats.IsStoreFileName(f.path) {
		return ErrSkipped
	}
	return nil
}
