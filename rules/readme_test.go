package rules_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/rules"
)

const ruleTableHeader = "| rule | severity | reported when |\n|---|---|---|\n"

var ruleTablePattern = regexp.MustCompile(regexp.QuoteMeta(ruleTableHeader) + `(\|.*\n)*`)

// The table in README.md has a row for every rule and upgrade gate. Run with -update to rewrite it.
func TestReadme_ListsEveryRule(t *testing.T) {
	var table strings.Builder
	table.WriteString(ruleTableHeader)
	addRows := func(docsDir string, list []*lint.Rule) {
		for _, rule := range list {
			page := docsDir + "/" + rule.ID + ".md"
			if _, err := os.Stat(page); err != nil {
				t.Errorf("%s has no page: %v", rule.ID, err)
			}
			fmt.Fprintf(&table, "| [`%s`](%s) | %v | %s |\n", rule.ID, page, rule.Severity, rule.Summary)
		}
	}
	addRows("docs", rules.All())
	addRows("../internal/gates/upgrade/docs", upgrade.GateRules())

	readme, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	span := ruleTablePattern.FindIndex(readme)
	switch {
	case span == nil:
		t.Fatal("README.md has no table of rules")
	case string(readme[span[0]:span[1]]) == table.String():
		return
	case flag.Lookup("update").Value.String() != "true" || os.Getenv("CI") != "":
		t.Fatal("the table in README.md is out of date: run go generate ./rules")
	}
	if err := os.WriteFile("README.md", slices.Replace(readme, span[0], span[1], []byte(table.String())...), 0o600); err != nil {
		t.Fatal(err)
	}
}
