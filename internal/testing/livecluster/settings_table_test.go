//go:build live && unix

package livecluster

import (
	"cmp"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
)

// A tableUpdate probes a release that the settings table does not list yet.
type tableUpdate struct {
	*oracle
	version string
	until   string   // the "until" value for settings of this release; empty if it is the newest
	words   []string // candidate names of settings
	types   []string // the known types, except tables and enumerations
	mutex   sync.Mutex
	rows    map[string][]string // name, type, since, until, new name, flag
}

// takeRowsFromSource returns the rows of table_from_source.tsv that a server of the given release can
// confirm, and what remains of that file without them and without the release.
func takeRowsFromSource(table string, release cluster.Release) (taken, remaining string) {
	head, rest, _ := strings.Cut(table, "\n")
	columns := head[:strings.LastIndexByte(head, '\t')+1]
	unmeasured := strings.Fields(head[len(columns):])
	isCovered := !slices.ContainsFunc(unmeasured, func(name string) bool {
		fromSource, _ := cluster.ParseRelease(name)
		return fromSource.Compare(release) > 0
	})
	unmeasured = slices.DeleteFunc(unmeasured, func(name string) bool { return name == release.String() })
	remaining = columns + strings.Join(unmeasured, " ") + "\n"
	for row := range strings.Lines(rest) {
		if isCovered && row[0] != '#' {
			taken += row
		} else {
			remaining += row
		}
	}
	return taken, remaining
}

// addRelease returns the settings table extended by release. Of two rows for one setting, the later
// one counts.
func (o *oracle) addRelease(table string, release cluster.Release) string {
	head, rest, _ := strings.Cut(table, "\n")
	r := &tableUpdate{oracle: o, version: release.String(), words: o.extractNames(), rows: make(map[string][]string)}
	newest := slices.MaxFunc(serverconfig.TestedReleases(), cluster.Release.Compare)
	if release.Compare(newest) < 0 {
		r.until = r.version
	}
	for line := range strings.Lines(rest) {
		row := append(strings.Split(strings.TrimSpace(line), "\t"), "", "", "", "")[:6]
		r.rows[row[0]] = row
		if _, word := cutLast(row[0]); word != "*" {
			r.words = append(r.words, word)
		}
		if kind := serverconfig.LookupSetting(row[0]).Type; kind != "table" && kind != "any" && !strings.Contains(kind, "|") {
			r.types = append(r.types, kind)
		}
	}
	for _, list := range []*[]string{&r.words, &r.types} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}

	known := slices.DeleteFunc(settingNames(), func(name string) bool { return r.rows[name] == nil })
	read := make(map[string]bool)
	forEachParallel(known, func(name string) {
		s, row := serverconfig.LookupSetting(name), r.rows[name]
		reads, now := o.reads(s, wrongValue(s.In(release), 0))
		row[4] = cmp.Or(row[4], now)
		switch {
		case reads && release.Compare(s.Since) < 0:
			row[2] = r.version
		case reads && !s.Until.IsZero() && release.Compare(s.Until) > 0:
			row[3] = r.until
		case !reads && s.Since == release:
			o.Errorf("%s was taken from the source, but the server does not read it", name)
		case !reads && r.until == "":
			row[3] = cmp.Or(row[3], newest.String())
		}
		r.mutex.Lock()
		defer r.mutex.Unlock()
		read[name] = reads
	})
	tables := []string{""}
	for _, name := range known {
		if serverconfig.LookupSetting(name).Type == "table" && serverconfig.LookupSetting(name+".*") == nil && read[name] {
			tables = append(tables, name)
		}
	}
	forEachParallel(tables, func(table string) {
		for _, lines := range requiredContext(table) {
			r.explore(table, lines)
		}
	})
	if r.until == "" {
		o.markFlags(r.rows)
	}

	asked := append(serverconfig.TestedReleases(), release)
	slices.SortFunc(asked, cluster.Release.Compare)
	lines := []string{head[:strings.LastIndexByte(head, '\t')+1] + strings.Trim(fmt.Sprint(asked), "[]")}
	for _, name := range slices.Sorted(maps.Keys(r.rows)) {
		lines = append(lines, strings.TrimRight(strings.Join(r.rows[name], "\t"), "\t"))
	}
	return strings.Join(lines, "\n") + "\n"
}

