package docs_test

import (
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/docs"
)

func render(topic docs.Topic) string {
	p := new(page.Page)
	topic.AddTo(p)
	return string(page.RenderText(p))
}

func TestTopic_AddTo(t *testing.T) {
	topic, err := docs.Find("absent-nodes")
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("word ", 14) + "word"
	for _, test := range []struct{ name, markdown, want string }{
		{"emphasis", "**Keep** the\n*disk* of `nodeset-*`.", "Keep the disk of `nodeset-*`."},
		{"list", "1. " + long + "\n   more\n* next", "1. " + long + "\n   more\n- next"},
		{"code", "Run:\n```sh\n# a **b**\n" + long + long + "\n```", "Run:\n  # a **b**\n  " + long + long},
		{"table", "| a | b |\n|---|---|\n| one | `x \\| y` |", "- one\n    b: `x | y`"},
		{"printed section", "See [B](#b).\n\n### B", "See \"B\".\n\nB\n-"},
		{"other section", "[B](#b)", "B (`restate-lint explain absent-nodes/b`)"},
		{"other page", "[B](../concepts.md)", "B (`restate-lint explain concepts`)"},
		{"page that is not embedded", "[B](../limits.md#b)", "B (docs/limits.md)"},
	} {
		t.Run(test.name, func(t *testing.T) {
			topic.Markdown = test.markdown
			if got := render(*topic); got != test.want+"\n" {
				t.Errorf("AddTo() renders %q as\n%swant\n%s", test.markdown, got, test.want)
			}
		})
	}
}

func TestTopic_SectionEndsAtHeadingOfItsLevel(t *testing.T) {
	const want = "## A\n```sh\n# comment\n```\n### B\n"
	sections := docs.Topic{Markdown: "# Page\n" + want + "## C\n"}.Sections()
	if len(sections) != 3 {
		t.Fatalf("Sections() = %q, want 3 sections", sections)
	}
	if got := sections[0].Markdown; got != want {
		t.Errorf("Sections()[0] has the text %q, want %q", got, want)
	}
}

func TestFind_TermsLeadToTheirDefinitions(t *testing.T) {
	normalize := strings.NewReplacer("-", " ", "\n", " ").Replace
	for _, term := range docs.Terms() {
		t.Run(term, func(t *testing.T) {
			topic, err := docs.Find(term)
			if topic == nil {
				t.Fatalf("Find(%q) = nil, %v, want a topic", term, err)
			}
			if !strings.Contains(normalize(strings.ToLower(topic.Markdown)), normalize(term)) {
				t.Errorf("Find(%q) = %s, want a section that mentions the term", term, topic.Name)
			}
		})
	}
}

func TestFind_LastResortsAreAlsoSectionsOfAbsentNodes(t *testing.T) {
	lastResorts, err := docs.Find("last-resorts")
	if lastResorts == nil {
		t.Fatalf("Find() = nil, %v, want the page", err)
	}
	for _, want := range lastResorts.Sections() {
		name := strings.Replace(want.Name, "last-resorts/", "absent-nodes/", 1)
		if got, err := docs.Find(name); got == nil || *got != want {
			t.Errorf("Find(%q) does not return %s (error: %v)", name, want.Name, err)
		}
	}
}

func TestPages_PrintWithoutMarkupOrDeadLinks(t *testing.T) {
	markup := regexp.MustCompile("```|\\]\\(|\\|---|(?m)^#")
	link := regexp.MustCompile("\\(`restate-lint explain ([^`]+)`\\)")
	for _, whole := range docs.Pages() {
		if found := markup.FindString(render(whole)); found != "" {
			t.Errorf("%s prints %q, want no markup", whole.Name, found)
		}
		for _, topic := range append(whole.Sections(), whole) {
			for _, match := range link.FindAllStringSubmatch(render(topic), -1) {
				if target, err := docs.Find(match[1]); target == nil {
					t.Errorf("%s refers to %s, want a topic (error: %v)", topic.Name, match[1], err)
				}
			}
		}
	}
}
