package health_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/testpath"
)

func TestRequirements_MatchTheGuide(t *testing.T) {
	table := "| evidence | requests |"
	for _, claim := range health.Claims {
		table += " " + string(claim) + " |"
	}
	table += "\n|---|---|" + strings.Repeat(":-:|", len(health.Claims)) + "\n"
	for _, requirement := range health.Requirements {
		var sources []string
		for _, kind := range requirement.Sources {
			sources = append(sources, "`"+string(kind)+"`")
		}
		table += "| " + requirement.Evidence + " | " + strings.Join(sources, ", ") + " |"
		for _, claim := range health.Claims {
			if slices.Contains(requirement.NeededBy, claim) {
				table += " ✓"
			}
			table += " |"
		}
		table += "\n"
	}
	guide, err := os.ReadFile(testpath.Module("docs/contributing/evidence.md"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(guide), "\n"+table+"\n") {
		t.Errorf("docs/contributing/evidence.md lacks this table:\n%s", table)
	}
}
