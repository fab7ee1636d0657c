//go:build unix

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
	"restate-lint/snapshots/serverconfig"
)

// A renewal asks a release that is not in the table.
type renewal struct {
	*oracle
	version string
	until   string   // of the settings that it is the last to read; empty for the newest release
	words   []string // that may be names of settings
	types   []string // of settings in the table, but for tables and choices
	mutex   sync.Mutex
	rows    map[string][]string // name, type, since, until, new name, flag
}

// renew returns the table with one more release.
func (o *oracle) renew(table string, release cluster.Release) string {
	head, rest, _ := strings.Cut(table, "\n")
	r := &renewal{oracle: o, version: release.String(), words: o.words(), rows: make(map[string][]string)}
	_, newest := serverconfig.Releases()
	if release.Compare(newest) < 0 {
		r.until = r.version
	}
	for line := range strings.Lines(rest) {
		row := append(strings.Split(strings.TrimSpace(line), "\t"), "", "", "", "")[:6]
		r.rows[row[0]] = row
		if _, word := cutLast(row[0]); word != "*" {
			r.words = append(r.words, word)
		}
		if kind := serverconfig.Find(row[0]).Type; kind != "table" && kind != "any" && !strings.Contains(kind, "|") {
			r.types = append(r.types, kind)
		}
	}
	for _, list := range []*[]string{&r.words, &r.types} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}

	known := names(o)
	read := make(map[string]bool)
	each(known, func(name string) {
		s, row := serverconfig.Find(name), r.rows[name]
		reads, now := o.reads(s, wrongValue(s, 0))
		row[4] = cmp.Or(row[4], now)
		switch {
		case reads && release.Compare(s.Since) < 0:
			row[2] = r.version
		case reads && !s.Until.IsZero() && release.Compare(s.Until) > 0:
			row[3] = r.until
		case !reads && r.until == "":
			row[3] = cmp.Or(row[3], newest.String())
		}
		r.mutex.Lock()
		defer r.mutex.Unlock()
		read[name] = reads
	})
	tables := []string{""}
	for _, name := range known {
		if serverconfig.Find(name).Type == "table" && serverconfig.Find(name+".*") == nil && read[name] {
			tables = append(tables, name)
		}
	}
	each(tables, func(table string) {
		for _, lines := range beside(table) {
			r.explore(table, lines)
		}
	})
	if r.until == "" {
		o.flags(r.rows)
	}

	asked := append(serverconfig.Asked(), release)
	slices.SortFunc(asked, cluster.Release.Compare)
	lines := []string{head[:strings.LastIndexByte(head, '\t')+1] + strings.Trim(fmt.Sprint(asked), "[]")}
	for _, name := range slices.Sorted(maps.Keys(r.rows)) {
		lines = append(lines, strings.TrimRight(strings.Join(r.rows[name], "\t"), "\t"))
	}
	return strings.Join(lines, "\n") + "\n"
}

// explore adds the settings of a table that are new. The lines are what the server needs to read the table, if it takes them.
func (r *renewal) explore(table string, lines []string) {
	if taken, _ := r.ask(lines...); !taken {
		return
	}
	prefix := strings.TrimPrefix(table+".", ".")
	if len(r.known(lines, []string{prefix + "no-setting-is-called-so"})) > 0 { // names are free
		r.add(prefix+"*", "any", "")
		return
	}
	var unknown []string
	r.mutex.Lock()
	for _, word := range r.words {
		if r.rows[prefix+word] == nil {
			unknown = append(unknown, prefix+word)
		}
	}
	r.mutex.Unlock()
	for _, name := range r.known(lines, unknown) {
		r.describe(lines, name)
	}
}

// known returns those names that the server knows, by a value that no setting takes. It halves the list until they stand alone.
func (r *renewal) known(lines, names []string) []string {
	asked := slices.Clone(lines)
	for _, name := range names {
		asked = append(asked, name+" = [[[]]]")
	}
	taken, _ := r.ask(asked...)
	half := len(names) / 2
	switch {
	case taken:
		return nil
	case half == 0:
		return names
	}
	return append(r.known(lines, names[:half]), r.known(lines, names[half:])...)
}

func (r *renewal) add(name, kind, now string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.rows[name] = []string{name, kind, r.version, r.until, now, ""}
	r.Logf("new in %s: %s, %s", r.version, name, kind)
}

