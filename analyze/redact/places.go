package redact

import (
	"cmp"
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/settings"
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

// A phrase is a part of messages that stays. It begins with some literal text, in lower case; one that begins with a shape has none.
type phrase struct {
	literal string
	pattern *regexp.Regexp
}

// shaped matches where a phrase may begin that begins with a shape: a node or a partition.
var shaped = regexp.MustCompile(`\b[NP]\d`)

// parts finds all phrases in a message, as regular expressions return matches. Of those that overlap, the first and longest counts.
func (l *lists) parts(message string) (found [][]int) {
	lower := strings.ToLower(message)
	if len(lower) != len(message) {
		lower = message
	}
	match := func(p *phrase, at int) {
		if part := p.pattern.FindStringSubmatchIndex(message[at:]); part != nil {
			for i := range part {
				if part[i] >= 0 {
					part[i] += at
				}
			}
			found = append(found, part)
		}
	}
	shapes := shaped.FindAllStringIndex(message, -1)
	for i := range l.phrases {
		p := &l.phrases[i]
		if p.literal == "" {
			for _, at := range shapes {
				match(p, at[0])
			}
			continue
		}
		for from := 0; ; {
			at := strings.Index(lower[from:], p.literal)
			if at < 0 {
				break
			}
			match(p, from+at)
			from += at + len(p.literal)
		}
	}
	slices.SortFunc(found, func(a, b []int) int { return cmp.Or(a[0]-b[0], b[1]-a[1]) })
	end := 0
	return slices.DeleteFunc(found, func(part []int) bool {
		if part[0] < end {
			return true
		}
		end = part[1]
		return false
	})
}

// A list has the places of a section by their names.
type list map[string]*place

// lists are the sections of the list.
type lists struct {
	fields, settings, manifests, files, hosts, placeholders list
	phrases                                                 []phrase
	// numbers are the paths of fields in protobuf, by the places of the messages.
	numbers map[string][]string
}

var listed = sync.OnceValue(func() *lists {
	shapes := make(map[string]string)
	sections := map[string]list{"fields": {}, "settings": {}, "manifests": {}, "files": {}, "hosts": {}, "placeholders": {}}
	l := &lists{sections["fields"], sections["settings"], sections["manifests"], sections["files"], sections["hosts"], sections["placeholders"], nil, make(map[string][]string)}
	shapes["NAME"] = `"?([^\s",}]+)`
	// Shapes may be made of others, and stand in braces within messages.
	capitals, braces := regexp.MustCompile(`\b[A-Z]{2,}\b`), regexp.MustCompile(`\\\{[A-Z]+\\\}`)
	groups := strings.NewReplacer(`(?`, `(?`, `\(`, `\(`, `(`, `(?:`) // only names are taken out of messages
	shape := func(name string) string { return "(?:" + shapes[strings.Trim(name, `\{}`)] + ")" }
	section := ""
	for line := range strings.Lines(placeList) {
		line = strings.TrimSpace(line)
		left, right, _ := strings.Cut(line, ": ")
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '[' && strings.IndexByte(line, ']') == len(line)-1 && !strings.Contains(line, " "):
			section = strings.Trim(line, "[]")
		case section == "shapes":
			shapes[left] = capitals.ReplaceAllStringFunc(groups.Replace(right), shape)
		case section == "messages":
			literal, _, _ := strings.Cut(line, "{")
			pattern := regexp.MustCompile(`^(?i:` + braces.ReplaceAllStringFunc(regexp.QuoteMeta(line), shape) + `)`)
			l.phrases = append(l.phrases, phrase{strings.ToLower(literal), pattern})
		case section == "numbers":
			l.numbers[left] = strings.Fields(right)
		default:
			for name := range strings.FieldsSeq(right) {
				if sections[section][name] == nil {
					sections[section][name] = &place{name: name}
				}
				sections[section][name].allow(left, shapes)
			}
		}
	}
	for _, section := range sections {
		for _, place := range section {
			place.compile()
		}
	}
	return l
})

// allow adds what may stand at a place.
func (p *place) allow(left string, shapes map[string]string) {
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

// setting finds the place of a setting: by its own name, or by what servers take for it. Of a choice, each word may stay.
func (l list) setting(name string) *place {
	own := name[strings.LastIndexByte(name, '.')+1:]
	if found := l[strings.ReplaceAll(own, "_", "-")]; found != nil {
		return found
	}
	known := settings.Find(name)
	if known == nil {
		return unlisted
	}
	if strings.Contains(known.Type, "|") {
		choice := &place{name: name}
		choice.allow(strings.ReplaceAll(known.Type, "|", " "), nil)
		choice.compile()
		return choice
	}
	if found := l["<"+kind.FindString(known.Type)+">"]; found != nil {
		return found
	}
	return unlisted
}

// kind matches what the type of a setting begins with: a word, or a range of numbers.
var kind = regexp.MustCompile(`^(?:[a-z]+|\d)`)

// PlainSettings are the own names of the settings that hold no secret. Some name the server itself, which only a shared capture must not do.
func PlainSettings() []string {
	names := []string{"base-dir", "cluster-name", "node-name"}
	for _, name := range settings.Names() {
		if own := name[strings.LastIndexByte(name, '.')+1:]; own != "*" && !documents.SeemsSecret(name) && listed().settings.setting(name) != unlisted {
			names = append(names, own)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
