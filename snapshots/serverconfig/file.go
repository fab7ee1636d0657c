package serverconfig

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"

	"restate-lint/snapshots/text"
)

// maxNames bounds the names in a configuration, and how deep it nests, by counting the signs that they need. The decoder compares each name
// with all before it.
const maxNames = 1 << 13

// usualName is what the documentation calls a configuration file.
const usualName = "restate.toml"

// ReadFile reads the configuration file of a server; nil for any other text. What has the usual name needs no known setting to be one.
func ReadFile(source *text.Source, content []byte) *Server {
	if !tomlBegins(content) { // which is much quicker than the decoder
		return nil
	}
	table, err := decode(content)
	if err != nil || !ofServer(table) && path.Base(string(source.Name)) != usualName {
		return nil
	}
	return readFile(source, content, table)
}

// tomlBegins reports whether the first line that is no comment may be a table or a setting, if there is one.
func tomlBegins(content []byte) bool {
	for line := range bytes.Lines(bytes.TrimPrefix(content, []byte("\ufeff"))) {
		if line := bytes.TrimSpace(line); len(line) > 0 && line[0] != '#' {
			return line[0] == '[' || bytes.IndexByte(line, '=') > 0
		}
	}
	return bytes.ContainsAny(content, "[=")
}

// readFile reads a file that is known to be the configuration of a server. The table is nil unless it was decoded before.
func readFile(source *text.Source, content []byte, table map[string]any) *Server {
	s := newServer(source, 0)
	s.read(bytes.Clone(content), table, func(offset int64) text.Position { return source.At(offset, "") })
	s.name()
	return s
}

// ofServer reports whether a file is for a server of Restate: half of what it sets or more is known, though it may be misplaced or have underscores.
func ofServer(file map[string]any) bool {
	known, all := 0, 0
	for name, value := range file {
		inner, isTable := value.(map[string]any)
		all += max(len(inner), 1)
		setting := Find(strings.ReplaceAll(name, "_", "-"))
		if setting == nil || setting.isTable() != isTable {
			continue
		}
		if !isTable {
			known++
		}
		for name := range inner {
			if Known(name) {
				known++
			}
		}
	}
	return known > 0 && 2*known >= all
}

// decode reads TOML, unless it has more names than any configuration.
func decode(content []byte) (table map[string]any, err error) {
	names := 0
	for _, sign := range []string{"=", ".", "[", "{"} {
		names += bytes.Count(content, []byte(sign))
	}
	if names > maxNames {
		return nil, errors.New("more settings than a server has")
	}
	err = toml.Unmarshal(bytes.TrimPrefix(content, []byte("\xef\xbb\xbf")), &table)
	return table, err
}

// Problem says why a TOML file is no configuration of a server.
func Problem(content []byte) string {
	_, err := decode(content)
	if problem, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := problem.Position()
		return fmt.Sprintf("line %d: %s", line, strings.TrimPrefix(problem.Error(), "toml: "))
	} else if err != nil {
		return err.Error()
	}
	return "not the configuration of a Restate server"
}

// read adds the settings of a file. The place of an offset in its text is looked for when somebody asks for it.
func (s *Server) read(content []byte, table map[string]any, at func(offset int64) text.Position) {
	var err error
	if table == nil {
		table, err = decode(content)
	}
	s.hasFile, s.unread = true, s.unread || err != nil
	if problem, ok := errors.AsType[*toml.DecodeError](err); ok && !Placeholder.Match(content) { // a template need not be TOML yet
		line, _ := problem.Position()
		rest := bytes.SplitAfterN(content, []byte("\n"), max(line, 1))
		s.NoTOML = at(int64(len(content) - len(rest[len(rest)-1])))
	}
	places := sync.OnceValue(func() map[string]int64 { return tomlLines(content) })
	s.add("", table, entry{at: func(setting string) text.Position { return at(places()[setting]) }})
}

// Redacted is what servers and captures have instead of a value that may be secret.
const Redacted = "<REDACTED>"

// add takes over the settings of a table, which all come from one place. Tables that no server has are one entry each: their names can be long.
func (s *Server) add(prefix string, table map[string]any, from entry) {
	for name, value := range table {
		name = prefix + text.Shorten(name, 100)
		inner, _ := value.(map[string]any)
		if known := Find(name); len(inner) > 0 && known != nil && known.isTable() {
			s.add(name+".", inner, from)
		} else {
			from.value = value
			if value == Redacted {
				from.value = nil
			}
			s.entries[name] = from
		}
	}
}

var (
	tomlTable = text.LazyRegexp(`^[ \t]*\[{1,2}[ \t]*([A-Za-z0-9_.-]+)[ \t]*\]`)
	tomlKey   = text.LazyRegexp(`^[ \t]*([A-Za-z0-9_.-]+)[ \t]*=`)
)

// tomlLines finds the lines where settings and tables stand first. It may be wrong within texts of several lines; only positions depend on it.
func tomlLines(content []byte) map[string]int64 {
	places := make(map[string]int64)
	table, offset := "", int64(0)
	for line := range bytes.Lines(content) {
		setting := ""
		if match := tomlTable().FindSubmatch(line); match != nil {
			setting = string(match[1])
			table = setting + "."
		} else if match := tomlKey().FindSubmatch(line); match != nil {
			setting = table + string(match[1])
		}
		for setting != "" {
			if _, known := places[setting]; known {
				break // and so are its tables
			}
			places[setting] = offset
			setting = setting[:max(strings.LastIndexByte(setting, '.'), 0)]
		}
		offset += int64(len(line))
	}
	return places
}