var (
	variants = regexp.MustCompile("unknown variant.*expected (.*)")
	quoted   = regexp.MustCompile("`([\\w-]+)`")
	missing  = regexp.MustCompile("missing field `([^`]+)`")
	isTable  = regexp.MustCompile("expected (struct|internally tagged|a map)")
)

// describe adds a new setting, and what stands in it. Its type is the one in the table that takes and refuses the same values.
func (r *renewal) describe(lines []string, name string) {
	table, own := cutLast(name)
	lines = without(lines, name)
	types, now := r.types, ""
	for _, value := range probes {
		taken, said := r.ask(append(slices.Clone(lines), name+" = "+value)...)
		now = cmp.Or(now, newName(said))
		if isTable.MatchString(said) {
			inside, needs := r.complete(lines, name)
			r.add(name, "table"+needs, now)
			for _, line := range inside[len(lines):] {
				r.describe(inside, line[:strings.IndexByte(line, ' ')])
			}
			r.explore(name, inside)
			return
		}
		if choices := variants.FindStringSubmatch(said); choices != nil {
			var words []string
			var kinds [][]string // of the table, if this is what tells them apart
			for _, word := range quoted.FindAllStringSubmatch(choices[1], -1) {
				needs := ""
				if own == "type" {
					var inside []string
					inside, needs = r.complete(append(slices.Clone(lines), name+` = "`+word[1]+`"`), table)
					kinds = append(kinds, inside)
				}
				words = append(words, word[1]+needs)
			}
			list := strings.Repeat("list of ", strings.Count(value[:1], "["))
			r.add(name, list+strings.Join(words, "|"), now)
			for _, inside := range kinds {
				r.explore(table, inside)
			}
			return
		}
		types = slices.DeleteFunc(slices.Clone(types), func(kind string) bool {
			return taken == (&serverconfig.Setting{Type: kind}).Refuses(decoded(value))
		})
	}
	if len(types) != 1 {
		r.Errorf("%s: its type is none of the table, or one of %q", name, types)
		types = []string{"any"}
	}
	r.add(name, types[0], now)
}

// complete adds what a table must have, and says so in the form of a type.
func (r *renewal) complete(lines []string, table string) (whole []string, needs string) {
	var fields []string
	for {
		asked := slices.Clone(lines)
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, table+".") }) {
			asked = append(asked, table+" = {}")
		}
		_, said := r.ask(asked...)
		field := missing.FindStringSubmatch(said)
		if field == nil {
			break
		}
		value := ""
		for _, value = range slices.Sorted(maps.Values(examples)) {
			taken, said := r.ask(append(slices.Clone(lines), table+"."+field[1]+" = "+value)...)
			if other := missing.FindStringSubmatch(said); taken || other != nil && other[1] != field[1] {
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

// flags notes which settings are options of the command line, and which of these have a variable of their own.
func (o *oracle) flags(rows map[string][]string) {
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

// words are the names that stand in the program. Rust keeps texts without an end: their lengths are in the code that uses them, or in tables.
func (o *oracle) words() (words []string) {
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
	for i := 0; i+24 <= len(moves); i += 24 { // a text and its length stand side by side
		where, target := binary.LittleEndian.Uint64(moves[i:])-tableAt, binary.LittleEndian.Uint64(moves[i+16:])
		if where < uint64(len(table)-16) {
			add(target, int(min(binary.LittleEndian.Uint64(table[where+8:]), 99)))
		}
	}
	for i := 40; i+47 < len(code); i++ { // lea of an address near the instruction
		if code[i]&0xfb != 0x48 || code[i+1] != 0x8d || code[i+2]&0xc7 != 0x05 {
			continue
		}
		target := codeAt + uint64(i+7) + uint64(int64(int32(binary.LittleEndian.Uint32(code[i+3:]))))
		if target < textAt || target >= textAt+uint64(len(text)) {
			continue
		}
		for j := i - 40; j < i+40; j++ { // a length is moved or compared near it
			if code[j]&0xf8 == 0xb8 && binary.LittleEndian.Uint32(code[j+1:]) < 80 {
				add(target, int(code[j+1]))
			} else if code[j] == 0x83 && code[j+1] >= 0xf8 {
				add(target, int(code[j+2]))
			}
		}
	}
	return slices.Collect(maps.Keys(found))
}
