package redact

import (
	"cmp"
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverconfig"
)

// placeList says what stays where. It explains itself.
//
//go:embed places.txt
var placeList string

// A place is where something stands in a capture.
type place struct {
	name string
	// stays matches the texts that may stand there. Numbers may if number is true.
	stays  *regexp.Regexp
	number bool
	// apart is how any other text is taken apart; empty if it is replaced as a whole.
	apart string
	// keys are what an object has there instead of fields; nil if it has fields.
	keys *place

	alternatives []string
}

// apart are the ways to take a text apart before something in it is replaced.
var apart = []string{"ADDRESS", "LOCATION", "DOCUMENT", "MESSAGE", "SETTING", "SETTINGNAME", "FILE", "IMAGE", "VARIABLE", "ARGUMENT", "CONTENT", "NUMBERS", "SECRET"}

// A logged message begins in a listed way, and may have some parts behind that.
type logged struct {
	begins, parts *regexp.Regexp
}

// A list has the places of a section by their names.
type list map[string]*place

// lists are the sections of the list.
type lists struct {
	fields, settings, manifests, files, hosts, placeholders list
	log                                                     []logged
	reasons, complaints                                     *regexp.Regexp
	// numbers are the paths of fields in protobuf, by the places of the messages.
	numbers map[string][]string
}

var listed = sync.OnceValue(func() *lists {
	lines := sections()
	shapes := shapesOf(lines["shapes"])
	l := &lists{
		fields: shapes.places(lines["fields"]), manifests: shapes.places(lines["manifests"]),
		files: shapes.places(lines["files"]), hosts: shapes.places(lines["hosts"]), placeholders: shapes.places(lines["placeholders"]),
		reasons: shapes.phrases("", lines["reasons"]), complaints: shapes.phrases("", lines["complaints"]), numbers: make(map[string][]string),
	}
	for _, line := range lines["numbers"] {
		name, paths, _ := strings.Cut(line, ": ")
		l.numbers[name] = strings.Fields(paths)
	}
	for group := range strings.SplitSeq(strings.Join(lines["log"], "\n"), "\n\n") {
		begins, parts, _ := strings.Cut(strings.Replace(group, "REASON", strings.Join(lines["reasons"], "\n  "), 1), "\n  ")
		l.log = append(l.log, logged{shapes.phrases("^", strings.Split(begins, "\n")), shapes.phrases("", strings.Split(parts, "\n  "))})
	}
	for _, name := range serverconfig.Names() {
		if choice := serverconfig.Find(name).Type; strings.Contains(choice, "|") {
			lines["settings"] = append(lines["settings"], strings.ReplaceAll(choice, "|", " ")+": "+name)
		}
	}
	l.settings = shapes.places(lines["settings"])
	return l
})

// sections are the lines of the list without comments, by the names in brackets.
func sections() map[string][]string {
	lines := make(map[string][]string)
	section := ""
	for line := range strings.SplitSeq(placeList, "\n") {
		if strings.HasPrefix(line, "[") && !strings.Contains(line, " ") {
			section = strings.Trim(line, "[]")
		} else if !strings.HasPrefix(line, "#") {
			lines[section] = append(lines[section], line)
		}
	}
	return lines
}

// shapes are regular expressions by their names.
type shapes map[string]string

// shapesOf reads shapes, which may be made of those before them. Only NAME has a group: it is taken out of messages.
func shapesOf(lines []string) shapes {
	s := shapes{"NAME": `"?([^\s",}]+)`}
	groups := strings.NewReplacer(`\(`, `\(`, `(`, `(?:`)
	for _, line := range lines {
		name, pattern, _ := strings.Cut(line, ": ")
		s[name] = regexp.MustCompile(`\b[A-Z]{2,}\b`).ReplaceAllStringFunc(groups.Replace(pattern), s.pattern)
	}
	return s
}

func (s shapes) pattern(name string) string { return "(?:" + s[strings.Trim(name, `\{}`)] + ")" }

// phrases matches the longest of some texts, in which shapes stand in braces.
func (s shapes) phrases(anchor string, lines []string) *regexp.Regexp {
	alternatives := []string{`[^\s\S]`} // which nothing matches
	braces := regexp.MustCompile(`\\\{[A-Z]+\\\}`)
	for _, line := range lines {
		if line != "" {
			alternatives = append(alternatives, braces.ReplaceAllStringFunc(regexp.QuoteMeta(line), s.pattern))
		}
	}
	pattern := regexp.MustCompile(anchor + `(?i:` + strings.Join(alternatives, "|") + `)`)
	pattern.Longest()
	return pattern
}

// places reads lines with what may stand somewhere, a colon, and the names of the places.
func (s shapes) places(lines []string) list {
	places := make(list)
	for _, line := range lines {
		left, right, _ := strings.Cut(line, ": ")
		for name := range strings.FieldsSeq(right) {
			if places[name] == nil {
				places[name] = &place{name: name}
			}
			places[name].allow(left, s)
		}
	}
	for _, place := range places {
		place.compile()
	}
	return places
}

// allow adds what may stand at a place.
func (p *place) allow(left string, shapes shapes) {
	if keys, rest, ok := strings.Cut(strings.TrimPrefix(left, "{"), "}"); ok {
		p.keys = &place{name: p.name}
		p.keys.allow(keys, shapes)
		left = rest
	}
	for word := range strings.FieldsSeq(left) {
		switch {
		case slices.Contains(apart, word):
			p.apart = word
		case word == "NAME":
		case word == "NUMBER":
			p.number = true
		case shapes[word] != "":
			p.alternatives = append(p.alternatives, shapes[word])
		default:
			p.alternatives = append(p.alternatives, "(?i:"+regexp.QuoteMeta(word)+")")
		}
	}
}

func (p *place) compile() {
	p.stays = regexp.MustCompile(`^(?:` + strings.Join(p.alternatives, "|") + `)$`)
	if p.keys != nil {
		p.keys.compile()
	}
}

// of is the place of what stands in an object with keys, or in a list, by what it is called.
func (p *place) of(name string) *place {
	return &place{name: name, stays: p.stays, number: p.number, apart: p.apart}
}

// unlisted is a place where nothing stays.
var unlisted = &place{stays: regexp.MustCompile(`^$`)}

// setting finds the place of a setting that Restate has: by its name, or by what servers take for it.
func (l list) setting(name string) *place {
	known := serverconfig.Find(name)
	if known == nil {
		return unlisted
	}
	return cmp.Or(l[name], l[ownName(name)], l["<"+kind.FindString(known.Type)+">"], unlisted)
}

// ownName is the name of a setting without its tables.
func ownName(setting string) string { return setting[strings.LastIndexByte(setting, '.')+1:] }

// kind matches what the type of a setting begins with: a word, or a range of numbers.
var kind = regexp.MustCompile(`^(?:[a-z]+|\d)`)

// PlainSettings are the own names of the settings that hold no secret. Some name the server itself, which only a shared capture must not do.
func PlainSettings() []string {
	names := []string{"base-dir", "cluster-name", "node-name"}
	for _, name := range serverconfig.Names() {
		if own := ownName(name); own != "*" && !documents.SeemsSecret(name) && listed().settings.setting(name) != unlisted {
			names = append(names, own)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
