package docs

import (
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"restate-lint/snapshots/base/lists"
)

//go:embed concepts.md guides/*.md
var files embed.FS

// sectionsOfTerms maps a term, in the singular, to the section that defines it.
var sectionsOfTerms = map[string]string{
	"node":           "concepts/nodes",
	"role":           "concepts/nodes",
	"worker":         "concepts/nodes",
	"log-server":     "concepts/nodes",
	"generation":     "concepts/nodes",
	"partition":      "concepts/partitions-and-logs",
	"replica":        "concepts/partitions-and-logs",
	"leader":         "concepts/partitions-and-logs",
	"failover":       "concepts/partitions-and-logs",
	"log":            "concepts/partitions-and-logs",
	"record":         "concepts/partitions-and-logs",
	"lsn":            "concepts/partitions-and-logs",
	"segment":        "concepts/segments-and-nodesets",
	"nodeset":        "concepts/segments-and-nodesets",
	"member":         "concepts/segments-and-nodesets",
	"replication":    "concepts/segments-and-nodesets",
	"write-quorum":   "concepts/segments-and-nodesets",
	"sequencer":      "concepts/segments-and-nodesets",
	"loglet":         "concepts/segments-and-nodesets",
	"seal":           "concepts/segments-and-nodesets",
	"sealed":         "concepts/segments-and-nodesets",
	"open":           "concepts/segments-and-nodesets",
	"quorum":         "concepts/segments-and-nodesets",
	"snapshot":       "concepts/snapshots-and-trimming",
	"trim":           "concepts/snapshots-and-trimming",
	"trim-point":     "concepts/snapshots-and-trimming",
	"storage-state":  "concepts/storage-states",
	"provisioning":   "concepts/storage-states",
	"data-loss":      "concepts/storage-states",
	"drain":          "concepts/storage-states",
	"metadata":       "concepts/the-metadata",
	"metadata-store": "concepts/the-metadata",
	"bifrost":        "concepts/the-metadata",
	"tombstone":      "concepts/why-a-removed-node-matters",
	"f-majority":     "concepts/why-starting-a-node-can-lose-writes",
	"capture":        "concepts/captures-findings-and-golden-files",
	"export":         "concepts/captures-findings-and-golden-files",
	"finding":        "concepts/captures-findings-and-golden-files",
	"verdict":        "concepts/captures-findings-and-golden-files",
	"gate":           "concepts/captures-findings-and-golden-files",
	"undecided":      "concepts/captures-findings-and-golden-files",
	"golden":         "concepts/captures-findings-and-golden-files",
	"golden-file":    "concepts/captures-findings-and-golden-files",

	"stand-in":      "last-resorts/the-stand-in",
	"force-node-id": "absent-nodes/starting-the-node-again",
	"cold-start":    "last-resorts/the-cold-start",
	"placeholder":   "last-resorts/the-cold-start-with-a-placeholder",
	"pod":           "kubernetes",

	"invocation":       "upgrading-a-cluster/terms-of-the-report",
	"state":            "upgrading-a-cluster/terms-of-the-report",
	"signal":           "upgrading-a-cluster/terms-of-the-report",
	"timer":            "upgrading-a-cluster/terms-of-the-report",
	"vqueue":           "upgrading-a-cluster/terms-of-the-report",
	"migration":        "upgrading-a-cluster/terms-of-the-report",
	"scope":            "upgrading-a-cluster/terms-of-the-report",
	"concurrency-rule": "upgrading-a-cluster/terms-of-the-report",
	"rollback":         "upgrading-a-cluster/rolling-back",
}

// continuations maps a page to a second page whose sections can also be selected under the name of
// the first. Reports refer to every repair of an absent node as absent-nodes/SECTION.
var continuations = map[string]string{"absent-nodes": "last-resorts"}

