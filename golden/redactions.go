package golden

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"restate-lint/analyze"
	"restate-lint/golden/safefile"
)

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
	return yaml.NodeToValue(safefile.AsWritten(node), (*plain)(r), yaml.Strict())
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
