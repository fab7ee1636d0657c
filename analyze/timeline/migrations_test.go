package timeline

import (
	"strings"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

func TestMigrationOutages_Decisions(t *testing.T) {
	const migration = "10 migrates; 20 migrates; 30 migrates"
	for _, test := range []struct{ name, scripts, want string }{
		{"elected node", "10 wins e3; " + migration + "; 31 leads e3", "10-31"},
		{"as short as a handover", "10 wins e3; 10 migrates; 12 migrates; 12 leads e3", ""},
		{"follower", migration, ""},
		{"follower that is elected afterwards", migration + "; 31 leads e3", ""},
		{"node that had won an epoch long before", "1 wins e3; " + migration, ""},
		{"slow election, and an instant migration", "1 wins e3; 10 migrates; 10 leads e3", ""},
		{"former leader", "1 is N1:2; 10 concedes N2:1 at epoch e3; " + migration, ""},
		{"only the former leader logs the election",
			"1 is N1:2; 10 concedes N2:1 at epoch e3|1 is N2:1; " + migration + "; 31 leads e3", "10-31"},
		{"excerpt begins during it", "30 migrates; 31 leads e3. Spent 21s as becoming_leader", "10-31"},
		{"logs end during it", "10 wins e3; " + migration, "10-"},
		{"only the log of the winner ends", "10 wins e3; " + migration + "|90 line", "10-30 or later"},
		{"another node takes over", "10 wins e3; " + migration + "; 31 leads e3|18 leads e4", "10-18"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := strings.Join(lists.Map(scriptedTimeline(t, test.scripts).Partitions[0].Outages, func(i Interval) string {
				return scriptInterval(i) + wording.If(i.hasOpenEnd(), " or later")
			}), ", ")
			if got != test.want {
				t.Errorf("outages of %q = %q, want %q", test.scripts, got, test.want)
			}
		})
	}
}
