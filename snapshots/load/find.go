// Package reading finds what was captured of clusters, in directories, archives and stores, and reads it.
package load

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	multierror "github.com/hashicorp/go-multierror"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// Find finds the snapshots that paths name, and reads no more than the heads of some files to do so. A path is
//
//   - a file: one snapshot with one source, whatever it holds;
//   - a directory: one snapshot, if a file in it or below its folder metadata holds a document of Restate's metadata
//     or, by its name, was meant to. The files below the other folders that exports use (config, restatectl,
//     snapshots, sql) then belong to the snapshot as well. So do stores: files in the directory itself, below its folders
//     etcd, bucket and object-store, the databases of nodes and of etcd whose data directories it is or holds. A directory
//     that has nothing but one store somewhere below is a snapshot, too;
//   - an archive (tar, zip, gzip, Zstandard: see the package archives): what it holds by the rules for a directory, or
//     the only snapshot that is anywhere in it. A path may go on in an archive as in a directory;
//   - a directory with configurations of servers and nothing else: each file of them;
//   - a directory with the snapshots of partitions and nothing else: what describes them;
//   - DIR/...: every such directory from DIR down, and every snapshot in an archive. Of links to directories, only those in a
//     named directory are followed that lead to the data directory of a node, or to partition snapshots; hidden directories and the export folders of a snapshot are not searched.
//
// Archives that lie in a directory look like directories of the same name; compressed files look like files, which are
// called without what their compression adds to a name.
//
// The captures are sorted by name, every place once. A name is that of the file or directory, or its path below the
// DIR of DIR/..., and has as many parent directories more as it takes to tell captures apart. The error is a
// *multierror.Error with a *PathError for every path that could not be used, and lists them one on a line; the captures of
// the others are returned with it.
func Find(paths ...string) ([]Capture, error) { return FindWith(nil, paths...) }

// FindWith is Find with a standard input, which the path "-" means: a file without a place, called "stdin". Up to 1 GiB
// of it is held in memory. It can be used only once.
func FindWith(stdin io.Reader, paths ...string) ([]Capture, error) {
	f := newFinder(stdin)
	for _, given := range paths {
		if err := f.find(given); err != nil {
			f.problem(given, err)
		}
	}
	return f.captures(), f.problems.ErrorOrNil()
}

// Open reads the one snapshot that a path names: a file, a directory or an archive, as for Find.
func Open(given string) (*snapshots.Snapshot, error) {
	captures, err := Find(given)
	switch {
	case err != nil:
		return nil, err
	case len(captures) != 1:
		return nil, fmt.Errorf("%s: holds %d captures where one is wanted", given, len(captures))
	}
	s, err := captures[0].Read()
	if err != nil {
		return s, fmt.Errorf("%s: %w", given, err)
	}
	return s, nil
}

func newFinder(stdin io.Reader) *finder {
	return &finder{
		stdin: stdin, memory: new(archives.Cache), problems: &multierror.Error{ErrorFormat: lineErrors},
		places: make(map[string]*place), said: make(map[string]bool), names: make(map[string]string), reader: snapshots.NewReader(""),
	}
}

func lineErrors(problems []error) string { return errors.Join(problems...).Error() }

var errNoDocument = errors.New("holds no document of Restate's metadata")

// find adds what one path names.
func (f *finder) find(given string) error {
	dir, everyBelow := cutEllipsis(given)
	at, isFolder, err := f.locate(dir)
	switch {
	case err != nil:
		return err
	case isFolder:
		return f.search(at, everyBelow)
	case everyBelow:
		return errNoFolder
	}
	f.add(at, fileCapture(at), 1)
	return nil
}

// locate returns the folder or the file that a path leads to. An archive is a folder.
func (f *finder) locate(given string) (at folder, isFolder bool, err error) {
	if rest, ok := strings.CutPrefix(filepath.ToSlash(given)+"/", standardInput+"/"); ok && f.stdin != nil {
		in, err := readStdin(f.stdin)
		if err != nil {
			return at, false, err
		}
		f.stdin = nil
		return f.enter(in, folder{absolute: stdinName, label: stdinName, dir: ".", shown: standardInput}, path.Clean(rest))
	}
	given, rest, info, err := splitArchive(given)
	if err != nil {
		return at, false, err
	}
	absolute, err := filepath.Abs(given)
	at = folder{dir: ".", absolute: filepath.ToSlash(absolute), label: filepath.ToSlash(absolute), shown: given}
	switch {
	case err != nil:
		return at, false, err
	case info.Mode().IsRegular():
		return f.enter(oneFile(absolute), at, rest)
	case !info.IsDir():
		return at, false, errors.New("not a regular file")
	}
	at.fsys = archives.NewTree(newDisk(given), f.memory)
	return at, true, nil
}

