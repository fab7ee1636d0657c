package golden

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/golden/safefile"
	"restate-lint/snapshots/wording"
)

// A Store is a directory with a golden for each capture. Nothing outside of it is read or written, whatever links it holds.
type Store struct {
	Dir string
	// Pending makes it a store of reports that wait to be accepted. They have other file names, and may lie beside goldens.
	Pending bool
}

// What the names of goldens, and of pending reports, end with.
const (
	Suffix        = ".golden.json"
	PendingSuffix = ".golden.new"
)

// Path is where the golden of a capture is. The steps of the name become folders.
func (s Store) Path(name string) string { return s.path(s.file(name)) }

func (s Store) path(file string) string { return filepath.Join(s.Dir, filepath.FromSlash(file)) }

// File is the path of a capture's golden in a store, with forward slashes. Different names have different paths.
func File(name string) string { return Store{}.file(name) }

func (s Store) suffix() string {
	if s.Pending {
		return PendingSuffix
	}
	return Suffix
}

func (s Store) file(name string) string {
	steps := strings.Split(name, "/")
	for i, step := range steps {
		steps[i] = unsafe.ReplaceAllStringFunc(step, func(text string) string {
			return "%" + strings.ReplaceAll(fmt.Sprintf("% X", text), " ", "%")
		})
		if step == "" {
			steps[i] = "%2F" // no other step has a slash
		}
	}
	return strings.Join(steps, "/") + s.suffix()
}

// unsafe matches what could hide a file or lead elsewhere, and what some file system refuses. It is escaped as in a URL.
var unsafe = regexp.MustCompile(`^\.|\.$| $|[%"*:<>?\\|\x{FFFD}]|[^\pL\pM\pN\pP\pS ]`)

// captureOf is the name that the method file made a path from.
func (s Store) captureOf(file string) (name string, ok bool) {
	steps := strings.Split(strings.TrimSuffix(file, s.suffix()), "/")
	for i, step := range steps {
		plain, err := url.PathUnescape(step)
		if err != nil {
			return "", false
		}
		steps[i] = strings.TrimPrefix(plain, "/")
	}
	name = strings.Join(steps, "/")
	return name, s.file(name) == file
}

// Read returns the golden of a capture. The error wraps fs.ErrNotExist if there is none.
func (s Store) Read(name string) (*Golden, error) {
	text, err := s.read(s.file(name), 1<<30)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: no golden %s; accept its report with: restate-lint golden accept --dir %s CAPTURE: %w", name, s.Path(name), wording.ShellPath(s.Dir), err)
	}
	var g *Golden
	if err == nil {
		g, err = Decode(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Path(name), err)
	}
	g.Capture = name // the file may have been renamed with its capture
	return g, nil
}

// dated matches the date, and perhaps the time, in the name of a capture.
var dated = regexp.MustCompile(`(19|20)\d\d([-_./]?)(0[1-9]|1[0-2])([-_./]?)(0[1-9]|[12]\d|3[01])([T_-]?[\d:.-]+Z?)?`)

// Baseline returns the golden that a report is to be compared with: that of its capture. For a capture with a date in its name
// that has none, it is the newest one of the same cluster. The error wraps fs.ErrNotExist if there is none.
func (s Store) Baseline(current *Golden) (*Golden, error) {
	own, missing := s.Read(current.Capture)
	if errors.Is(missing, fs.ErrNotExist) && dated.MatchString(current.Capture) {
		names := s.Baselines()
		for _, name := range names {
			// While the metadata store is down, a capture may not say which cluster it is of.
			if earlier, err := s.Read(name); err == nil && (earlier.sameCluster(current) || current.cluster() == "" && len(names) == 1) {
				return earlier, nil
			}
		}
	}
	return own, missing
}

// Baselines are the captures with the newest golden of each cluster, by the dates in their names: later captures are compared with them.
func (s Store) Baselines() (names []string) {
	all, _ := s.List() // what cannot be read is no baseline
	all = slices.DeleteFunc(all, func(name string) bool { return !dated.MatchString(name) })
	slices.SortStableFunc(all, func(a, b string) int { return strings.Compare(dated.FindString(b), dated.FindString(a)) })
	known := map[string]bool{"": true}
	for _, name := range all {
		if g, err := s.Read(name); err == nil && !known[g.cluster()] {
			known[g.cluster()] = true
			names = append(names, name)
		}
	}
	return names
}

func (g *Golden) sameCluster(other *Golden) bool {
	if a, b := g.fact("fingerprint"), other.fact("fingerprint"); a != "" && b != "" {
		return a == b
	}
	return g.fact("name") != "" && g.fact("name") == other.fact("name")
}

func (g *Golden) fact(name string) string { return g.Facts[analyze.WholeCluster][name].Text }

// cluster tells clusters apart; empty if the report does not say which one it is about.
func (g *Golden) cluster() string { return cmp.Or(g.fact("fingerprint"), g.fact("name")) }

func (s Store) read(file string, most int64) (text []byte, err error) {
	err = s.within(func(root *os.Root) error {
		text, err = safefile.Read(root, file, most)
		return err
	})
	return text, err
}

// within does something in the directory: the one that the paths of the goldens name, also where .. follows a link. The error names no path.
func (s Store) within(do func(*os.Root) error) error {
	root, err := os.OpenRoot(filepath.Clean(s.Dir))
	if err == nil {
		err = cmp.Or(do(root), root.Close())
	}
	return safefile.Reason(err)
}

// List returns the names of all captures that have a golden, sorted. A store that does not exist has none.
func (s Store) List() (names []string, err error) {
	at := "."
	err = s.within(func(root *os.Root) error {
		return fs.WalkDir(root.FS(), ".", func(file string, entry fs.DirEntry, err error) error {
			if name, ok := s.captureOf(file); err == nil && ok && !entry.IsDir() {
				names = append(names, name)
			}
			at = file
			return err
		})
	})
	if err != nil && (at != "." || !errors.Is(err, fs.ErrNotExist)) {
		return nil, fmt.Errorf("%s: %w", s.path(at), err)
	}
	slices.SortFunc(names, natural)
	return names, nil
}

// Write makes a golden the accepted one of its capture. If that fails, the one before stays as it is.
func (s Store) Write(g *Golden) error {
	file := s.file(g.Capture)
	err := os.MkdirAll(filepath.Clean(s.Dir), 0o777) //nolint:gosec // as the umask wants it; goldens are no secret
	if err == nil {
		err = s.within(func(root *os.Root) error {
			if err := root.MkdirAll(path.Dir(file), 0o777); err != nil {
				return err
			}
			return safefile.Write(root, file, g.Encode(), 0o666)
		})
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.path(file), safefile.Reason(err))
	}
	return nil
}

// Remove removes the golden of a capture, if there is one, and the folders that are empty then.
func (s Store) Remove(name string) error {
	err := s.within(func(root *os.Root) error {
		err := root.Remove(s.file(name))
		for folder := path.Dir(s.file(name)); err == nil && folder != "." && root.Remove(folder) == nil; { // which fails for one that is not empty
			folder = path.Dir(folder)
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", s.Path(name), err)
	}
	return nil
}
