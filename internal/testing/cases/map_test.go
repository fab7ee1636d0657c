package cases_test

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/cluster"
)

var (
	mapNodePattern    = regexp.MustCompile(`data-node="(N\d+)".*?</button>`)
	mapWarningPattern = regexp.MustCompile(`<p class="stop-warning \w+">([^<]*)`)
)

// The map warns against stopping a node exactly if whatif does not answer yes, and refuses wherever
// whatif does. whatif takes its answer from Result.MayStop. The map also has all that the report forbids.
func checkMapWarnsWhereWhatIfRefuses(t *testing.T, r *checkedCapture) bool {
	_, clusterMap, hasMap := strings.Cut(r.report(t, "html", withNotes), `<section class="map`)
	if !hasMap {
		return false
	}
	mapText := html.UnescapeString(strings.NewReplacer("<code>", "`", "</code>", "`").Replace(clusterMap))
	for _, prohibition := range []string{r.Verdict.RestartBan, r.Verdict.Safeguards} {
		if !strings.Contains(mapText, prohibition) {
			t.Errorf("the map lacks the prohibition %q", prohibition)
		}
	}
	shown := make(map[string]string)
	for _, match := range mapNodePattern.FindAllStringSubmatch(clusterMap, -1) {
		shown[match[1]] = match[0]
	}
	warnings := mapWarningPattern.FindAllStringSubmatch(clusterMap, -1)
	for _, node := range r.Layout.Nodes {
		id := node.Node
		if node.Class != cluster.Registered {
			if element, isShown := shown[id.String()]; isShown && !strings.Contains(element, node.Class.String()) {
				t.Errorf("the map does not mark %v as %v: %s", id, node.Class, element)
			}
			continue
		}
		answer := r.MayStop(new(sim.Budget), id).Answer
		names := regexp.MustCompile(`\b(` + id.String() + `|any node|\d+ more)\b`)
		isWarned := slices.ContainsFunc(warnings, func(w []string) bool {
			return names.MatchString(w[1]) && (answer != health.No || strings.HasPrefix(w[1], "Do not stop"))
		})
		if answer != health.Yes && !isWarned {
			t.Errorf("whatif answers %s for %v, but the map has only the warnings %q", answer, id, warnings)
		}
		element := shown[id.String()]
		isMarked := strings.Contains(element, `class="stop `)
		isRefused := strings.Contains(element, `class="stop red"`)
		if !r.Health.IsUnresponsive(id) && (isMarked != (answer != health.Yes) || isRefused != (answer == health.No)) {
			t.Errorf("whatif answers %s for %v, but the map has %s", answer, id, element)
		}
		restarts := func(f diagnosis.Forecast) bool { return f.Nodes[0] == id }
		if node.StorageState.HasLostData() && slices.ContainsFunc(r.Layout.Restarts, restarts) {
			t.Errorf("the map offers a restart of %v, whose disk counts as lost", id)
		}
	}
	return true
}