// search adds the snapshot that a directory or an archive is, or every one that is in it.
func (f *finder) search(at folder, everyBelow bool) error {
	var all []found
	locked := f.locked
	if !everyBelow {
		files, _ := f.list(at)
		all = f.apart(at, files, 0)
	}
	switch {
	case len(all) > 0:
	case at.file != "":
		all = f.inArchive(at, 0)
	default:
		all = f.walk(at, 0)
		if files := onlyStores(at, all); !everyBelow && files != nil {
			all = []found{{at, append(files, f.repository(at, repositoryFolder)...), 0}}
		} else if !everyBelow && len(all) > 0 {
			return &PathError{Err: errors.New("is no capture itself, but there are some below it"), Hint: "try " + Typed(ellipsis(at.shown))}
		}
	}
	switch err := problemOf(at); {
	case len(all) == 0 && f.locked > locked:
		return nil // the folders that nobody may read are reported, and may hold some
	case len(all) == 0 && (f.addConfigurations(at) || f.addRepository(at)):
		return nil
	case len(all) == 0 && f.holdsLogs(at):
		return &PathError{Err: errors.New("holds server logs and no capture"), Hint: "try restate-lint timeline " + Typed(at.shown)}
	case len(all) == 0 && err != nil:
		return fmt.Errorf("%w: %w", errNoDocument, err)
	case len(all) == 0:
		return errNoDocument
	case len(all) > 1 && !everyBelow:
		return &PathError{
			Err:  fmt.Errorf("holds %d captures", len(all)),
			Hint: fmt.Sprintf("name one of them, such as %s, or all of them: %s", Typed(all[0].at.shown), Typed(ellipsis(at.shown))),
		}
	}
	for _, one := range all {
		f.add(one.at, captureOf(one.at, one.files), max(one.depth, 1))
	}
	return nil
}

// addConfigurations adds the configurations of servers in a directory without a snapshot, each by itself. It reports whether there is any.
func (f *finder) addConfigurations(at folder) (found bool) {
	files, _ := f.entries(at)
	for _, name := range files {
		capture := Capture{FS: within(at.fsys, at.dir), Files: []string{name}, alone: true}
		if snapshots.NamesConfiguration(name) && f.reader.HoldsConfiguration(text.NewSource(capture.FS, name)) {
			f.add(at.sub(name), capture, 1)
			found = true
		}
	}
	return found
}

// addRepository adds a directory of partition snapshots and nothing else: of a cluster that lost all its disks, they may be all that is left.
func (f *finder) addRepository(at folder) (found bool) {
	files := f.repository(at, ".")
	if len(files) > 0 {
		f.add(at, captureOf(at, files), 1)
	}
	return len(files) > 0
}

// repository returns the files that describe partition snapshots, from a folder of a directory down.
func (f *finder) repository(at folder, dir string) []string {
	if !at.hasFolder(dir) {
		return nil
	}
	return slices.DeleteFunc(f.below(at, dir), func(name string) bool { return !repository.DescribesSnapshot(name) })
}

// holdsLogs reports whether a directory has logs of servers.
func (f *finder) holdsLogs(at folder) bool {
	files, _ := f.entries(at)
	return slices.ContainsFunc(files, func(name string) bool {
		return path.Ext(name) == ".log" && serverlog.HasLog(text.NewSource(within(at.fsys, at.dir), name))
	})
}

// ellipsis is what finds every snapshot below a directory.
func ellipsis(dir string) string {
	dir = filepath.Clean(dir)
	if dir == "." {
		return "." + string(filepath.Separator) + "..."
	}
	return filepath.Join(dir, "...")
}

// Typed is what was given for a snapshot, as people type it in a shell. Standard input stays "-".
func Typed(given string) string {
	if given == standardInput || strings.HasPrefix(filepath.ToSlash(given), standardInput+"/") {
		return wording.ShellWord(given)
	}
	return wording.ShellPath(given)
}

// cutEllipsis takes DIR/... apart.
func cutEllipsis(given string) (dir string, ok bool) {
	dir, ok = strings.CutSuffix(filepath.ToSlash(given), "/...")
	switch {
	case given == "...":
		return ".", true
	case ok:
		return filepath.FromSlash(cmp.Or(dir, "/")), true
	}
	return given, false
}