// explore adds the unknown settings of a TOML table. lines are the settings that the server needs
// before it reads that table.
func (u *tableUpdate) explore(table string, lines []string) {
	if accepted, _ := u.probe(lines...); !accepted {
		return
	}
	prefix := strings.TrimPrefix(table+".", ".")
	if len(u.known(lines, []string{prefix + "no-setting-is-called-so"})) > 0 { // any key is allowed
		u.add(prefix+"*", "any", "")
		return
	}
	var unknown []string
	u.mutex.Lock()
	for _, word := range u.words {
		if u.rows[prefix+word] == nil {
			unknown = append(unknown, prefix+word)
		}
	}
	u.mutex.Unlock()
	for _, name := range u.known(lines, unknown) {
		u.describe(lines, name)
	}
}

// known returns the names that the server recognizes. It assigns them a value that no setting
// accepts, and bisects while the server rejects the file.
func (u *tableUpdate) known(lines, names []string) []string {
	asked := slices.Clone(lines)
	for _, name := range names {
		asked = append(asked, name+" = [[[]]]")
	}
	accepted, _ := u.probe(asked...)
	half := len(names) / 2
	switch {
	case accepted:
		return nil
	case half == 0:
		return names
	}
	return append(u.known(lines, names[:half]), u.known(lines, names[half:])...)
}

func (u *tableUpdate) add(name, kind, now string) {
	u.mutex.Lock()
	defer u.mutex.Unlock()
	u.rows[name] = []string{name, kind, u.version, u.until, now, ""}
	u.Logf("new in %s: %s, %s", u.version, name, kind)
}

var (
	variants = regexp.MustCompile("unknown variant.*expected (.*)")
	quoted   = regexp.MustCompile("`([\\w-]+)`")
	missing  = regexp.MustCompile("missing field `([^`]+)`")
	isTable  = regexp.MustCompile("expected (struct|internally tagged|a map)")
)

// describe adds a new setting and its children. Its type is the known type that accepts and rejects
// the same probe values.
func (u *tableUpdate) describe(lines []string, name string) {
	table, own := cutLast(name)
	lines = without(lines, name)
	types, now := u.types, ""
	for _, value := range probes {
		accepted, stderr := u.probe(append(slices.Clone(lines), name+" = "+value)...)
		now = cmp.Or(now, newName(stderr))
		if isTable.MatchString(stderr) {
			inside, needs := u.addRequiredFields(lines, name)
			u.add(name, "table"+needs, now)
			for _, line := range inside[len(lines):] {
				u.describe(inside, line[:strings.IndexByte(line, ' ')])
			}
			u.explore(name, inside)
			return
		}
		if choices := variants.FindStringSubmatch(stderr); choices != nil {
			var words []string
			var kinds [][]string // variants of the table, if this setting is their tag
			for _, word := range quoted.FindAllStringSubmatch(choices[1], -1) {
				needs := ""
				if own == "type" {
					var inside []string
					inside, needs = u.addRequiredFields(append(slices.Clone(lines), name+` = "`+word[1]+`"`), table)
					kinds = append(kinds, inside)
				}
				words = append(words, word[1]+needs)
			}
			list := strings.Repeat("list of ", strings.Count(value[:1], "["))
			u.add(name, list+strings.Join(words, "|"), now)
			for _, inside := range kinds {
				u.explore(table, inside)
			}
			return
		}
		types = slices.DeleteFunc(slices.Clone(types), func(kind string) bool {
			return accepted == (&serverconfig.Setting{Type: kind}).Rejects(decoded(value))
		})
	}
	if len(types) != 1 {
		u.Errorf("%s: its type is none of the table, or one of %q", name, types)
		types = []string{"any"}
	}
	u.add(name, types[0], now)
}

