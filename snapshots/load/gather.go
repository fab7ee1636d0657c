package load

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// logHead is how much of standard input tells whether it is a log of a server.
const logHead = 64 << 10

// ReadAll reads all server logs and all snapshots that paths name, wherever they lie in directories and archives. The path "-" means standard
// input: a log is read as it comes, of anything else up to 1 GiB is held in memory. The error has a *PathError for each path and file that could
// not be read or was skipped (ErrSkipped); the rest is returned with it.
func ReadAll(stdin io.Reader, paths ...string) ([]*serverlog.Log, []*snapshots.Snapshot, error) {
	g := &gatherer{finder: newFinder(stdin)}
	for _, given := range paths {
		if err := g.gather(given); err != nil {
			g.problem(given, err)
		}
	}
	return g.logs, g.snapshots, g.problems.ErrorOrNil()
}

type gatherer struct {
	*finder
	logs      []*serverlog.Log
	snapshots []*snapshots.Snapshot
	from      string // the folder of what is read
}

// readLog reads the logs in a file. Files of several hosts may have the same name.
func (g *gatherer) readLog(source *text.Source) error {
	logs, err := serverlog.Read(source)
	for _, log := range logs {
		log.Folder = g.from
	}
	g.logs = append(g.logs, logs...)
	serverlog.Forget(g.logs)
	return err
}

func (g *gatherer) gather(given string) error {
	dir, _ := cutEllipsis(given)
	if dir == standardInput {
		in := bufio.NewReaderSize(g.stdin, logHead)
		if head, _ := in.Peek(logHead); serverlog.IsLog(head) {
			logs, err := serverlog.ReadFrom(in, text.FromBytes(stdinName, nil), nil)
			g.logs = append(g.logs, logs...)
			return err
		}
		g.stdin = in
	}
	at, isFolder, err := g.locate(dir)
	if err != nil {
		return err
	}
	g.from = at.absolute
	if at.file != "" || !isFolder {
		g.from = path.Dir(cmp.Or(at.file, at.absolute))
	}
	if isFolder {
		return g.below(at)
	}
	return g.one(at)
}

// one reads a file that is a log, a document or a store.
func (g *gatherer) one(at folder) error {
	source := text.NewSource(at.fsys, at.dir)
	if serverlog.HasLog(source) {
		return g.readLog(source)
	}
	s, err := fileCapture(at).Read()
	if isUTF16(source) {
		return errUTF16
	} else if err != nil {
		return errNothing
	}
	g.snapshots = append(g.snapshots, s)
	return nil
}

var (
	errNothing = errors.New("holds neither a log of a Restate server nor a capture")
	errUTF16   = errors.New("UTF-16, as PowerShell writes it: save it as UTF-8")
	// ErrSkipped says that a file is called a log, but is none of a server.
	ErrSkipped = errors.New("skipped, as it has no message of a Restate server")
)

// isUTF16 reports whether a file is a log of a server, but with two bytes for each character.
func isUTF16(source *text.Source) bool {
	head := source.Head(logHead)
	marked := bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
	return marked && serverlog.IsLog(bytes.ReplaceAll(head[2:], []byte{0}, nil))
}

// ofRocksDB are the names that RocksDB gives its own logs.
var ofRocksDB = regexp.MustCompile(`^\d{6,}\.log$`)

// below reads what is in a folder and below it.
func (g *gatherer) below(at folder) error {
	logs := len(g.logs)
	problems := len(g.problems.Errors)
	captures := g.walk(at, 0)
	for _, one := range captures {
		files := slices.DeleteFunc(one.files, func(file string) bool { return strings.HasPrefix(file, logsFolder+"/") }) // they are read below
		if s, err := captureOf(one.at, files).Read(); err == nil {
			g.snapshots = append(g.snapshots, s)
		}
	}
	if err := g.readLogs(at); err != nil {
		return err
	}
	if len(g.logs) == logs && len(captures) == 0 && len(g.problems.Errors) == problems {
		return errNothing
	}
	return nil
}

// readLogs reads the logs in a folder and below it. Other files are passed over, and named if they are called logs.
func (g *gatherer) readLogs(at folder) error {
	return fs.WalkDir(at.fsys, at.dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || entry.IsDir() && strings.HasPrefix(entry.Name(), ".") && name != at.dir:
			return fs.SkipDir
		case entry.IsDir():
			return nil
		}
		source := unpacked(text.NewSource(at.fsys, name), at.fsys)
		label := cmp.Or(strings.TrimPrefix(strings.TrimPrefix(name, at.dir), "/"), path.Base(name))
		shown := filepath.Join(at.shown, filepath.FromSlash(label))
		switch {
		case serverlog.HasLog(source):
			source.Name = text.Untrusted(label)
			err = g.readLog(source)
		case isUTF16(source):
			err = errUTF16
		case path.Ext(name) == ".log" && !ofRocksDB.MatchString(path.Base(name)):
			err = ErrSkipped
		}
		if err != nil {
			g.problem(shown, err)
		}
		return nil
	})
}