// add keeps a capture, once, under the longer one of its names.
func (f *finder) add(at folder, capture Capture, named int) {
	steps := strings.FieldsFunc(strings.TrimPrefix(at.label, filepath.ToSlash(filepath.VolumeName(at.label))),
		func(r rune) bool { return r == '/' })
	capture.Path = filepath.FromSlash(cmp.Or(at.file, at.absolute))
	if at.absolute == stdinName || at.file == stdinName {
		capture.Path = ""
	}
	p := f.places[at.absolute]
	if p == nil || len(p.steps) < len(steps) {
		p = &place{capture: capture, steps: steps}
		f.places[at.absolute] = p
	} else if len(p.steps) > len(steps) {
		return
	}
	p.named = min(max(p.named, named), len(p.steps))
}

// captures names and sorts what was found.
func (f *finder) captures() []Capture {
	for again := true; again; {
		again = false
		taken := make(map[string][]*place)
		for _, p := range f.places {
			p.capture.Name = cmp.Or(strings.Join(p.steps[len(p.steps)-p.named:], "/"), ".")
			taken[p.capture.Name] = append(taken[p.capture.Name], p)
		}
		for _, rivals := range taken {
			for _, p := range rivals {
				if len(rivals) > 1 && p.named < len(p.steps) {
					p.named++
					again = true
				}
			}
		}
	}
	captures := make([]Capture, 0, len(f.places))
	for _, p := range f.places {
		captures = append(captures, p.capture)
	}
	slices.SortFunc(captures, func(a, b Capture) int { return cmp.Compare(a.Name, b.Name) })
	return captures
}

// A found is a snapshot, and how many folders lie between it and where the search began.
type found struct {
	at    folder
	files []string
	depth int
}

// walk returns every snapshot from a directory down.
func (f *finder) walk(at folder, depth int) (all []found) {
	files, folders := f.list(at)
	all = f.apart(at, files, depth)
	if len(files) == 0 && at.file == "" {
		f.lostArchives(at, depth)
	}
	for _, name := range folders {
		sub := at.sub(name)
		switch {
		case len(files) > 0 && searched(files, name):
		case isArchive(sub):
			inside := f.inArchive(sub, depth+1)
			if err := problemOf(sub); len(inside) == 0 && err != nil {
				f.problem(sub.shown, &PathError{Err: err, Depth: depth + 1})
			}
			all = append(all, inside...)
		default:
			all = append(all, f.walk(sub, depth+1)...)
		}
	}
	return all
}

// lostArchives reports the files of a directory that are called like archives, and are none. A capture that was emptied must not just vanish.
func (f *finder) lostArchives(at folder, depth int) {
	files, _ := f.entries(at)
	for _, name := range files {
		if archives.NamesArchive(name) {
			f.problem(at.sub(name).shown, &PathError{Err: errors.New("called like an archive, but empty or damaged"), Depth: depth + 1})
		}
	}
}

// apart returns the snapshots that the files of a directory are: one, unless several of them are dumps of a whole cluster. Then each dump is one, and
// so is the rest if it has documents.
func (f *finder) apart(at folder, files []string, depth int) (all []found) {
	if len(files) == 0 {
		return nil
	}
	fsys := within(at.fsys, at.dir)
	var rest []string
	for _, name := range files {
		if strings.Contains(name, "/") || documents.NamesDocument(name) || !f.reader.HoldsDump(text.NewSource(fsys, name)) {
			rest = append(rest, name)
			continue
		}
		dump := at.sub(name)
		dump.dir = at.dir
		all = append(all, found{dump, []string{name}, depth + 1})
	}
	switch {
	case len(all) < 2:
		return []found{{at, files, depth}}
	case f.holdsDocument(fsys, rest):
		all = append(all, found{at, rest, depth})
	}
	return all
}

// list returns the files of the snapshot that a directory holds, none if it holds none, and its sub-folders.
func (f *finder) list(at folder) (files, folders []string) {
	files, folders = f.entries(at)
	gather := func(folder string) {
		for _, name := range folders {
			if name == folder || archives.Stem(name) == folder && isArchive(at.sub(name)) {
				files = append(files, f.below(at, name)...)
			}
		}
	}
	gather(metadataFolder)
	files = append(files, f.storeFiles(at, folders)...)
	documents := len(files)
	for _, name := range tableFolders {
		gather(name)
	}
	if fsys := within(at.fsys, at.dir); !f.holdsDocument(fsys, files[:documents]) && !f.holdsDocument(fsys, files[documents:]) {
		return nil, folders
	}
	for _, name := range exportFolders {
		if name != metadataFolder && !slices.Contains(tableFolders, name) {
			gather(name)
		}
	}
	slices.Sort(files)
	for i, file := range files { // each name takes memory once: the captures of a fleet have the same files
		files[i] = cmp.Or(f.names[file], file)
		f.names[files[i]] = files[i]
	}
	return slices.Clone(files), folders
}