// A Topic is a page of the manual, or one of its sections.
type Topic struct {
	// Name is the argument that selects the topic in the explain command. For a page, it is the file
	// name without ".md". For a section, a slash and the Markdown anchor of its heading follow, as in
	// "last-resorts/the-cold-start".
	Name string
	// Title is the text of the heading.
	Title string
	// Markdown is the source text of the topic, including its heading and its subsections.
	Markdown string

	file string // the path of the page, relative to docs/
}

// Pages returns all embedded pages: first the page on concepts, and then the guides in alphabetical
// order.
func Pages() []Topic {
	guides, _ := fs.Glob(files, "guides/*.md") // the pattern is valid
	return lists.Map(append([]string{"concepts.md"}, guides...), func(file string) Topic {
		content, _ := files.ReadFile(file) // the file is embedded
		markdown := strings.ReplaceAll(string(content), "\r\n", "\n")
		heading, _, _ := strings.Cut(markdown, "\n")
		_, title := parseHeading(heading)
		return Topic{Name: pageName(file), Title: title, Markdown: markdown, file: file}
	})
}

// Terms returns the terms that Find knows, such as "nodeset", in alphabetical order.
func Terms() []string { return slices.Sorted(maps.Keys(sectionsOfTerms)) }

// Find returns the topic with the given name, ignoring case. The name may also be one of Terms, in
// the singular or the plural, and then selects the section that defines the term.
//
// If the name matches neither a page nor a term, Find returns nil and no error. If the page exists
// but the section does not, it returns an error that lists the sections of the page.
func Find(name string) (*Topic, error) {
	name = strings.ReplaceAll(strings.ToLower(name), " ", "-")
	name = cmp.Or(sectionsOfTerms[name], sectionsOfTerms[strings.TrimSuffix(name, "s")], name)
	wanted, anchor, _ := strings.Cut(name, "/")
	for _, page := range Pages() {
		if page.Name == wanted {
			return page.findSection(anchor)
		}
	}
	return nil, nil
}

// findSection returns the section with the given anchor in t or in its continuation. It returns t
// itself if anchor is empty.
func (t Topic) findSection(anchor string) (*Topic, error) {
	if anchor == "" {
		return &t, nil
	}
	sections := t.Sections()
	for _, page := range Pages() {
		if page.Name == continuations[t.Name] {
			sections = append(sections, page.Sections()...)
		}
	}
	var anchors []string
	for _, section := range sections {
		if path.Base(section.Name) == anchor {
			return &section, nil
		}
		anchors = append(anchors, path.Base(section.Name))
	}
	return nil, fmt.Errorf("%s has no section %q; choose one of %s", t.Name, anchor, strings.Join(anchors, ", "))
}

// Sections returns the sections of all levels below the heading of t, in the order of the page.
func (t Topic) Sections() []Topic {
	lines := slices.Collect(strings.Lines(t.Markdown))
	levels := make([]int, len(lines))
	isCode := false
	for i, line := range lines {
		if isFence(line) {
			isCode = !isCode
		} else if !isCode {
			levels[i], _ = parseHeading(line)
		}
	}
	var sections []Topic
	for start := 1; start < len(lines); start++ {
		if levels[start] == 0 {
			continue
		}
		end := start + 1
		for end < len(lines) && (levels[end] == 0 || levels[end] > levels[start]) {
			end++
		}
		_, title := parseHeading(lines[start])
		sections = append(sections, Topic{
			Name: pageName(t.file) + "/" + anchorOf(title), Title: title,
			Markdown: strings.Join(lines[start:end], ""), file: t.file,
		})
	}
	return sections
}

func pageName(file string) string { return strings.TrimSuffix(path.Base(file), ".md") }

func isFence(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

// parseHeading returns the level and the title of a Markdown heading. If the line is not a heading,
// the level is 0.
func parseHeading(line string) (level int, title string) {
	marks, title, _ := strings.Cut(line, " ")
	if strings.Trim(marks, "#") != "" {
		return 0, ""
	}
	return len(marks), strings.TrimSpace(title)
}

// anchorOf returns the anchor that GitHub gives to a heading.
func anchorOf(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}