// addRequiredFields returns lines extended by the required fields of table, and the names of these
// fields in the notation of the settings table.
func (u *tableUpdate) addRequiredFields(lines []string, table string) (whole []string, needs string) {
	var fields []string
	for {
		asked := slices.Clone(lines)
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, table+".") }) {
			asked = append(asked, table+" = {}")
		}
		_, stderr := u.probe(asked...)
		field := missing.FindStringSubmatch(stderr)
		if field == nil {
			break
		}
		value := ""
		for _, value = range slices.Sorted(maps.Values(validValues)) {
			accepted, stderr := u.probe(append(slices.Clone(lines), table+"."+field[1]+" = "+value)...)
			if other := missing.FindStringSubmatch(stderr); accepted || other != nil && other[1] != field[1] {
				break
			}
		}
		lines = append(slices.Clone(lines), table+"."+field[1]+" = "+value)
		fields = append(fields, field[1])
	}
	if fields != nil {
		needs = "(" + strings.Join(fields, " ") + ")"
	}
	return lines, needs
}

var option = regexp.MustCompile(`(?m)^ +(?:-\w, )?--([a-z-]+)|\[env: `)

// markFlags marks in rows the settings that are also command-line flags, and those with their own
// environment variable.
func (o *oracle) markFlags(rows map[string][]string) {
	help, err := exec.Command(o.program, "--help").Output()
	if err != nil {
		o.Fatal(err)
	}
	name := ""
	for _, found := range option.FindAllStringSubmatch(string(help), -1) {
		if found[1] != "" {
			name = found[1]
		}
		if row := rows[name]; row != nil && found[1] != "" {
			row[5] = "flag"
		} else if row != nil {
			row[5] = "flag and variable"
		}
	}
}

var word = regexp.MustCompile(`^[a-z][a-z0-9]*(?:[-_][a-z0-9]+)*$`)

// extractNames returns the strings in the server binary that look like names of settings. Rust
// strings have no terminator, so their lengths are taken from relocations and from nearby code.
func (o *oracle) extractNames() (words []string) {
	file, err := elf.Open(o.program)
	if err != nil {
		o.Skip("names are found in programs for Linux only: ", err)
	}
	defer file.Close()
	section := func(name string) (address uint64, data []byte) {
		s := file.Section(name)
		if s == nil {
			o.Fatalf("the program has no %s", name)
		}
		data, err := s.Data()
		if err != nil {
			o.Fatal(err)
		}
		return s.Addr, data
	}
	textAt, text := section(".rodata")
	codeAt, code := section(".text")
	tableAt, table := section(".data.rel.ro")
	_, moves := section(".rela.dyn")
	found := make(map[string]bool)
	add := func(address uint64, length int) {
		if at := address - textAt; address >= textAt && length > 2 && length < 80 && at+uint64(length) <= uint64(len(text)) {
			if name := text[at : at+uint64(length)]; !found[string(name)] && word.Match(name) {
				found[string(name)] = true
			}
		}
	}
	for i := 0; i+24 <= len(moves); i += 24 { // a pointer is followed by its length
		where, target := binary.LittleEndian.Uint64(moves[i:])-tableAt, binary.LittleEndian.Uint64(moves[i+16:])
		if where < uint64(len(table)-16) {
			add(target, int(min(binary.LittleEndian.Uint64(table[where+8:]), 99)))
		}
	}
	for i := 40; i+47 < len(code); i++ { // RIP-relative lea
		if code[i]&0xfb != 0x48 || code[i+1] != 0x8d || code[i+2]&0xc7 != 0x05 {
			continue
		}
		target := codeAt + uint64(i+7) + uint64(int64(int32(binary.LittleEndian.Uint32(code[i+3:]))))
		if target < textAt || target >= textAt+uint64(len(text)) {
			continue
		}
		for j := i - 40; j < i+40; j++ { // a nearby mov or cmp has the length
			if code[j]&0xf8 == 0xb8 && binary.LittleEndian.Uint32(code[j+1:]) < 80 {
				add(target, int(code[j+1]))
			} else if code[j] == 0x83 && code[j+1] >= 0xf8 {
				add(target, int(code[j+2]))
			}
		}
	}
	return slices.Collect(maps.Keys(found))
}