// holdsDocument reports whether a file was meant to be a document, or is one or a store. Names are quicker to look at.
func (f *finder) holdsDocument(fsys fs.FS, files []string) bool {
	meant := func(file string) bool {
		return documents.NamesDocument(file) && (path.Ext(file) == ".json" || path.Ext(file) == "") || snapshots.TableIn(file) == documents.LiveNodes
	}
	holds := func(file string) bool {
		return storescan.Holds(fsys, file) || f.reader.HoldsDocument(text.NewSource(fsys, file))
	}
	return slices.ContainsFunc(files, meant) || slices.ContainsFunc(files, holds)
}

// onlyStores returns the files of the snapshots below a directory if they are nothing but one store, or all RocksDB databases. So a
// copy of a bucket is found under any prefix, and the metadata servers of a cluster are one snapshot under any names.
func onlyStores(at folder, all []found) (files []string) {
	databases := 0
	for _, one := range all {
		for _, file := range one.files {
			switch {
			case path.Ext(file) == ".json":
				return nil
			case path.Base(file) == "CURRENT":
				databases++
			}
			files = append(files, path.Join(strings.TrimPrefix(strings.TrimPrefix(one.at.dir, at.dir), "/"), file))
		}
	}
	if len(all) > 1 && databases < len(all) {
		return nil
	}
	slices.Sort(files)
	return files
}

// splitArchive takes a path apart at the first file in it. The rest leads into an archive, and is "." if there is none.
func splitArchive(given string) (file, rest string, info fs.FileInfo, err error) {
	if info, err = os.Stat(given); err == nil {
		return given, ".", info, nil
	}
	for file = filepath.Clean(given); info == nil && filepath.Dir(file) != file; info, _ = os.Stat(file) {
		file, rest = filepath.Dir(file), path.Join(filepath.Base(file), rest)
	}
	if info == nil || !info.Mode().IsRegular() {
		return "", "", nil, err
	}
	return file, rest, info, nil
}

// enter returns a file itself, the one that it holds if it is compressed, or what a path in an archive leads to.
func (f *finder) enter(file fs.FS, at folder, rest string) (_ folder, isFolder bool, err error) {
	name := path.Base(at.absolute)
	inside, single, err := archives.NewTree(file, f.memory).Enter(name)
	switch {
	case errors.Is(err, archives.ErrNotArchive) && rest != ".":
		return at, false, errNoFolder
	case errors.Is(err, archives.ErrNotArchive):
		at.fsys, at.dir = file, name
		return at, false, nil
	case err != nil:
		return at, false, err
	}
	at.fsys, at.file = inside, at.absolute
	if rest != "." {
		at = at.sub(rest)
	} else if entries, err := inside.ReadDir("."); single && err == nil && len(entries) == 1 {
		at.dir = entries[0].Name()
	}
	info, err := fs.Stat(inside, at.dir)
	return at, err == nil && info.IsDir(), err
}

// fileCapture is the capture of a file that was named by itself.
func fileCapture(at folder) Capture {
	capture := captureOf(folder{fsys: at.fsys, dir: path.Dir(at.dir), file: at.file}, []string{path.Base(at.dir)})
	capture.Name, capture.alone = path.Base(at.dir), true
	return capture
}

var errNoFolder = errors.New("neither a directory nor an archive")

// problemOf is why an archive may hold less than it should; nil if nothing is wrong with it.
func problemOf(at folder) error {
	if tree, ok := at.fsys.(*archives.FS); ok {
		for _, problem := range tree.Problems() {
			if problem.Path == at.dir {
				return errors.New(problem.Reason)
			}
		}
	}
	return nil
}

// inArchive returns every snapshot that an archive holds. A single one is called like the archive, wherever it is in it: most archives
// have a folder at the top.
func (f *finder) inArchive(at folder, depth int) []found {
	at.file = cmp.Or(at.file, at.absolute)
	all := f.walk(at, depth)
	if len(all) != 1 {
		return all
	}
	top := at
	for range strings.Count(all[0].at.dir, "/") {
		_, folders := f.list(top)
		folders = slices.DeleteFunc(folders, func(name string) bool { return name == "__MACOSX" })
		if len(folders) != 1 {
			break
		}
		top = top.sub(folders[0])
	}
	if files := onlyStores(top, all); files != nil {
		all[0].at, all[0].files = top, files
	}
	all[0].at.label, all[0].depth = at.label, depth
	return all
}

func isArchive(at folder) bool {
	tree, ok := at.fsys.(*archives.FS)
	return ok && tree.IsArchive(at.dir)
}

// captureOf is the capture of files in a folder.
func captureOf(at folder, files []string) Capture {
	return Capture{FS: within(at.fsys, at.dir), Files: files, at: at}
}
