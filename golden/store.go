package golden

import (
	"cmp"
	"crypto/sha256"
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
	"sync/atomic"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"restate-lint/analyze"
	"restate-lint/internal/committed"
	"restate-lint/internal/wording"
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

func (s Store) read(file string, most int64) ([]byte, error) {
	root, err := s.open()
	if err != nil {
		return nil, committed.Reason(err)
	}
	defer func() { _ = root.Close() }()
	text, err := committed.Read(root, file, most)
	return text, committed.Reason(err)
}

// open opens the directory: the one that the paths of the goldens name, also where .. follows a link.
func (s Store) open() (*os.Root, error) { return os.OpenRoot(filepath.Clean(s.Dir)) }

// List returns the names of all captures that have a golden, sorted. A store that does not exist has none.
func (s Store) List() ([]string, error) {
	root, err := s.open()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Dir, committed.Reason(err))
	}
	defer func() { _ = root.Close() }()
	var names []string
	err = fs.WalkDir(root.FS(), ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("%s: %w", s.path(file), committed.Reason(err))
		}
		if name, ok := s.captureOf(file); ok && !entry.IsDir() && strings.HasSuffix(file, s.suffix()) {
			names = append(names, name)
		}
		return nil
	})
	slices.SortFunc(names, natural)
	return names, err
}

// Write makes a golden the accepted one of its capture. If that fails, the one before stays as it is.
func (s Store) Write(g *Golden) error {
	if err := s.write(s.file(g.Capture), g.Encode()); err != nil {
		return fmt.Errorf("%s: %w", s.Path(g.Capture), committed.Reason(err))
	}
	return nil
}

func (s Store) write(file string, text []byte) error {
	if err := os.MkdirAll(filepath.Clean(s.Dir), 0o777); err != nil { //nolint:gosec // as the umask wants it; goldens are no secret
		return err
	}
	root, err := s.open()
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if err := root.MkdirAll(path.Dir(file), 0o777); err != nil {
		return err
	}
	return committed.Write(root, file, text, 0o666)
}

// Remove removes the golden of a capture, if there is one, and the folders that are empty then.
func (s Store) Remove(name string) error {
	file := s.file(name)
	root, err := s.open()
	if err == nil {
		defer func() { _ = root.Close() }()
		err = root.Remove(file)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", s.path(file), committed.Reason(err))
	}
	for folder := path.Dir(file); err == nil && folder != "."; folder = path.Dir(folder) {
		err = root.Remove(folder) // which fails for one that is not empty
	}
	return nil
}

// RedactionsFile has the redactions of a store. Goldens can only be compared with the redactions that they were made with.
const RedactionsFile = "redactions.yaml"

// A Redaction keeps something out of goldens that must not be committed, such as the names of nodes.
type Redaction struct {
	// Match is a regular expression for what is replaced, wherever it stands. Of a fingerprint, the part behind the @ is
	// redacted, and gets a mark that is another one for another entity: "@part/[node name]~3f0c".
	Match string
	// Placeholder stands there instead, and says what it was: "[node name]".
	Placeholder string
	Reason      string

	match        *regexp.Regexp // matches placeholders as well, which stay
	placeholders []string       // of all redactions
	used         atomic.Bool
}

// UnmarshalYAML reads a redaction as it is written.
func (r *Redaction) UnmarshalYAML(node ast.Node) error {
	type plain Redaction
	return yaml.NodeToValue(committed.AsWritten(node), (*plain)(r), yaml.Strict())
}

// Redactions are applied to every report before it is compared or written. Applying them twice changes nothing.
type Redactions []*Redaction

// marks match what stands behind an entity: what tells entities apart that were redacted, and findings about one entity.
var marks = regexp.MustCompile(`(~[0-9a-f]{4})?(#\d+)?$`)

// Apply returns a copy of the report with placeholders.
func (r Redactions) Apply(g *Golden) *Golden {
	if len(r) == 0 {
		return g
	}
	redacted := &Golden{g.Capture, g.With(make(map[analyze.Entity]analyze.Facts), slices.Clone(g.Findings))}
	for name, facts := range g.Facts {
		redacted.Facts[name] = make(analyze.Facts)
		for fact, value := range facts {
			if text := r.replace(value.Text); text != value.Text {
				_ = value.UnmarshalText([]byte(text)) // as it will be read from the golden
			}
			redacted.Facts[name][fact] = value
		}
	}
	taken := make(map[string]bool)
	for i := range redacted.Findings {
		f := &redacted.Findings[i]
		f.Title = r.replace(f.Title)
		_, entity, _ := strings.Cut(f.Fingerprint, "@")
		entity = marks.ReplaceAllString(entity, "")
		if now := r.replace(entity); now != entity {
			marked := fmt.Sprintf("%s@%s~%.2x", f.Rule, now, sha256.Sum256([]byte(f.Fingerprint)))
			f.Fingerprint = marked
			for n := 2; taken[f.Fingerprint]; n++ {
				f.Fingerprint = fmt.Sprintf("%s#%d", marked, n)
			}
		}
		taken[f.Fingerprint] = true
	}
	return redacted
}

func (r Redactions) replace(text string) string {
	for _, one := range r {
		text = one.match.ReplaceAllStringFunc(text, func(found string) string {
			if found != one.Placeholder && slices.Contains(one.placeholders, found) {
				return found
			}
			one.used.Store(true)
			return one.Placeholder
		})
	}
	return text
}

// Useless are the redactions that matched nothing in all reports so far.
func (r Redactions) Useless() Redactions {
	return slices.DeleteFunc(slices.Clone(r), func(one *Redaction) bool { return one.used.Load() })
}

// Redactions reads the redactions of the store; none if it has no such file. The error says where.
func (s Store) Redactions() (Redactions, error) {
	text, err := s.read(RedactionsFile, 8<<10) // the library needs time that grows with the square of the size
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var r Redactions
	if err == nil {
		r, err = DecodeRedactions(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.path(RedactionsFile), err)
	}
	return r, nil
}

// DecodeRedactions reads the text of a RedactionsFile: "redactions:" and a list.
func DecodeRedactions(text []byte) (r Redactions, err error) {
	defer func() {
		if recover() != nil { // the library panics on some wrong files
			err = errors.New("cannot be read as YAML")
		}
	}()
	var file struct{ Redactions Redactions }
	if err := yaml.UnmarshalWithOptions(text, &file, yaml.Strict()); err != nil {
		return nil, err
	}
	var placeholders, quoted []string
	for i, one := range file.Redactions {
		if err := one.check(); err != nil {
			return nil, fmt.Errorf("redaction %d: %w", i+1, err)
		}
		placeholders, quoted = append(placeholders, one.Placeholder), append(quoted, regexp.QuoteMeta(one.Placeholder))
	}
	for _, one := range file.Redactions {
		one.placeholders = placeholders
		one.match = regexp.MustCompile(strings.Join(quoted, "|") + "|(?:" + one.Match + ")")
	}
	return file.Redactions, nil
}

func (r *Redaction) check() error {
	if r == nil {
		return errors.New("it is empty")
	}
	match, err := regexp.Compile(r.Match)
	switch {
	case err != nil:
		return fmt.Errorf("match: %w", err)
	case match.MatchString(""):
		return fmt.Errorf("match: %q matches the empty text", r.Match)
	case strings.TrimSpace(r.Reason) == "":
		return errors.New("it has no reason: say why the text must not be committed")
	case strings.TrimSpace(r.Placeholder) == "":
		return errors.New("it has no placeholder, such as \"[node name]\"")
	}
	return nil
}
